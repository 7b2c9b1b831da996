// The scenarios by their names.

import { checks } from './checks.js';
import type { ChurnCase } from './churn-case.js';
import { deploy } from './deploy.js';
import { idle } from './idle.js';
import { returning } from './returning.js';
import { scaling } from './scaling.js';
import { turnover } from './turnover.js';
import { visitors } from './visitors.js';

export const cases = {
  visitors,
  deploy,
  turnover,
  scaling,
  returning,
  idle,
  checks,
} as const satisfies Record<string, ChurnCase>;
export type CaseName = keyof typeof cases;
export const caseNames = Object.keys(cases) as readonly CaseName[];
