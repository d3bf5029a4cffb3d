/** How a partition leader handles the responses of a transaction coordinator on another broker. */
import { expect } from 'chai';
import { RemoteCoordinator, type RemoteCoordinatorOptions } from '../../../src/host/transactions/remote-coordinator.ts';
import { ConnectionFailure } from '../../../src/client/connections/connection-failure.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { TransactionalBroker } from '../../support/transactional-broker.ts';

const { NETWORK_EXCEPTION, NONE, OPERATION_NOT_ATTEMPTED, TRANSACTION_ABORTABLE, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
const PARTITIONS = new Map([['t', new Set([0, 1])]]);

/** Broker 1 sends requests to the coordinator on broker 2, which returns these errors or does not respond. */
async function elsewhere(errors: readonly ErrorCode[] | undefined) {
  const one = new TransactionalBroker();
  const { image } = one.small;
  const claim = await one.init('id');
  for (const { index } of image.topicsByName.get('__transaction_state')?.partitions.values() ?? []) {
    const { topicId } = one.small.partition('__transaction_state', index);
    await one.small.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId, partitionId: index, leader: 2 } }]);
  }
  const resultsByPartition = errors?.map((partitionErrorCode, partitionIndex) => ({ partitionIndex, partitionErrorCode }));
  const request = () =>
    resultsByPartition === undefined
      ? Promise.reject(new ConnectionFailure('broker:9092', 'gone'))
      : Promise.resolve({ errorCode: NONE, resultsByTransaction: [{ topicResults: [{ name: 't', resultsByPartition }] }] });
  const brokers = { getPeer: () => ({ request }) } as unknown as RemoteCoordinatorOptions['brokers'];
  return { claim, coordinator: new RemoteCoordinator({ nodeId: 1, image, localCoordinator: one.transactions, brokers }) };
}

describe('RemoteCoordinator', () => {
  it('returns the error of the unknown partition, not OPERATION_NOT_ATTEMPTED, so that clients retry', async () => {
    for (const [errors, expected] of [
      [[NONE, NONE], NONE],
      [[OPERATION_NOT_ATTEMPTED, UNKNOWN_TOPIC_OR_PARTITION], UNKNOWN_TOPIC_OR_PARTITION],
      [undefined, NETWORK_EXCEPTION],
    ] as const) {
      const { claim, coordinator } = await elsewhere(errors);
      expect(await coordinator.addPartitions(claim, PARTITIONS, 2)).to.equal(expected);
    }
  });

  it('returns the partitions that are not in the transaction', async () => {
    const { claim, coordinator } = await elsewhere([NONE, TRANSACTION_ABORTABLE]);
    const { reply } = await coordinator.verifyPartitions(claim, PARTITIONS);
    expect(reply?.missingPartitions).to.deep.equal(new Map([['t', new Set([1])]]));
    const lagging = await elsewhere([OPERATION_NOT_ATTEMPTED, UNKNOWN_TOPIC_OR_PARTITION]);
    expect((await lagging.coordinator.verifyPartitions(lagging.claim, PARTITIONS)).error).to.equal(UNKNOWN_TOPIC_OR_PARTITION);
  });
});
