// OpenTelemetry's SDK and its HTTP instrumentation in this process, with an exporter in memory.

import { createRequire } from 'node:module';
import { context, propagation, trace } from '@opentelemetry/api';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';

/** Only the first instance in a process gets to patch a module. */
let instrumentation: HttpInstrumentation | undefined;

export function startTracing() {
  const exporter = new InMemorySpanExporter();
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
  provider.register();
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
