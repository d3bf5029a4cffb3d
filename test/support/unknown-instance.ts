/** Sends every request that has a `group.instance.id` with one that the group does not know. Needs release 2.5 or newer. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import { eventually } from './kafkajs.ts';
import type { PlainClient } from './plain-client.ts';

const TIMEOUT_MS = 60_000;
const groupInstanceId = 'unknown';
const NOBODY = { memberId: '', generationId: -1 };

const succeeded = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;

/** Returns the name of the error for each case. The topic has to exist, and the broker has to be the only one. */
export async function unknownInstanceErrors(client: PlainClient, topic: string): Promise<Record<string, string | undefined>> {
  const call = <N extends ApiName>(name: N, version: number, request: ApiTypes[N]['requestDraft']) =>
    client.call(name, request, version, 'instances');
  const groupId = 'instances';
  const transactionalId = 'instances';
  for (const keyType of [0, 1]) await eventually(() => call('findCoordinator', 1, { key: groupId, keyType }), succeeded);
  const starting = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
  const { producerId, producerEpoch } = await eventually(() => call('initProducerId', 0, starting), succeeded);
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  const joining = { groupId, sessionTimeoutMs: TIMEOUT_MS, rebalanceTimeoutMs: TIMEOUT_MS, protocolType: 'other', protocols };
  const { memberId, generationId } = await eventually(() => call('joinGroup', 3, { ...joining, memberId: '' }), succeeded);
  const member = { groupId, memberId, generationId, groupInstanceId };

  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }];
  const committing = (other: Partial<typeof member>) => {
    const { generationId: generationIdOrMemberEpoch, ...committer } = { ...member, ...other };
    return { ...committer, generationIdOrMemberEpoch, topics };
  };
  const commit = async (other = {}) => (await call('offsetCommit', 7, committing(other))).topics[0]?.partitions[0];
  const commitInTransaction = async (other = {}) => {
    const request = { ...committing(other), transactionalId, producerId, producerEpoch };
    await call('addOffsetsToTxn', 0, { transactionalId, producerId, producerEpoch, groupId: request.groupId });
    return (await call('txnOffsetCommit', 3, request)).topics[0]?.partitions[0];
  };
  const leave = async (id: string) =>
    (await call('leaveGroup', 3, { groupId, members: [{ memberId: id, groupInstanceId }] })).members[0];

  const results = {
    JoinGroup: await call('joinGroup', 5, { ...joining, memberId, groupInstanceId }),
    SyncGroup: await call('syncGroup', 3, { ...member, assignments: [] }),
    'SyncGroup without it': await call('syncGroup', 3, { ...member, groupInstanceId: null, assignments: [] }),
    Heartbeat: await call('heartbeat', 3, member),
    'Heartbeat of an unknown member': await call('heartbeat', 3, { ...member, memberId: 'other' }),
    OffsetCommit: await commit(),
    'OffsetCommit without a member': await commit(NOBODY),
    'OffsetCommit to a new group': await commit({ ...NOBODY, groupId: 'new-instances' }),
    TxnOffsetCommit: await commitInTransaction(),
    'TxnOffsetCommit without a member': await commitInTransaction(NOBODY),
    'TxnOffsetCommit without a generation': await commitInTransaction({ generationId: -1 }),
    'TxnOffsetCommit of an unknown member': await commitInTransaction({ memberId: 'other' }),
    'TxnOffsetCommit in another generation': await commitInTransaction({ generationId: generationId + 1 }),
    'TxnOffsetCommit to a new group': await commitInTransaction({ ...NOBODY, groupId: 'other-instances' }),
    'LeaveGroup without a member': await leave(''),
    LeaveGroup: await leave(memberId),
  };
  await call('leaveGroup', 0, { groupId, memberId });
  const ofEmpty = { 'OffsetCommit to an empty group': await commit(NOBODY) };
  await call('endTxn', 0, { transactionalId, producerId, producerEpoch, committed: false });
  const all = Object.entries({ ...results, ...ofEmpty });
  return Object.fromEntries(all.map(([name, result]) => [name, result && ERROR_NAMES.get(result.errorCode)]));
}
