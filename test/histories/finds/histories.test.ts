import { itAgreesWithItsModel } from '../suite.js';
import { finds, sets } from './family.js';

describe('plain nodes under faults', () => itAgreesWithItsModel(finds, 20));

describe('sets under faults', () => itAgreesWithItsModel(sets, 5));
