/** Taken when the module loads, so that a test's fake timers do not stop a link. */
export const { nextTick } = process;
