/** `explain` tells a share group that its records are dropped at the delivery limit, although it has no lag. */
import { expect } from 'chai';
import { alterConfigs } from '../../src/admin/configs.ts';
import { Broker } from '../../src/library/broker.ts';
import type { SendRequest } from '../../src/client/kafka.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import { SHARE_STATE_TOPIC } from '../../src/wire/topic-name.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const GROUP = { group: 'workers' };
const MEMBER = { groupId: 'workers', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
const ACCEPT = 1;
const RELEASE = 2;
const REJECT = 3;
const DROPPED = 'The broker drops records of orders-0 after 3 deliveries, because no member accepts them';

describe('explain, for a share group with a delivery limit of 3', () => {
  let broker: Broker;
  let plain: PlainClient;
  let topicId: string;
  let epoch: number;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    plain = new PlainClient(address(broker.bootstrapServers));
    epoch = 0;
    const added = Object.entries({ 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '3' });
    await alterConfigs({ type: ConfigResourceType.GROUP, name: 'workers' }, { added }, (await broker.laboratory).kafka);
    await plain.call('findCoordinator', { key: 'workers', keyType: 0 }, 3, 'app');
    await broker.waitFor(async () => {
      const joining = { ...MEMBER, memberEpoch: 0, subscribedTopicNames: ['orders'] };
      topicId = (await plain.call('shareGroupHeartbeat', joining, 1, 'app')).assignment?.topicPartitions[0]?.topicId ?? '';
      return topicId !== '';
    });
  });
  afterEach(async () => {
    plain.close();
    await broker.stop();
  });

  /** Writes a record, and answers each of its deliveries. */
  async function deliver(...answers: readonly (number | 'nothing')[]): Promise<void> {
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['one']) }] }];
    const { responses } = await plain.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 9, 'shop');
    const offset = responses[0]?.partitionResponses[0]?.baseOffset ?? -1n;
    const next = (...types: readonly number[]) => {
      const acknowledgementBatches = types.map((type) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] }));
      const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
      return { ...MEMBER, shareSessionEpoch: epoch++, topics };
    };
    const limits = { maxWaitMs: 100, minBytes: 1, maxBytes: 1000, maxRecords: 1, batchSize: 1, forgottenTopicsData: [] };
    for (const answer of answers) {
      await broker.waitFor(async () => {
        const fetched = await plain.call('shareFetch', { ...next(), ...limits }, 1, 'app');
        return fetched.responses[0]?.partitions[0]?.acquiredRecords.length;
      });
      if (answer === 'nothing') await broker.time.advance('31s', { keepMembers: true });
      else await plain.call('shareAcknowledge', next(answer), 1, 'app');
    }
    await broker.waitFor({ ...GROUP, lag: 0 });
  }

  it('names the records that were released or not acknowledged, also without members, until a clear', async () => {
    await deliver(RELEASE, RELEASE, RELEASE);
    await deliver(ACCEPT);
    await deliver(RELEASE, RELEASE, 'nothing');
    const { text } = await explainRemotely(broker, GROUP, () => deliver(ACCEPT));
    expect(text).to.include(`The group does not process all of its records. ${DROPPED}.`);
    expect(text).to.match(/at least 2 offsets .* last offset 2 of orders-0/);
    await plain.call('shareGroupHeartbeat', { ...MEMBER, memberEpoch: -1 }, 1, 'app');
    expect((await broker.explain(GROUP)).causes[0]).to.include({ basis: 'seen', cause: DROPPED });
    await broker.clear();
    expect((await broker.explain(GROUP)).text).not.to.include(DROPPED);
  });

  it('does not blame retries that succeed, or records that a member rejects before the limit', async () => {
    await deliver(RELEASE, RELEASE, ACCEPT);
    await deliver(RELEASE, REJECT);
    expect((await explainRemotely(broker, GROUP)).text).to.equal('The group has read all of orders-0, or began at the end.');
  });

  it('says so if it cannot see whether records are dropped', async () => {
    await deliver(RELEASE, RELEASE, RELEASE);
    const { kafka } = await broker.laboratory;
    const any: SendRequest = (api, request) =>
      api === 'metadata' && JSON.stringify(request).includes(SHARE_STATE_TOPIC)
        ? Promise.reject(new Refusal('conflict', 'not authorized'))
        : kafka.sendToAnyBroker(api, request);
    const { text } = await explainRemotely(broker, GROUP, () => deliver(ACCEPT), { sendToAnyBroker: any });
    expect(text).to.match(/^The group keeps up [^.]*; I cannot see whether records are dropped at the delivery limit\.$/);
  });
});
