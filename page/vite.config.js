import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withLicenceTexts } from '../tools/notices.mjs';

const fullNotices = {
  name: 'full-notices',
  writeBundle({ dir }) {
    const path = join(dir, 'NOTICES.txt');
    writeFileSync(path, withLicenceTexts(readFileSync(path, 'utf8')));
  },
};

// Builds the page of the agent. Everything is a file of its own, for the Content-Security-Policy allows
// nothing else.
export default {
  base: './',
  plugins: [fullNotices],
  resolve: { conditions: ['browser', 'disgover-source', 'module'] },
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    modulePreload: false,
    license: { fileName: 'NOTICES.txt' },
    reportCompressedSize: false,
  },
};
