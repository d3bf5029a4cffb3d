/**
 * Compares injected errors with real ones, for the APIs that carry state. A client sends the same requests twice. It must get
 * the same responses, both to the request that fails and to the following ones.
 */
import { expect } from 'chai';
import type { FaultScope } from '../../src/lab/faults.ts';
import { Broker } from '../../src/library/broker.ts';
import { encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { subtopology } from '../machine/group/streams/applications.ts';

const CLIENT_ID = 'application';
const ACCEPT = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }];
/** The first record stays in flight, so the broker refuses this acknowledgement if it is repeated. */
const ACCEPT_SECOND = [{ firstOffset: 1, lastOffset: 1, acknowledgeTypes: [1] }];
const RESOURCE_TYPES = { topic: 2, groupId: 3, transactionalId: 5 };
const DENY_ALL = { principal: 'User:ANONYMOUS', host: '*', operation: 2, permissionType: 2 };

/** Each run has its own topics, group and transactional id. `orders` is the topic that fails, and `prices` is healthy. */
interface Names {
  readonly orders: string;
  readonly prices: string;
  readonly groupId: string;
  readonly transactionalId: string;
}

/** Sends one request while the error applies. */
type Failing = <T>(send: () => Promise<T>) => Promise<T>;
/** Makes an error real. Returns the function that ends it, if it can be ended. */
type Cause = () => Promise<(() => Promise<unknown>) | void>;

interface Script {
  readonly cause: Cause;
  /** Returns the responses to compare. */
  run(failing: Failing): Promise<readonly unknown[]>;
}

