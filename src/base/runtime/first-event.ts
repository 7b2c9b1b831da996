/** Adds a listener, and returns a function that removes it. */
type Subscribe = (listener: () => void) => () => void;

/** Resolves at the first event of any source, and removes the listeners from all of them. */
export function firstEvent(...sources: readonly Subscribe[]): Promise<void> {
  return new Promise((resolve) => {
    const removals: (() => void)[] = [];
    let hasFired = false;
    const settle = () => {
      hasFired = true;
      for (const remove of removals.splice(0)) remove();
      resolve();
    };
    for (const subscribe of sources) removals.push(subscribe(settle));
    // A source may fire while it subscribes, as an aborted signal does.
    if (hasFired) settle();
  });
}
