/** Finds the differences between two responses in a stream. */
import { decodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import { ACCEPTED } from '../../accepted.ts';
import { failsAlone } from '../../failures.ts';
import { differences, maskedAnswer } from '../compare.ts';
import type { Plain } from '../plain.ts';
import {
  BASE_TIMESTAMP_POSITION,
  parseBatches,
  CRC_POSITION,
  MAX_TIMESTAMP_POSITION,
  PRODUCER_ID_POSITION,
  type RecordBatch,
} from '../../../../src/wire/record-batch.ts';
import type { StreamRequest } from './request.ts';
import { FIRST_GIVEN_PRODUCER } from './values.ts';
import { completeBytes } from '../../../../test/support/fetched-batches.ts';

/** Does not apply the accepted differences for topic ids, because streams replace these ids by symbols that can be compared. */
const IN_FORCE = ACCEPTED.filter(({ path, how }) => !(how === 'presence' && path.endsWith('topicId')));

/** Removes the ids and timestamps that each broker generates. If a batch is truncated, it may end before these fields. */
function comparable(records: string): string {
  const bytes = Buffer.from(records.slice(2), 'hex');
  const whole = bytes.subarray(0, completeBytes(bytes));
  for (const batch of parseBatches(whole)) if (isDrawn(batch.producerId)) anonymous(batch);
  const cut = bytes.subarray(whole.length);
  cut.subarray(CRC_POSITION, CRC_POSITION + 4).fill(0);
  cut.subarray(BASE_TIMESTAMP_POSITION, PRODUCER_ID_POSITION + 8).fill(0);
  return `0x${bytes.toString('hex')}`;
}

const isDrawn = (producerId: number): boolean => producerId >= 0 && producerId < FIRST_GIVEN_PRODUCER;

/** Removes the producer id of a batch, and the timestamp of a marker, because each broker generates them. */
function anonymous(batch: RecordBatch): void {
  batch.buffer.writeBigInt64BE(0n, batch.position + PRODUCER_ID_POSITION);
  batch.buffer.writeUInt32BE(0, batch.position + CRC_POSITION);
  if (!batch.isControl) return;
  batch.buffer.writeBigInt64BE(0n, batch.position + BASE_TIMESTAMP_POSITION);
  batch.buffer.writeBigInt64BE(0n, batch.position + MAX_TIMESTAMP_POSITION);
}

/** Merges duplicate topics in a Fetch response. Apache Kafka lists a topic twice if only some of its partitions are readable. */
function withTopicsOnce(answer: Plain): Plain {
  if (answer === null || typeof answer !== 'object' || Array.isArray(answer)) return answer;
  const struct = answer;
  const topics = new Map<string, { [name: string]: Plain }>();
  for (const one of (struct.responses ?? []) as readonly { readonly [name: string]: Plain }[]) {
    const key = `${String(one.topic)} ${String(one.topicId)}`;
    const known = topics.get(key);
    const partitions = [...((known?.partitions ?? []) as Plain[]), ...((one.partitions ?? []) as Plain[])];
    topics.set(key, { ...one, partitions });
  }
  return { ...struct, responses: [...topics.values()] };
}

/** Sorts ACLs, because Apache Kafka returns them in the order of hash tables. */
function withSortedAcls(answer: Plain): Plain {
  if (Array.isArray(answer)) {
    const shown = answer.map(withSortedAcls).map((one) => JSON.stringify(one));
    return shown.toSorted().map((one) => JSON.parse(one) as Plain);
  }
  if (answer === null || typeof answer !== 'object') return answer;
  return Object.fromEntries(Object.entries(answer).map(([name, inner]) => [name, withSortedAcls(inner)]));
}

/** Shortens error messages. Those of Apache Kafka contain the text of a Java object. */
const withoutRequests = (answer: Plain): Plain =>
  JSON.parse(JSON.stringify(answer).replaceAll(/"Request [^"]* needs (\w+) permission\."/g, '"needs $1"')) as Plain;

/** Sorts assigned topics, because Apache Kafka returns them in the order of a hash table. */
function withReadAssignment(answer: Plain): Plain {
  if (answer === null || typeof answer !== 'object' || Array.isArray(answer)) return answer;
  const read = decodeAssignment(Buffer.from(String(answer.assignment).slice(2), 'hex'));
  if (read === null) return answer;
  const topics = read.assignedPartitions.map(
    ({ topic, partitions }) => `${topic} ${partitions.toSorted((a, b) => a - b).join()}`,
  );
  return { ...answer, assignment: topics.toSorted() };
}

/** Removes values that depend on the order of hash tables: the assignment, and which members are notified of it. */
function withoutSharing(answer: Plain): Plain {
  if (Array.isArray(answer)) return answer.map(withoutSharing);
  if (answer === null || typeof answer !== 'object') return answer;
  return Object.fromEntries(
    Object.entries(answer).map(([name, inner]) => [name, name === 'assignment' ? '<some>' : withoutSharing(inner)]),
  );
}

function readable(api: string, answer: Plain): Plain {
  if (api === 'syncGroup') return withReadAssignment(answer);
  if (api.startsWith('shareGroup')) return withoutSharing(answer);
  if (api === 'fetch') return withTopicsOnce(withFetchedPartitions(answer));
  return api === 'describeAcls' || api === 'deleteAcls' ? withSortedAcls(answer) : answer;
}

type Struct = { readonly [name: string]: Plain };

/**
 * Makes the Fetch response of a partition comparable. If the log starts within a batch of an open transaction, Apache Kafka
 * returns a last stable offset before the log start offset.
 */
function fetchedPartition(partition: Struct): Struct {
  const { lastStableOffset, logStartOffset = null } = partition;
  return {
    ...partition,
    records: comparable(String(partition.records)),
    ...(Number(lastStableOffset) >= 0 && Number(lastStableOffset) < Number(logStartOffset)
      ? { lastStableOffset: logStartOffset }
      : {}),
  };
}

function withFetchedPartitions(answer: Plain): Plain {
  if (Array.isArray(answer)) return answer.map(withFetchedPartitions);
  if (answer === null || typeof answer !== 'object') return answer;
  if (typeof answer.records === 'string') return fetchedPartition(answer);
  return Object.fromEntries(Object.entries(answer).map(([name, inner]) => [name, withFetchedPartitions(inner)]));
}

/** Returns the differences that are not accepted, one line for each field. */
export function unexplained(request: StreamRequest, kafka: Plain, blumfeld: Plain, prefix: string): readonly string[] {
  const [first, second] = [kafka, blumfeld].map((answer) =>
    maskedAnswer(request.api, withoutRequests(readable(request.api, answer)), prefix, IN_FORCE),
  ) as [Plain, Plain];
  const found = differences(first, second);
  if (found.length === 0 || failsAlone(kafka, blumfeld)) return found;

  const isAccepted = ACCEPTED.some(
    ({ what, how }) =>
      typeof how === 'object' &&
      'answers' in how &&
      (what === '*' || what === request.api) &&
      how.answers(request, first, second),
  );
  return isAccepted ? [] : found;
}
