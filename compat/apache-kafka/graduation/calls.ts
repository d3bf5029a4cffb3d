/** Sends requests to either broker, and repeats them while the broker is not ready. */
import { basename } from 'node:path';
import type { PlainClient } from '../../../test/support/plain-client.ts';

import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { fetchedBatches } from '../../../test/support/fetched-batches.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { LATE_VIEW_ERRORS, nameOfError } from '../failures.ts';
import { until } from '../../until.ts';

export const CLIENT = 'graduation';

const PATIENCE_MS = 30_000;

/** The errors with which a broker asks a client to wait. */
const WAITING_ERRORS: ReadonlySet<number> = new Set([
  ...LATE_VIEW_ERRORS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.UNSTABLE_OFFSET_COMMIT,
]);

/**
 * Repeats `ask` until it returns no error, or true. At first, partitions may have no leader, and groups no coordinator. Any error
 * that does not ask to wait fails at once, because the next response would hide it.
 */
export async function settled(what: string, ask: () => Promise<number | boolean>): Promise<void> {
  const isDone = (outcome: number | boolean): boolean => {
    if (typeof outcome === 'boolean') return outcome;
    if (outcome !== ErrorCode.NONE && !WAITING_ERRORS.has(outcome)) throw new Error(`${what}: ${nameOfError(outcome)}`);
    return outcome === ErrorCode.NONE;
  };
  await until(`${what} without an error`, ask, isDone, PATIENCE_MS);
}

export async function produce(
  client: PlainClient,
  topic: string,
  index: number,
  records: Buffer,
  transactionalId: string | null = null,
): Promise<void> {
  await settled(`produce to ${topic}-${index}`, async () => {
    const request = {
      transactionalId,
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: topic, partitionData: [{ index, records }] }],
    };
    return (await client.call('produce', request, 9, CLIENT)).responses[0]?.partitionResponses[0]?.errorCode ?? -1;
  });
}

/** Waits until the coordinator of the group or transactional id is ready. */
export async function coordinated(client: PlainClient, key: string, keyType: 0 | 1): Promise<void> {
  const request = { keyType, coordinatorKeys: [key] };
  await settled(
    `coordinator of ${key}`,
    async () => (await client.call('findCoordinator', request, 4, CLIENT)).coordinators[0]?.errorCode ?? -1,
  );
}

export async function commit(client: PlainClient, groupId: string, topic: string, offset: number): Promise<void> {
  const partitions = [0, 1, 2].map((partitionIndex) => ({
    partitionIndex,
    committedOffset: offset + partitionIndex,
    committedLeaderEpoch: -1,
    committedMetadata: `of ${topic}`,
  }));
  const request = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    topics: [{ name: topic, partitions }],
  };
  await coordinated(client, groupId, 0);
  await settled(
    `offsetCommit of ${groupId}`,
    async () => (await client.call('offsetCommit', request, 8, CLIENT)).topics[0]?.partitions[0]?.errorCode ?? -1,
  );
}

/** Returns the data directory of each partition. Ignores the future logs of partitions that are moving. */
export async function placesOf(client: PlainClient): Promise<Map<string, string>> {
  const { results } = await client.call('describeLogDirs', { topics: null }, 4, CLIENT);
  const places = new Map<string, string>();
  for (const { logDir, topics } of results) {
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, isFutureKey } of partitions)
        if (!isFutureKey) places.set(`${name}-${partitionIndex}`, basename(logDir));
    }
  }
  return places;
}

/** Moves the partition to the next data directory. */
export async function move(client: PlainClient, topic: string, index: number, dataDirs: readonly string[]): Promise<void> {
  const log = `${topic}-${index}`;
  const place = (await placesOf(client)).get(log);
  const to = dataDirs.find((dataDir) => basename(dataDir) !== place) ?? '';
  const request = { dirs: [{ path: to, topics: [{ name: topic, partitions: [index] }] }] };
  await settled(
    `alterReplicaLogDirs of ${log}`,
    async () => (await client.call('alterReplicaLogDirs', request, 2, CLIENT)).results[0]?.partitions[0]?.errorCode ?? -1,
  );
  await settled(`the move of ${log}`, async () => (await placesOf(client)).get(log) === basename(to));
}

/**
 * Fetches from `offset` on, with `read_uncommitted`. Returns the records and markers, the aborted transactions, and the next
 * offset.
 */
export async function fetched(client: PlainClient, topic: string, partition: number, offset: number) {
  const wanted = {
    partition,
    currentLeaderEpoch: -1,
    fetchOffset: offset,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    partitionMaxBytes: 1 << 20,
  };
  const request = {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 1 << 20,
    sessionId: 0,
    sessionEpoch: -1,
    forgottenTopicsData: [],
    topics: [{ topic, partitions: [wanted] }],
  };
  const uncommitted = 0;
  const committed = 1;
  const answers = [];
  for (const isolationLevel of [uncommitted, committed]) {
    const answer = await client.call(
      'fetch',
      { ...request, minBytes: isolationLevel === committed ? 0 : 1, isolationLevel },
      12,
      CLIENT,
    );
    const data = answer.responses[0]?.partitions[0];
    if (data?.errorCode !== 0) throw new Error(`fetch of ${topic}-${partition} at ${offset}: error ${data?.errorCode}`);
    answers.push(data);
  }
  const bytes = answers[0]?.records ?? Buffer.alloc(0);
  const batches = fetchedBatches(bytes);
  const records = batches.flatMap((batch) => decodeBatchRecords(batch)).filter((record) => record.offset >= offset);
  return { records, aborted: answers[1]?.abortedTransactions ?? [], next: (batches.at(-1)?.lastOffset ?? offset - 1) + 1 };
}
