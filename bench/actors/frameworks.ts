// Real frameworks through a rolling deploy. A failed request or a middleware that runs twice ends the run.

import { frameworks as deploys } from '../../test/support/frameworks.js';
import type { Figure } from '../../test/support/runs/figures.js';

export async function frameworks(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const [title, deploy] of Object.entries(deploys)) {
    const { requests, slowestDrainMs } = await deploy(3);
    figures.push(
      { name: `${title}: calls, all right`, value: requests, unit: '' },
      { name: '  slowest drain', value: slowestDrainMs / 1_000, unit: 's', most: 5 },
    );
  }
  return figures;
}
