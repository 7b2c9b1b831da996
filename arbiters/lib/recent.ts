import { LRUCache } from 'lru-cache';

/** A map of the `max` most recently used entries. The option `max` would allocate all slots at once. */
export function recent<Value extends object | true>(max: number): LRUCache<string, Value> {
  return new LRUCache({ maxSize: max, sizeCalculation: () => 1 });
}
