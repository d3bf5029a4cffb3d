/** Resets, snapshots and restores beside requests and deletions that are still in progress. */
import { mock } from 'node:test';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { MetadataLog } from '../../src/host/metadata/metadata-log.ts';
import { RemoteController } from '../../src/host/metadata/remote-controller.ts';
import { NodeSnapshots } from '../../src/lab/snapshots/node-snapshots.ts';
import { Snapshots } from '../../src/lab/snapshots/snapshots.ts';
import { Log } from '../../src/log/log.ts';
import { writePartitionMetadata } from '../../src/log/directories/partition-metadata.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { handlersOf } from '../support/handlers.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf, idOf } from '../support/small-broker.ts';

/** Enough for a reset or restore that does not wait to reach its next step. */
const PATIENCE_TURNS = 200;

type Node = Pick<Broker, 'services'>;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const topicOf = (name: string, numPartitions: number) => ({
  name,
  numPartitions,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});
const creation = (name: string, partitions: number) => ({ topics: [topicOf(name, partitions)], timeoutMs: 30_000 });
const create = (broker: Broker, name: string, partitions: number) =>
  handlersOf(broker)('createTopics', 7, creation(name, partitions));
const remove = (broker: Broker, name: string) => handlersOf(broker)('deleteTopics', 5, { topicNames: [name], timeoutMs: 30_000 });
const valuesOf = async (of: Broker | Cluster, topic: string) => (await of.messages(topic)).map(({ value }) => value);
const production = (name: string, index: number, value: string) => ({
  transactionalId: null,
  acks: -1,
  timeoutMs: 30_000,
  topicData: [{ name, partitionData: [{ index, records: batchOf([value], { timestamp: Date.now() }) }] }],
});

async function produce(broker: Node, name: string, index: number, value: string): Promise<void> {
  const { responses } = await handlersOf(broker)('produce', 9, production(name, index, value));
  expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(ErrorCode.NONE);
}

type Step = 'copyEarly' | 'receive' | 'hold' | 'former' | 'replaceTopics';

/** Calls `run` once, when the first node has finished the step. */
function afterStep(step: Step, run: () => Promise<unknown>): void {
  const original = NodeSnapshots.prototype[step] as (...given: unknown[]) => Promise<unknown>;
  const spy = mock.method(NodeSnapshots.prototype, step, async function (this: NodeSnapshots, ...given: unknown[]) {
    spy.mock.restore();
    const result = await original.apply(this, given);
    await run();
    return result;
  });
}

async function patiently(): Promise<void> {
  for (let turns = 0; turns < PATIENCE_TURNS; turns++) await turn();
}

describe('a snapshot of a cluster whose controller has been replaced', () => {
  it('takes no metadata from it before it has caught up with the brokers', async () => {
    const nodeAt = (offset: number) => {
      const steps = {
        metadataOffset: async () => offset,
        settle: async (wanted: number) => void (offset = Math.max(offset, wanted)),
        finish: async () => void saved.push(offset),
      };
      return new Proxy(steps, { get: (own, name) => (Reflect.get(own, name) as unknown) ?? (async () => undefined) }) as never;
    };
    const saved: number[] = [];
    const nodes = { controller: nodeAt(10), brokers: [nodeAt(12), nodeAt(11)] };
    await new Snapshots(new FakeFiles(), ['/data'], async () => nodes).snapshot('late');
    expect(saved).to.deep.equal([12]);
  });
});

