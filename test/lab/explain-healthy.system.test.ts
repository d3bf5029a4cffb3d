/** Healthy consumers that look stuck at first, each beside the real stall that looks the same. */
import { expect } from 'chai';
import { type Explanation, hasNoCauseBeyondSummary } from '../../src/inspect/explain/cause.ts';
import { Broker } from '../../src/library/broker.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { runClient } from '../support/client-command.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const GROUP = { group: 'billing' };
const MEMBER = { groupId: 'billing', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
const TOPICS = {
  orders: 1,
  invoices: 1,
  changelog: { configs: { 'cleanup.policy': 'compact' } },
  repartition: { configs: { 'retention.ms': '-1' } },
};

describe('explain, for healthy pipelines', () => {
  let broker: Broker;
  let plain: PlainClient;
  let memberEpoch: number;
  /** The member fetches only these topics. */
  let fetchOffsets: Record<string, number>;

  beforeEach(startBroker);
  afterEach(stopBroker);

  async function startBroker(): Promise<void> {
    broker = await Broker.start({ port: 0, topics: TOPICS });
    plain = new PlainClient(address(broker.bootstrapServers));
    memberEpoch = -1;
    fetchOffsets = {};
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'sink');
    Object.assign(await broker.laboratory, { pause: fetchOnce });
  }

  async function stopBroker(): Promise<void> {
    plain.close();
    await broker.stop();
  }

  async function fetchOnce(): Promise<void> {
    const topics = Object.entries(fetchOffsets).map(([topic, fetchOffset]) => ({
      topic,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }],
    }));
    await plain.call('fetch', { maxWaitMs: 0, minBytes: 1, topics }, 12, 'sink');
  }

  async function join(...subscribedTopicNames: string[]): Promise<void> {
    const request = { ...MEMBER, memberEpoch: 0, rebalanceTimeoutMs: 3e5, subscribedTopicNames, topicPartitions: [] };
    await broker.waitFor(async () => {
      const response = await plain.call('consumerGroupHeartbeat', request, 1, 'sink');
      memberEpoch = response.memberEpoch;
      return response.assignment?.topicPartitions.length;
    });
  }

  async function commit(committedOffset: number, name = 'orders'): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
    const memberId = memberEpoch < 0 ? '' : MEMBER.memberId;
    const request = { ...MEMBER, memberId, generationIdOrMemberEpoch: memberEpoch, topics };
    await broker.waitFor(
      async () => (await plain.call('offsetCommit', request, 9, 'sink')).topics[0]?.partitions[0]?.errorCode === 0,
    );
  }

  async function deleteRecords(name: string): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }];
    await plain.call('deleteRecords', { topics, timeoutMs: 3e4 }, 2, 'sink');
  }

  const leave = () => plain.call('consumerGroupHeartbeat', { ...MEMBER, memberEpoch: -1 }, 1, 'sink');
  const pass = (duration: string) => broker.time.advance(duration, { keepMembers: true });
  const write = (topic: string, values: string[], timestamp = broker.services.clock.now()) =>
    Promise.all(values.map((value) => broker.produce(topic, value, { key: 'key', timestamp })));
  const explainInBothWays = async (): Promise<Explanation[]> => [
    await broker.explain(GROUP),
    await explainRemotely(broker, GROUP),
  ];

  async function expectNoProblem(): Promise<string[]> {
    const explanations = await explainInBothWays();
    for (const explanation of explanations) expect(hasNoCauseBeyondSummary(explanation), explanation.text).to.equal(true);
    return explanations.map(({ text }) => text);
  }

  async function expectProblem(pattern: RegExp): Promise<void> {
    for (const explanation of await explainInBothWays()) {
      expect(hasNoCauseBeyondSummary(explanation), explanation.text).to.equal(false);
      expect(explanation.text).to.match(pattern);
    }
  }

  it('waits for a commit timer, and then finds the stall', async () => {
    await write('orders', ['{}']);
    await join('orders');
    await commit(1);
    await write('orders', ['odd']);
    fetchOffsets = { orders: 2 };

    await pass('60s');
    const [ownText, remoteText] = await expectNoProblem();
    expect(ownText).to.match(/^The group has fetched records of orders-0, and not committed for 6\d s.* 75 s/);
    expect(remoteText).to.match(/^The group has not committed orders-0 for 6\d s/);

    await pass('16s');
    await expectProblem(/does not get past offset 1 of orders-0/);
  });

  it('counts the wait from the first record after an idle time', async () => {
    await join('orders');
    await commit(0);
    await pass('5m');
    await write('orders', ['a', 'b']);
    fetchOffsets = { orders: 2 };
    await expectNoProblem();

    await pass('76s');
    await write('orders', ['c']);
    fetchOffsets = { orders: 3 };
    await expectProblem(/does not get past offset 0/);
  });

  /** Resolves with undefined if the explanation needs fewer ListOffsets requests. */
  async function explainWithPurgeBefore(requestIndex: number): Promise<Explanation | undefined> {
    const { kafka } = await broker.laboratory;
    let requestCount = 0;
    const sendToBroker: typeof kafka.sendToBroker = async (nodeId, name, ...rest) => {
      if (name === 'listOffsets' && requestCount++ === requestIndex) {
        await commit(1, 'repartition');
        await deleteRecords('repartition');
      }
      return kafka.sendToBroker(nodeId, name, ...rest);
    };

    const explanation = await explainRemotely(broker, GROUP, undefined, { sendToBroker });
    return requestCount > requestIndex ? explanation : undefined;
  }

  for (const commitKind of ['first', 'second']) {
    it(`finds no problem at whichever moment a member makes its ${commitKind} commit and deletes its records`, async () => {
      let requestIndex = 0;
      for (; ; requestIndex++) {
        await join('repartition');
        if (commitKind === 'second') await commit(0, 'repartition');
        await pass('2m');
        await write('repartition', ['a']);

        const explanation = await explainWithPurgeBefore(requestIndex);
        if (explanation === undefined) break;
        expect(hasNoCauseBeyondSummary(explanation), `request ${requestIndex}: ${explanation.text}`).to.equal(true);

        await stopBroker();
        await startBroker();
      }

      expect(requestIndex).to.be.above(0);
    });
  }

  it('counts the wait from the start of a member that finds old records', async () => {
    await write('orders', ['a', 'b']);
    await pass('5m');
    await join('orders');
    fetchOffsets = { orders: 2 };
    await expectNoProblem();

    await pass('76s');
    await expectProblem(/has committed no offset/);
  });

  it('does not wait again for a member that keeps restarting', async () => {
    await write('orders', ['a', 'b']);
    await commit(0);
    for (let restart = 0; restart < 2; restart++) {
      await join('orders');
      await pass('30s');
      await leave();
      await pass('2s');
    }
    await join('orders');
    fetchOffsets = { orders: 2 };
    await expectProblem(/Members leave the group and join it again/);
  });

  it('finds a stall behind a timestamp in the future', async () => {
    await write('orders', ['a', 'b'], Date.now() + 1_800_000);
    await join('orders');
    await commit(0);
    fetchOffsets = { orders: 2 };
    await pass('76s');
    await expectProblem(/does not get past offset 0/);
  });

  it('waits for the next commit of a consumer with assign(), also after an idle time', async () => {
    await write('orders', ['a', 'b']);
    for (const offset of [1, 1]) {
      await commit(offset);
      await pass('60s');
      await expectNoProblem();
    }

    await pass('16s');
    await expectProblem(/No consumer is in the group billing\./);
  });

  describe('beside an input that the group has read', () => {
    async function assignBesideOrders(topic: string): Promise<void> {
      await join('orders', topic);
      await write('orders', ['a']);
      await write(topic, ['a', 'b']);
      await commit(1);
      fetchOffsets = { orders: 1 };
    }

    it('names a changelog, and does not count its records as unread', async () => {
      await assignBesideOrders('changelog');
      await pass('5m');
      for (const text of await expectNoProblem()) {
        expect(text).to.match(/^The group has read all of orders-0.*; it has never committed the compacted topic changelog/);
      }
    });

    it('finds a topic that is not compacted', async () => {
      await assignBesideOrders('invoices');
      await pass('76s');
      await expectProblem(/invoices-0/);
    });

    it('finds a compacted topic that the group has committed before', async () => {
      await assignBesideOrders('changelog');
      await commit(0, 'changelog');
      await pass('76s');
      await expectProblem(/changelog-0/);
    });

    it('finds a compacted topic whose records the member fetches again and again', async () => {
      await assignBesideOrders('changelog');
      fetchOffsets = { changelog: 0 };
      expect((await broker.explain(GROUP)).text).to.include('reads the same records of changelog-0 again and again');
    });
  });

  it('finds a stall in a compacted topic that is the only input', async () => {
    await join('changelog');
    await write('changelog', ['a', 'b']);
    await pass('76s');
    await expectProblem(/changelog-0/);
  });

  it('names each partition of a stall', async () => {
    await join('orders', 'invoices');
    for (const topic of ['orders', 'invoices']) {
      await write(topic, ['a', 'b']);
      await commit(0, topic);
    }
    fetchOffsets = { orders: 2, invoices: 2 };
    await pass('76s');
    await expectProblem(/stands still at offset 0 of invoices-0, offset 0 of orders-0\. I cannot tell which/);
  });

  it('does not take a write between two of its requests for an open transaction', async () => {
    const { kafka } = await broker.laboratory;
    let previousRequest: Promise<unknown> = Promise.resolve();
    const sendToBroker: typeof kafka.sendToBroker = (...args) => {
      const response = previousRequest.then(() => write('orders', ['a'])).then(() => kafka.sendToBroker(...args));
      previousRequest = response;
      return response;
    };
    expect((await explainRemotely(broker, { topic: 'orders' }, undefined, { sendToBroker })).causes).to.deep.equal([]);
  });

  it('takes an equal batch for a retry only if its records differ', async () => {
    async function explainEqualBatches(name: string, values: string[]): Promise<string> {
      const timestamp = Date.now();
      const records = values.map((value) => ({ key: null, value: Buffer.from(value), timestamp }));
      const partitionData = [{ index: 0, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }) }];
      const request = { transactionalId: null, acks: 1, timeoutMs: 3e4, topicData: [{ name, partitionData }] };
      for (let count = 0; count < 2; count++) await plain.call('produce', request, 9, 'source');
      return (await broker.explain({ topic: name })).text;
    }

    expect(await explainEqualBatches('orders', ['the'])).not.to.include('twice');
    expect(await explainEqualBatches('invoices', ['the', 'fox'])).to.include('twice');
  });

  it("does not blame a group for a reset that Blumfeld's own command was refused", async () => {
    await join('orders');
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }];
    await plain.call('offsetCommit', { groupId: 'billing', topics }, 9, 'blumfeld');
    await fetchOnce();
    await expectNoProblem();
  });

  describe('after DeleteRecords', () => {
    async function explainClearedTopic(name: string): Promise<Explanation> {
      await write(name, ['a']);
      await deleteRecords(name);
      return broker.explain({ topic: name });
    }

    it('advises only a retention that has a limit', async () => {
      const { text } = await explainClearedTopic('orders');
      expect(text).to.include('blumfeld topic clear').and.include('retention.ms=604800000').and.not.include('retention.bytes');
    });

    it("does not take the late fetch of one of Blumfeld's own commands for a consumer's", async () => {
      await explainClearedTopic('repartition');
      const topics = [{ topic: 'repartition', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
      const explainAfterFetch = async (clientId: string): Promise<string> => {
        await plain.call('fetch', { maxWaitMs: 0, minBytes: 1, topics }, 12, clientId);
        return (await broker.explain({ topic: 'repartition' })).text;
      };

      expect(await explainAfterFetch('blumfeld')).not.to.include('OFFSET_OUT_OF_RANGE');
      expect(await explainAfterFetch('sink')).to.include('OFFSET_OUT_OF_RANGE');
    });

    it('does not blame retention in a compacted topic', async () => {
      await write('changelog', ['a']);
      await runClient(broker.bootstrapServers, ['topic', 'clear', 'changelog']);
      expect((await broker.explain({ topic: 'changelog' })).text).to.match(/^A client has deleted all records/);
    });

    it('sees no problem in a topic without retention', async () => {
      expect((await explainClearedTopic('repartition')).text).to.match(
        /^A client has deleted all records of repartition[^.]*\.$/,
      );
    });
  });
});
