import { lines } from '../../examples/custom-transport.js';
import { complies } from '../support/transport-suite.js';

complies(lines, { name: 'the transport of the example' });
