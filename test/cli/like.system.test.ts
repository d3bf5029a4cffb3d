/** The commands that start brokers with a profile. */
import { dirname } from 'node:path';
import { expect } from 'chai';
import { mergeSources } from '../../src/library/description/description.ts';
import { applyProfileForProof } from '../../src/cli/prove/profile.ts';
import { runCommand } from '../support/child-broker.ts';
import { PRODUCTION, profileWriter, SHOWN, shownBy } from '../support/profiles.ts';

describe('--like FILE', () => {
  const fileOf = profileWriter();
  const token = 'a-token-for-this-test';

  for (const [brokers, ...command] of [
    [1, 'start'],
    [2, 'cluster', '--brokers', '2'],
  ] as const)
    it(`${command[0]} takes a relative path from the variable, and returns to the profile`, async () => {
      const flags = '--temporary --host 127.0.0.1 --port 0 --control 0 --schema-registry 0 --topic orders:2'.split(' ');
      const variables = { BLUMFELD_LIKE: 'production.json', BLUMFELD_CONTROL_TOKEN: token };
      const child = runCommand([...command, ...flags], variables, dirname(fileOf(PRODUCTION)));
      try {
        const line = await child.ready;
        const [, bootstrapServers = '', schemaRegistryUrl, control] =
          /on (\S+), .*registry on (\S+); control at (\S+)/.exec(line) ?? [];
        expect(line).to.not.include('no rebalance delay');
        const shown = { ...SHOWN, replicas: [brokers, brokers] };
        expect(await shownBy({ bootstrapServers, schemaRegistryUrl })).to.deep.equal(shown);
        const headers = { authorization: `Bearer ${token}` };
        const reset = await fetch(`${control}api/reset`, { method: 'POST', headers });
        expect(reset.ok, await reset.text()).to.equal(true);
        expect(await shownBy({ bootstrapServers, schemaRegistryUrl })).to.deep.equal(shown);
      } finally {
        child.process.kill();
      }
      expect((await child.ended).stderr.match(/not imitated: policies/g)).to.have.length(1);
    });

  it('run creates more topics than one request may', async () => {
    const configs = {
      'retention.ms': 1,
      'retention.bytes': 1,
      'max.message.bytes': 1,
      'flush.ms': 1,
      'delete.retention.ms': 1,
      'cleanup.policy': 'delete',
    };
    const topics = Object.fromEntries(
      Array.from({ length: 1300 }, (_unused, index) => [`t${index}`, { partitions: 1, configs }]),
    );
    const { code, stderr } = await runCommand(['run', '--like', fileOf({ topics }), '--', process.execPath, '-v']).ended;
    expect(code).to.equal(0);
    expect(stderr).to.match(/^blumfeld: no Kafka client used the broker.*\n$/);
  });

  it('prove keeps the partitions and the configs of the profile', async () => {
    const like = fileOf({ topics: { orders: { partitions: 6, configs: { 'retention.ms': 1 } } } });
    const ofInput = { name: 'orders', partitions: 1, replicationFactor: -1, configs: {} };
    const { imitation, topics } = await applyProfileForProof({ like, sources: [], topics: [ofInput] }, mergeSources('prove', []));
    expect(imitation?.mergeTopics(topics).map(({ createError: _errorOf, ...topic }) => topic)).to.deep.equal([
      { ...ofInput, partitions: 6, configs: { 'retention.ms': '1' } },
    ]);
  });
});
