/** `queueMicrotask`, as it was when the module loaded. So a test's fake timers do not stop a node. */
export const microtask = queueMicrotask;
