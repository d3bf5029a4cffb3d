/** Advice. It follows from what was found; the event and the requests only choose among the causes of this finding. */
import { groupedBy } from '../basics/grouped-by.ts';
import type { Aim } from './aims.ts';
import type { OutputRecord } from './comparison.ts';
import type { Event } from './events.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import { hitIn } from './evidence.ts';
import { COMMITS, OF_MEMBERS, writeIn } from './requests.ts';
import { ROWS } from './rows.ts';
import type { Run } from './run.ts';
import { isNamed } from './topic-names.ts';
import type { Judged } from './verdict.ts';
import { ALL_REPLICAS } from '../wire/special-values.ts';

export function remedyOf(event: Event, judged: Judged, run: Run, aim: Aim = {}): string {
  const { halt, lost, doubled, wrong } = judged;
  const struck = hitIn(run.requests, run.hit)?.topics ?? [];
  const isResent = event.name === 'lost-answer' && doubled.some(({ topic }) => struck.some((one) => isNamed(one, topic)));
  // Tests that end early write fewer records, which proves nothing about them.
  if (run.isTest && run.exits.at(-1) !== 0)
    return isResent ? IDEMPOTENCE : 'Probably a client gives up after one error: let it try again.';
  if (halt !== undefined) return forHalt(event, run);
  if (beginsAgain(judged))
    return 'Probably results in memory began again from nothing. Keep them in a store that the next owner of the partition reads.';
  if (lost.length > 0) return forLoss(event, judged, run);
  if (wrong.length > 0) return forWrong(event, aim);
  if (doubled.length === 0 || judged.order.length > 0)
    return (
      'Write the records of a key one after the other, and let only one request be in flight or use an idempotent producer. ' +
      `If their order does not matter, pass --ignore-order ${judged.order[0]?.topic}.`
    );
  if (doubled.some(isRow)) return 'Give each row or request the id of its record, and let the receiver skip ids that it knows.';
  return isResent
    ? IDEMPOTENCE
    : 'Write in transactions that include the offsets, or let the readers skip records that they know.';
}

const IDEMPOTENCE =
  'Use an idempotent producer (enable.idempotence=true), which the broker recognizes when it sends a batch again.';
const SUBSCRIBE =
  'Subscribe to the topic in a group (group.id) instead of assigning partitions by hand, so that it gets new partitions.';

const isRow = ({ topic }: OutputRecord): boolean => topic === ROWS;

/** Whether earlier values have replaced all missing ones, key by key, as after a counter was reset. */
function beginsAgain({ lost, doubled }: Judged): boolean {
  const placeOf = ({ topic, key }: OutputRecord): string => JSON.stringify([topic, key]);
  const copies = groupedBy(doubled, placeOf);
  const isReplaced = [...groupedBy(lost, placeOf)].every(([place, some]) => copies.get(place)?.length === some.length);
  return lost.length > 1 && isReplaced && lost.every(({ key }) => key !== null);
}

function forHalt({ name, isUnreadable }: Event, run: Run): string {
  if (isUnreadable === true) return 'Catch the error of the decoder, write such a record to a dead-letter topic, and go on.';
  if (run.hasGivenUp) return 'Each new process ends, too. What it printed probably names the cause.';
  if (name === 'more-partitions') return forNewPartition(run);
  return 'The process runs, but no longer works. End it if the consumer or the producer fails for good, so that it is started again.';
}

const forNewPartition = (run: Run): string =>
  hasMembers(run)
    ? 'Probably the group starts at the end of new partitions: let it start at their beginning (auto.offset.reset=earliest).'
    : SUBSCRIBE;

function forLoss({ name, isUnreadable }: Event, { lost }: Judged, run: Run): string {
  const isEnded = name === 'killed' || name === 'deployed' || run.exits.length > 0;
  const commits = run.requests.some(({ api }) => COMMITS.includes(api));
  const isProducer = !run.requests.some(({ api }) => api === 'Fetch' || api === 'ShareFetch') && !commits && !hasMembers(run);
  if (name === 'leader-dies' && acksOf(run) !== ALL_REPLICAS) return 'Produce with acks=all.';
  if (isProducer && isEnded) return 'Mark a record as sent only after the broker has acknowledged it.';
  if (name === 'more-partitions' && !isEnded) return forNewPartition(run);
  if (isUnreadable === true && !isEnded)
    return 'Good records are missing: probably the error ended their whole batch. Catch it for each record.';
  if (isEnded && !commits)
    return 'Commit offsets in a group (group.id), so that a new process continues where the last one ended.';
  if (lost.every(isRow))
    return 'Offsets were committed, but their rows are missing. Store the rows first, and commit afterwards.';
  if (commitsEarly(run) || failsBeforeCommit(run)) return 'Wait for the write before the handler returns, or commit after it.';
  if (isEnded) return 'Probably offsets were committed for records that were only in memory. Commit only after the write.';
  if (name === 'second-instance' || name === 'session-ends')
    return 'Probably records in memory were dropped when their partition was revoked. Write them before the commit.';
  return 'Handle the errors of each write: probably one was ignored, and the application went on.';
}

function forWrong({ name }: Event, { isCommit, isStored }: Aim): string {
  if (isCommit === true && isStored === true)
    return 'Probably offsets were committed before their results were stored. Store the results first, and commit afterwards.';
  if (name === 'record-twice') return 'Remember the ids of processed records, and skip those that come again.';
  return (
    'Probably a record was counted twice, or a result in memory was lost. ' +
    'Store results and offsets together, or skip records that were processed before.'
  );
}

const hasMembers = ({ requests }: Run): boolean => requests.some(({ api }) => OF_MEMBERS.includes(api));

/** Whether an offset was committed while the write was held. */
function commitsEarly({ requests, hit }: Run): boolean {
  const held = hitIn(requests, hit);
  if (held === undefined) return false;
  const untilMs = held.timeMs + (held.durationMs ?? Number.POSITIVE_INFINITY);
  return requests.slice(requests.indexOf(held)).some(({ api, timeMs }) => api === 'OffsetCommit' && timeMs <= untilMs);
}

/** Whether a client rejoined after the write without a commit in between. The offset was then committed before the write. */
function failsBeforeCommit({ requests, hit }: Run): boolean {
  const write = hitIn(requests, hit);
  const next = requests.slice(write === undefined ? requests.length : requests.indexOf(write)).find(isStep);
  return next?.api === 'JoinGroup';
}

const isStep = ({ api }: RecordedRequest): boolean => api === 'JoinGroup' || COMMITS.includes(api);

function acksOf({ requests, hit }: Run): number | undefined {
  const write = hitIn(requests, hit);
  return write === undefined ? undefined : writeIn(write).acks;
}
