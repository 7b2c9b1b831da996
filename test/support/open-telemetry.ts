// OpenTelemetry's SDK and its HTTP instrumentation in this process, with an exporter in memory.

import { createRequire } from 'node:module';
import { context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from '@opentelemetry/core';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';

/** Only the first instance in a process gets to patch a module. */
let instrumentation: HttpInstrumentation | undefined;

export function startTracing() {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  trace.setGlobalTracerProvider(provider);
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
  instrumentation ??= new HttpInstrumentation();
  instrumentation.setTracerProvider(provider);
  instrumentation.enable();
  // It patches a module when that is required.
  createRequire(import.meta.url)('node:http');
  return {
    /** The spans that have ended. */
    spans: () => exporter.getFinishedSpans(),
    async stop() {
      for (const part of [instrumentation, trace, context, propagation]) part?.disable();
      await provider.forceFlush();
    },
  };
}
