// Parses durations in the format of Go, which Consul and its clients use: `10s`, `1m30s`, `1.5h`.

const UNIT_MS = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)/gy;

/** Milliseconds; `undefined` if the text is not a duration. */
export function parseGoDuration(text: string): number | undefined {
  if (text === '0') return 0;
  let [ms, length] = [0, 0];
  for (const [part, count, unit] of text.matchAll(PART)) {
    ms += Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
    length += part.length;
  }
  return length > 0 && length === text.length ? ms : undefined;
}
