// Warns the operators of the process where no logger was given. Its twin for browsers is warn.browser.ts.

/** `code` is shown, and `detail` stands in the lines below the message. `--no-warnings` and `process.on('warning')` apply. */
export function warn(message: string, code: string, detail: string | undefined): void {
  process.emitWarning(message, { type: 'DisgoverWarning', code, ...(detail !== undefined && { detail }) });
}
