// Measures one library after the other. The failure of one becomes its result.

export type Measured<Result> = { readonly name: string } & (
  | { readonly result: Result }
  | { readonly failure: string }
);

/** If all fail, the process will exit with 1. */
export async function measureEach<Result>(
  names: readonly string[],
  title: string,
  measure: (name: string) => Promise<Result>,
): Promise<Measured<Result>[]> {
  const measured: Measured<Result>[] = [];
  for (const name of names) {
    console.error(`${title}: ${name}`);
    try {
      measured.push({ name, result: await measure(name) });
    } catch (fault) {
      measured.push({ name, failure: (fault as Error).message });
    }
  }
  if (measured.every((one) => 'failure' in one)) process.exitCode = 1;
  return measured;
}
