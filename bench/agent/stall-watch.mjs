// Loaded into a measured agent. It writes each new longest gap between two turns of the event loop to stderr.

import { writeSync } from 'node:fs';

let last = performance.now();
let longest = 0;

setInterval(() => {
  const now = performance.now();
  if (now - last > longest) {
    longest = now - last;
    writeSync(2, `stall ${longest}\n`);
  }
  last = now;
}, 2).unref();
