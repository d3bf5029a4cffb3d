/** Runs a share group from its first member to its deletion. */
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { type Address, PlainClient } from '../../../test/support/plain-client.ts';
import { until } from '../../until.ts';
import { coordinated, produce, settled } from '../graduation/calls.ts';
import { ACCEPT, CLIENT, GAP, REJECT, RELEASE, RENEW, ShareMember, type Topic } from './member.ts';
import { awaitCoordinators, configure, createTopic } from './requests.ts';

const GROUP = 'workers';
const RECORDS = 10;
/** While a group still refers to a deleted topic, Apache Kafka retries reading its state with pauses of up to 30 s. */
const PATIENCE_MS = 90_000;

/**
 * Members never share a topic with several partitions, because Apache Kafka's assignment would then depend on the order of a hash
 * table.
 */
export async function liveAndDie(to: Address): Promise<void> {
  const client = new PlainClient(to, PATIENCE_MS);
  await configure(client, ConfigResourceType.GROUP, GROUP, { 'share.auto.offset.reset': 'earliest' });
  const orders = await filled(client, 'orders', 1);
  const bills = await filled(client, 'bills', 2);
  const returns = await filled(client, 'returns', 1);
  await coordinated(client, GROUP, 0);
  await awaitCoordinators(client, returns);
  const anna = new ShareMember(client, GROUP, 'anna');
  const ben = new ShareMember(client, GROUP, 'ben');

  await anna.subscribe(orders);
  await anna.fetch(orders, 0, 8);
  await anna.acknowledge(orders, 0, [0, 1, ACCEPT]);
  await anna.acknowledge(orders, 0, [3, 5, RELEASE, REJECT, RENEW]);
  await ben.subscribe(orders);
  await ben.fetch(orders, 0, 1);
  await ben.acknowledge(orders, 0, [3, 3, RELEASE]);
  await anna.acknowledge(orders, 0, [5, 6, ACCEPT, GAP]);
  await anna.acknowledge(orders, 0, [2, 2, ACCEPT]);
  await anna.endSession();
  await ben.endSession();
  await ben.leave();

  await anna.subscribe(orders, bills);
  await anna.fetch(bills, 0, 2);
  await anna.acknowledge(bills, 0, [0, 1, ACCEPT]);
  const more = await grown(client, bills, 4);
  await awaitCoordinators(client, more);
  await anna.subscribe(orders, more);
  await anna.endSession();
  await anna.leave();

  await alterOffsets(client, bills, [5, 0]);
  await ben.subscribe(more, returns);
  // The first acknowledgement fails, because the partition leader reads the new start offset only when it next writes the state.
  await ben.fetch(bills, 0, 1);
  await ben.acknowledge(bills, 0, [2, 2, ACCEPT], ErrorCode.NOT_LEADER_OR_FOLLOWER);
  // The leader then loads the state again. On a busy machine, Apache Kafka may respond without records before it has done so.
  await until('a record for ben', async () => (await ben.acquire(bills, 0, 1)) === 1);
  await ben.acknowledge(bills, 0, [5, 5, ACCEPT]);
  await ben.endSession();
  await ben.leave();

  await deleteTopic(client, returns);
  await deleteOffsets(client, orders);
  await settled(`the end of ${GROUP}`, async () => {
    const { results } = await client.call('deleteGroups', { groupsNames: [GROUP] }, 2, CLIENT);
    return results[0]?.errorCode ?? -1;
  });
  client.close();
}

async function filled(client: PlainClient, name: string, partitions: number): Promise<Topic> {
  const topic = await createTopic(client, name, partitions);
  const records = Array.from({ length: RECORDS }, (_, n) => ({ key: null, value: Buffer.from(`${n}`), timestamp: n }));
  await produce(client, name, 0, buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }));
  return topic;
}

async function grown(client: PlainClient, topic: Topic, partitions: number): Promise<Topic> {
  const topics = [{ name: topic.name, count: partitions, assignments: null }];
  await settled(`more partitions of ${topic.name}`, async () => {
    const { results } = await client.call('createPartitions', { topics, timeoutMs: 30_000, validateOnly: false }, 3, CLIENT);
    return results[0]?.errorCode ?? -1;
  });
  return { ...topic, partitions };
}

/** Deletes a topic, and waits until the group no longer refers to it. */
async function deleteTopic(client: PlainClient, { name }: Topic): Promise<void> {
  await client.call('deleteTopics', { topics: [{ name }], timeoutMs: 30_000 }, 6, CLIENT);
  await until(`the end of ${name}`, async () => {
    const { groups } = await client.call('describeShareGroupOffsets', { groups: [{ groupId: GROUP, topics: null }] }, 1, CLIENT);
    if (groups[0]?.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) throw new Error(`the offsets of ${GROUP}: UNKNOWN_SERVER_ERROR`);
    return groups[0]?.errorCode === 0 && !groups[0].topics.some(({ topicName }) => topicName === name);
  });
}

async function alterOffsets(client: PlainClient, { name: topicName }: Topic, offsets: readonly number[]): Promise<void> {
  const partitions = offsets.map((startOffset, partitionIndex) => ({ partitionIndex, startOffset }));
  const request = { groupId: GROUP, topics: [{ topicName, partitions }] };
  await settled(`offsets of ${topicName}`, async () => {
    const { errorCode, responses } = await client.call('alterShareGroupOffsets', request, 0, CLIENT);
    return errorCode || (responses.flatMap((topic) => topic.partitions).find((one) => one.errorCode !== 0)?.errorCode ?? 0);
  });
}

async function deleteOffsets(client: PlainClient, { name: topicName }: Topic): Promise<void> {
  await settled(`the end of offsets of ${topicName}`, async () => {
    const request = { groupId: GROUP, topics: [{ topicName }] };
    const { errorCode, responses } = await client.call('deleteShareGroupOffsets', request, 0, CLIENT);
    return errorCode || (responses[0]?.errorCode ?? -1);
  });
}