describe('an injected error is like the real one', function () {
  this.timeout(60_000);
  let broker: Broker;
  let client: PlainClient;
  let runCount = 0;
  const call: <N extends Parameters<PlainClient['call']>[0]>(
    name: N,
    version: number,
    request: Parameters<typeof client.call<N>>[1],
  ) => ReturnType<typeof client.call<N>> = (name, version, request) => client.call(name, request, version, CLIENT_ID);

  before(async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': true,
    };
    broker = await Broker.start({ port: 0, settings });
    client = new PlainClient(address(broker.bootstrapServers));
  });
  afterEach(() => broker.faults.clear());
  after(async () => {
    client.close();
    await broker.stop();
  });

  const idOf = (topic: string): string => broker.services.image.topicsByName.get(topic)?.id ?? '';

  async function createNames(): Promise<Names> {
    const run = ++runCount;
    const names = { orders: `orders-${run}`, prices: `prices-${run}`, groupId: `group-${run}`, transactionalId: `id-${run}` };
    for (const topic of [names.orders, names.prices]) await broker.createTopic(topic, 1);
    await broker.waitFor(async () => {
      await call('findCoordinator', 2, { key: names.groupId });
      return (await call('offsetFetch', 5, { groupId: names.groupId, topics: null })).errorCode === ErrorCode.NONE;
    });
    return names;
  }

  const deny =
    (type: keyof typeof RESOURCE_TYPES, name: string): Cause =>
    async () => {
      const resourceType = RESOURCE_TYPES[type];
      await call('createAcls', 3, { creations: [{ resourceType, resourceName: name, resourcePatternType: 3, ...DENY_ALL }] });
      const filter = { resourceTypeFilter: resourceType, resourceNameFilter: name, patternTypeFilter: 3 };
      const anyEntry = { principalFilter: null, hostFilter: null, operation: 1, permissionType: 1 };
      return () => call('deleteAcls', 3, { filters: [{ ...filter, ...anyEntry }] });
    };

  /** Replaces what differs between runs, and sorts the topics, whose order means nothing. */
  function normalize(value: unknown, names: Names, field = ''): unknown {
    if (Buffer.isBuffer(value)) return value.length;
    if (Array.isArray(value)) {
      const entries = value.map((entry) => normalize(entry, names));
      return field === '' ? entries : entries.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
    }
    if (typeof value === 'object' && value !== null) {
      const fields = Object.entries(value).filter(([name]) => !/[eE]rrorMessage$/.test(name));
      return Object.fromEntries(fields.map(([name, entry]) => [name, normalize(entry, names, name)]));
    }
    // The first producer of a broker gets the id 0.
    if (field === 'producerId') return Number(value) < 0 ? Number(value) : field;
    if (['sessionId', 'memberId', 'logAppendTimeMs'].includes(field)) return Number(value) <= 0 ? Number(value) : field;

    const name = Object.entries(names).find(([, text]) => text === value || (value !== '' && idOf(String(text)) === value));
    return name?.[0] ?? (typeof value === 'bigint' ? Number(value) : value);
  }

  function compare(
    title: string,
    [api, error]: readonly [string, keyof typeof ErrorCode],
    getScope: (names: Names) => FaultScope,
    prepare: (names: Names) => Promise<Script>,
  ): void {
    it(`${api}, ${error}: ${title}`, async () => {
      const realNames = await createNames();
      const real = await prepare(realNames);
      const realResponses = await real.run(async (send) => {
        const end = await real.cause();
        const response = await send();
        await end?.();
        return response;
      });

      const names = await createNames();
      const responses = await (await prepare(names)).run(async (send) => {
        const fault = broker.faults.on(api, getScope(names)).error(error).once();
        const response = await send();
        expect(fault.hits, 'hits').to.have.length(1);
        return response;
      });

      const expected = normalize(realResponses, realNames);
      expect(JSON.stringify(expected)).to.match(new RegExp(`rrorCode":${ErrorCode[error]}\\b`));
      expect(normalize(responses, names)).to.deep.equal(expected);
    });
  }

  const ofOrders = ({ orders }: Names): FaultScope => ({ topic: orders });
  const ofAll = (): FaultScope => ({});

  /** A share consumer with a session, which has acquired the first record of each topic. */
  async function connectShareConsumer({ groupId }: Names, topics: readonly string[]) {
    const member = { groupId, memberId: 'one' };
    await broker.waitFor(async () => {
      const response = await call('shareGroupHeartbeat', 1, { ...member, memberEpoch: 0, subscribedTopicNames: topics });
      return response.assignment?.topicPartitions.length === topics.length;
    });

    let epoch = 0;
    const list = (listed: readonly string[], acknowledgementBatches: typeof ACCEPT) =>
      listed.map((topic) => ({ topicId: idOf(topic), partitions: [{ partitionIndex: 0, acknowledgementBatches }] }));
    const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 100_000, maxRecords: 10, batchSize: 10 };
    const fetch = (listed: readonly string[] = [], batches: typeof ACCEPT = [], shareSessionEpoch = epoch++) =>
      call('shareFetch', 2, { ...member, ...limits, shareSessionEpoch, topics: list(listed, batches), forgottenTopicsData: [] });
    const acknowledge = (listed: readonly string[], shareSessionEpoch = epoch++) =>
      call('shareAcknowledge', 2, { ...member, shareSessionEpoch, topics: list(listed, ACCEPT) });
    const write = () => Promise.all(topics.map((topic) => broker.produce(topic, 'one')));
    /** Waits until the topics have delivered records, and returns how often each was delivered. */
    const receive = async (count: number): Promise<number[]> => {
      const deliveryCounts: number[] = [];
      await broker.waitFor(async () => {
        const { responses } = await fetch(epoch === 0 ? topics : []);
        const ranges = responses.flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords }) => acquiredRecords));
        return deliveryCounts.push(...ranges.map(({ deliveryCount }) => deliveryCount)) >= count;
      });
      return deliveryCounts;
    };

    const sharePartitions = await broker.services.sharePartitions();
    await fetch(topics);
    await broker.waitFor(() => sharePartitions.listLoadedNames(groupId).length === topics.length);
    await write();
    await receive(topics.length);
    return { fetch, acknowledge, write, receive, startAgain: () => void (epoch = 0) };
  }

  for (const [title, getScope, hasPrices] of [
    ['in one of two topics', ofOrders, true],
    ['in the only topic', ofOrders, false],
    ['without a scope', ofAll, false],
  ] as const) {
    const topicsOf = ({ orders, prices }: Names): string[] => (hasPrices ? [orders, prices] : [orders]);

    compare(`with acknowledgements, ${title}`, ['ShareFetch', 'TOPIC_AUTHORIZATION_FAILED'], getScope, async (names) => {
      const { fetch, acknowledge, write } = await connectShareConsumer(names, topicsOf(names));
      await write();
      return {
        cause: deny('topic', names.orders),
        run: async (failing) => [
          await failing(() => fetch(topicsOf(names), ACCEPT)),
          await fetch(),
          await acknowledge([names.orders]),
        ],
      };
    });

    compare(`of a session's partition, ${title}`, ['ShareFetch', 'TOPIC_AUTHORIZATION_FAILED'], getScope, async (names) => {
      const { fetch } = await connectShareConsumer(names, topicsOf(names));
      return { cause: deny('topic', names.orders), run: async (failing) => [await failing(fetch), await fetch(), await fetch()] };
    });

    compare(`when the session begins, ${title}`, ['ShareFetch', 'TOPIC_AUTHORIZATION_FAILED'], getScope, async (names) => {
      const { fetch, write, startAgain } = await connectShareConsumer(names, topicsOf(names));
      await write();
      startAgain();
      return {
        cause: deny('topic', names.orders),
        run: async (failing) => [await failing(() => fetch(topicsOf(names))), await fetch()],
      };
    });

    compare(title, ['ShareAcknowledge', 'TOPIC_AUTHORIZATION_FAILED'], getScope, async (names) => {
      const { acknowledge } = await connectShareConsumer(names, topicsOf(names));
      return {
        cause: deny('topic', names.orders),
        run: async (failing) => [await failing(() => acknowledge(topicsOf(names))), await acknowledge(topicsOf(names))],
      };
    });
  }

  compare('when the session ends', ['ShareAcknowledge', 'TOPIC_AUTHORIZATION_FAILED'], ofOrders, async (names) => {
    const { acknowledge, fetch } = await connectShareConsumer(names, [names.orders]);
    return {
      cause: deny('topic', names.orders),
      run: async (failing) => [await failing(() => acknowledge([names.orders], -1)), await fetch()],
    };
  });

  compare('fails only the acknowledgement', ['ShareFetch', 'INVALID_RECORD_STATE'], ofOrders, async (names) => {
    const { fetch, write, receive } = await connectShareConsumer(names, [names.orders]);
    await write();
    await receive(1);
    const acknowledge = () => fetch([names.orders], ACCEPT_SECOND);
    return {
      cause: async () => void (await acknowledge()),
      run: async (failing) => [await failing(() => write().then(acknowledge)), await fetch()],
    };
  });

  compare('fails the whole request', ['ShareFetch', 'GROUP_AUTHORIZATION_FAILED'], ofOrders, async (names) => {
    const { fetch } = await connectShareConsumer(names, [names.orders]);
    return {
      cause: deny('groupId', names.groupId),
      run: async (failing) => [await failing(() => fetch([names.orders], ACCEPT)), await fetch()],
    };
  });

  for (const api of ['ShareFetch', 'ShareAcknowledge']) {
    compare('ends the session, and releases its records', [api, 'SHARE_SESSION_NOT_FOUND'], ofOrders, async (names) => {
      const { acknowledge, fetch, receive, startAgain } = await connectShareConsumer(names, [names.orders]);
      const send = (): Promise<unknown> => (api === 'ShareFetch' ? fetch() : acknowledge([names.orders]));
      return {
        cause: async () => void (await acknowledge([], -1)),
        run: async (failing) => [await failing(send), await fetch(), startAgain(), await receive(1)],
      };
    });
  }

  it('ShareAcknowledge, NOT_LEADER_OR_FOLLOWER: delivers the records again at once, as a new leader does', async () => {
    const names = await createNames();
    const { acknowledge, receive } = await connectShareConsumer(names, [names.orders]);
    broker.faults.on('ShareAcknowledge').error('NOT_LEADER_OR_FOLLOWER').once();
    expect((await acknowledge([names.orders])).responses[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect(await receive(1)).to.deep.equal([2]);
  });

  it('ShareFetch with after(): stores the acknowledgement, and reports the error', async () => {
    const names = await createNames();
    const { fetch, write, receive } = await connectShareConsumer(names, [names.orders]);
    await write();
    await receive(1);
    const acknowledge = async () =>
      (await fetch([names.orders], ACCEPT_SECOND)).responses[0]?.partitions[0]?.acknowledgeErrorCode;
    broker.faults.on('ShareFetch').after().error('KAFKA_STORAGE_ERROR').once();
    expect([await acknowledge(), await acknowledge()]).to.deep.equal([
      ErrorCode.KAFKA_STORAGE_ERROR,
      ErrorCode.INVALID_RECORD_STATE,
    ]);
  });

  /** A consumer with a fetch session for both topics. */
  async function connectConsumer({ orders, prices }: Names) {
    const topics = [orders, prices].map((topic) => ({
      topic,
      partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }],
    }));
    const { sessionId } = await call('fetch', 12, { maxWaitMs: 0, minBytes: 1, sessionEpoch: 0, topics });
    let epoch = 1;
    return (sessionEpoch = epoch++) => call('fetch', 12, { maxWaitMs: 0, minBytes: 1, sessionId, sessionEpoch, topics: [] });
  }

  compare("of a session's partition", ['Fetch', 'TOPIC_AUTHORIZATION_FAILED'], ofOrders, async (names) => {
    const fetch = await connectConsumer(names);
    return { cause: deny('topic', names.orders), run: async (failing) => [await failing(fetch), await fetch(), await fetch()] };
  });

  for (const getScope of [ofAll, ofOrders]) {
    compare(
      `ends the session, with the scope ${getScope.name}`,
      ['Fetch', 'FETCH_SESSION_ID_NOT_FOUND'],
      getScope,
      async (names) => {
        const fetch = await connectConsumer(names);
        return { cause: async () => void (await fetch(-1)), run: async (failing) => [await failing(fetch), await fetch()] };
      },
    );
  }

  it('waitFor sees the partitions of a session, as a fault does', async () => {
    const names = await createNames();
    const senders = {
      Fetch: await connectConsumer(names),
      ShareFetch: (await connectShareConsumer(names, [names.orders])).fetch,
    };
    for (const [request, send] of Object.entries(senders)) {
      const [seen] = await Promise.all([broker.waitFor({ request, topic: names.orders }), send()]);
      expect(seen).to.include({ api: request });
    }
  });

  function joinClassicGroup({ groupId, orders }: Names, memberId = '') {
    const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: [orders] }) }];
    const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 2000 };
    return call('joinGroup', 5, { groupId, memberId, protocolType: 'consumer', protocols, ...timeouts });
  }

  async function connectClassicMember(names: Names) {
    const { memberId, generationId } = await joinClassicGroup(names, (await joinClassicGroup(names)).memberId);
    const member = { groupId: names.groupId, memberId, generationId };
    const sync = () => call('syncGroup', 3, { ...member, assignments: [] });
    await sync();
    return { member, sync };
  }

  const removeMembersOrDenyGroup = (error: 'UNKNOWN_MEMBER_ID' | 'GROUP_AUTHORIZATION_FAILED', groupId: string): Cause =>
    error === 'UNKNOWN_MEMBER_ID' ? async () => void (await broker.expel(groupId)) : deny('groupId', groupId);

  for (const api of ['Heartbeat', 'SyncGroup', 'OffsetCommit', 'JoinGroup']) {
    compare('removes the member, for which the group would wait', [api, 'UNKNOWN_MEMBER_ID'], ofAll, async (names) => {
      const { groupId, orders } = names;
      const { member, sync } = await connectClassicMember(names);
      const { memberId, generationId } = member;

      const topics = [{ name: orders, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }];
      const senders: Record<string, () => Promise<unknown>> = {
        Heartbeat: () => call('heartbeat', 3, member),
        SyncGroup: sync,
        OffsetCommit: () => call('offsetCommit', 8, { ...member, generationIdOrMemberEpoch: generationId, topics }),
        JoinGroup: async () => ({ errorCode: (await joinClassicGroup(names, memberId)).errorCode }),
      };
      return {
        cause: async () => void (await broker.expel(groupId)),
        run: async (failing) => [await failing(senders[api] ?? sync), await call('heartbeat', 3, member)],
      };
    });
  }

  for (const error of ['UNKNOWN_MEMBER_ID', 'GROUP_AUTHORIZATION_FAILED'] as const) {
    for (const api of ['consumerGroupHeartbeat', 'shareGroupHeartbeat'] as const) {
      compare('with a member epoch', [api, error], ofAll, async ({ groupId, orders }) => {
        const member = { groupId, memberId: 'one' };
        const subscription = { subscribedTopicNames: [`no-${orders}`], rebalanceTimeoutMs: 60_000, topicPartitions: [] };
        const { memberEpoch } = await call(api, 1, { ...member, memberEpoch: 0, ...subscription });
        const beat = async () => ({ errorCode: (await call(api, 1, { ...member, memberEpoch })).errorCode });
        return {
          cause: removeMembersOrDenyGroup(error, groupId),
          run: async (failing) => [await failing(beat), await beat()],
        };
      });
    }

    compare('with a member epoch', ['StreamsGroupHeartbeat', error], ofAll, async ({ groupId, orders }) => {
      const member = { groupId, memberId: 'one', endpointInformationEpoch: -1 };
      const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
      const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: [`no-${orders}`] })] };
      const joining = { ...tasks, topology, memberEpoch: 0, rebalanceTimeoutMs: 60_000, processId: 'process', clientTags: [] };
      const { memberEpoch } = await call('streamsGroupHeartbeat', 0, { ...member, ...joining });
      const beat = () => call('streamsGroupHeartbeat', 0, { ...member, memberEpoch });
      return {
        cause: removeMembersOrDenyGroup(error, groupId),
        run: async (failing) => [await failing(beat), (await beat()).errorCode],
      };
    });

    for (const version of [2, 5]) {
      compare(`in version ${version}`, ['LeaveGroup', error], ofAll, async (names) => {
        const { member } = await connectClassicMember(names);
        const { groupId, memberId } = member;
        const leave = () => call('leaveGroup', version, version < 3 ? member : { groupId, members: [{ memberId }] });
        return {
          cause: removeMembersOrDenyGroup(error, groupId),
          run: async (failing) => [await failing(leave), await call('heartbeat', 3, member), await leave()],
        };
      });
    }
  }

  async function connectProducer({ orders, prices, groupId, transactionalId }: Names) {
    const init = () => call('initProducerId', 2, { transactionalId, transactionTimeoutMs: 60_000 });
    await broker.waitFor(async () => {
      await call('findCoordinator', 2, { key: transactionalId, keyType: 1 });
      return (await call('describeTransactions', 0, { transactionalIds: [transactionalId] })).transactionStates.every(
        ({ errorCode }) => errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND,
      );
    });
    const { producerId, producerEpoch } = await init();

    const add = () =>
      call('addPartitionsToTxn', 3, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [orders, prices].map((name) => ({ name, partitions: [0] })),
      });
    const produce = (baseSequence: number) => {
      const producer = { producerId: Number(producerId), producerEpoch, baseSequence, isTransactional: true };
      const records = [{ key: null, value: Buffer.from('one'), timestamp: Date.now() }];
      const topicData = [orders, prices].map((name) => ({
        name,
        partitionData: [{ index: 0, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, ...producer, records }) }],
      }));
      return call('produce', 9, { transactionalId, acks: -1, timeoutMs: 10_000, topicData });
    };
    const commit = () => call('endTxn', 3, { transactionalId, producerId, producerEpoch, committed: true });

    const ofGroup = { transactionalId, producerId, producerEpoch, groupId };
    const addOffsets = () => call('addOffsetsToTxn', 3, ofGroup);
    const commitOffsets = (member = {}) => {
      const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }];
      return call('txnOffsetCommit', 3, {
        ...ofGroup,
        ...member,
        topics: [orders, prices].map((name) => ({ name, partitions })),
      });
    };
    /** Waits for the markers. */
    const readOffsets = () => {
      const topics = [orders, prices].map((name) => ({ name, partitionIndexes: [0] }));
      return broker.waitFor(async () => {
        const response = await call('offsetFetch', 7, { groupId, topics, requireStable: true });
        return response.topics.every(({ partitions }) => partitions[0]?.errorCode === ErrorCode.NONE) && response;
      });
    };
    return { init, add, produce, commit, addOffsets, commitOffsets, readOffsets };
  }

  compare('with sequence numbers', ['Produce', 'TOPIC_AUTHORIZATION_FAILED'], ofOrders, async (names) => {
    const { add, produce } = await connectProducer(names);
    await add();
    await produce(0);
    return {
      cause: deny('topic', names.orders),
      run: async (failing) => [await failing(() => produce(1)), await produce(2), await produce(1)],
    };
  });

  it("Produce, OUT_OF_ORDER_SEQUENCE_NUMBER: has the log's start offset", async () => {
    const names = await createNames();
    const { add, produce } = await connectProducer(names);
    await add();
    await produce(0);
    const realResponse = await produce(5);
    broker.faults.on('Produce').error('OUT_OF_ORDER_SEQUENCE_NUMBER').once();
    expect(normalize(await produce(1), names)).to.deep.equal(normalize(realResponse, names));
  });

  compare('adds no partition', ['AddPartitionsToTxn', 'TOPIC_AUTHORIZATION_FAILED'], ofOrders, async (names) => {
    const { add, commit } = await connectProducer(names);
    return { cause: deny('topic', names.orders), run: async (failing) => [await failing(add), await commit()] };
  });

  compare('leaves the transaction open', ['EndTxn', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'], ofAll, async (names) => {
    const { add, produce, commit } = await connectProducer(names);
    await add();
    return {
      cause: deny('transactionalId', names.transactionalId),
      run: async (failing) => [await failing(commit), await produce(0), await commit()],
    };
  });

  for (const [error, type] of [
    ['GROUP_AUTHORIZATION_FAILED', 'groupId'],
    ['TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'transactionalId'],
  ] as const) {
    compare('leaves the group out of the transaction', ['AddOffsetsToTxn', error], ofAll, async (names) => {
      const { addOffsets, commitOffsets, commit } = await connectProducer(names);
      return {
        cause: deny(type, names[type]),
        run: async (failing) => [await failing(addOffsets), await commitOffsets(), await commit(), await addOffsets()],
      };
    });
  }

  for (const [error, getScope] of [
    ['TOPIC_AUTHORIZATION_FAILED', ofOrders],
    ['GROUP_AUTHORIZATION_FAILED', ofAll],
    ['UNKNOWN_MEMBER_ID', ofAll],
    ['UNKNOWN_MEMBER_ID', ofOrders],
  ] as const) {
    compare(`stores only the offsets without an error, ${getScope.name}`, ['TxnOffsetCommit', error], getScope, async (names) => {
      const { member } = await connectClassicMember(names);
      const { addOffsets, commitOffsets, commit, readOffsets } = await connectProducer(names);
      await addOffsets();
      return {
        cause:
          error === 'TOPIC_AUTHORIZATION_FAILED' ? deny('topic', names.orders) : removeMembersOrDenyGroup(error, names.groupId),
        run: async (failing) => [
          await failing(() => commitOffsets({ ...member, generationIdOrMemberEpoch: member.generationId })),
          await commit(),
          await readOffsets(),
          await call('heartbeat', 3, member),
        ],
      };
    });
  }

  for (const [error, mistake] of [
    ['UNKNOWN_SUBSCRIPTION_ID', { subscriptionId: 1 }],
    ['UNSUPPORTED_COMPRESSION_TYPE', { compressionType: 99 }],
  ] as const) {
    compare('lets the client subscribe again at once', ['PushTelemetry', error], ofAll, async () => {
      const { clientInstanceId, subscriptionId } = await call('getTelemetrySubscriptions', 0, { clientInstanceId: ZERO_UUID });
      const request = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0, metrics: Buffer.alloc(0) };
      const subscribe = async () => (await call('getTelemetrySubscriptions', 0, { clientInstanceId })).errorCode;
      return {
        cause: async () => void Object.assign(request, mistake),
        run: async (failing) => [await failing(() => call('pushTelemetry', 0, request)), await subscribe(), await subscribe()],
      };
    });
  }

  compare('keeps the epoch', ['InitProducerId', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'], ofAll, async (names) => {
    const { init } = await connectProducer(names);
    return { cause: deny('transactionalId', names.transactionalId), run: async (failing) => [await failing(init), await init()] };
  });
});
