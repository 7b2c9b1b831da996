// The example imports the built package, so this suite must come from there, too.

import { transportSuite } from 'disgover/testing';
import sinon from 'sinon';

// The example runs when it is imported, and prints what it finds.
const log = sinon.stub(console, 'log');
const { lines } = await import('../../examples/custom-transport.js').finally(() => log.restore());

transportSuite({ describe, it }, lines, { name: 'the transport of the example', waitMs: 60_000 });
