// Tells whether the page is visible. Browsers open at most six connections to one agent, for all tabs
// together, so hidden tabs must not hold one.

/** A hidden page keeps its connection for this time, so that a quick change of tabs needs no new one. */
const AWAY_MS = 10_000;

/** Resolves when the page is visible. */
export function visiblePage(): Promise<void> {
  return new Promise((resolve) => {
    const look = () => {
      if (document.hidden) return;
      document.removeEventListener('visibilitychange', look);
      resolve();
    };
    document.addEventListener('visibilitychange', look);
    look();
  });
}

/** The signal aborts when the page has been hidden for `AWAY_MS`. */
export function whileVisible(): { readonly signal: AbortSignal; readonly end: () => void } {
  const away = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const look = () => {
    clearTimeout(timer);
    if (document.hidden) timer = setTimeout(() => away.abort(), AWAY_MS);
  };
  const end = () => {
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', look);
  };
  document.addEventListener('visibilitychange', look);
  look();
  return { signal: away.signal, end };
}
