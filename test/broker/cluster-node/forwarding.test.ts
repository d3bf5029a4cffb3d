import assert from 'node:assert/strict';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { CONTROLLER_ID, SmallCluster } from '../../support/small-cluster.ts';

const TOPIC = 2;
const BROKER = 4;
const BROKER_LOGGER = 8;
const SET = 0;
const LOGGER = 'kafka.network.SocketServer';

const change = (resourceType: number, resourceName: string, name: string, value: string) => ({
  resourceType,
  resourceName,
  configs: [{ name, configOperation: SET, value }],
});

describe('Requests that a broker forwards', () => {
  let cluster: SmallCluster;
  before(async () => {
    cluster = await SmallCluster.start(2);
  });
  after(() => cluster.stop());

  const alter = async (node: number, ...resources: ReturnType<typeof change>[]) => {
    const { responses } = await cluster.ask(node, 'incrementalAlterConfigs', { resources, validateOnly: false }, 1);
    return responses.map(({ errorCode }) => errorCode);
  };
  const valueOf = async (node: number, resourceType: number, name: string): Promise<string | null | undefined> => {
    const resources = [{ resourceType, resourceName: String(node), configurationKeys: [name] }];
    const { results } = await cluster.ask(node, 'describeConfigs', { resources }, 4);
    return results[0]?.configs[0]?.value;
  };
  /** Waits until a change from the controller has reached the broker's metadata. */
  const until = async (isSo: () => Promise<boolean>): Promise<void> => {
    while (!(await isSo()));
  };

  it("can change the broker's own configs", async () => {
    assert.deepEqual(await alter(2, change(BROKER, '2', 'log.cleaner.threads', '2')), [ErrorCode.NONE]);
    await until(async () => (await valueOf(2, BROKER, 'log.cleaner.threads')) === '2');
    assert.equal(await valueOf(1, BROKER, 'log.cleaner.threads'), '1');
  });

  it("are checked against the broker's own settings", async () => {
    assert.deepEqual(await alter(2, change(BROKER, '1', 'log.cleaner.threads', '2')), [ErrorCode.INVALID_REQUEST]);
    assert.deepEqual(await alter(2, change(BROKER, '2', 'log.cleaner.threads', 'many')), [ErrorCode.INVALID_REQUEST]);
  });

  it('leave out logger levels, which the broker changes itself', async () => {
    const codes = await alter(
      2,
      change(TOPIC, 'nowhere', 'retention.ms', '1'),
      change(BROKER_LOGGER, '2', LOGGER, 'ERROR'),
      change(BROKER_LOGGER, '1', LOGGER, 'ERROR'),
    );
    assert.deepEqual(codes, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.NONE, ErrorCode.INVALID_REQUEST]);
    assert.equal(await valueOf(2, BROKER_LOGGER, LOGGER), 'ERROR');
    assert.notEqual(await valueOf(1, BROKER_LOGGER, LOGGER), 'ERROR');
  });

  it('can concern any broker if they are sent to the controller listener', async () => {
    assert.deepEqual(await alter(CONTROLLER_ID, change(BROKER, '1', 'log.retention.bytes', '3000')), [ErrorCode.NONE]);
    await until(async () => (await valueOf(1, BROKER, 'log.retention.bytes')) === '3000');
    assert.deepEqual(await alter(CONTROLLER_ID, change(BROKER, 'one', 'log.retention.bytes', '3000')), [
      ErrorCode.INVALID_REQUEST,
    ]);
  });

  it("are charged to the client's quota, no matter which broker forwards them", async () => {
    const entity = [{ entityType: 'client-id', entityName: 'test' }];
    const limit = async (value: number, remove = false): Promise<void> => {
      const entries = [{ entity, ops: [{ key: 'controller_mutation_rate', value, remove }] }];
      const { entries: answered } = await cluster.ask(1, 'alterClientQuotas', { entries, validateOnly: false }, 1);
      assert.equal(answered[0]?.errorCode, ErrorCode.NONE);
    };
    const create = async (node: number, name: string) => {
      const topic = { name, numPartitions: 50, replicationFactor: 1, assignments: [], configs: [] };
      const { topics, throttleTimeMs } = await cluster.ask(node, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
      return { code: topics[0]?.errorCode, isThrottled: throttleTimeMs > 0 };
    };
    await limit(1);
    assert.equal((await create(1, 'first')).code, ErrorCode.NONE);
    assert.deepEqual(await create(2, 'second'), { code: ErrorCode.THROTTLING_QUOTA_EXCEEDED, isThrottled: true });
    await limit(0, true);
    assert.equal((await create(2, 'third')).code, ErrorCode.NONE);
  });
});

describe('A broker whose controller has stopped', () => {
  it('returns an error after request.timeout.ms', async () => {
    // Without a controller, the shutdown of the broker takes as long as its session.
    const cluster = await SmallCluster.start(1, { 'request.timeout.ms': '400', 'broker.session.timeout.ms': '1500' });
    try {
      await cluster.controller.stop();
      const topic = { name: 'late', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      const { topics } = await cluster.ask(1, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
      assert.deepEqual(
        topics.map(({ name, errorCode }) => [name, errorCode]),
        [['late', ErrorCode.REQUEST_TIMED_OUT]],
      );
    } finally {
      await cluster.stop();
    }
  });
});
