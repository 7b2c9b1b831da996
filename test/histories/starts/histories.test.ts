import { itAgreesWithItsModel } from '../suite.js';
import { starts } from './family.js';

describe('agents that start together or in turn', () => itAgreesWithItsModel(starts, 20, 2));
