/** Advice. It follows from what was found; the event and the requests only choose among the causes of this finding. */
import type { OutputRecord } from './comparison.ts';
import type { Event } from './events.ts';
import { hitIn, suspectsIn } from './evidence.ts';
import { isAbortMarker } from './outputs.ts';
import { COMMITS, OF_MEMBERS, readsCommitted, stillRefusedIn, writeIn } from './requests.ts';
import { ROWS } from './rows.ts';
import type { Run } from './run.ts';
import { readBackIn } from './side-topics.ts';
import { isNamed } from './topic-names.ts';
import type { Judged } from './verdict.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export function remedyOf(event: Event, judged: Judged, run: Run): string {
  const { halt, lost, doubled, wrong } = judged;
  const [race] = event.isWorstCase === true ? suspectsIn(run) : [];
  if (race !== undefined) return `${race.remedy}.`;
  const struck = run.struck.flatMap(({ hit }) => hitIn(run.requests, hit)?.topics ?? []);
  const isResent = event.name === 'lost-answer' && doubled.some(({ topic }) => struck.some((one) => isNamed(one, topic)));
  // Tests that end early write fewer records, which proves nothing about them.
  if (run.isTest && run.exits.at(-1) !== 0)
    return isResent ? forResent(run) : 'Probably a client gives up after one error: let it try again.';
  // This event itself refuses fetches until the client looks for new partitions.
  if (halt !== undefined) return [...(event.name === 'more-partitions' ? [] : forRefusals(run)), forHalt(event, run)].join(' ');
  if (event.name === 'aborted-input') return forAborted(judged, run);
  if (wrong.length > 0 || (lost.length > 1 && lost.length === doubled.length)) return forWrong(event, judged, run);
  if (lost.length > 0) return forLoss(event, run);
  if (doubled.length === 0 || judged.order.length > 0)
    return (
      'Write the records of a key one after the other, and let only one request be in flight unless the producer is idempotent. ' +
      `If their order does not matter, pass --ignore-order ${judged.order[0]?.topic}.`
    );
  if (doubled.some(isRow)) return 'Give each row or request the id of its record, and let the receiver skip ids that it knows.';
  if (isResent) return forResent(run);
  return hasSent(run, 'TxnOffsetCommit')
    ? 'The application commits offsets in transactions. Probably a result is not in the same transaction as the offset of its input.'
    : 'Write in transactions that include the offsets, or let the readers skip records that they know.';
}

const forResent = (run: Run): string =>
  hasSent(run, 'InitProducerId')
    ? 'The application has an idempotent producer. Write all records with it, and leave retries to it: a record that the application sends again is a new one.'
    : 'Use an idempotent producer (enable.idempotence=true), which the broker recognizes when it sends a batch again.';

function forAborted({ wrong }: Judged, run: Run): string {
  if (wrong.some(({ found }) => isAbortMarker(found)))
    return (
      `The client has delivered a transaction marker as a record, which no isolation.level allows. ${OTHER_CLIENT} ` +
      'If aborted records do no harm, it is enough to skip markers: their key is the bytes 0 0 0 0 or 0 0 0 1, and their value has 6 bytes.'
    );
  if (hasSent(run, 'ShareFetch')) return 'The share group needs the config share.isolation.level=read_committed.';
  const fetches = run.requests.filter(({ api, topics }) => api === 'Fetch' && topics.some((topic) => run.partitions.has(topic)));
  return fetches.length > 0 && fetches.every(readsCommitted)
    ? `The consumer already asks for read_committed. Probably its client delivers aborted records or markers all the same, or the application expects offsets without gaps. ${OTHER_CLIENT}`
    : 'Read with isolation.level=read_committed.';
}

/** Names the error that a service still gets at the end of its run, if there is one. */
export function forRefusals({ requests }: Run): string[] {
  const refused = stillRefusedIn(requests);
  const [first] = refused;
  if (first?.error === undefined) return [];
  const { api, topics, error } = first;
  return [`The last ${refused.length} ${api} requests${topics.length === 0 ? '' : ` for ${topics.join(', ')}`} got ${error}.`];
}

/** A partition without input cannot be behind. */
export function forOneBehind({ stuckAt, partitions }: Run): string[] {
  const lags = [...(stuckAt?.values() ?? [])].filter((lag) => lag > 0);
  const fed = [...partitions.values()].reduce((sum, count) => sum + count, 0);
  return lags.length >= Math.max(1, fed) && lags.every((lag) => lag === 1)
    ? [
        'Each partition stays exactly one record behind. Probably the offset of the processed record is committed: commit offset + 1.',
      ]
    : [];
}

