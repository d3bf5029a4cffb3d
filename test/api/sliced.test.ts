/** Requests and snapshots of many partitions give way to other clients, and their results stay the same. */
import { existsSync, readdirSync } from 'node:fs';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const INDEXES = Array.from({ length: 24 }, (_unused, index) => index);
const name = 'orders';

class SlicingClock extends VirtualClock {
  maxItemsPerSlice = 2000;
}

describe('work on many partitions', () => {
  const clock = new SlicingClock();
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    broker = await Broker.start({ port: 0, world: { clock }, topics: { [name]: INDEXES.length } });
    ask = handlersOf(broker);
    const partitionData = INDEXES.map((index) => ({ index, records: batchOf([`value ${index}`]) }));
    await ask('produce', 11, { acks: -1, timeoutMs: 1000, topicData: [{ name, partitionData }] });
  });
  afterEach(() => void (clock.maxItemsPerSlice = 2000));
  after(() => broker.stop());

  /** Calls `look` in each turn of the event loop until `work` is done. */
  function watching<T>(work: Promise<T>, look: () => void): Promise<T> {
    let isDone = false;
    const again = (): void => {
      if (isDone) return;
      look();
      clock.endOfTurn(again);
    };
    clock.endOfTurn(again);
    return work.finally(() => (isDone = true));
  }

  const offsetsAt = (timestamp: number): Promise<unknown> =>
    ask('listOffsets', 9, {
      replicaId: -1,
      topics: [{ name, partitions: INDEXES.map((partitionIndex) => ({ partitionIndex, timestamp })) }],
    });
  const requests: Readonly<Record<string, () => Promise<unknown>>> = {
    'ListOffsets by time': () => offsetsAt(0),
    'ListOffsets for the end': () => offsetsAt(-1),
    DeleteRecords: () =>
      ask('deleteRecords', 2, {
        timeoutMs: 1000,
        topics: [{ name, partitions: INDEXES.map((partitionIndex) => ({ partitionIndex, offset: 0 })) }],
      }),
    DescribeLogDirs: async () => (await ask('describeLogDirs', 4, { topics: null })).results.map(({ topics }) => topics),
    DescribeProducers: () => ask('describeProducers', 0, { topics: [{ name, partitionIndexes: INDEXES }] }),
    DescribeConfigs: () =>
      ask('describeConfigs', 4, {
        resources: INDEXES.map(() => ({ resourceType: 2, resourceName: name, configurationKeys: ['retention.ms'] })),
      }),
    Metadata: () =>
      ask('metadata', 12, {
        topics: INDEXES.map((index) => ({ name: index === 5 ? name : `missing-${index}` })),
        allowAutoTopicCreation: false,
      }),
    OffsetForLeaderEpoch: () =>
      ask('offsetForLeaderEpoch', 4, {
        topics: [{ topic: name, partitions: INDEXES.map((partition) => ({ partition, leaderEpoch: 0 })) }],
      }),
  };

  for (const [title, request] of Object.entries(requests)) {
    it(`gives way in ${title}`, async () => {
      let turns = 0;
      const expected = await watching(request(), () => turns++);
      expect(turns).to.equal(0);
      clock.maxItemsPerSlice = 1;
      expect(await watching(request(), () => turns++)).to.deep.equal(expected);
      expect(turns).to.be.at.least(INDEXES.length / 2);
    });
  }

  it('gives way in Produce, and keeps the order of the requests of a connection', async () => {
    const topics = [{ name: 'wide', numPartitions: INDEXES.length, replicationFactor: 1, assignments: [], configs: [] }];
    await ask('createTopics', 7, { topics, timeoutMs: 5000 });
    const requestTo = (indexes: readonly number[]) => ({
      acks: 1,
      timeoutMs: 1000,
      topicData: [{ name: 'wide', partitionData: indexes.map((index) => ({ index, records: batchOf(['a']) })) }],
    });
    const written = () => INDEXES.filter((index) => broker.services.partitions.find('wide', index)?.log.writtenOffset !== 0);
    const client = new PlainClient(address(broker.bootstrapServers));
    const offsets: number[] = [];
    const producing = async (): Promise<void> => {
      for await (const { responses } of client.calls('produce', [requestTo(INDEXES), requestTo(INDEXES.slice(-1))], 11, 'test')) {
        expect(written()).to.deep.equal(INDEXES);
        offsets.push(...responses.flatMap((topic) => topic.partitionResponses.map(({ baseOffset }) => Number(baseOffset))));
      }
    };
    clock.maxItemsPerSlice = 1;
    const counts = new Set<number>();
    await watching(producing(), () => counts.add(written().length)).finally(() => client.close());
    expect(offsets).to.deep.equal([...INDEXES.map(() => 0), 1]);
    expect(counts.size).to.be.at.least(INDEXES.length / 2);
  });

  it('gives way in a snapshot, which restores all records', async () => {
    const before = await broker.messages(name);
    clock.maxItemsPerSlice = 1;
    const folder = `${broker.dataDirs[0]}.snapshots/sliced~new`;
    const counts = new Set<number>();
    await watching(broker.snapshot('sliced'), () => counts.add(existsSync(folder) ? readdirSync(folder).length : 0));
    expect(counts.size).to.be.at.least(INDEXES.length / 2);
    await broker.reset();
    await broker.restore('sliced');
    expect(before).to.have.length(INDEXES.length);
    expect(await broker.messages(name)).to.deep.equal(before);
  });
});
