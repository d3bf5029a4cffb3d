/** The seeds of `blumfeld.json`, through the commands. */
import { existsSync, statSync } from 'node:fs';
import { expect } from 'chai';
import { isDirectoryLocked } from '../../src/log/directories/directory-lock.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { eventually } from '../support/kafkajs.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const SCHEMA = JSON.stringify({ type: 'record', name: 'Price', fields: [{ name: 'cents', type: 'int' }] });
const PRICES = '{"cents":1}\n{"cents":2}\n';

describe('a seed in blumfeld.json', function () {
  this.timeout(180_000);
  const { at, read, run, write } = useProjectFolder();

  function describeProject(content: object = {}, topic: object = {}): void {
    write('.git/config');
    write('price.avsc', SCHEMA);
    write('seed/prices.jsonl', '{"key":"a","value":{"cents":1}}\n{"key":"a","value":{"cents":2}}\n');
    const topics = { prices: { partitions: 3, seed: 'seed/prices.jsonl', ...topic } };
    write('blumfeld.json', JSON.stringify({ port: 0, topics, schemas: { 'prices-value': 'price.avsc' }, ...content }));
  }

  const consume = async (): Promise<string> => (await run('consume prices')).stdout;

  for (const brokers of [1, 2]) {
    it(`is written once by ${brokers} brokers with a login, and again by the reset of the control interface`, async () => {
      describeProject({ brokers, users: { alice: 'secret' } });
      const startDetached = async (): Promise<string> => {
        const { code, stdout, stderr } = await runCommand(['start', '-d'], { TMPDIR: at('') }, at('seed')).ended;
        expect(code, stderr).to.equal(0);
        return stdout;
      };
      await startDetached();
      expect(await consume()).to.equal(PRICES);
      await run('produce prices --key a {"cents":3}');
      await run('stop');

      const controlUrl = new URL(/control at (\S+)/.exec(await startDetached())?.[1] ?? '');
      expect(await consume()).to.equal(`${PRICES}{"cents":3}\n`);

      const headers = { authorization: `Bearer ${controlUrl.searchParams.get('token')}` };
      const response = await fetch(new URL('/api/reset', controlUrl), { method: 'POST', headers });
      expect(response.status, await response.text()).to.equal(200);
      expect(await consume()).to.equal(PRICES);
    });

    it(`reaches the command of run with ${brokers} brokers`, async () => {
      describeProject({ brokers });
      expect((await run(`run -- ${process.execPath} ${MAIN} consume prices`)).stdout).to.equal(PRICES);
      expect((await run('run -- true')).stderr).to.contain('no Kafka client used the broker');
    });

    it(`is neither doubled nor halved if the start of ${brokers} brokers is killed`, async () => {
      // Small batches make the writing take long.
      describeProject({ brokers }, { partitions: 1, configs: { 'max.message.bytes': 200 } });
      const lines = Array.from({ length: brokers === 1 ? 8000 : 1500 }, (_, cents) => `{"cents":${cents}}\n`);
      write('seed/prices.jsonl', lines.map((line) => `{"value":${line.trim()}}\n`).join(''));

      const command = runCommand(['start'], { TMPDIR: at('') }, at(''));
      const segment = at(`${brokers === 1 ? 'data' : 'cluster/broker-1'}/prices-0/${'0'.repeat(20)}.log`);
      await eventually(async () => statSync(segment, { throwIfNoEntry: false })?.size ?? 0, Boolean);
      command.process.kill('SIGKILL');
      await command.ended;
      // The nodes of a cluster end by themselves, a moment after its process.
      for (const node of brokers === 1 ? [] : ['broker-1', 'broker-2', 'controller']) {
        await eventually(
          () => isDirectoryLocked(new NodeFiles(), at(`cluster/${node}`)),
          (isLocked) => !isLocked,
        );
      }

      await run('start -d');
      expect(await consume()).to.equal(lines.join(''));
    });

    it(`is refused with its file and line before ${brokers} brokers write anything`, async () => {
      describeProject({ brokers });
      write('seed/prices.jsonl', '{"value":{"cents":1}}\n{"value":{"cent":2}}\n');

      for (const line of ['start', 'start -d', 'run -- true']) {
        const { stderr } = await run(line, 1);
        expect(stderr).to.contain(
          `Line 2 of ${at('seed/prices.jsonl')} (seed of prices) does not match the schema of prices-value`,
        );
      }
      expect(['data/meta.properties', 'cluster/broker-1'].filter((path) => existsSync(at(path)))).to.deep.equal([]);
    });
  }

  it('gets one line if it has changed, and is written for a topic that the running broker gains', async () => {
    describeProject();
    await run('start -d');

    write('seed/prices.jsonl', '{"value":{"cents":3}}\n');
    expect((await run('start -d')).stderr).to.equal(
      'blumfeld: the seed of topic prices has changed, but only a new topic gets it; to start afresh, run blumfeld stop --delete\n',
    );
    expect((await run('start -d')).stderr).to.equal('');
    expect(await consume()).to.equal(PRICES);

    write('blumfeld.json', read('blumfeld.json').replace('"prices":', '"offers":{"seed":"seed/prices.jsonl"},"prices":'));
    await run('start -d');
    expect((await run('consume offers')).stdout).to.equal('{"cents":3}\n');
  });
});