describe('a restore', () => {
  let broker: Broker;
  let client: PlainClient;
  const grow = () => {
    const topics = [{ name: 'orders', count: 12, assignments: null }];
    return handlersOf(broker)('createPartitions', 3, { topics, timeoutMs: 30_000, validateOnly: false });
  };
  beforeEach(async () => {
    broker = await Broker.start({ port: 0 });
    client = new PlainClient(address(broker.bootstrapServers));
    await create(broker, 'orders', 1);
    await produce(broker, 'orders', 0, 'first');
    await broker.snapshot('small');
    await grow();
    await produce(broker, 'orders', 11, 'last');
    await broker.snapshot('large');
  });
  afterEach(async () => {
    mock.restoreAll();
    client.close();
    await broker.stop();
  });

  it('gives its logs to no topic that a client creates meanwhile', async () => {
    await broker.reset();
    afterStep('receive', async () => {
      await create(broker, 'orders', 12);
      expect(await valuesOf(broker, 'orders')).to.deep.equal([]);
    });
    await broker.restore('large');
    expect(await valuesOf(broker, 'orders')).to.have.members(['first', 'last']);
  });

  it('gives its logs to no partitions that a client adds meanwhile', async () => {
    await broker.restore('small');
    afterStep('receive', () => grow());
    await broker.restore('large');
    expect(await valuesOf(broker, 'orders')).to.have.members(['first', 'last']);
  });

  it('changes nothing if a log of the snapshot belongs to another topic', async () => {
    writePartitionMetadata(new NodeFiles(), `${broker.dataDirs[0]}.snapshots/small/orders-0`, idOf('other'));
    const failure = await broker.restore('small').catch((error: Error) => error.message);
    expect(failure).to.match(/orders-0 belongs to topic id otherA+, not .*; take the snapshot again/);
    expect(await valuesOf(broker, 'orders')).to.have.members(['first', 'last']);
  });

  it('holds a request until its end if a fault releases the request meanwhile', async () => {
    const fault = broker.faults.on('Produce').hold().once();
    const answered = client.call('produce', production('orders', 0, 'held'), 9, 'test');
    while (fault.held === 0) await turn();
    afterStep('former', async () => {
      fault.release();
      await patiently();
    });
    await broker.restore('small');
    await answered;
    expect(await valuesOf(broker, 'orders')).to.deep.equal(['first', 'held']);
  });

  it('waits for a request that runs in slices', async () => {
    const partitions = Array.from({ length: 12 }, (_unused, partitionIndex) => ({ partitionIndex, offset: -1n }));
    const missing = Array.from({ length: 2 * PATIENCE_TURNS }, (_unused, index) => ({ partitionIndex: index, offset: -1n }));
    const topics = [
      { name: 'missing', partitions: missing },
      { name: 'orders', partitions },
    ];
    Object.assign(broker.services.clock, { maxItemsPerSlice: 1 });
    let isAnswered = false;
    const answered = handlersOf(broker)('deleteRecords', 2, { topics, timeoutMs: 30_000 }).then(() => (isAnswered = true));
    afterStep('hold', async () => expect(isAnswered).to.equal(true));
    await broker.restore('large');
    await answered;
    expect(await valuesOf(broker, 'orders')).to.have.members(['first', 'last']);
  });
});

describe('a cluster', () => {
  let cluster: Cluster;
  let client: PlainClient;
  let whenSent: (() => Promise<void>) | undefined;
  let isDelayed = false;
  // A reset keeps internal topics, so it cannot separate these tests.
  beforeEach(async () => {
    for (const method of ['submit', 'forward'] as const) {
      const original = RemoteController.prototype[method] as (...given: unknown[]) => Promise<unknown>;
      mock.method(RemoteController.prototype, method, async function (this: RemoteController, ...given: unknown[]) {
        if (method === 'forward' || given[0] === 'createTopics' || given[0] === 'allocateProducerIds') await whenSent?.();
        return original.apply(this, given);
      });
    }
    cluster = await Cluster.start({ brokers: 2 });
    client = new PlainClient(address(cluster.brokers[0]?.bootstrapServers ?? ''));
    // The first reset loads the code.
    await cluster.reset();
  });
  afterEach(async () => {
    mock.restoreAll();
    client.close();
    await cluster.stop();
  });

  /** Delays the broker's request to the controller while a reset begins. Returns the topics that exist after both. */
  async function topicsAfterReset(ask: () => Promise<unknown>): Promise<readonly string[]> {
    const reset = new Promise<unknown>((resolve) => {
      whenSent = () => {
        whenSent = undefined;
        isDelayed = true;
        const delay = patiently().then(() => void (isDelayed = false));
        resolve(Promise.all([cluster.reset(), delay.then(patiently)]));
        return delay;
      };
    });
    await Promise.all([ask(), reset]);
    return [...cluster.controller.services.image.topicsByName.keys()];
  }

  it('loses a topic in a reset although an answered Metadata request is still creating it', async () => {
    const ask = () => client.call('metadata', { topics: [{ name: 'late' }], allowAutoTopicCreation: true }, 9, 'test');
    expect(await topicsAfterReset(ask)).to.deep.equal([]);
  });

  it('is reset only after a request that is on its way to the controller', async () => {
    expect(await topicsAfterReset(() => client.call('createTopics', creation('late', 1), 7, 'test'))).to.deep.equal([]);
  });

  it('is reset only after a request that the controller still has when its broker has given up', async () => {
    const { controller, partitions } = (cluster.brokers[0] as Node).services;
    const impatient = new PlainClient(address(cluster.brokers[0]?.bootstrapServers ?? ''));
    let proceed: (() => void) | undefined;
    let created: Promise<unknown> | undefined;
    const original = MetadataLog.prototype.submit as (...given: unknown[]) => Promise<unknown>;
    const slow = mock.method(MetadataLog.prototype, 'submit', function (this: MetadataLog, ...given: unknown[]) {
      if (given[0] !== 'createTopics') return original.apply(this, given);
      slow.mock.restore();
      impatient.close();
      created = new Promise<void>((resolve) => (proceed = resolve)).then(() => original.apply(this, given));
      return created;
    });
    Object.defineProperty(controller, 'outageReason', { value: 'the controller does not answer', configurable: true });
    await impatient.call('createTopics', creation('late', 1), 7, 'test').catch(() => undefined);
    await Promise.allSettled(partitions.pendingWork);
    Reflect.deleteProperty(controller, 'outageReason');
    await Promise.all([cluster.reset(), patiently().then(proceed), created]);
    expect([...cluster.controller.services.image.topicsByName.keys()]).to.deep.equal([]);
  });

  for (const [what, ask] of Object.entries({
    'an internal topic': () => client.call('findCoordinator', { key: 'readers', keyType: 0 }, 3, 'test'),
    'a producer id': () => client.call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 2, 'test'),
  }))
    it(`is reset only after a request that waits for ${what}`, async () => {
      let wasDelayed: boolean | undefined;
      afterStep('former', async () => (wasDelayed = isDelayed));
      await topicsAfterReset(ask);
      expect(wasDelayed).to.equal(false);
    });

  it('saves no log of a deleted topic that a lagging broker still has', async () => {
    const other = cluster.brokers[1] as Node;
    const assignments = [{ partitionIndex: 0, brokerIds: [other.services.nodeId] }];
    const topics = [{ ...topicOf('orders', -1), replicationFactor: -1, assignments }];
    const createThere = () => client.call('createTopics', { topics, timeoutMs: 30_000 }, 7, 'test');
    await createThere();
    while (other.services.partitions.find('orders', 0)?.isLeader !== true) await turn();
    await produce(other, 'orders', 0, 'deleted');
    let saved: Promise<void> | undefined;
    await (other.services.controller as RemoteController).withMetadataFrozen(async () => {
      await client.call('deleteTopics', { topicNames: ['orders'], timeoutMs: 30_000 }, 5, 'test');
      await createThere();
      saved = cluster.snapshot('again');
      await Promise.race([saved, patiently()]);
    });
    await saved;
    await cluster.restore('again');
    expect(await valuesOf(cluster, 'orders')).to.deep.equal([]);
  });

  it('gives the logs of a restore not to the topics of an earlier one that has failed', async () => {
    const other = cluster.brokers[1] as Node;
    const assignments = [{ partitionIndex: 0, brokerIds: [other.services.nodeId] }];
    const topics = [{ ...topicOf('saved', -1), replicationFactor: -1, assignments }];
    await client.call('createTopics', { topics, timeoutMs: 30_000 }, 7, 'test');
    while (other.services.partitions.find('saved', 0)?.isLeader !== true) await turn();
    await produce(other, 'saved', 0, 'kept');
    await cluster.snapshot('twice');
    let restored: Promise<void> | undefined;
    await (other.services.controller as RemoteController).withMetadataFrozen(async () => {
      afterStep('replaceTopics', () => Promise.reject(new Error('interrupted')));
      expect(await cluster.restore('twice').catch(String)).to.equal('Error: interrupted');
      restored = cluster.restore('twice');
      await patiently();
    });
    await restored;
    expect(await valuesOf(cluster, 'saved')).to.deep.equal(['kept']);
  });
});

