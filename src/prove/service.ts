/** Runs a service once. It gets two thirds of its input, in which the event strikes, and then the rest. */
import type { Fault } from '../lab/faults.ts';
import { type Aimed, arm, isHit } from './aims.ts';
import { holdMsOf } from './events.ts';
import { NOT_CONNECTED, type Quiet, type Run, runOf } from './run.ts';
import type { InputRecord, Setup } from './setup.ts';
import { explanationIn } from './test-output.ts';
import { Trial } from './trial.ts';
import { catchUp, finish } from './waiting.ts';

const TICK_MS = 50;
/** The time for a service to do something towards its start, such as joining its group, and the time for the whole start. */
const STARTUP_MS = 90_000;
const MOST_STARTUP_MS = 300_000;
/** The same for an application that already reads other partitions of the input. */
const READS_OTHERS_MS = 30_000;
const MS_PER_SECOND = 1000;
const BEFORE_EVENT = 2 / 3;
/** Records arrive at most this long before a commit that is due, and the last one this shortly before it. */
const LONGEST_LEAD_MS = 1000;
const SHORTEST_LEAD_MS = 4;
/** The share of the records that arrive after that time, in case the commit is late. */
const AFTER_DUE = 1 / 4;

export async function runService(setup: Setup, name: string, quiet?: Quiet, aimed?: Aimed): Promise<Run> {
  const { clock, input } = setup;
  const trial = await Trial.open(setup, name);
  try {
    if (quiet !== undefined) await trial.commitStart(quiet.readers.filter(({ topic }) => trial.isInput(topic)));
    trial.start();
    await reads(trial, setup);
    await trial.noteStart(quiet?.hasRowsBefore);
    const startedMs = clock.monotonic();
    const cut = Math.ceil(input.length * BEFORE_EVENT);
    let faults: readonly Fault[] = [];
    if (aimed !== undefined && quiet !== undefined) faults = await feedWithEvent(trial, setup, quiet, aimed, cut);
    else {
      await trial.feed(input.slice(0, cut));
      await catchUp(trial, setup, quiet);
      await trial.feed(input.slice(cut));
    }
    const stuckAt = await finish(trial, setup, quiet);
    return await runOf(trial, clock.monotonic() - startedMs, faults, stuckAt);
  } finally {
    await trial.close();
  }
}

/** Feeds all input, and lets the event happen. Returns its faults. */
async function feedWithEvent(trial: Trial, setup: Setup, quiet: Quiet, aimed: Aimed, cut: number): Promise<readonly Fault[]> {
  const { input } = setup;
  const { event, aim } = aimed;
  let faults: readonly Fault[] = [];
  const armAt = (share: number): void => {
    for (const fault of faults) fault.remove();
    faults = arm(trial, event, aim, quiet, share);
    // Work that a commit has overtaken may be done a few milliseconds later.
    if (aim.isStored === true) for (const fault of faults) fault.onHit(() => void trial.kill(event.stop));
  };
  const hasStruck = (): boolean => faults.some(isHit);
  const strikes = (): Promise<void> => catchUp(trial, setup, quiet, () => faults.every(isHit));
  if (aim.isStored === true) await feedBeforeCommit(trial, setup, quiet, input.slice(0, cut), () => armAt(0), hasStruck);
  else {
    // Without a commit before its end, a process is followed by one that starts from the beginning, and misses nothing in memory.
    const committed = event.stop !== undefined && quiet.readers.length > 0 ? Math.floor((cut * setup.at) / 2) : 0;
    if (committed > 0) {
      await trial.feed(input.slice(0, committed));
      await catchUp(trial, setup, quiet, () => false);
    }
    armAt(BEFORE_EVENT * setup.at - committed / input.length);
    await trial.feed(input.slice(committed, cut));
  }
  await strikes();
  let fed = cut;
  // The application sent fewer, larger requests than before, or writes to this topic later. Its next ones mark the moment.
  for (const end of [Math.ceil((cut + input.length) / 2), ...(aim.topic === undefined ? [] : [input.length])]) {
    if (hasStruck()) break;
    armAt(0);
    await trial.feed(input.slice(fed, end));
    fed = end;
    await strikes();
  }
  // A request that is hit from now on would wait for an event that never happens.
  if (!hasStruck()) for (const fault of faults) fault.remove();
  const release = (): void => {
    for (const fault of faults) fault.release();
  };
  const holdMs = aim.isCommit === true ? 0 : holdMsOf(quiet);
  const moment = { trial, before: input.slice(0, fed), after: input.slice(fed), holdMs, release };
  trial.isAfterEvent = hasStruck();
  if (hasStruck()) await event.happen?.(moment);
  release();
  // Records that move to a new partition would overtake those that a slow service has not processed yet.
  await catchUp(trial, setup, quiet, event.pass === undefined ? undefined : () => false);
  await trial.feed((await event.pass?.(moment)) ?? moment.after);
  return faults;
}

