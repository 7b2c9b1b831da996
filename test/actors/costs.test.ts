import { expect } from 'chai';
import { framesOfActors } from './actor-frames.js';

describe('the frames of actors', () => {
  for (const [hosts, ofActivation, ofTakeOver] of [
    [5, 17, 12],
    [20, 80, 72],
  ] as const)
    it(`are a vote and an announce at each of ${hosts} hosts, and far fewer in a burst @slow`, async () => {
      const frames = await framesOfActors(hosts);
      expect(frames.activation).to.be.at.most(ofActivation);
      expect(frames.activationInBurst).to.be.at.most(ofActivation / 4);
      expect(frames.takeOver).to.be.at.most(ofTakeOver);
      expect(frames.takeOverInBurst).to.be.at.most(ofTakeOver / 4);
    });
});