describe('a snapshot', () => {
  const MANY = 120;
  let broker: Broker;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0 });
    // The first snapshot loads the code.
    await broker.snapshot('empty');
    Object.assign(broker.services.clock, { maxItemsPerSlice: 3 });
    await create(broker, 'many', MANY);
    await produce(broker, 'many', MANY - 1, 'last');
  });
  afterEach(() => broker.stop());
  const topicsOf = ({ services }: Broker): readonly string[] => [...services.image.topicsByName.keys()];

  const deletions = {
    deletion: () => remove(broker, 'many'),
    reset: () => broker.reset(),
    restore: () => broker.restore('empty'),
  };
  for (const [what, run] of Object.entries(deletions))
    it(`succeeds right after the ${what} of many partitions`, async () => {
      await run();
      await broker.snapshot('after');
      await broker.restore('after');
      expect(topicsOf(broker)).to.deep.equal([]);
    });

  it('has a deletion that began before it', async () => {
    await Promise.all([remove(broker, 'many'), broker.snapshot('after')]);
    await broker.restore('after');
    expect(topicsOf(broker)).to.deep.equal([]);
  });

  it('succeeds if a client deletes a topic while its records are being synced', async () => {
    const log = broker.services.partitions.find('many', MANY - 1)?.log as Log;
    const flushAfterDeletion = async (): Promise<void> => {
      await remove(broker, 'many');
      while (!log.isClosed) await turn();
      return Log.prototype.flush.call(log);
    };
    afterStep('copyEarly', async () => mock.method(log, 'flush', flushAfterDeletion));
    await broker.snapshot('after');
    await broker.restore('after');
    expect(topicsOf(broker)).to.deep.equal([]);
  });

  it('has partitions whose folders are not created yet, and is restored right after their deletion', async () => {
    await broker.snapshot('many');
    await remove(broker, 'many');
    await broker.restore('many');
    await using fork = await broker.fork();
    expect(await valuesOf(fork, 'many')).to.deep.equal(['last']);
    await produce(fork, 'many', MANY - 2, 'next');
  });
});
