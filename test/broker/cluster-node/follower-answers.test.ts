/** What the controllers of a quorum answer at their listeners, as leader and as follower. */
import { expect } from 'chai';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { requestFrame } from '../../support/requests.ts';
import { COMBINED, VotingCluster } from '../../support/voting-cluster.ts';

const UUID = 'BBBBBBBBBBBBBBBBBBBBBA';
const METADATA_LOG = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
const CREATION = {
  topics: [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 1000,
};

type Change = { readonly [N in ApiName]: readonly [N, number, ApiTypes[N]['requestDraft']] }[ApiName];

const ACL = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3, principal: 'User:a', host: '*' };
const CONFIGS = { resourceType: 4, resourceName: '', configs: [{ name: 'log.retention.ms', configOperation: 0, value: '1' }] };
const QUOTA = {
  entity: [{ entityType: 'user', entityName: 'a' }],
  ops: [{ key: 'producer_byte_rate', value: 1, remove: false }],
};
const BROKER = { brokerId: 7, brokerEpoch: 1 };

const CHANGES: readonly Change[] = [
  ['createTopics', 7, CREATION],
  ['deleteTopics', 6, { topics: [{ name: 'orders' }], timeoutMs: 1000 }],
  ['createPartitions', 3, { topics: [{ name: 'orders', count: 2, assignments: null }], timeoutMs: 1000, validateOnly: false }],
  ['incrementalAlterConfigs', 1, { resources: [CONFIGS], validateOnly: false }],
  ['alterConfigs', 2, { resources: [CONFIGS], validateOnly: false }],
  ['createAcls', 3, { creations: [{ ...ACL, operation: 3, permissionType: 3 }] }],
  ['alterClientQuotas', 1, { entries: [QUOTA], validateOnly: false }],
  ['alterUserScramCredentials', 0, { deletions: [{ name: 'a', mechanism: 1 }], upsertions: [] }],
  ['electLeaders', 2, { electionType: 0, topicPartitions: null }],
  ['alterPartitionReassignments', 0, { topics: [] }],
  ['updateFeatures', 2, { featureUpdates: [{ feature: 'share.version', maxVersionLevel: 1, upgradeType: 2 }] }],
  ['unregisterBroker', 0, { brokerId: 7 }],
  ['unregisterController', 0, { controllerId: 7 }],
  ['brokerRegistration', 4, { ...BROKER, clusterId: 'one', incarnationId: UUID, listeners: [], features: [], rack: null }],
  ['brokerHeartbeat', 1, { ...BROKER, currentMetadataOffset: 0, wantFence: false, wantShutDown: false }],
  ['alterPartition', 3, { ...BROKER, topics: [] }],
  ['allocateProducerIds', 0, BROKER],
  ['assignReplicasToDirs', 0, { ...BROKER, directories: [] }],
  ['controllerRegistration', 0, { controllerId: 7, incarnationId: UUID, zkMigrationReady: false, listeners: [], features: [] }],
];

function errorsIn(part: unknown): number[] {
  if (typeof part !== 'object' || part === null) return [];
  return Object.entries(part).flatMap(([name, value]) => (name === 'errorCode' ? [Number(value)] : errorsIn(value)));
}

describe('The controllers of a quorum', () => {
  let cluster: VotingCluster;
  let leader: number;
  let follower: number;
  before(async () => {
    const variables = {
      CLUSTER_ID: 'one',
      KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '60000',
      KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      KAFKA_SUPER_USERS: 'User:ANONYMOUS',
    };
    cluster = await VotingCluster.of({ roles: COMBINED, variables: () => ({ ...cluster.staticVoters(), ...variables }) });
    await cluster.start(...cluster.ids);
    leader = await cluster.leader();
    follower = (leader % 3) + 1;
  });
  after(() => cluster.end());

  for (const [name, version, request] of CHANGES) {
    it(`return NOT_CONTROLLER to ${name} as followers`, async () => {
      const answer = await cluster.ask('controller', follower, name, request, version);
      expect([...new Set(errorsIn(answer))]).to.deep.equal([ErrorCode.NOT_CONTROLLER]);
    });
  }

  it('return NOT_CONTROLLER in the Envelope itself as followers', async () => {
    const envelope = {
      requestData: requestFrame('createTopics', 7, 1, CREATION).subarray(4),
      requestPrincipal: Buffer.from('\0\0\x05User\x0aANONYMOUS\0\0'),
      clientHostAddress: Buffer.from([127, 0, 0, 1]),
    };
    const refused = await cluster.ask('controller', follower, 'envelope', envelope, 0);
    expect(refused).to.deep.include({ errorCode: ErrorCode.NOT_CONTROLLER, responseData: null });
    expect((await cluster.ask('controller', leader, 'envelope', envelope, 0)).errorCode).to.equal(ErrorCode.NONE);
  });

  it('describe the quorum only as leader, and through each broker', async () => {
    const refused = await cluster.ask('controller', follower, 'describeQuorum', METADATA_LOG, 2);
    expect(errorsIn(refused)).to.deep.equal([ErrorCode.NONE, ErrorCode.NOT_LEADER_OR_FOLLOWER]);
    for (const id of cluster.ids) {
      const { topics, nodes } = await cluster.ask('broker', id, 'describeQuorum', METADATA_LOG, 2);
      const partition = topics[0]?.partitions[0];
      expect(partition).to.deep.include({ leaderId: leader, observers: [] });
      expect(partition?.currentVoters.map(({ replicaId }) => replicaId)).to.have.members(cluster.ids);
      const ports = cluster.ids.map((one) => cluster.port('controller', one));
      expect(nodes.map(({ listeners }) => listeners[0]?.port)).to.have.members(ports);
    }
  });

  it('list all controllers and the active one', async () => {
    await cluster.everywhere(({ controllers }) => controllers.size === 3);
    const request = { includeClusterAuthorizedOperations: false, endpointType: 2 };
    const { controllerId, brokers } = await cluster.ask('controller', follower, 'describeCluster', request, 1);
    expect(controllerId).to.equal(leader);
    const addresses = brokers.map(({ brokerId, host, port }) => `${brokerId}@${host}:${port}`);
    expect(addresses).to.have.members(cluster.ids.map((id) => `${id}@${cluster.controllerAddress(id)}`));
  });

  it('leave changes of the voters to the leader', async () => {
    const voter = { clusterId: 'one', voterId: 7, voterDirectoryId: UUID };
    const answers = [
      await cluster.ask('controller', follower, 'addRaftVoter', { ...voter, timeoutMs: 1000, listeners: [] }, 1),
      await cluster.ask('controller', follower, 'removeRaftVoter', voter, 0),
    ];
    expect(errorsIn(answers)).to.deep.equal([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NOT_LEADER_OR_FOLLOWER]);
  });

  it('refuse the votes of another cluster', async () => {
    const answer = await cluster.ask('controller', follower, 'vote', { clusterId: 'other', topics: [] }, 2);
    expect(answer.errorCode).to.equal(ErrorCode.INCONSISTENT_CLUSTER_ID);
  });
});
