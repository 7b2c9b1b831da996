import { itAgreesWithItsModel } from '../suite.js';
import { finds } from './family.js';

describe('plain nodes under faults', () => itAgreesWithItsModel(finds, 20));
