import { expect } from 'chai';
import type { Kafka, ReadRateLimiter } from '../../src/client/kafka.ts';
import { createLowImpactClient } from '../../src/inspect/low-impact-client.ts';

/** A cluster whose only running broker lists no group. */
function clusterWith(...names: readonly string[]): Kafka {
  const topics = names.map((name) => ({ name, errorCode: 0, partitions: [] }));
  const kafka = {
    listBrokerIds: () => Promise.resolve([1]),
    sendToBroker: () => Promise.resolve({ errorCode: 0, groups: [] }),
    sendToAnyBroker: () => Promise.resolve({ topics }),
    sendToCoordinator: () => Promise.reject(new Error('the coordinator is not available')),
  };
  return createLowImpactClient(kafka as unknown as Kafka, {} as ReadRateLimiter).client;
}

const refusalIn = (kafka: Kafka): Promise<unknown> =>
  kafka.sendToCoordinator('billing', 'describeGroups', { groups: ['billing'] }).catch((error: Error) => error.message);

describe('a careful look at a group that no broker lists', () => {
  it('asks for no coordinator if that would create the offsets topic', async () => {
    expect(await refusalIn(clusterWith('orders'))).to.include('there is no group billing');
  });

  it('asks for the coordinator if the offsets topic exists, because its leader may be gone', async () => {
    expect(await refusalIn(clusterWith('orders', '__consumer_offsets'))).to.equal('the coordinator is not available');
  });
});
