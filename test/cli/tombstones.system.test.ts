import { expect } from 'chai';
import { useCommandBroker } from '../support/command-broker.ts';

describe('blumfeld produce --tombstone', function () {
  this.timeout(60_000);
  const compacted = (partitions: number) => ({ partitions, configs: { 'cleanup.policy': 'compact' } });
  const topics = { spread: compacted(4), longs: compacted(4), lines: compacted(4), hashed: compacted(7), refused: 1, plain: 1 };
  const { getBroker, run, runQuietly } = useCommandBroker({ topics });
  const listTombstones = async (topic: string): Promise<string[]> =>
    (await getBroker().messages(topic))
      .filter(({ value }) => value === null)
      .map(({ key, partition }) => `${String(key)}@${partition}`);

  it('writes to each partition that has the key, and names the keys that none has', async () => {
    for (const partition of [0, 3]) await getBroker().produce('spread', 'v', { key: 'a', partition });
    await getBroker().produce('spread', 'v', { key: 'b', partition: 1 });
    await runQuietly('produce spread --tombstone', 'a\nb\n');
    expect(await listTombstones('spread')).to.have.members(['a@0', 'a@3', 'b@1']);
    expect((await run('produce spread --tombstone a typo')).stderr).to.match(/no value for 1 of the keys.*: typo;/);
    expect((await run('produce spread --tombstone typo')).stderr).to.include('typo');
    expect((await listTombstones('spread')).join()).not.to.include('typo');
  });

  it('warns that a topic without compaction keeps the earlier values', async () => {
    await getBroker().produce('plain', 'v', { key: 'a' });
    expect((await run('produce plain --tombstone a')).stderr).to.include('cleanup.policy=delete, so Kafka keeps');
    expect(await listTombstones('plain')).to.deep.equal(['a@0']);
  });

  it('does not warn about compaction if it writes nothing', async () => {
    const { stderr } = await run('produce plain --tombstone typo');
    expect(stderr).to.include('get no tombstone: typo').and.not.include('cleanup.policy');
  });

  it('encodes the key', async () => {
    await runQuietly('produce longs --key-format long --key 198 --partition 2 v');
    await runQuietly('produce longs --key-format long --key 198 --tombstone');
    expect(await runQuietly('consume longs --key-format long --format %p:%k:%S,')).to.equal('2:198:1,2:198:-1,');
  });

  it('is suggested for a null value in JSON', async () => {
    const line = '{"key":"a","value":null}';
    await getBroker().produce('lines', 'v', { key: 'a', partition: 3 });
    expect((await run('produce lines --json', line)).stderr).to.include('add --tombstone');
    await runQuietly('produce lines --json --partitioner java', line);
    expect(await listTombstones('lines')).not.to.include('a@3');
    await runQuietly('produce lines --json --tombstone', line);
    expect(await listTombstones('lines')).to.include('a@3');
  });

  it("uses librdkafka's partitioner instead of a search", async () => {
    await runQuietly('produce hashed --tombstone --partitioner librdkafka 123456789');
    // The check value of CRC-32.
    expect(await listTombstones('hashed')).to.deep.equal([`123456789@${0xcbf43926 % 7}`]);
  });

  it('writes nothing if the input has values, or the topic is missing', async () => {
    await run('produce refused --tombstone --key a value', '', 2);
    await run('produce refused --tombstone --key-separator : a:b', '', 2);
    await run('produce refused --tombstone --json', '{"key":"a","value":null}\n{"key":"b","value":1}', 1);
    expect(await listTombstones('refused')).to.deep.equal([]);
    await run('produce refuse --tombstone a', '', 4);
  });
});
