/** Requests that the tests send directly to the controllers. They go to all controllers at once, and only the leader answers. */
import type { DescribeQuorumResponse } from '../../src/wire/generated/describe-quorum.ts';
import { CLUSTER_METADATA_TOPIC } from '../../src/wire/topic-name.ts';
import { type Address, NoAnswer, PlainClient } from '../../test/support/plain-client.ts';
import { until } from '../until.ts';

export type QuorumStatus = DescribeQuorumResponse['topics'][number]['partitions'][number];

const PATIENCE_MS = 2000;
const BROKER_RESOURCE = 4;
const SET = 0;

/** Resolves with the first answer of `ask` that is not undefined, or with undefined if there is none. */
async function firstAnswer<T>(
  controllers: readonly Address[],
  ask: (client: PlainClient) => Promise<T | undefined>,
): Promise<T | undefined> {
  const clients = controllers.map((address) => new PlainClient(address, PATIENCE_MS));
  const answers = clients.map(async (client) => {
    const answer = await ask(client);
    if (answer === undefined) throw new NoAnswer('not the leader');
    return answer;
  });
  try {
    return await Promise.any(answers);
  } catch (error) {
    if (error instanceof AggregateError && error.errors.every((one) => one instanceof NoAnswer)) return undefined;
    throw error;
  } finally {
    for (const client of clients) client.close();
  }
}

/** Undefined if none of these controllers is a leader that has committed a record. */
export function quorumStatus(controllers: readonly Address[]): Promise<QuorumStatus | undefined> {
  const request = { topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
  return firstAnswer(controllers, async (client) => {
    const status = (await client.call('describeQuorum', request, 2, 'voters')).topics[0]?.partitions[0];
    return status?.errorCode === 0 && Number(status.highWatermark) > 0 ? status : undefined;
  });
}

export const electedLeader = async (controllers: readonly Address[]): Promise<number> =>
  (await until('a leader of the quorum', () => quorumStatus(controllers))).leaderId;

/** Waits until these voters and observers have all records that are committed now. Returns the end offset of those records. */
export async function replicatedOffset(controllers: readonly Address[], ids: readonly number[]): Promise<number> {
  const offset = Number((await until('a leader of the quorum', () => quorumStatus(controllers))).highWatermark);
  const isReplicated = ({ currentVoters, observers }: QuorumStatus): boolean =>
    ids.every((id) => [...currentVoters, ...observers].some((one) => one.replicaId === id && Number(one.logEndOffset) >= offset));
  await until(`the metadata up to offset ${offset} on the nodes ${ids.join()}`, () => quorumStatus(controllers), isReplicated);
  return offset;
}

/** The controller writes no record for a value that is already set. */
let changes = 0;

/** Changes a default config of the brokers, which needs no running broker. Resolves when the change is committed. */
export async function commitChange(controllers: readonly Address[]): Promise<void> {
  const configs = [{ name: 'max.connections', configOperation: SET, value: String(1_000_000 + changes++) }];
  const request = { resources: [{ resourceType: BROKER_RESOURCE, resourceName: '', configs }], validateOnly: false };
  await until('a committed change', () =>
    firstAnswer(controllers, async (client) => {
      const { responses } = await client.call('incrementalAlterConfigs', request, 1, 'voters');
      return responses[0]?.errorCode === 0 || undefined;
    }),
  );
}
