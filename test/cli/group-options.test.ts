import sinon from 'sinon';
import { optionsOfFlags } from '../../src/cli/input/group-options.js';

describe("a command in an agent's environment", () => {
  afterEach(() => sinon.restore());

  it('says that it does not read the secret file, unless it has a secret', async () => {
    const notice = sinon.spy();
    sinon.stub(process, 'env').value({ DISGOVER_SECRET_FILE: 'secret' });
    await optionsOfFlags({}, { notice } as never);
    process.env.DISGOVER_SECRET = Buffer.alloc(32, 1).toString('base64');
    await optionsOfFlags({}, { notice } as never);
    sinon.assert.calledOnceWithMatch(notice, '--secret-file');
  });
});
