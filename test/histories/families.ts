import { actors } from './actors/family.js';
import { agents, control } from './agents/family.js';
import { finds, sets } from './finds/family.js';
import { owners } from './owners/family.js';
import type { Family } from './runner.js';
import { starts } from './starts/family.js';

const all = {
  finds,
  sets,
  owners,
  actors,
  agents,
  control,
  starts,
};

export type FamilyName = keyof typeof all;

export const families: Record<FamilyName, Family> = all;
