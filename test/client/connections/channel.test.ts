/** The connections of a client: order, lanes, timeouts, lost connections, and servers that are not brokers. */
import { createServer, type AddressInfo } from 'node:net';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../../src/cli/client/client-config.ts';
import { KafkaClient } from '../../../src/client/kafka-client.ts';
import { isRetriableRequestError } from '../../../src/client/retries.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { Refusal } from '../../../src/wire/refusal.ts';
import type { NodeClock } from '../../../src/world/node/node-clock.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { NodeRandom } from '../../../src/world/node/node-random.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { eventually } from '../../support/kafkajs.ts';

const NO_TOPICS = { topics: [], allowAutoTopicCreation: false };
const ORDERS = { name: 'orders', partitionIndexes: [0] };

const fetchOf = (maxWaitMs: number) => ({
  replicaId: -1,
  maxWaitMs,
  minBytes: 1,
  topics: [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }],
});

const commitOf = (committedOffset: bigint) => ({
  groupId: 'g',
  topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }],
});

const refusalOf = (answer: Promise<unknown>): Promise<Refusal> =>
  answer.then(
    () => expect.fail('the request has succeeded'),
    (error: unknown) => error as Refusal,
  );

describe('the connections of a client', () => {
  let broker: Broker;
  let client: KafkaClient;
  const configOf = (servers: string, properties: Record<string, string>) =>
    loadClientConfig({ servers, file: undefined, properties: new Map(Object.entries(properties)) }, {});
  const clientTo = (servers: string, properties: Record<string, string> = {}): KafkaClient =>
    createKafkaClient(configOf(servers, properties));
  /** Replaces the client by one whose timeouts do not depend on the speed of the machine. */
  const withVirtualClock = (properties: Record<string, string>): VirtualClock => {
    const clock = new VirtualClock();
    client.close();
    client = new KafkaClient(configOf(broker.bootstrapServers, properties), {
      network: new NodeNetwork(),
      clock,
      random: new NodeRandom(),
    });
    return clock;
  };
  const committed = async (): Promise<unknown> =>
    (await client.sendToCoordinator('g', 'offsetFetch', { groupId: 'g', topics: [ORDERS] })).topics[0]?.partitions[0]
      ?.committedOffset;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    client = clientTo(broker.bootstrapServers);
  });

  afterEach(async () => {
    client.close();
    await broker.stop();
  });

  it('sends in the order of the calls, also while it connects', async () => {
    await committed();
    const order: number[] = [];
    const answers: Promise<unknown>[] = [];
    for (let index = 0; index < 40; index++) {
      const signal = index % 3 === 0 ? { signal: new AbortController().signal } : {};
      const answer = client.sendToBroker(1, 'offsetCommit', commitOf(BigInt(index)), { connectionKey: 'new', ...signal });
      answers.push(answer.then(() => order.push(index)));
      await (index % 8 === 0 ? new Promise<void>((resolve) => client.clock.endOfTurn(resolve)) : undefined);
    }
    await Promise.all(answers);
    expect([order.length, Number(await committed())]).to.deep.equal([40, 39]);
  });

  it('does not delay other lanes by a request that waits, and frees the lane when it is aborted', async () => {
    const held = broker.faults.on('Fetch').hold().once();
    const stop = new AbortController();
    const waiting = client.sendToBroker(1, 'fetch', fetchOf(600_000), {
      connectionKey: 'fetch',
      brokerWaitMs: 600_000,
      signal: stop.signal,
    });
    await eventually(
      async () => held.hits.length,
      (count) => count === 1,
    );
    expect((await client.sendToAnyBroker('metadata', NO_TOPICS)).brokers).to.have.length(1);
    stop.abort();
    expect(await refusalOf(waiting)).to.equal(stop.signal.reason);
    expect((await client.sendToBroker(1, 'fetch', fetchOf(0), { connectionKey: 'fetch' })).responses).to.have.length(1);
  });

  it('adds the time for which a broker may hold a request to its timeout', async () => {
    const clock = withVirtualClock({ 'request.timeout.ms': '1000' });
    const answerAfter = async (ms: number, waitsMs: number) => {
      const held = broker.faults.on('Fetch').hold().once();
      const answer = client.sendToBroker(1, 'fetch', fetchOf(0), { brokerWaitMs: waitsMs });
      const late = eventually(
        async () => held.hits.length,
        (count) => count === 1,
      )
        .then(() => clock.advance(ms))
        .then(() => held.release());
      return (await Promise.all([answer, late]))[0];
    };
    expect((await answerAfter(60_999, 60_000)).responses).to.have.length(1);
    const { error } = await refusalOf(answerAfter(61_001, 60_000));
    expect(error?.errorCode).to.equal(ErrorCode.REQUEST_TIMED_OUT);
  });

  it('expects no response to Produce with acks=0', async () => {
    const { responses } = await client.sendToBroker(1, 'produce', { acks: 0, timeoutMs: 1000, topicData: [] });
    expect(responses).to.deep.equal([]);
    expect((await client.sendToBroker(1, 'fetch', fetchOf(0))).responses).to.have.length(1);
  });

  it('repeats a request that only reads after a lost connection, but never a change', async () => {
    await client.sendToCoordinator('g', 'offsetCommit', commitOf(1n));
    for (const api of ['Metadata', 'OffsetFetch', 'OffsetCommit'] as const) broker.faults.on(api).disconnect().once();
    expect((await client.sendToAnyBroker('metadata', NO_TOPICS)).brokers).to.have.length(1);
    const { kind, error } = await refusalOf(client.sendToCoordinator('g', 'offsetCommit', commitOf(2n)));
    expect([kind, error?.errorCode, Number(await committed())]).to.deep.equal(['unavailable', ErrorCode.NETWORK_EXCEPTION, 1]);
  });

  it('looks for a coordinator only once, and again after NOT_COORDINATOR', async () => {
    await committed();
    const searches = broker.faults.on('FindCoordinator').delay(1).times(100);
    await committed();
    expect(searches.hits).to.have.length(0);
    broker.faults.on('OffsetCommit').error('NOT_COORDINATOR').once();
    await client.sendToCoordinator('g', 'offsetCommit', commitOf(7n));
    expect([searches.hits.length, Number(await committed())]).to.deep.equal([1, 7]);
  });

  it('waits while it is throttled, without counting that time towards a timeout', async () => {
    const entity = [{ entityType: 'client-id', entityName: 'slow' }];
    await client.sendToAnyBroker('alterClientQuotas', {
      validateOnly: false,
      entries: [{ entity, ops: [{ key: 'producer_byte_rate', value: 1000, remove: false }] }],
    });
    const clock = withVirtualClock({ 'client.id': 'slow', 'request.timeout.ms': '1000' });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: Buffer.alloc(11_500) }] }];
    const produce = (data: typeof topicData) => client.sendToBroker(1, 'produce', { acks: 1, timeoutMs: 1000, topicData: data });
    const throttled = produce(topicData);
    const pipelined = client.sendToBroker(1, 'fetch', fetchOf(0));
    const { throttleTimeMs } = await throttled;
    expect(throttleTimeMs).to.be.above(1000);
    await clock.advance(throttleTimeMs);
    expect((await pipelined).responses).to.have.length(1);
  });

  it('takes a broker that is not in the metadata for unavailable', async () => {
    expect(isRetriableRequestError(await refusalOf(client.sendToBroker(7, 'metadata', NO_TOPICS)))).to.equal(true);
  });

  it('says that a listener does not use SASL', async () => {
    const jaas = 'a.B required username="ann" password="secret";';
    const login = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': jaas };
    const { message } = await refusalOf(clientTo(broker.bootstrapServers, login).listBrokerIds());
    expect(message).to.include('rejected this client: it does not use SASL at this port');
  });

  it('ends its requests and timers when it is closed', async () => {
    const waiting = client.sendToBroker(1, 'fetch', fetchOf(600_000), { brokerWaitMs: 600_000, connectionKey: 'fetch' });
    await client.sendToBroker(1, 'metadata', NO_TOPICS, { connectionKey: 'other' });
    client.close();
    const refusals = [await refusalOf(waiting), await refusalOf(client.sendToAnyBroker('metadata', NO_TOPICS))];
    expect([refusals.map(isRetriableRequestError), (client.clock as NodeClock).timers.size]).to.deep.equal([[false, false], 0]);
  });

  for (const [greeting, reason] of [
    ['HTTP/1.1 400 Bad Request\r\n\r\n', 'it is an HTTP server'],
    ['SSH-2.0-OpenSSH\r\n', "it does not speak Kafka's protocol"],
    ['\u00ff\u00ff\u00ff\u00ff', "it does not speak Kafka's protocol"],
  ] as const)
    it(`names a server that responds with ${JSON.stringify(greeting)}, and uses the next one`, async () => {
      const server = createServer((socket) => socket.on('error', () => undefined).once('data', () => socket.write(greeting)));
      await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
      const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
      const refusal = await refusalOf(clientTo(address).listBrokerIds());
      client = clientTo(`${address},${broker.bootstrapServers}`);
      const ids = await client.listBrokerIds().finally(() => server.close());
      expect([refusal.message, isRetriableRequestError(refusal), ids]).to.deep.equal([
        `No Kafka broker answers on ${address}: ${reason}`,
        false,
        [1],
      ]);
    });
});
