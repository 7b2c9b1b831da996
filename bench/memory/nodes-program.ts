// The process with all nodes of one library, for `memory --nodes`.

import { serve } from '../../test/support/processes/child.js';
import { loadLibrary } from '../peers/libraries.js';
import { type MemoryParameters, measure } from '../peers/measure-memory.js';

serve(async (given: MemoryParameters & { readonly library: string }) =>
  measure(await loadLibrary(given.library), given),
);
