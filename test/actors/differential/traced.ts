// The differential test with OpenTelemetry. No client sends a `traceparent`, so only the hosts can keep a trace together.

import { trace } from '@opentelemetry/api';
import { startTracing } from '../../support/open-telemetry.js';
import { compareWays, type Package } from './run.js';

/** Also counts the requests that lack a whole trace of their own, and the traces that belong to no request. */
export async function compareTracedWays(given: Package, firstSeed: number, count: number) {
  const tracing = startTracing();
  const served = new Set<string | undefined>();
  const onServed = () => served.add(trace.getActiveSpan()?.spanContext().traceId);
  const result = await compareWays(given, firstSeed, count, onServed).finally(tracing.stop);
  // The test also starts actors without a request.
  const spans = tracing.spans().filter((span) => span.name !== 'disgover.activate' || span.parentSpanContext);
  // A request with too many headers reaches no actor.
  for (const span of spans)
    if (span.attributes['http.response.status_code'] === 431) served.add(span.spanContext().traceId);
  const ids = new Set<string | undefined>(spans.map((span) => span.spanContext().spanId));
  // A span whose parent is missing counts as a root.
  const rootsOfTraces = new Map<string, number>();
  for (const span of spans.filter(({ parentSpanContext }) => !ids.has(parentSpanContext?.spanId))) {
    const { traceId } = span.spanContext();
    rootsOfTraces.set(traceId, (rootsOfTraces.get(traceId) ?? 0) + 1);
  }
  const whole = [...rootsOfTraces].filter(([id, roots]) => roots === 1 && served.has(id)).length;
  return { ...result, untraced: 3 * result.requests - whole, strayTraces: rootsOfTraces.size - whole };
}
