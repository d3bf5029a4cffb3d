/**
 * Share groups with records that cannot be delivered. Each group has its own dead-letter queue. Some groups have none, or one
 * that they may not use.
 */
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { buildBatch, type RecordDraft } from '../../../src/wire/record-batch-builder.ts';
import { type Address, PlainClient } from '../../../test/support/plain-client.ts';
import { firstErrorIn } from '../failures.ts';
import { coordinated, produce, settled } from '../graduation/calls.ts';
import { CLIENT, REJECT, RELEASE, ShareMember, type Topic } from './member.ts';
import { awaitCoordinators, configure, configureBrokers, type Configs, createTopic, setShareVersion } from './requests.ts';

const record = (key: string | null, value: Buffer | string | null, headers: RecordDraft['headers'] = []): RecordDraft => ({
  key: key === null ? null : Buffer.from(key),
  value: value === null ? null : Buffer.from(value),
  timestamp: 1_700_000_000_000,
  headers,
});

const MAX_BYTES = 600;
const ORDINARY = [
  record('with headers', 'v', [{ key: 'own', value: Buffer.from('header') }]),
  record(null, 'without a key'),
  record('tombstone', null),
  record('larger than some queues accept', Buffer.alloc(MAX_BYTES + 1, 'x')),
  record('last', ''),
];

/** The batches in the source topic, one for each partition. */
const SOURCES = {
  ordinary: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: ORDINARY }),
  single: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record('k', 'v')] }),
  /** This record exceeds the maximum size only after the headers for the dead-letter queue are added. */
  long: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record('k', Buffer.alloc(MAX_BYTES - 150, 'x'))] }),
  packed: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: ORDINARY, codec: 1 }),
};
const NAMES = Object.keys(SOURCES) as (keyof typeof SOURCES)[];
const SIZES = { ordinary: ORDINARY.length, single: 1, long: 1, packed: ORDINARY.length };

interface Losing {
  readonly groupId: string;
  /** The name of the dead-letter queue. Default: `dlq.` and the name of the group. */
  readonly queue?: string;
  /** The configs of the dead-letter queue, or undefined if the topic does not exist. */
  readonly topic?: Configs;
  readonly configs?: Configs;
  readonly source?: keyof typeof SOURCES;
  /**
   * How the group fails to process its records. By default, it rejects all records. Otherwise it releases them, or lets their
   * acquisition locks expire, until the maximum delivery count is reached.
   */
  readonly how?: 'releases' | 'forgets';
}

const ENABLED = { 'errors.deadletterqueue.group.enable': 'true' };
const COPIES = { 'errors.deadletterqueue.copy.record.enable': 'true' };
const NARROW = { ...ENABLED, 'max.message.bytes': String(MAX_BYTES) };

const LOSING: readonly Losing[] = [
  { groupId: 'rejects', topic: ENABLED },
  { groupId: 'copies', topic: ENABLED, configs: COPIES },
  { groupId: 'releases', topic: ENABLED, source: 'single', how: 'releases' },
  { groupId: 'forgets', topic: ENABLED, source: 'single', how: 'forgets', configs: { 'share.record.lock.duration.ms': '1000' } },
  { groupId: 'with LogAppendTime', topic: { ...ENABLED, 'message.timestamp.type': 'LogAppendTime' } },
  { groupId: 'to gzip', topic: { ...ENABLED, 'compression.type': 'gzip' }, configs: COPIES },
  { groupId: 'in small batches', topic: NARROW, configs: COPIES },
  { groupId: 'too large with its headers', topic: NARROW, configs: COPIES, source: 'long' },
  { groupId: 'packed and too large', topic: NARROW, configs: COPIES, source: 'packed' },
  { groupId: 'no topic' },
  { groupId: 'a topic for other things', topic: {} },
  { groupId: 'a name without the prefix', topic: ENABLED, queue: 'letters' },
  { groupId: 'no queue', queue: '' },
];
/** For these groups, the broker creates the dead-letter queue when it writes the first record. */
const CREATING: readonly Losing[] = [{ groupId: 'creates' }, { groupId: 'creates for copies', configs: COPIES }];

/** These groups run after share.version was downgraded to 1. Dead-letter queues require version 2. */
const LATE: readonly Losing[] = [{ groupId: 'at share.version 1', topic: ENABLED }];
const ALL = [...LOSING, ...CREATING, ...LATE];

const queueOf = ({ groupId, queue }: Losing): string => queue ?? `dlq.${groupId.replaceAll(' ', '-')}`;

/** The group that uses each dead-letter queue. */
export const QUEUES: ReadonlyMap<string, string> = new Map(ALL.map((losing) => [queueOf(losing), losing.groupId]));

export async function loseRecords(to: Address): Promise<void> {
  const client = new PlainClient(to);
  for (const losing of ALL) {
    const { groupId, topic, configs } = losing;
    if (topic !== undefined) await createTopic(client, queueOf(losing), 2, topic);
    const common = { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '2' };
    const own = { ...common, 'errors.deadletterqueue.topic.name': queueOf(losing), ...configs };
    await configure(client, ConfigResourceType.GROUP, groupId, own);
  }
  const source = await createTopic(client, 'source', NAMES.length);
  for (const [index, name] of NAMES.entries()) await produce(client, source.name, index, SOURCES[name]);
  await coordinated(client, 'any', 0);
  await awaitCoordinators(client, source);
  await Promise.all(LOSING.map((losing) => lose(to, source, losing)));
  await configureBrokers(client, 'errors.deadletterqueue.auto.create.topics.enable', 'true');
  await Promise.all(CREATING.map((losing) => lose(to, source, losing)));
  await setShareVersion(client, 1);
  await Promise.all(LATE.map((losing) => lose(to, source, losing)));
  client.close();
}

async function lose(to: Address, topic: Topic, { groupId, source = 'ordinary', how }: Losing): Promise<void> {
  const client = new PlainClient(to);
  const member = new ShareMember(client, groupId, 'member');
  const partition = NAMES.indexOf(source);
  const count = SIZES[source];
  await member.subscribe(topic);
  await member.fetch(topic, partition, count);
  if (how === undefined) await member.acknowledge(topic, partition, [0, count - 1, REJECT]);
  if (how === 'releases') await member.acknowledge(topic, partition, [0, count - 1, RELEASE]);
  if (how !== undefined) await member.fetch(topic, partition, count);
  if (how === 'releases') await member.acknowledge(topic, partition, [0, count - 1, RELEASE]);
  await settled(`the last record of ${groupId}`, async () => {
    const topics = [{ topicName: topic.name, partitions: [partition] }];
    const { groups } = await client.call('describeShareGroupOffsets', { groups: [{ groupId, topics }] }, 1, CLIENT);
    return firstErrorIn(groups) ?? groups[0]?.topics[0]?.partitions[0]?.lag === 0n;
  });
  await member.endSession();
  await member.leave();
  client.close();
}
