import { expect } from 'chai';
import { diagnoseLostReplicas } from '../../src/wire/lost-replicas.ts';

const RUNNING = [2, 4].map((nodeId) => ({ nodeId, host: `broker${nodeId}`, port: 9092 }));

/** Each list has the offline replicas of one partition. */
function explain(offline: readonly number[][], leaderId = -1, precaution = '') {
  const partitions = offline.map((offlineReplicas, partitionIndex) => ({ partitionIndex, leaderId, offlineReplicas }));
  return diagnoseLostReplicas('orders', partitions, RUNNING, precaution);
}

describe('lost replicas', () => {
  it('are offline replicas on running brokers, in partitions without a leader', () => {
    expect(explain([[2]], 0)).to.equal(undefined);
    expect(explain([[1, 3, 5]])).to.equal(undefined);
    expect(explain([[3], [4]])?.partitionIndexes).to.deep.equal([1]);
  });

  it('are named with their brokers', () => {
    expect(explain([[2], [2]])?.reason).to.include('Broker 2 has lost the log directory of orders-0, orders-1,');
    expect(explain([[4, 2]])?.reason).to.include('Brokers 2, 4 have lost the log directory of orders-0,');
    expect(explain([[2], [4]])?.reason).to.include('of one or more of orders-0, orders-1,');
  });

  it('have a remedy with only the necessary steps', () => {
    expect(explain([[4]])?.remedy).to.match(/^Bring the .* records\. To elect it, .* broker4:9092 .* --partition 0`$/);
    expect(explain([[2, 3], [2]], -1, 'Make a copy')?.remedy).to.match(
      /^Start broker 3\. .* Make a copy\. To elect .* Repeat this/,
    );
  });
});
