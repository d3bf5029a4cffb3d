/** Cases for requests whose timeout is 0 or less. A later request shows whether anything has changed. */
import { type Case, many, NO_SUCH_ID, ZERO_ID } from '../case.ts';

const TIMEOUTS_MS = [0, -1];
const LONG_TIMEOUT_MS = 10_000;

export const TIMEOUT_CASES: readonly Case[] = [
  many('createTopics', 'without time', async (x) => {
    const fresh = x.name('a');
    const { name: existing } = await x.topic('b');
    const create = (names: readonly string[], timeoutMs: number, validateOnly = false) => {
      const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
      return x.call('createTopics', { topics, timeoutMs, validateOnly });
    };

    for (const timeoutMs of TIMEOUTS_MS) {
      await create([fresh], timeoutMs);
      await create([fresh], timeoutMs, true);
      await create([fresh, existing, existing, 'a b', '__cluster_metadata'], timeoutMs);
      await create([fresh, fresh], timeoutMs);
      await create(['__cluster_metadata'], timeoutMs);
      await create([], timeoutMs);
    }
    await create([fresh], LONG_TIMEOUT_MS);
  }),
  many('createPartitions', 'without time', async (x) => {
    const { name: existing } = await x.topic('a');
    const grow = (names: readonly string[], timeoutMs: number, validateOnly = false) =>
      x.call('createPartitions', {
        topics: names.map((name) => ({ name, count: 2, assignments: null })),
        timeoutMs,
        validateOnly,
      });

    for (const timeoutMs of TIMEOUTS_MS) {
      await grow([existing], timeoutMs);
      await grow([existing], timeoutMs, true);
      await grow([existing, existing, x.name('none')], timeoutMs);
      await grow([existing, existing], timeoutMs);
      await grow([], timeoutMs);
    }
    await grow([existing], LONG_TIMEOUT_MS);
  }),
  many('deleteTopics', 'without time', async (x) => {
    const existing = await x.topic('a');
    const remove = (topicNames: string[], timeoutMs: number) =>
      x.call('deleteTopics', { topicNames, topics: topicNames.map((name) => ({ name, topicId: ZERO_ID })), timeoutMs });
    const byId = (topicId: string) => ({ name: null, topicId });
    const listsWithIds = [[byId(existing.topicId)], [byId(NO_SUCH_ID), existing], [existing], [byId(ZERO_ID)]];

    for (const timeoutMs of TIMEOUTS_MS) {
      await remove([existing.name], timeoutMs);
      await remove([existing.name, existing.name, x.name('none')], timeoutMs);
      await remove([existing.name, existing.name], timeoutMs);
      await remove([], timeoutMs);
      for (const topics of x.version < 6 ? [] : listsWithIds) await x.call('deleteTopics', { topics, timeoutMs });
    }
    await remove([existing.name], LONG_TIMEOUT_MS);
  }),
  many('electLeaders', 'without time', async (x) => {
    const named = [{ topic: (await x.topic('a')).name, partitions: [0, 9] }];
    for (const timeoutMs of TIMEOUTS_MS) {
      for (const topicPartitions of [named, null, []]) await x.call('electLeaders', { topicPartitions, timeoutMs });
      await x.call('electLeaders', { electionType: 7, topicPartitions: named, timeoutMs });
    }
  }),
  many('alterPartitionReassignments', 'without time', async (x) => {
    const named = [{ name: (await x.topic('a')).name, partitions: [{ partitionIndex: 0, replicas: [1] }] }];
    for (const timeoutMs of TIMEOUTS_MS) {
      for (const topics of [named, []]) await x.call('alterPartitionReassignments', { topics, timeoutMs });
    }
  }),
  many('listPartitionReassignments', 'without time', async (x) => {
    for (const timeoutMs of TIMEOUTS_MS) await x.call('listPartitionReassignments', { topics: null, timeoutMs });
  }),
  many('updateFeatures', 'without time', async (x) => {
    const featureUpdates = [{ feature: 'no.such.feature', maxVersionLevel: 1 }];
    for (const timeoutMs of TIMEOUTS_MS) await x.call('updateFeatures', { featureUpdates, timeoutMs });
  }),
  many('produce', 'without time', async (x) => {
    const topicData = [{ ...(await x.topic('a')), partitionData: [{ index: 0, records: x.batch(['a']) }] }];
    for (const timeoutMs of TIMEOUTS_MS) {
      for (const acks of [1, -1]) await x.call('produce', { acks, timeoutMs, topicData });
    }
  }),
  many('deleteRecords', 'without time', async (x) => {
    const topic = await x.topic('a');
    await x.append(topic, x.batch(['a', 'b']));
    for (const [index, timeoutMs] of TIMEOUTS_MS.entries()) {
      const partitions = [{ partitionIndex: 0, offset: index + 1 }];
      await x.call('deleteRecords', { topics: [{ name: topic.name, partitions }], timeoutMs });
    }
  }),
];
