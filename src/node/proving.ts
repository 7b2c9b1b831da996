// The parts of a node with the option `maxLeaseMs`. A page loads this file only if it sets that option (`proving.browser.ts`).

import type { BookDeps } from '../dht/features/claim/pledges/book.js';
import { Books } from '../dht/features/claim/pledges/books.js';
import { GroupTerms, type GroupTermsDeps } from '../dht/features/claim/pledges/terms.js';

export interface ProvingParts {
  groupTerms: GroupTerms | undefined;
  books: Books | undefined;
}

/** Adds the parts to the engine. A listening node also gets a ledger, from `serving.ts`. */
export async function usePledges(engine: BookDeps & GroupTermsDeps & ProvingParts): Promise<void> {
  engine.groupTerms = new GroupTerms(engine);
  engine.books = new Books(engine);
}
