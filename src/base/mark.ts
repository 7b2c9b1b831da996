// Lets a saved history require that it still reaches the branch of its fix. See test/histories/README.md.
//
// The bundlers drop each call of `mark` with its arguments, so marks cost nothing in the package.

let reached: Set<string> | undefined;

/**
 * Says that the code has come here, if `when` holds.
 * @param name A literal that no other mark has.
 * @param when Runs only while marks are collected, and must change nothing.
 */
/* @__NO_SIDE_EFFECTS__ */
export function mark(name: string, when?: () => unknown): void {
  if (reached === undefined || reached.has(name)) return;
  if (when === undefined || when()) reached.add(name);
}

/** Runs `play`, and adds the names of the marks that it has reached to its result. Only one may run at a time. */
export async function withMarks<Result>(
  play: () => Promise<Result>,
): Promise<{ result: Result; marks: ReadonlySet<string> }> {
  const marks = new Set<string>();
  reached = marks;
  try {
    return { result: await play(), marks };
  } finally {
    reached = undefined;
  }
}
