import { itAgreesWithItsModel } from '../suite.js';
import { provedActors, provedOwners } from './family.js';

describe('owners at the proved level', () => itAgreesWithItsModel(provedOwners, 20, 2));
describe('actors at the proved level @slow', () => itAgreesWithItsModel(provedActors, 20, 2));
