/** Finds risks in the requests of a run without an event. They are no faults, because an application may allow for them. */
import { commitIn, type Seen, writeIn } from './requests.ts';
import type { NameOf } from './topic-names.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export function risksIn(
  { requests, isTest }: { readonly requests: readonly Seen[]; readonly isTest: boolean },
  nameOf: NameOf = (topic) => topic,
): string[] {
  const topicsOf = (some: readonly Seen[]): string[] => [...new Set(some.flatMap(({ topics }) => topics.map(nameOf)))].sort();
  const writes = requests.filter(({ api }) => api === 'Produce');
  const ids = new Set(requests.filter(({ api }) => api === 'InitProducerId').map(({ clientId }) => clientId));
  const hasty = writes.filter((one) => writeIn(one).acks !== ACKS_ALL);
  const repeated = writes.filter((one) => writeIn(one).acks === ACKS_ALL && !ids.has(one.clientId));
  const risks = [
    ...risk(topicsOf(hasty), 'written without acks=all. If a leader dies, records may be lost'),
    ...risk(topicsOf(repeated), 'written without enable.idempotence. If an answer is lost, records may be there twice'),
  ];
  // Tests write their own input, often after the application has committed, and may read partitions by hand.
  if (isTest) return risks;
  return [
    ...risks,
    ...risk(topicsOf(uncovered(requests)), 'written after the last commit. If the process ends in between, records may be lost'),
    ...risk(groupsWithoutMembers(requests), 'a group without members. It does not share partitions between processes'),
  ];
}

const risk = (names: readonly string[], text: string): string[] => (names.length === 0 ? [] : [`${names.join(', ')}: ${text}`]);

/** Returns the writes after which no group has committed a higher offset. Transactions commit their offsets in any order. */
function uncovered(requests: readonly Seen[]): readonly Seen[] {
  const committed = new Map<string, number>();
  let since: Seen[] = [];
  for (const one of requests) {
    if (one.api === 'Produce' && (writeIn(one).transactionalId ?? null) === null) since.push(one);
    if (one.api !== 'OffsetCommit' || one.error !== 'NONE') continue;
    const { groupId, offsets } = commitIn(one);
    for (const [place, offset] of offsets) {
      const key = JSON.stringify([groupId, place]);
      if (offset <= (committed.get(key) ?? -1)) continue;
      committed.set(key, offset);
      since = [];
    }
  }
  return committed.size === 0 ? [] : since;
}

function groupsWithoutMembers(requests: readonly Seen[]): string[] {
  const commits = requests.filter(({ api }) => api === 'OffsetCommit').map(commitIn);
  return [...new Set(commits.filter(({ memberId }) => memberId === '').map(({ groupId }) => groupId))].sort();
}
