import { itAgreesWithItsModel } from '../suite.js';
import { owners } from './family.js';

describe('owners through deploys, scaling and stalls', () => itAgreesWithItsModel(owners, 15));
