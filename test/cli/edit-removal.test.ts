/** An edit of `blumfeld.json` takes only the configs with which no stored record could go within an hour. */
import { expect } from 'chai';
import { createKafkaClient, loadClientConfig } from '../../src/cli/client/client-config.ts';
import { type RemovalConfigs, selectHarmlessConfigs } from '../../src/cli/project/edits/removal.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { fetchTopic } from '../../src/client/metadata.ts';
import { Broker } from '../../src/library/broker.ts';

type Configs = Partial<RemovalConfigs>;

const HOUR_MS = 3_600_000;
const hours = (count: number) => String(count * HOUR_MS);
const USUAL: RemovalConfigs = {
  'retention.ms': hours(168),
  'retention.bytes': '-1',
  'min.compaction.lag.ms': '0',
  'delete.retention.ms': hours(24),
  'segment.ms': hours(168),
  'segment.bytes': '1073741824',
  'segment.index.bytes': '10485760',
  'max.compaction.lag.ms': hours(10_000),
  'min.cleanable.dirty.ratio': '0.5',
  'cleanup.policy': 'delete',
};
const COMPACTED = { 'cleanup.policy': 'compact' };
const LAGGING = { ...COMPACTED, 'min.compaction.lag.ms': hours(48) };

describe('The configs that an edit may take', () => {
  let broker: Broker;
  let kafka: KafkaClient;
  let sizeBytes: number;

  // The second partition of `orders` has a record that is ten hours old, and a new one.
  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 2, empty: 1, cleared: 1 } });
    await broker.produce('orders', 'old', { partition: 1, timestamp: Date.now() - 10 * HOUR_MS });
    await broker.produce('orders', 'new', { partition: 1 });
    kafka = createKafkaClient(loadClientConfig({ servers: broker.bootstrapServers, file: undefined }, {}));
    const { results } = await kafka.sendToBroker(1, 'describeLogDirs', { topics: [{ topic: 'orders', partitions: [1] }] });
    sizeBytes = Number(results[0]?.topics[0]?.partitions[0]?.partitionSize);
  });
  after(async () => {
    kafka.close();
    await broker.stop();
  });

  async function listWithheld(present: Configs, edit: Configs, name = 'orders', changeTopic = {}) {
    const topic = { ...(await fetchTopic(kafka, name)), ...changeTopic };
    const selected = await selectHarmlessConfigs(kafka, topic, { ...USUAL, ...present }, { ...USUAL, ...present, ...edit });
    return Object.entries(edit).flatMap(([key, value]) => (selected[key as keyof Configs] === value ? [] : key));
  }

  const cases: [title: string, present: Configs, edit: Configs, isWithheld: boolean][] = [
    ['a retention that keeps the record for more than an hour', {}, { 'retention.ms': hours(11.1) }, false],
    ['a retention that keeps it for less', {}, { 'retention.ms': hours(10.9) }, true],
    ['a retention of 0', {}, { 'retention.ms': '0' }, true],
    ['a size of 0', {}, { 'retention.bytes': '0' }, true],
    ['no limit', { 'retention.ms': hours(1) }, { 'retention.ms': '-1' }, false],
    ['a retention that grows, and is still too short', { 'retention.ms': hours(1) }, { 'retention.ms': hours(2) }, false],
    ['a size that grows, and is still too small', { 'retention.bytes': '1' }, { 'retention.bytes': '2' }, false],
    ['another config beside a short retention', { 'retention.ms': hours(1) }, { 'delete.retention.ms': '1' }, false],
    ['another config beside a small size', { 'retention.bytes': '1' }, { 'delete.retention.ms': '1' }, false],
    ['a retention of a compacted topic', COMPACTED, { 'retention.ms': '1', 'retention.bytes': '1' }, false],
    ['compaction', {}, COMPACTED, true],
    ['compaction with a long lag', {}, LAGGING, false],
    ['a shorter lag', LAGGING, { 'min.compaction.lag.ms': hours(1) }, true],
    ['a shorter life of tombstones', LAGGING, { 'delete.retention.ms': hours(1) }, true],
    ['smaller segments beside a long retention', {}, { 'segment.bytes': '1048576' }, false],
    ['smaller segments beside a short retention', { 'retention.ms': hours(1) }, { 'segment.bytes': '1048576' }, true],
    ['smaller segments beside a small size', { 'retention.bytes': '1' }, { 'segment.ms': '1' }, true],
    ['larger segments beside a short retention', { 'retention.ms': hours(1) }, { 'segment.ms': hours(200) }, false],
  ];
  for (const [title, present, edit, isWithheld] of cases)
    it(`${isWithheld ? 'exclude' : 'include'} ${title}`, async () => {
      expect(await listWithheld(present, edit)).to.deep.equal(isWithheld ? Object.keys(edit) : []);
    });

  it('include a size down to that of the partition', async () => {
    const withheld = [-1, 0, 1].map((moreBytes) => listWithheld({}, { 'retention.bytes': String(sizeBytes + moreBytes) }));
    expect(await Promise.all(withheld)).to.deep.equal([['retention.bytes'], [], []]);
  });

  it('include all for a topic without records', async () => {
    expect(await listWithheld({}, { 'retention.ms': '0', 'retention.bytes': '0' }, 'empty')).to.deep.equal([]);
  });

  it('include a small size for a topic whose file has only deleted records', async () => {
    await broker.produce('cleared', 'old');
    const topics = [{ name: 'cleared', partitions: [{ partitionIndex: 0, offset: 1n }] }];
    await kafka.sendToBroker(1, 'deleteRecords', { topics, timeoutMs: 10_000 });
    expect(await listWithheld({}, { 'retention.bytes': '0' }, 'cleared')).to.deep.equal([]);
  });

  it('include the harmless part of an edit', async () => {
    const edit = { 'retention.ms': hours(1), 'retention.bytes': '1000000', 'segment.ms': hours(1) };
    expect(await listWithheld({}, edit)).to.deep.equal(['retention.ms']);
  });

  it('include two configs that are harmless only together', async () => {
    expect(await listWithheld({}, { ...LAGGING, 'retention.ms': hours(1) })).to.deep.equal([]);
  });

  it('exclude a shorter retention if a partition does not answer', async () => {
    const [partition] = (await fetchTopic(kafka, 'empty')).partitions;
    const silent = { partitions: [{ ...partition, partitionIndex: 7 }] };
    expect(await listWithheld({}, { 'retention.ms': hours(100) }, 'empty', silent)).to.deep.equal(['retention.ms']);
    expect(await listWithheld({}, { 'retention.ms': hours(200) }, 'empty', silent)).to.deep.equal([]);
  });
});
