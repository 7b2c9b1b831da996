// The frames that an activation and a takeover take, in a simulation.

import { framesOfActors } from '../../test/support/actor-frames.js';
import type { Figure } from '../../test/support/runs/figures.js';

const GATES = [
  { hosts: 5, activation: 17, takeOver: 12 },
  { hosts: 20, activation: 80, takeOver: 72 },
];

export async function frames(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const gate of GATES) {
    const { activation, activationInBurst, takeOver, takeOverInBurst } = await framesOfActors(gate.hosts);
    figures.push(
      { name: `${gate.hosts} hosts: an activation`, value: activation, unit: '', most: gate.activation },
      { name: '  at 1,000 a second', value: activationInBurst, unit: '' },
      { name: '  a takeover', value: takeOver, unit: '', most: gate.takeOver },
      { name: '  of 100 that wait together', value: takeOverInBurst, unit: '' },
    );
  }
  return figures;
}
