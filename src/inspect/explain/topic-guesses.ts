/** Compares the latest records of a topic with its configs, for what users often do not expect. */
import { groupedBy } from '../../basics/grouped-by.ts';
import { counted } from '../../basics/plural.ts';
import type { Found, ReadablePartition } from '../messages/records.ts';
import { type Cause, some } from './cause.ts';
import { type Configs, connectionPossibilities, setting } from './cluster.ts';
import type { Inquiry } from './inquiry.ts';
import { partitionName } from '../../wire/topic-name.ts';

interface Contents {
  readonly name: string;
  readonly partitions: readonly ReadablePartition[];
  readonly configs: Configs;
  readonly latest: readonly Found[];
}

const HOUR_MS = 3_600_000;
/** Fewer records are often in one partition by chance. */
const SKEWED_FROM_RECORDS = 20;
const SKEWED_SHARE = 0.9;
const DEFAULT_MESSAGE_BYTES = 1_048_588;

export function abortedRecords(topic: string, latest: readonly Found[]): readonly Cause[] {
  const lasts = [...groupedBy(latest, ({ partition }) => partition).values()].flatMap((all) => all.slice(-1));
  const places = lasts
    .filter(({ transaction }) => transaction === 'aborted')
    .map(({ partition }) => partitionName(topic, partition));
  if (places.length === 0) return [];
  const aborted = latest.filter(({ transaction }) => transaction === 'aborted');
  return [
    {
      basis: 'seen',
      cause: `The latest records of ${some(places)} belong to aborted transactions`,
      evidence: `${aborted.length} of the last ${counted(latest.length, 'record')} were aborted. Consumers with isolation.level=read_committed skip them, and others get them`,
      remedy: 'Explain the transactional id of the producer: it aborts, exceeds transaction.timeout.ms, or ends without a commit',
    },
  ];
}

export const guessesFromRecords = (contents: Contents, inquiry: Inquiry): readonly Cause[] => [
  ...compaction(contents, inquiry),
  ...timestamps(contents, inquiry.kafka.clock.now()),
  ...skew(contents),
  ...limits(contents, inquiry),
  ...duplicates(contents),
];

const has = (configs: Configs, policy: string): boolean => configs.get('cleanup.policy')?.includes(policy) === true;

function compaction({ name, configs, latest, partitions }: Contents, { insight }: Inquiry): readonly Cause[] {
  if (!has(configs, 'compact')) return [];
  const keys = new Set(latest.map(({ record }) => record.key?.toString('latin1')));
  const hasGaps = partitions.some(({ index }) => {
    const offsets = latest
      .filter(({ partition, batch }) => partition === index && !batch.isTransactional)
      .map(({ record }) => record.offset);
    return (offsets.at(-1) ?? 0) - (offsets[0] ?? 0) >= Math.max(1, offsets.length);
  });
  const effects = [
    ...(insight === undefined ? ['it refuses records without a key (INVALID_RECORD)'] : []),
    ...(hasGaps ? ['it has removed older records of the same key'] : []),
    ...(keys.size < latest.length ? ['it keeps older values of a key until their segment is closed and cleaned'] : []),
  ];
  if (effects.length === 0) return [];
  return [
    {
      basis: 'guess',
      cause: `${name} is compacted, so ${effects.join(', and ')}`,
      evidence: `It has ${setting(configs, 'cleanup.policy')}, and its last ${counted(latest.length, 'record')} have ${counted(keys.size, 'key')}. The active segment is never compacted`,
      remedy: `Give each record a key, or use cleanup.policy=delete. For earlier compaction, lower ${setting(configs, 'segment.ms')} and ${setting(configs, 'min.cleanable.dirty.ratio')}`,
    },
  ];
}

function timestamps({ name, configs, latest, partitions }: Contents, nowMs: number): readonly Cause[] {
  const all = latest.map(({ record }) => record.timestamp).filter((timestamp) => timestamp >= 0);
  const retentionMs = Number(configs.get('retention.ms') ?? -1);
  if (all.length === 0 || !has(configs, 'delete')) return [];
  const oldest = all.reduce((a, b) => Math.min(a, b));
  const newest = all.reduce((a, b) => Math.max(a, b));
  const remedy = 'Let the producer set the current time in milliseconds, or set message.timestamp.type=LogAppendTime';
  if (newest > nowMs + HOUR_MS) {
    const cause = `Retention may not delete the records of ${name}, because their timestamps are in the future`;
    return [{ basis: 'guess', cause, evidence: `A record has the timestamp ${newest}, and it is now ${nowMs}`, remedy }];
  }
  if (retentionMs >= 0 && oldest < nowMs - retentionMs)
    return [
      {
        basis: 'guess',
        cause: `Records of ${name} are older than retention.ms=${retentionMs}: they stay until their whole segment has expired, and then vanish`,
        evidence: `A record has the timestamp ${new Date(oldest).toISOString()}. The broker deletes a segment when its newest record has expired, and checks that every log.retention.check.interval.ms`,
        remedy: `To delete records earlier, lower ${setting(configs, 'segment.ms')}. If the timestamp is wrong: ${remedy.replace('Let', 'let')}`,
      },
    ];
  const starts = partitions.filter(({ log }) => log.logStartOffset > 0 && log.logStartOffset < log.highWatermark);
  const [first] = starts;
  if (first === undefined) return [];
  return [
    {
      basis: 'guess',
      cause: `Consumers may miss the oldest records of ${name}, because they are deleted`,
      evidence: `${partitionName(name, first.index)} starts at offset ${first.log.logStartOffset}, with ${setting(configs, 'retention.ms')} and ${setting(configs, 'retention.bytes')}`,
      remedy: 'Raise these limits if the records are needed for longer',
    },
  ];
}

