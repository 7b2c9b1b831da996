// Emits a process warning, for nodes without a logger.

/** `detail` is printed below the message. `--no-warnings` and `process.on('warning')` apply. */
export function warn(message: string, code: string, detail: string | undefined): void {
  process.emitWarning(message, { type: 'DisgoverWarning', code, ...(detail !== undefined && { detail }) });
}
