// The message already starts with its code.

export function warn(message: string, _code: string, detail: string | undefined): void {
  console.warn(`disgover: ${message}`, ...(detail === undefined ? [] : [detail]));
}
