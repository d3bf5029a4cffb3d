/** `blumfeld consume` with a filter, several topics and patterns. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runClient, startClient } from '../support/client-command.ts';
import { useCommandBroker } from '../support/command-broker.ts';

const sortLines = (text: string): string[] => text.split('\n').slice(0, -1).toSorted();

describe('blumfeld consume', function () {
  this.timeout(60_000);
  const { getBroker, run, runQuietly } = useCommandBroker({
    schemaRegistry: true,
    settings: { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0' },
    topics: { 'shop-plain': 1, 'shop-proto': 1, '_shop-own': 1 },
  });
  let directory: string;

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'blumfeld-consume-'));
    writeFileSync(join(directory, 'quick.properties'), 'metadata.max.age.ms=100\nfetch.max.wait.ms=50\n');

    await run('schema register shop-proto-value - --type protobuf', 'syntax = "proto3"; message Order { int32 item_count = 1; }');
    await run('produce shop-proto {"itemCount":1} {"itemCount":7}');
    await run('produce shop-plain {"n":1} {"n":20} {"n":3} {"n":40} {"n":5} {"n":60} --header from=web');
    await run('produce _shop-own hidden');
  });

  after(() => rmSync(directory, { recursive: true }));

  describe('--filter', () => {
    it('counts only matches for --max, and searches only between --from and --until', async () => {
      expect(await runQuietly('consume shop-plain --filter value.n>9 --max 2')).to.equal('{"n":20}\n{"n":40}\n');
      const filters = '--filter value.n>9 --filter headers.from=="web"';
      expect(await runQuietly(`consume shop-plain ${filters} --from 2 --until 5`)).to.equal('{"n":40}\n');
    });

    it('commits the records that it leaves out, but none after the last printed one', async () => {
      expect(await runQuietly('consume shop-plain --group filtered --filter value.n>30 --max 1')).to.equal('{"n":40}\n');
      expect(await runQuietly('consume shop-plain --group filtered --max 1')).to.equal('{"n":5}\n');
    });

    it("decodes by each topic's schema, and knows the names in a .proto file", async () => {
      const output = await runQuietly('consume shop-* --filter value.item_count==7||value.n==3');
      expect(sortLines(output)).to.deep.equal(['shop-plain {"n":3}', 'shop-proto {"itemCount":7}']);
    });

    it('reports an invalid expression, a misspelt field, and records that it cannot decode', async () => {
      expect((await run('consume shop-plain --filter alice', '', 2)).stderr).to.include(`--filter 'value contains "alice"'`);
      const unquoted = await runClient(getBroker().bootstrapServers, ['consume', 'shop-plain', '--filter', 'key contains alice']);
      expect(unquoted.stderr).to.match(/there is no alice at character 14; .* quotation marks, as in "alice"\n$/);
      expect((await run('consume shop-proto --filter value.itemCuont>0')).stderr).to.include('nearest one is value.itemCount');

      const { stdout, stderr } = await run('consume shop-plain --value-format int --filter value!=1', '', 1);
      expect(stdout).to.equal('');
      expect(stderr).to.include('left out 6 records');
    });
  });

  describe('with several topics', () => {
    it('reads each topic once, and prints its name', async () => {
      const output = await runQuietly('consume shop-plain *-pl* *-proto --from -1');
      expect(sortLines(output)).to.deep.equal(['shop-plain {"n":60}', 'shop-proto {"itemCount":7}']);
    });

    it('fails before the first record if a name or a pattern selects nothing', async () => {
      expect(await run('consume shop-plain absent', '', 4)).to.include({ stdout: '' });
      expect((await run('consume shop-plain,shop-proto', '', 2)).stderr).to.include('with spaces');
      expect((await run('consume shop-plain *-own', '', 4)).stderr).to.include('No topic matches *-own');
    });

    for (const [prefix, mode] of [
      ['followed', '--follow'],
      ['joined', '--group=late'],
    ] as const) {
      it(`finds topics that appear later with ${mode}`, async () => {
        const args = ['consume', `${prefix}-*`, mode, '--max=2', `--command-config=${join(directory, 'quick.properties')}`];
        const { process: child, done } = startClient(getBroker().bootstrapServers, args);
        try {
          // The first warning says that no topic matches yet.
          await Promise.race([new Promise((resolve) => child.stderr?.once('data', resolve)), done]);
          await run(`produce ${prefix}-a first`);
          await run(`produce ${prefix}-b second`);

          const { code, stdout, stderr } = await done;
          expect(stderr).to.include('waiting for new topics');
          expect([code, sortLines(stdout.toString())]).to.deep.equal([0, [`${prefix}-a first`, `${prefix}-b second`]]);
        } finally {
          child.kill('SIGKILL');
          await done;
        }
      });
    }
  });
});
