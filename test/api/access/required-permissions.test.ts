import { expect } from 'chai';
import { buildRedactedGroup } from '../../../src/api/access/consumer-groups.ts';
import { listRequiredPermissions } from '../../../src/api/access/required-permissions.ts';
import type { HandlerTable, Request, RequestContext, Response } from '../../../src/api/context.ts';
import { buildErrorResponse } from '../../../src/api/refusals/table.ts';
import { Broker } from '../../../src/library/broker.ts';
import { AclOperation } from '../../../src/wire/acl.ts';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { handlersOf } from '../../support/handlers.ts';
import { newTopic, streamsJoin, UNKNOWN_ID } from './acl-resources.ts';

const OPERATION_NAMES = new Map(Object.entries(AclOperation).map(([name, code]) => [code, name]));

describe('The required permissions of a request', () => {
  let broker: Broker;

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { changelog: {} } });
  });

  after(() => broker.stop());

  async function listFor<N extends ApiName>(
    api: N,
    version: number,
    draft: ApiTypes[N]['requestDraft'],
    response?: Response<N>,
  ): Promise<string[]> {
    let permissions: string[] = [];
    const handler = (request: Request<N>, context: RequestContext) => {
      permissions = listRequiredPermissions(api, request, context, response).map(
        ({ operation, resourceName }) => `${OPERATION_NAMES.get(operation)} ${resourceName}`,
      );
      return buildErrorResponse(api, request, ErrorCode.INVALID_REQUEST, version, null);
    };

    await handlersOf(broker, undefined, { [api]: handler } as unknown as HandlerTable)(api, version, draft);
    return permissions;
  }

  it('leave out listings, and the metadata of internal topics', async () => {
    const topics = [{ name: '__consumer_offsets' }, { name: 'changelog' }];
    expect(await listFor('describeTopicPartitions', 0, { topics: [] })).to.deep.equal([]);
    expect(await listFor('describeTopicPartitions', 0, { topics })).to.deep.equal([
      'DESCRIBE __consumer_offsets',
      'DESCRIBE changelog',
    ]);
    expect(await listFor('metadata', 12, { topics })).to.deep.equal(['DESCRIBE changelog']);
  });

  it('leave out the operations that a response only reports', async () => {
    const request = { groupIds: ['mine'], includeAuthorizedOperations: true };
    const response = { throttleTimeMs: 0, groups: [{ ...buildRedactedGroup('mine'), authorizedOperations: 0 }] };
    expect(await listFor('consumerGroupDescribe', 1, request, response)).to.deep.equal(['DESCRIBE mine']);
  });

  it('name one of two alternatives', async () => {
    expect(await listFor('createTopics', 7, { topics: [newTopic('new')] })).to.deep.equal(['CREATE new']);
    expect(await listFor('initProducerId', 5, { transactionalId: null, transactionTimeoutMs: 1 })).to.deep.equal([
      'IDEMPOTENT_WRITE kafka-cluster',
    ]);
  });

  it('include those that handlers check, for topics with names and with ids', async () => {
    const topicId = broker.services.image.topicsByName.get('changelog')?.id ?? '';
    const fetchOf = (...topics: object[]) => ({
      maxWaitMs: 0,
      minBytes: 0,
      topics: topics.map((topic) => ({ ...topic, partitions: [] })),
    });
    const commit = { groupId: 'mine', memberId: '', topics: [{ name: 'orders', partitions: [] }] };

    expect(await listFor('fetch', 12, fetchOf({ topic: 'orders' }))).to.deep.equal(['READ orders']);
    expect(await listFor('fetch', 13, fetchOf({ topicId }, { topicId: UNKNOWN_ID }))).to.deep.equal(['READ changelog']);
    expect(await listFor('offsetCommit', 9, commit)).to.deep.equal(['READ mine', 'READ orders']);
  });

  it('include CREATE only for the missing internal topics of a streams group', async () => {
    const permissions = await listFor('streamsGroupHeartbeat', 0, streamsJoin('streams'));
    expect(permissions.filter((permission) => permission.startsWith('CREATE'))).to.deep.equal(['CREATE repartition']);
  });
});