const OTHER_CLIENT =
  'Use a client that supports transactions, or pass --without aborted-input if no producer of the input uses them.';
const NO_LONGER_WORKS =
  'The process runs, but no longer works. End it if the consumer or the producer fails for good, so that it is started again.';
const SUBSCRIBE =
  'Subscribe to the topic in a group (group.id) instead of assigning partitions by hand, so that it gets new partitions.';

const isRow = ({ topic }: OutputRecord): boolean => topic === ROWS;

function forHalt({ name, isUnreadable, stop }: Event, run: Run): string {
  if (name === 'tombstone') return 'Handle records whose value is null: they delete their key.';
  if (isUnreadable === true) return 'Catch the error of the decoder, write such a record to a dead-letter topic, and go on.';
  if (run.hasGivenUp) return 'Each new process ends, too. What it printed probably names the cause.';
  if (name === 'more-partitions') return forNewPartition(run);
  const hits = run.struck.flatMap(({ hit }) => hitIn(run.requests, hit) ?? []);
  const isDisconnected = stop === undefined && hits.some(({ durationMs }) => durationMs === undefined);
  if (!isDisconnected || stillRefusedIn(run.requests).length > 0) return NO_LONGER_WORKS;
  return (
    `${NO_LONGER_WORKS} If a call hangs without an error, the client has not recovered from losing its only broker: ` +
    'try metadata.recovery.strategy=none if it has this setting, or end the process when it makes no progress.'
  );
}

const forNewPartition = (run: Run): string =>
  hasMembers(run)
    ? 'Probably the group starts at the end of new partitions: let it start at their beginning (auto.offset.reset=earliest).'
    : SUBSCRIBE;

function forLoss({ name, isUnreadable }: Event, run: Run): string {
  const isEnded = name === 'killed' || name === 'deployed' || run.exits.length > 0;
  const commits = run.requests.some(({ api }) => COMMITS.includes(api));
  const isProducer = !run.requests.some(({ api }) => api === 'Fetch' || api === 'ShareFetch') && !commits && !hasMembers(run);
  if (name === 'leader-dies' && run.requests.some((one) => (writeIn(one).acks ?? ACKS_ALL) !== ACKS_ALL))
    return 'Produce with acks=all.';
  if (isProducer && isEnded) return 'Mark a record as sent only after the broker has acknowledged it.';
  if (name === 'more-partitions' && !isEnded) return forNewPartition(run);
  if (isUnreadable === true && !isEnded)
    return 'Good records are missing: probably the error ended their whole batch. Catch it for each record.';
  if (isEnded && !commits)
    return 'Commit offsets in a group (group.id), so that a new process continues where the last one ended.';
  if (isEnded)
    return (
      'Probably a record counted as done before its result was stored: its offset was committed, or its id was marked as seen. ' +
      'Wait for the write or the row first.'
    );
  if (name === 'second-instance' || name === 'session-ends')
    return 'Probably records in memory were dropped when their partition was revoked. Write them before the commit.';
  return 'Handle the errors of each write before the commit: probably one was ignored, or came too late.';
}

function forWrong({ name }: Event, { wrong, doubled }: Judged, run: Run): string {
  const topic = wrong[0]?.found.topic;
  const countIn = (records: readonly OutputRecord[]): number => records.filter((one) => one.topic === topic).length;
  const added = wrong.flatMap(({ expected, found }) => (expected === undefined ? [found] : []));
  if (countIn(added) > 0 && countIn(added) + countIn(doubled) === countIn(run.outputs))
    return (
      `Good input has led to records in ${topic}. Probably a record that came again was taken for an error: treat it as done. ` +
      `If these records do no harm, pass --compare ${topic}=none.`
    );
  if (name === 'record-twice')
    return 'Remember the ids of processed records, and skip those that come again. If producers never repeat a record, pass --without record-twice.';
  if ([...readBackIn(run)].some((one) => run.compacted.has(one)) && !hasSent(run, 'EndTxn'))
    return 'Probably a record was counted twice. Write state, results and offsets in one transaction (processing.guarantee=exactly_once_v2 in Kafka Streams).';
  return (
    'Probably a record was counted twice or not at all, or a result in memory was lost. ' +
    'Store results and offsets together, or skip records that were processed before.'
  );
}

const hasSent = ({ requests }: Run, name: string): boolean => requests.some(({ api }) => api === name);
const hasMembers = ({ requests }: Run): boolean => requests.some(({ api }) => OF_MEMBERS.includes(api));
