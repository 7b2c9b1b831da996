// The contract of a back end of the control plane as facts that any can be held against. Imports no test runner, and no back end.
import { keyFacts } from './backend-suite/key-facts.js';
import { leaseFacts } from './backend-suite/lease-facts.js';
import { type CreateBackend, type Facts, Scene } from './backend-suite/scene.js';
import { closeFacts, watchFacts } from './backend-suite/watch-facts.js';
import type { TestRunner } from './transport-suite.js';

/**
 * Registers the compliance suite with a test runner:
 * `backendSuite({ describe, it }, (store) => sqlite(join(folder, store)), { name: 'sqlite' })`.
 *
 * `create` makes a back end on the store of a name, which is made where there is none; back ends of one name share their keys. Each is closed when its
 * fact is done. A fact takes up to ten seconds.
 */
export function backendSuite(
  { describe, it }: TestRunner,
  create: CreateBackend,
  { name = 'a back end' }: { readonly name?: string } = {},
): void {
  const groups: Record<string, Facts> = {
    'its keys': keyFacts,
    'its leases': leaseFacts,
    'its watches': watchFacts,
    'its end': closeFacts,
  };
  describe(`${name}, as the contract of a back end has it`, () => {
    for (const [group, facts] of Object.entries(groups)) {
      describe(group, () => {
        for (const [title, fact] of Object.entries(facts)) {
          it(title, async () => {
            const scene = new Scene(create);
            try {
              await fact(scene);
            } finally {
              await scene.close();
            }
          });
        }
      });
    }
  });
}
