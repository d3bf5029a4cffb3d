/** Requests that are sent only once, so that no retry hides a race. `servers` are bootstrap servers. */
import type { ApiResponse, ApiRequest } from '../../src/client/kafka.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { address, PlainClient } from './plain-client.ts';
import { batchOf } from './small-broker.ts';

/** Asks the first of the servers. */
export function callOnce<N extends ApiName>(
  servers: string,
  name: N,
  version: number,
  request: ApiRequest<N>,
): Promise<ApiResponse<N>> {
  const client = new PlainClient(address(servers.split(',')[0] ?? ''));
  return client.call(name, request, version, 'careless').finally(() => client.close());
}

/** Writes a record with acks=1 to each partition, and returns the error codes. */
export async function writeOnce(servers: string, name: string): Promise<(number | undefined)[]> {
  const { brokers, topics } = await callOnce(servers, 'metadata', 9, { topics: [{ name }], allowAutoTopicCreation: false });
  const writes = (topics[0]?.partitions ?? []).map(async ({ partitionIndex: index, leaderId }) => {
    const leader = brokers.find(({ nodeId }) => nodeId === leaderId);
    const topicData = [{ name, partitionData: [{ index, records: batchOf(['one']) }] }];
    const request = { acks: 1, timeoutMs: 30_000, transactionalId: null, topicData };
    const { responses } = await callOnce(`${leader?.host}:${leader?.port}`, 'produce', 8, request);
    return responses[0]?.partitionResponses[0]?.errorCode;
  });
  return Promise.all(writes);
}

/** The value of broker 1. It shows the scale of `--worst-case`. */
export async function rebalanceDelayOf(servers: string): Promise<number> {
  const configurationKeys = ['group.initial.rebalance.delay.ms'];
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configurationKeys }];
  return Number((await callOnce(servers, 'describeConfigs', 2, { resources })).results[0]?.configs[0]?.value);
}
