// Loads the parts for pledges only when a page sets `maxLeaseMs`.

export const usePledges: typeof import('./proving.js').usePledges = async (engine) =>
  (await import('./proving.js')).usePledges(engine);
