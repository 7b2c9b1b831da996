// Takes the README's picture of the explorer: `npm run picture`. It needs Chromium.

import { fileURLToPath } from 'node:url';
import { launchChromium } from '../test/support/chromium.ts';

const browser = await launchChromium();
try {
  const page = await browser.newPage({ viewport: { width: 1_200, height: 750 }, reducedMotion: 'reduce' });
  await page.goto(new URL('../dist/page/explorer.html', import.meta.url).href);
  await page.getByText('Found in').waitFor();
  await page.getByRole('button', { name: 'Kill its host' }).click();
  await page.getByText('Notice from').first().waitFor();
  await page.screenshot({ path: fileURLToPath(new URL('../docs/explorer.png', import.meta.url)) });
} finally {
  await browser.close();
}
