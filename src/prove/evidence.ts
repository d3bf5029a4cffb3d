/** Describes the recorded requests around an event: the write that was hit, and the writes and commits near it. */
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { Aim } from './aims.ts';
import { COMMITS, commitIn } from './requests.ts';
import type { Run } from './run.ts';

const SHOWN = new Set(['Produce', 'OffsetCommit', 'TxnOffsetCommit', 'EndTxn', 'JoinGroup', 'InitProducerId']);
const [BEFORE, AFTER] = [2, 6];
const isCommit = ({ api }: RecordedRequest): boolean => COMMITS.includes(api);

export function evidenceOf({ requests, hit }: Run, { isStored }: Aim = {}): string[] {
  const shown = requests.filter(({ api }) => SHOWN.has(api));
  const at = shown.indexOf(hitIn(shown, hit) as RecordedRequest);
  if (at < 0) return [];
  const from = Math.max(0, at - BEFORE);
  // An offset that was committed long before its write explains a lost record.
  const lastCommit = shown.slice(from, at).some(isCommit) ? undefined : shown.slice(0, from).findLast(isCommit);
  return [...(lastCommit === undefined ? [] : [lastCommit]), ...shown.slice(from, at + AFTER)].map(
    (one) =>
      `${timeOf(one.timeMs)}  ${described(one, one === shown[at] && isStored === true)}${one === shown[at] ? '   <- here' : ''}`,
  );
}

/** Clients with the same id may use the same correlation id, so the time decides. */
export function hitIn(requests: readonly RecordedRequest[], hit: Run['hit']): RecordedRequest | undefined {
  if (hit === undefined) return undefined;
  const distanceOf = ({ timeMs }: RecordedRequest): number => Math.abs(timeMs - hit.timeMs);
  return requests
    .filter((one) => one.api === hit.api && one.correlationId === hit.correlationId && one.clientId === hit.clientId)
    .reduce<RecordedRequest | undefined>(
      (best, one) => (best === undefined || distanceOf(one) < distanceOf(best) ? one : best),
      undefined,
    );
}

const timeOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(11, 23);

function answerOf({ durationMs, error }: RecordedRequest, isStored: boolean): string {
  if (durationMs === undefined) return isStored ? 'stored, but never answered' : 'never answered';
  return error === 'NONE' ? '' : (error ?? '');
}

function described(one: RecordedRequest, isStored: boolean): string {
  const answer = answerOf(one, isStored);
  const what = isCommit(one) ? committed(one) : one.topics.join(', ');
  return [`${one.api} ${what}`.trimEnd(), ...(answer === '' ? [] : [answer])].join(': ');
}

function committed(one: RecordedRequest): string {
  const { groupId, offsets } = commitIn(one);
  return `${groupId} ${[...offsets].map(([place, offset]) => `${place} ${offset}`).join(', ')}`;
}
