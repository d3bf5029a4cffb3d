import assert from 'node:assert/strict';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { CONTROLLER_APIS } from '../../../src/wire/generated/release.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { CONTROLLER_ID, SmallCluster } from '../../support/small-cluster.ts';

const DIRECTORY = 'BBBBBBBBBBBBBBBBBBBBBA';
const METADATA_LOG = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };

describe('The controller listener', () => {
  let cluster: SmallCluster;
  before(async () => {
    cluster = await SmallCluster.start(2);
  });
  after(() => cluster.stop());

  const listeners = [{ name: 'CONTROLLER', host: 'localhost', port: 1 }];

  it('lists the brokers as observers of the quorum, no matter which node gets the request', async () => {
    for (const node of [CONTROLLER_ID, 1, 2]) {
      const answer = await cluster.ask(node, 'describeQuorum', METADATA_LOG, 2);
      const partition = answer.topics[0]?.partitions[0];
      assert.deepEqual(
        partition?.currentVoters.map(({ replicaId }) => replicaId),
        [CONTROLLER_ID],
      );
      assert.deepEqual(
        partition?.observers.map(({ replicaId }) => replicaId).sort((a, b) => a - b),
        [1, 2],
      );
      for (const { logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp } of partition?.observers ?? []) {
        assert.ok(logEndOffset > 0n && lastFetchTimestamp > 0n && lastCaughtUpTimestamp > 0n);
      }
    }
  });

  it('describes controllers, but no brokers', async () => {
    const request = { includeClusterAuthorizedOperations: false };
    const { controllerId, brokers, clusterId } = await cluster.ask(
      CONTROLLER_ID,
      'describeCluster',
      { ...request, endpointType: 2 },
      1,
    );
    assert.deepEqual([controllerId, clusterId], [CONTROLLER_ID, cluster.clusterId]);
    assert.deepEqual(
      brokers.map(({ brokerId, host }) => [brokerId, host]),
      [[CONTROLLER_ID, '127.0.0.1']],
    );
    const other = await cluster.ask(CONTROLLER_ID, 'describeCluster', { ...request, endpointType: 1 }, 1);
    assert.equal(other.errorCode, ErrorCode.MISMATCHED_ENDPOINT_TYPE);
  });

  it('advertises all APIs of a controller', async () => {
    const request = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
    const { apiKeys } = await cluster.ask(CONTROLLER_ID, 'apiVersions', request, 4);
    const served = new Set(apiKeys.map(({ apiKey }) => apiKey));
    const missing = CONTROLLER_APIS.filter(({ key }) => !served.has(key)).map(({ key }) => key);
    assert.deepEqual(missing, []);
  });

  it('refuses to unregister the controller itself, and controllers that are not registered', async () => {
    const unregister = async (node: number, controllerId: number) =>
      (await cluster.ask(node, 'unregisterController', { controllerId }, 0)).errorCode;
    assert.equal(await unregister(1, 7), ErrorCode.CONTROLLER_ID_NOT_REGISTERED);
    assert.equal(await unregister(1, CONTROLLER_ID), ErrorCode.INVALID_REQUEST);
  });

  it('refuses to change its only voter, and explains why', async () => {
    const { clusterId } = cluster;
    const added = { clusterId, timeoutMs: 1000, voterId: 7, voterDirectoryId: DIRECTORY, listeners };
    for (const node of [CONTROLLER_ID, 1]) {
      const add = await cluster.ask(node, 'addRaftVoter', added, 1);
      assert.equal(add.errorCode, ErrorCode.UNSUPPORTED_VERSION);
      assert.match(add.errorMessage ?? '', /node 100, runs Blumfeld, which does not add or remove voters/);
    }
    const twice = await cluster.ask(CONTROLLER_ID, 'addRaftVoter', { ...added, voterId: CONTROLLER_ID }, 1);
    assert.equal(twice.errorCode, ErrorCode.DUPLICATE_VOTER);
    const other = await cluster.ask(CONTROLLER_ID, 'addRaftVoter', { ...added, clusterId: DIRECTORY }, 1);
    assert.equal(other.errorCode, ErrorCode.INCONSISTENT_CLUSTER_ID);

    const stranger = await cluster.ask(1, 'removeRaftVoter', { clusterId, voterId: 7, voterDirectoryId: DIRECTORY }, 0);
    assert.equal(stranger.errorCode, ErrorCode.VOTER_NOT_FOUND);
    const [voter] = cluster.controller.services.controller.voters();
    const own = { clusterId, voterId: CONTROLLER_ID, voterDirectoryId: voter?.voterDirectoryId ?? '' };
    const last = await cluster.ask(CONTROLLER_ID, 'removeRaftVoter', own, 0);
    assert.equal(last.errorCode, ErrorCode.INVALID_REQUEST);
    assert.match(last.errorMessage ?? '', /only voter/);
  });

  it('refuses to fetch the metadata log without epochs, and to register a broker without metadata.version', async () => {
    const partition = { partition: 0, fetchOffset: 0, currentLeaderEpoch: -1, lastFetchedEpoch: -1, partitionMaxBytes: 1000 };
    const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: [partition] }];
    const fetched = await cluster.ask(CONTROLLER_ID, 'fetch', { maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [] }, 17);
    assert.equal(fetched.responses[0]?.partitions[0]?.errorCode, ErrorCode.INVALID_REQUEST);

    const broker = { brokerId: 7, clusterId: cluster.clusterId, incarnationId: DIRECTORY, rack: null, logDirs: [DIRECTORY] };
    const registered = await cluster.ask(CONTROLLER_ID, 'brokerRegistration', { ...broker, listeners: [], features: [] }, 4);
    assert.equal(registered.errorCode, ErrorCode.INVALID_REGISTRATION);
  });
});

describe('A combined broker and controller', () => {
  it('lists the other brokers as observers for clients, too', async () => {
    const log = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };
    const both = await Broker.start({ log, settings: { listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0' } });
    const [voter] = both.services.controller.voters();
    const { host = '', port = 0 } = voter?.endpoints[0] ?? {};
    const settings = {
      'process.roles': 'broker',
      'node.id': '2',
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'controller.quorum.bootstrap.servers': `${host}:${port}`,
    };
    const client = new PlainClient(address(both.bootstrapServers));
    try {
      const other = await Broker.start({ log, settings });
      const { topics } = await client.call('describeQuorum', METADATA_LOG, 2, 'test');
      assert.deepEqual(
        topics[0]?.partitions[0]?.observers.map(({ replicaId }) => replicaId),
        [2],
      );
      await other.stop();
    } finally {
      client.close();
      await both.stop();
    }
  });
});
