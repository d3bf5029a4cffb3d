/**
 * Finds risks in the requests of a run without injected faults. They are no failures, because an
 * application may allow for them.
 */
import { parseCommitRequest, type ObservedRequest, getProduceFields } from './requests.ts';
import type { TopicNameNormalizer } from './topic-names.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export function describeRisksInRequests(
  { requests, isTest }: { readonly requests: readonly ObservedRequest[]; readonly isTest: boolean },
  normalizeTopicName: TopicNameNormalizer = (topic) => topic,
): string[] {
  const listTopics = (selectedRequests: readonly ObservedRequest[]): string[] =>
    [...new Set(selectedRequests.flatMap(({ topics }) => topics.map(normalizeTopicName)))].sort();

  const writes = requests.filter(({ api }) => api === 'Produce');
  const idempotentClientIds = new Set(
    requests.filter(({ api }) => api === 'InitProducerId').map(({ clientId }) => clientId),
  );
  const writesWithoutAcksAll = writes.filter(
    (request) => getProduceFields(request).acks !== ACKS_ALL,
  );
  const nonIdempotentWrites = writes.filter(
    (request) =>
      getProduceFields(request).acks === ACKS_ALL && !idempotentClientIds.has(request.clientId),
  );

  const risks = [
    ...formatRisk(
      listTopics(writesWithoutAcksAll),
      'written without acks=all. If a leader dies, records may be lost',
    ),
    ...formatRisk(
      listTopics(nonIdempotentWrites),
      'written without enable.idempotence. If an answer is lost, records may be there twice',
    ),
  ];

  // Tests write their own input, often after the application has committed, and may read partitions
  // by hand.
  if (isTest) return risks;
  return [
    ...risks,
    ...formatRisk(
      listTopics(findWritesAfterLastCommit(requests)),
      'written after the last commit. If the process ends in between, records may be lost',
    ),
    ...formatRisk(
      findGroupsWithoutMembers(requests),
      'a group without members. It does not share partitions between processes',
    ),
  ];
}

const formatRisk = (names: readonly string[], text: string): string[] =>
  names.length === 0 ? [] : [`${names.join(', ')}: ${text}`];

/**
 * Returns the writes after which no group has committed a higher offset. Transactions commit their
 * offsets in any order.
 */
function findWritesAfterLastCommit(
  requests: readonly ObservedRequest[],
): readonly ObservedRequest[] {
  const committedOffsetByKey = new Map<string, number>();
  let writesSinceCommit: ObservedRequest[] = [];

  for (const request of requests) {
    if (request.api === 'Produce' && (getProduceFields(request).transactionalId ?? null) === null) {
      writesSinceCommit.push(request);
    }
    if (request.api !== 'OffsetCommit' || request.error !== 'NONE') continue;

    const { groupId, offsets } = parseCommitRequest(request);
    for (const [partitionName, offset] of offsets) {
      const key = JSON.stringify([groupId, partitionName]);
      if (offset <= (committedOffsetByKey.get(key) ?? -1)) continue;
      committedOffsetByKey.set(key, offset);
      writesSinceCommit = [];
    }
  }

  return committedOffsetByKey.size === 0 ? [] : writesSinceCommit;
}

function findGroupsWithoutMembers(requests: readonly ObservedRequest[]): string[] {
  const commits = requests.filter(({ api }) => api === 'OffsetCommit').map(parseCommitRequest);
  const groupIds = commits.filter(({ memberId }) => memberId === '').map(({ groupId }) => groupId);
  return [...new Set(groupIds)].sort();
}
