// The current view, item and search, kept in the address: `#/contacts/ID?q=text`.

export const listed = ['members', 'services', 'contacts', 'failing'] as const;
export type Listed = (typeof listed)[number];
const views = [...listed, 'control', 'trace', 'health'] as const;
export type View = (typeof views)[number];

export const isListed = (view: View): view is Listed => listed.some((name) => name === view);

export interface Route {
  readonly view: View;
  /** The id of the open member or contact, or the name of the open service. */
  readonly item: string | undefined;
  readonly query: string;
}

/** Delay before the search goes into the address. Browsers limit how often the address may change. */
const SETTLED_MS = 300;

export class Place {
  route = readRoute();
  readonly #onChange: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    addEventListener('hashchange', () => {
      clearTimeout(this.#timer);
      this.route = readRoute();
      onChange();
    });
  }

  search(query: string): void {
    this.route = { ...this.route, query };
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => history.replaceState(null, '', hrefOf(this.route)), SETTLED_MS);
    this.#onChange();
  }
}

function readRoute(): Route {
  const [path = '', search = ''] = location.hash.slice(1).split('?');
  const [, view, item] = path.split('/');
  return {
    view: views.find((name) => name === view) ?? 'members',
    item: item ? decoded(item) : undefined,
    query: new URLSearchParams(search).get('q') ?? '',
  };
}

export function hrefOf({ view, item, query = '' }: Partial<Route> & Pick<Route, 'view'>): string {
  const path = item === undefined ? `#/${view}` : `#/${view}/${encodeURIComponent(item)}`;
  return query === '' ? path : `${path}?${new URLSearchParams({ q: query })}`;
}

/** Invalid encoding is taken as it is. The item is then not found. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
