/** The leader of the quorum is a combined node whose broker still opens its logs, so that its image does not change. */
import { expect } from 'chai';
import type { RemoteController } from '../../../src/host/metadata/remote-controller.ts';
import { AclOperation, PatternType, PermissionType, ResourceType } from '../../../src/wire/acl.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { COMBINED, VotingCluster } from '../../support/voting-cluster.ts';

const AUTHORIZER = {
  KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true',
};

describe('An active controller whose own broker opens its logs', () => {
  let cluster: VotingCluster;
  let leader: number;
  let release: () => void;

  beforeEach(async () => {
    const variables = () => ({ ...cluster.staticVoters(), ...AUTHORIZER });
    cluster = await VotingCluster.of({ roles: { ...COMBINED, 4: 'broker' }, variables });
    await cluster.start(1, 2, 3);
    leader = await cluster.leader();
    const controller = cluster.running.get(leader)?.services.controller as RemoteController;
    void controller.withMetadataFrozen(() => new Promise<void>((resolve) => (release = resolve)));
  });
  afterEach(() => cluster.end());

  it('lets another broker start, and gives it producer ids', async () => {
    await cluster.start(4);
    const request = { transactionalId: null, transactionTimeoutMs: 1000 };
    expect((await cluster.ask('broker', 4, 'initProducerId', request, 2)).errorCode).to.equal(ErrorCode.NONE);
    const broker = { brokerId: 4, brokerEpoch: cluster.running.get(4)?.services.controller.brokerEpoch ?? -1 };
    const assigned = await cluster.ask('controller', leader, 'assignReplicasToDirs', { ...broker, directories: [] }, 0);
    expect(assigned.errorCode).to.equal(ErrorCode.NONE);
  });

  it('enforces an ACL as soon as it has acknowledged it', async () => {
    const denial = {
      resourceType: ResourceType.TOPIC,
      resourceName: 'orders',
      resourcePatternType: PatternType.LITERAL,
      principal: 'User:ANONYMOUS',
      host: '*',
      operation: AclOperation.ALTER_CONFIGS,
      permissionType: PermissionType.DENY,
    };
    const resources = [{ resourceType: ResourceType.TOPIC, resourceName: 'orders', configs: [] }];
    const altered = cluster
      .ask('controller', leader, 'createAcls', { creations: [denial] }, 3)
      .then(() => cluster.ask('controller', leader, 'incrementalAlterConfigs', { resources, validateOnly: false }, 1));
    // This takes more round trips than the two requests.
    await cluster.start(4);
    release();
    expect((await altered).responses[0]?.errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  });
});
