// Checks the cheap invariants while tests and random histories run.
//
// The bundlers drop each call of `invariant` with its arguments, as they do with `mark`, so it costs nothing in the package.

let broken: Set<string> | undefined;

/**
 * Records a violation instead of throwing, because the engine would report an exception as a fault, and go on.
 * @param holds Runs only after `checkInvariants` has been called, and must change nothing.
 */
/* @__NO_SIDE_EFFECTS__ */
export function invariant(statement: string, holds: () => boolean): void {
  if (broken !== undefined && !holds()) broken.add(statement);
}

/** Turns the checks on, and throws if an invariant has been broken since the last call. */
export function checkInvariants(): void {
  const statements = [...(broken ?? [])];
  broken = new Set();
  if (statements.length > 0) throw new Error(`an invariant is broken: ${statements.join('; ')}`);
}
