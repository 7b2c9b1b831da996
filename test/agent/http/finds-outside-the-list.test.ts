import { followOutsideChanges } from '../../support/outside-changes.ts';
import { story } from '../../support/simulated-agents.ts';

describe("HTTP: a find of a plain node's name", () => {
  it(
    'shows a new name, an update, an unregister and a kill within 200 ms',
    story(({ world, a, b }) =>
      followOutsideChanges(world.group, b.node, async () => {
        const { status, json } = await a.ask('GET', '/v1/names/db');
        return status === 404 ? undefined : (json.data?.host ?? json.code);
      }),
    ),
  );
});
