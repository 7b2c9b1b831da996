import { setImmediate } from 'node:timers/promises';

export interface ProcessWarning extends Error {
  readonly code?: string;
}

/** The process warnings of this package during the call. A process emits each message only once. */
export async function warningsDuring(call: () => unknown): Promise<readonly ProcessWarning[]> {
  const warnings: ProcessWarning[] = [];
  const record = (warning: Error) => warning.name === 'DisgoverWarning' && warnings.push(warning);
  await setImmediate();
  process.on('warning', record);
  try {
    await call();
    await setImmediate();
    return warnings;
  } finally {
    process.off('warning', record);
  }
}
