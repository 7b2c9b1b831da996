import { itAgreesWithItsModel } from '../suite.js';
import { owners } from './family.js';

describe('owners of jobs through faults, deploys and changes of the keepers', () =>
  itAgreesWithItsModel(owners, 40, 2));