/**
 * Feeds records so that some of them have just arrived when the service commits. A service that commits on a timer would
 * otherwise have finished them long before, even if it does not wait for its work.
 */
async function feedBeforeCommit(
  trial: Trial,
  setup: Setup,
  quiet: Quiet,
  records: readonly InputRecord[],
  armNow: () => void,
  hasStruck: () => boolean,
): Promise<void> {
  const { clock, at } = setup;
  const { traffic } = trial;
  const left = [...records];
  const commitAfter = async (count: number): Promise<number> => {
    const before = traffic.commits.length;
    await trial.feed(left.splice(0, Math.min(count, left.length - 1)));
    await catchUp(trial, setup, quiet, () => traffic.commits.length > before);
    return traffic.commits.at(-1)?.timeMs ?? clock.now();
  };
  await trial.feed(left.splice(0, Math.floor(records.length * at * BEFORE_EVENT)));
  await catchUp(trial, setup, quiet, () => false);
  const firstMs = await commitAfter(1);
  const secondMs = await commitAfter(1);
  // A commit may be late, but never early, and long intervals are whole seconds.
  const measuredMs = secondMs - firstMs;
  const intervalMs = Math.round(measuredMs / MS_PER_SECOND) * MS_PER_SECOND || measuredMs;
  const dueMs = Math.min(secondMs, firstMs + intervalMs) + intervalMs;
  armNow();
  // A service that commits after each batch does so at once, and the work for a single record would be over before the kill.
  await trial.feed(left.splice(0, Math.ceil(left.length / 2)));
  for (const leadMs of leadsOf(left.length, intervalMs)) {
    if (hasStruck()) break;
    const waitMs = dueMs - leadMs - clock.now();
    if (waitMs > 0) await trial.pause(waitMs);
    await trial.feed(left.splice(0, 1));
  }
  await trial.feed(left);
}

/** Nobody knows how long the work for a record takes. So the times before the commit shrink by a constant factor. */
function leadsOf(count: number, intervalMs: number): number[] {
  const longestMs = Math.max(SHORTEST_LEAD_MS, Math.min(LONGEST_LEAD_MS, intervalMs / 2));
  const rising = (length: number): number[] =>
    Array.from({ length }, (_unused, index) => SHORTEST_LEAD_MS * (longestMs / SHORTEST_LEAD_MS) ** ((index + 1) / length));
  const late = Math.floor(count * AFTER_DUE);
  return [...rising(count - late).reverse(), ...rising(late).map((ms) => -ms)];
}

/** Waits until the application reads all partitions, because it may start at their end. */
async function reads(trial: Trial, { clock, input, progress }: Setup): Promise<void> {
  const deadlineMs = clock.monotonic() + MOST_STARTUP_MS;
  for (;;) {
    const idleMs = trial.traffic.idleMs();
    const missing = await trial.unread([...new Set(input.map(({ topic }) => topic))]);
    if (missing.length === 0) return;
    progress(`waiting until the application ${trial.traffic.isConnected ? `reads ${missing[0]}` : 'connects'}`);
    const isLate = clock.monotonic() > deadlineMs || idleMs > (trial.readsInput ? READS_OTHERS_MS : STARTUP_MS);
    if (isLate || trial.hasGivenUp) throw new Error([notRead(trial, missing[0]), ...explanationIn(trial.output)].join('\n'));
    await trial.pause(TICK_MS);
  }
}

function notRead({ hasGivenUp, exits, traffic: { requests, fetched } }: Trial, place = ''): string {
  const what = hasGivenUp ? `ended with exit code ${exits.at(-1)?.status} before it read` : 'does not read';
  const read = fetched.size === 0 ? 'It has read no topic' : `It reads only ${[...fetched].join(', ')}`;
  return `the application ${what} ${place} of --input. ${requests.length === 0 ? NOT_CONNECTED : read}`;
}
