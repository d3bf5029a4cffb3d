/** Looks in the latest records of a topic for what a healthy producer does not write. */
import { groupBy } from '../../basics/grouped-by.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Found, ReadablePartition } from '../messages/records.ts';
import type { Cause } from './cause.ts';

const HOUR_MS = 3_600_000;
/** A smaller timestamp is in 1970, as a time in seconds is. */
const SECONDS_BELOW = 1e10;
/** Fewer records are often in one partition by chance. */
const SKEWED_FROM_RECORDS = 100;
const SKEWED_SHARE = 0.9;

export function abortedRecords(topic: string, latest: readonly Found[]): readonly Cause[] {
  const isAborted = (one: Found | undefined): boolean => one?.transaction === 'aborted';
  const aborted = latest.filter(isAborted).length;
  const ends = [...groupBy(latest, ({ partition }) => partition).values()].map((all) => all.at(-1));
  if (!ends.some(isAborted) || aborted < latest.length / 2) return [];
  return [
    {
      basis: 'seen',
      cause: `The latest records of ${topic} belong to aborted transactions`,
      evidence: `${aborted} of the last ${formatCountWithNoun(latest.length, 'record')} were aborted. Consumers with isolation.level=read_committed skip them, and others get them`,
      remedy: 'Explain the transactional id of the producer: it aborts, exceeds transaction.timeout.ms, or ends without a commit',
    },
  ];
}

export function timestamps(name: string, latest: readonly Found[], nowMs: number): readonly Cause[] {
  const all = latest.map(({ record }) => record.timestamp);
  const wrong = all.filter((timestamp) => timestamp > nowMs + HOUR_MS || (timestamp >= 0 && timestamp < SECONDS_BELOW));
  return wrong.slice(0, 1).map((timestamp) => ({
    basis: 'guess',
    cause: `Retention may delete the records of ${name} too ${timestamp > nowMs ? 'late' : 'early'}, because their timestamps are wrong`,
    evidence: `A record has the timestamp ${timestamp}, and it is now ${nowMs}`,
    remedy: 'Let the producer set the current time in milliseconds, or set message.timestamp.type=LogAppendTime',
  }));
}

/** Records without a key stay in one partition until a batch is full, so they do not count. */
export function skew(name: string, partitions: readonly ReadablePartition[], latest: readonly Found[]): readonly Cause[] {
  const sizes = partitions.map(({ index, log }) => ({ index, size: log.highWatermark - log.logStartOffset }));
  const total = sizes.reduce((sum, { size }) => sum + size, 0);
  const full = sizes.find(({ size }) => size >= total * SKEWED_SHARE);
  const keys = new Set(
    latest.flatMap(({ partition, record }) => (partition === full?.index && record.key?.toString('hex')) || []),
  );
  if (sizes.length < 2 || total < SKEWED_FROM_RECORDS || full === undefined || keys.size === 0) return [];
  return [
    {
      basis: 'guess',
      cause: `One consumer may do all the work, because nearly all records of ${name} go to partition ${full.index}`,
      evidence: `It has ${full.size} of the ${total} records in ${sizes.length} partitions, and the latest have ${formatCountWithNoun(keys.size, 'key')}`,
      remedy: 'Give the records different keys, and let the producer choose the partition',
    },
  ];
}

export function duplicates(name: string, latest: readonly Found[]): readonly Cause[] {
  const plain = latest.filter(({ batch }) => batch.producerId < 0 && batch.timestampType === 'CreateTime');
  const same = groupBy(plain, ({ partition, batch }) => `${partition} ${batch.crc}`);
  const repeated = [...same.values()].find((all) => new Set(all.map(({ batch }) => batch.baseOffset)).size > 1) ?? [];
  return repeated.slice(-1).map(({ batch, partition }) => ({
    basis: 'guess',
    cause: `A producer without idempotence has probably written a batch to ${name} twice, after a timeout`,
    evidence: `The batch at offset ${batch.baseOffset} of ${formatPartitionName(name, partition)} equals an earlier one, including its timestamps`,
    remedy: 'Set enable.idempotence=true in the producer',
  }));
}