function skew({ name, partitions, latest }: Contents): readonly Cause[] {
  const sizes = partitions.map(({ index, log }) => ({ index, size: log.highWatermark - log.logStartOffset }));
  const total = sizes.reduce((sum, { size }) => sum + size, 0);
  const full = sizes.find(({ size }) => size >= total * SKEWED_SHARE);
  if (sizes.length < 2 || total < SKEWED_FROM_RECORDS || full === undefined) return [];
  const keys = new Set(
    latest.filter(({ partition }) => partition === full.index).map(({ record }) => record.key?.toString('latin1')),
  );
  const hasNoKeys = keys.size === 1 && keys.has(undefined);
  let reason = 'the producer probably names this partition, has its own partitioner, or wrote before the others were added';
  if (hasNoKeys) reason = 'they have no key, and producers keep such records in one partition until a batch is full';
  else if (keys.size === 1) reason = 'they have the same key';
  return [
    {
      basis: 'guess',
      cause: `Nearly all records of ${name} go to partition ${full.index}: ${reason}`,
      evidence: `It has ${full.size} of the ${total} records in ${sizes.length} partitions, so one consumer of a group does all the work`,
      remedy: 'Give the records different keys, and let the producer choose the partition',
    },
  ];
}

/** A Blumfeld broker remembers the records that it has refused. */
function limits({ name, configs }: Contents, { insight }: Inquiry): readonly Cause[] {
  if (insight !== undefined) return [];
  const below = (config: string, usual: number): readonly string[] =>
    Number(configs.get(config) ?? usual) < usual ? [setting(configs, config)] : [];
  const times = [
    ...below('message.timestamp.before.max.ms', Number.MAX_SAFE_INTEGER),
    ...below('message.timestamp.after.max.ms', HOUR_MS),
    ...below('message.timestamp.difference.max.ms', Number.MAX_SAFE_INTEGER),
  ];
  return [
    { set: below('max.message.bytes', DEFAULT_MESSAGE_BYTES), what: 'large records', error: 'MESSAGE_TOO_LARGE' },
    { set: times, what: 'records whose timestamp is far from the current time', error: 'INVALID_TIMESTAMP' },
  ]
    .filter(({ set }) => set.length > 0)
    .map(({ set, what, error }) => ({
      basis: 'guess',
      cause: `${name} may refuse ${what}`,
      evidence: `It has ${set.join(' and ')}, which is stricter than the default`,
      remedy: `Look for ${error} in the producer's log, and correct the records or raise the limit`,
    }));
}

function duplicates({ name, latest }: Contents): readonly Cause[] {
  const plain = latest.filter(({ batch }) => batch.producerId < 0 && batch.timestampType === 'CreateTime');
  const same = groupedBy(plain, ({ partition, batch }) => `${partition} ${batch.crc}`);
  const repeated = [...same.values()].find((all) => new Set(all.map(({ batch }) => batch.baseOffset)).size > 1)?.at(-1);
  if (repeated === undefined) return [];
  return [
    {
      basis: 'guess',
      cause: `A producer without idempotence has probably written a batch to ${name} twice, after a timeout`,
      evidence: `The batch at offset ${repeated.batch.baseOffset} of ${partitionName(name, repeated.partition)} equals an earlier one, including its timestamps`,
      remedy: 'Set enable.idempotence=true in the producer',
    },
  ];
}

/** For a cluster that does not report the errors of clients. */
export function refusedRecords(name: string, partitions: number, configs: Configs, ofBroker: Configs): Cause {
  const { login, address } = connectionPossibilities(ofBroker);
  const timestamp = `${setting(configs, 'message.timestamp.after.max.ms')} or message.timestamp.before.max.ms`;
  return {
    basis: 'guess',
    cause:
      login.length > 0
        ? `Clients of ${name} may fail to log in, or their records may be refused`
        : `${name} may refuse records that are larger than its ${setting(configs, 'max.message.bytes')}, or for another reason`,
    evidence: 'A refused request leaves no trace in the topic',
    possibilities: [
      ...login,
      `A batch is too large for ${setting(configs, 'max.message.bytes')} of the topic (message.max.bytes of the broker), or for max.request.size of the producer. Look for MESSAGE_TOO_LARGE or RecordTooLargeException`,
      address,
      `The producer names a partition that does not exist: the topic has ${partitions}, from 0 on. Look for timeouts or UNKNOWN_PARTITION`,
      `A timestamp is beyond ${timestamp}. Look for INVALID_TIMESTAMP`,
    ],
    remedy: 'Make the producer wait for the result of a send, and log its errors',
  };
}
