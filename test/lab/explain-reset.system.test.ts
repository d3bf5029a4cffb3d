/** Explanations and timeouts name the clients that outlived a reset, and do not blame them for its effects. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { ResetExplanation } from '../../src/lab/explain/reset.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const MEMBER = 'AAAAAAAAAAAAAAAAAAAAAQ';
const OUTLIVED = 'till (shop 1.2, group billing) was connected before the reset';

describe('explain after a reset', function () {
  this.timeout(60_000);
  let broker: Broker;
  const clients: PlainClient[] = [];
  const control = controlOf(() => broker);
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: true, requests: true, topics: { orders: 1, results: 1 } });
  });
  afterEach(async () => {
    for (const one of clients.splice(0)) one.close();
    await broker.stop();
  });

  const ofReset = (): Promise<ResetExplanation> => control.ask('GET', 'explain/reset');
  const create = (name: string, partitions = 1): Promise<unknown> => control.ask('POST', 'topics', { name, partitions });
  const send = (topic: string): Promise<unknown> => control.ask('POST', `topics/${topic}/messages`, { value: 'one' });
  const textOf = async (question: Parameters<Broker['explain']>[0]): Promise<string> => (await broker.explain(question)).text;

  async function connected(clientSoftwareName = 'shop'): Promise<PlainClient> {
    const plain = new PlainClient(address(broker.bootstrapServers));
    clients.push(plain);
    await plain.call('apiVersions', { clientSoftwareName, clientSoftwareVersion: '1.2' }, 3, 'till');
    return plain;
  }

  async function join(plain: PlainClient, ...subscribedTopicNames: string[]): Promise<PlainClient> {
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    const joining = {
      groupId: 'billing',
      memberId: MEMBER,
      memberEpoch: 0,
      rebalanceTimeoutMs: 6e4,
      subscribedTopicNames,
      topicPartitions: [],
    };
    await broker.waitFor(
      async () => (await plain.call('consumerGroupHeartbeat', joining, 1, 'till')).errorCode === ErrorCode.NONE,
    );
    return plain;
  }

  const metadata = (plain: PlainClient, name: string): Promise<unknown> =>
    plain.call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 9, 'till');

  it('names a consumer whose topic the reset has deleted, also after further resets', async () => {
    await create('payments');
    const plain = await join(await connected(), 'payments');
    await broker.reset();
    await broker.reset();
    const said = `The reset deleted the topic payments. ${OUTLIVED}, and uses this topic. Declare payments in the broker's topics`;
    for (const question of [{ group: 'billing' }, { topic: 'payments' }, { topic: 'results' }])
      expect(await textOf(question))
        .to.include(said)
        .and.not.match(/correct its|Check that/);
    await join(plain, 'payments');
    expect(await textOf({ group: 'billing' }))
      .to.include(said)
      .and.not.include('correct its name');
    await create('payments');
    expect((await ofReset()).causes).to.eql([]);
  });

  for (const how of ['reset', 'restore'] as const)
    it(`names an application whose state stores have outlived a ${how}`, async () => {
      await create('billing-counts-changelog');
      await broker.snapshot('seeded');
      await send('billing-counts-changelog');
      await join(await connected(), 'orders');
      await (how === 'reset' ? broker.reset() : broker.restore('seeded'));
      const said =
        /The reset deleted the records of billing-counts-changelog.* till \(shop 1.2, group billing\) .* Use clear\(\)/;
      expect(await textOf({ group: 'billing' })).to.match(said);
      expect(await broker.waitFor({ topic: 'results', messages: 1 }, { timeoutMs: 1 }).catch(String)).to.match(said);
    });

  it('names a producer whose topic now has fewer partitions', async () => {
    await create('payments', 3);
    const plain = await connected();
    await broker.reset();
    await metadata(plain, 'payments');
    await create('payments', 1);
    expect((await ofReset()).text).to.match(
      /^Clients that outlived .* The reset deleted the topic payments. till \(shop 1.2\) .* with 1 of its 3 partitions/,
    );
  });

  it('names a consumer that has not joined its group again', async () => {
    await join(await connected(), 'orders');
    await broker.reset();
    expect(await textOf({ group: 'billing' }))
      .to.include(OUTLIVED)
      .and.not.include('correct its group.id');
  });

  it('still finds the mistakes of a consumer that has recovered', async () => {
    const plain = await join(await connected(), 'orders', 'paymnets');
    await broker.reset();
    await join(plain, 'orders', 'paymnets');
    expect(await textOf({ group: 'billing' }))
      .to.include('There is no topic paymnets')
      .and.not.include('the reset');
    const { causes, text } = await ofReset();
    expect(causes).to.eql([]);
    expect(text).to.match(/^Clients that outlived the reset: till \(shop 1.2, group billing\)\. .* Use clear\(\)[^.]*\.$/);
  });

  it('first names any client that outlived the reset, and clear(), also if the client has gone since', async () => {
    const plain = await connected();
    await broker.reset();
    plain.close();
    const { running } = await broker.laboratory;
    await broker.waitFor(() => [...running.listConnections()].length === 0);
    const said = /^Clients that outlived the reset: till \(shop 1.2\)\. .* Use clear\(\)/;
    expect((await ofReset()).text).to.match(said);
    expect(await broker.waitFor(() => false, { timeoutMs: 1 }).catch(({ message }: Error) => message)).to.match(said);
    await broker.reset();
    expect((await ofReset()).text).to.equal('');
  });

  it('does not name a client that has closed its connection just before the reset', async () => {
    // The first reset takes longer, because it loads its code.
    await broker.reset();
    for (const isRequestUnread of [false, true]) {
      const plain = await connected();
      if (isRequestUnread) void metadata(plain, 'orders').catch(() => undefined);
      plain.close();
      await broker.reset();
      expect((await ofReset()).text).to.equal('');
    }
  });

  it('tells the errors that the reset has caused from others', async () => {
    await create('payments');
    const plain = await connected();
    await broker.reset();
    await metadata(plain, 'payments');
    await metadata(plain, 'paymnets');
    await metadata(await connected(), 'typo');
    const requests = await broker.requests({ topic: 'payments' });
    const { recoveries, text } = await ofReset();
    expect(recoveries)
      .to.eql(requests.map(({ nodeId, id }) => ({ nodeId, id })))
      .and.have.length(1);
    expect(text).to.include('Because of the reset, the clients received UNKNOWN_TOPIC_OR_PARTITION');
  });

  it('does not count an error that any new client may get, if only the client id has outlived the reset', async () => {
    const former = await connected();
    await broker.reset();
    const beat = (plain: PlainClient) =>
      plain.call('heartbeat', { groupId: 'billing', generationId: 1, memberId: MEMBER }, 3, 'till');
    expect((await beat(await connected())).errorCode).to.equal(ErrorCode.NOT_COORDINATOR);
    expect((await ofReset()).text).to.not.include('Because of the reset');
    await beat(former);
    expect((await ofReset()).text).to.include('Because of the reset, the clients received NOT_COORDINATOR');
  });

  async function fetchAt(plain: PlainClient, fetchOffset: number): Promise<number | undefined> {
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
    const { responses } = await plain.call('fetch', { maxWaitMs: 0, minBytes: 0, topics }, 11, 'till');
    return responses[0]?.partitions[0]?.errorCode;
  }

  for (const how of ['reset', 'clear'] as const)
    it(`does not count an injected error as an effect of ${how}`, async () => {
      const plain = await connected();
      await send('orders');
      await broker[how]();
      broker.faults.on('Fetch').error('OFFSET_OUT_OF_RANGE').once();
      expect(await fetchAt(plain, 0)).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
      const { recoveries, text } = await ofReset();
      expect(recoveries).to.eql([]);
      expect(text).to.not.include('OFFSET_OUT_OF_RANGE');
    });

  it('names a consumer that was behind when the broker was cleared, but not for an offset after the end', async () => {
    const plain = await connected();
    await send('orders');
    await broker.clear();
    for (const offset of [0, 7]) expect(await fetchAt(plain, offset)).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
    const [behind] = await broker.requests({ api: 'Fetch' });
    const { recoveries, text } = await ofReset();
    expect(recoveries).to.eql([{ nodeId: behind?.nodeId, id: behind?.id }]);
    expect(text).to.match(/^Because of clear\(\), till \(shop 1.2\) received OFFSET_OUT_OF_RANGE/);
  });

  it('suspects no misspelt name for a topic that the reset has deleted', async () => {
    await create('order');
    await broker.reset();
    await metadata(await connected(), 'order');
    expect(await textOf({ topic: 'order' }))
      .to.include('A reset has deleted it')
      .and.not.match(/correct its name/i);
    await create('order');
    for (const topic of ['order', 'orders'])
      expect(await textOf({ topic }))
        .to.include('is empty')
        .and.not.include('misspelt');
    await create('result');
    expect(await textOf({ topic: 'result' })).to.include('misspelt');
  });

  it('does not name clients that connected after the reset', async () => {
    await create('payments');
    await broker.reset();
    await join(await connected(), 'payments');
    expect(await textOf({ group: 'billing' }))
      .to.include('There is no topic payments. A reset has deleted it')
      .and.not.match(/before the reset|correct its name/);
    expect(await ofReset()).to.eql({ text: '', causes: [], recoveries: [] });
  });
});
