// The console has no codes: the message begins with its own.

export function warn(message: string, _code: string, detail: string | undefined): void {
  console.warn(`disgover: ${message}`, ...(detail === undefined ? [] : [detail]));
}
