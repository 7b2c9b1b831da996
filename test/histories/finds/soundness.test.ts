import { expect } from 'chai';
import { chooser } from '../../support/choose.ts';
import { finds } from './family.ts';
import type { FindHistory } from './history.ts';
import { registering } from './operations.ts';
import { FindScene } from './scene.ts';
import { noticeMsOf } from './soundness.ts';
import type { Machine } from './timeline.ts';

const history: FindHistory = {
  ...{ seed: 1, arbiter: 'vector-clock', nodes: 8, k: 4, seeds: 2, steps: [] },
  ...{ isMixed: false, hasDialOnly: false, hasKeys: false, hasBulk: false },
};

type Roles = Record<'reader' | 'host' | 'holder' | 'bystander', Machine>;

/** The time that a change of a name may take after the faults. No node has two of the roles. */
function noticeMsAfter(faults: (scene: FindScene, roles: Roles) => unknown): Promise<number> {
  const scene = new FindScene(history);
  return scene.runtime.run(async () => {
    await finds.begin(scene, chooser(1));
    const holders = scene.timeline.holdersOf('db', scene.now);
    const [reader, host, bystander] = scene.timeline.up.filter((one) => !holders.includes(one));
    const roles = {
      reader,
      host,
      bystander,
      holder: holders.find((one) => !scene.timeline.isSeed(one)),
    } as Roles;
    await registering(scene, chooser(1), 'db')(roles.host);
    await faults(scene, roles);
    const noticeMs = noticeMsOf(scene, roles.reader, 'db', scene.now);
    await scene.group.close();
    return noticeMs;
  });
}

describe('the time that the model of finds allows for a notice', () => {
  it('is a second, also while a node is cut off that the notice need not pass', async () => {
    expect(await noticeMsAfter(({ timeline }, { bystander }) => timeline.cut([bystander], 'both'))).to.equal(
      1_000,
    );
  });

  it('is a second after a holder was killed', async () => {
    expect(await noticeMsAfter(({ timeline }, { holder }) => timeline.stop(holder))).to.equal(1_000);
  });

  it('grows with the round trip of a slow holder', async () => {
    expect(await noticeMsAfter(({ timeline }, { holder }) => timeline.slowDown(holder, 250))).to.equal(3_500);
  });

  for (const role of ['reader', 'host', 'holder'] as const)
    it(`has no limit while the ${role} is paused`, async () => {
      expect(await noticeMsAfter(({ timeline }, roles) => timeline.pause(roles[role]))).to.equal(Infinity);
    });

  it('has a limit again a minute after frames were lost', async () => {
    const after = (ms: number) =>
      noticeMsAfter((scene) => {
        scene.timeline.lose(0.1)();
        return scene.sleep(ms);
      });
    expect([await after(59_000), await after(61_000)]).to.deep.equal([Infinity, 1_000]);
  });
});
