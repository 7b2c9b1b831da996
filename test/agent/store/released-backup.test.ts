import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { withAgents } from '../../support/agents.js';
import { withDataFolder } from '../../support/data-folder.js';
import { until } from '../../support/until.js';
import { ask } from '../http/running-agent.js';

const fixture = (name: string) =>
  gunzipSync(readFileSync(new URL(`../../fixtures/released-0.3.0/backup/${name}.gz`, import.meta.url)));

const restored = (use: (options: { dataDir: string; control: string }) => Promise<unknown>) =>
  withDataFolder((dataDir) => {
    mkdirSync(dataDir);
    for (const name of ['disgover.db', 'control.db', 'node.key'])
      writeFileSync(join(dataDir, name), fixture(name), { mode: 0o600 });
    return use({ dataDir, control: `sqlite:${join(dataDir, 'control.db')}` });
  });

describe('a backup of commit 28ddf97', () => {
  it('opens with its registrations, their health, and its control log', () =>
    restored((options) =>
      withAgents(1, options, async ([agent]) => {
        const { cluster, controller } = agent;
        const services = () => cluster.services.names.toSorted();
        expect(services()).to.deep.equal(['sql', 'web']);
        expect(cluster.healthOf({ name: 'drained' })?.health.reason).to.equal('repair');
        await ask(agent, 'PUT /v1/agent/check/pass/service:failed');
        expect(services()).to.deep.equal(['failed', 'sql', 'web']);
        expect(controller?.log?.known()[2]).to.include({ type: 'join', node: agent.id });
      }),
    ));

  it('serves, and says why it cannot decide, if a text of its control log is damaged @slow', () =>
    restored((options) => {
      const bytes = fixture('control.db');
      const text = bytes.toString('latin1').replaceAll('"join"', '"j\xffin"');
      writeFileSync(join(options.dataDir, 'control.db'), text, 'latin1');
      return withAgents(1, options, async ([{ cluster }]) => {
        await until(() => cluster.control.cause?.includes('a string in the file is damaged') === true);
        expect(cluster.services.names).to.include('sql');
      });
    }));
});
