import { itAgreesWithItsModel } from '../suite.js';
import { owners } from './family.js';

describe('owners through deploys, scaling and stalls @slow', () => itAgreesWithItsModel(owners, 15));
