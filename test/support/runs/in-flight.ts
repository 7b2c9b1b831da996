/** Makes `count` calls, `width` at a time. */
export async function inFlight(width: number, count: number, call: () => Promise<unknown>): Promise<void> {
  let left = count;
  const work = async () => {
    while (left-- > 0) await call();
  };
  await Promise.all(Array.from({ length: width }, work));
}
