import { itAgreesWithItsModel } from '../suite.js';
import { actors } from './family.js';

describe('actors and waiting claims through deploys and faults', () => itAgreesWithItsModel(actors, 5));
