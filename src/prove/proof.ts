/** Runs the application with one event, and reports what this event has cost. */
import type { FaultHit } from '../lab/faults/fault.ts';
import { messageOf } from '../basics/thrown.ts';
import { aboutOf, type Aim, aimsOf } from './aims.ts';
import type { Baseline } from './baseline.ts';
import { evidenceOf } from './evidence.ts';
import { canStrike, type Event } from './events.ts';
import { remedyOf } from './remedy.ts';
import type { Run } from './run.ts';
import { runOnce } from './run-once.ts';
import { explanationIn } from './test-output.ts';
import type { Setup } from './setup.ts';
import { judge, type Judged, MISSED, type Verdict } from './verdict.ts';

export interface Outcome extends Judged {
  readonly event: string;
  readonly about: string;
  readonly struck: FaultHit | undefined;
  readonly stuck: Run['stuckAt'];
  readonly exits: readonly number[];
  /** The requests around the event, one on a line. */
  readonly evidence: readonly string[];
  readonly remedy: string | undefined;
  /** What the application printed about its failure. */
  readonly printed: readonly string[];
  readonly durationMs: number;
}

/** Tests that fail run again this often. */
const REPEATS = 2;
/** Of several runs, the report shows the one whose verdict comes first here. */
const WORST_FIRST: readonly Verdict[] = ['failed', 'not-judged', 'twice', 'survived', 'missed'];

const WITHOUT_RUN = {
  ...MISSED,
  struck: undefined,
  stuck: undefined,
  exits: [],
  evidence: [],
  remedy: undefined,
  printed: [],
  durationMs: 0,
};

/** Only throws if the proof is interrupted. Any other failure of the proof itself leaves the event not judged. */
export async function strike(setup: Setup, event: Event, baseline: Baseline): Promise<Outcome> {
  const { quiet, notJudged } = baseline;
  const withoutRun = { event: event.name, about: event.about, ...WITHOUT_RUN };
  if (notJudged !== undefined) return { ...withoutRun, verdict: 'not-judged', note: notJudged };
  if (!canStrike(event, quiet)) return withoutRun;
  if (event.breaksState === true && quiet.hasState)
    return { ...withoutRun, note: 'left out, because Kafka Streams needs a reset of its internal topics after it' };
  const startedMs = setup.clock.monotonic();
  const outcomes: Outcome[] = [];
  const aims = aimsOf(event, quiet, setup);
  const missed = new Set(aims);
  for (const aim of aims) {
    const outcome = await strikeApart(setup, event, aim, baseline);
    outcomes.push(outcome);
    if (outcome.verdict === 'failed') break;
    if (outcome.verdict !== 'missed') missed.delete(aim);
  }
  const [worst = withoutRun] = outcomes.toSorted((a, b) => WORST_FIRST.indexOf(a.verdict) - WORST_FIRST.indexOf(b.verdict));
  return { ...worst, ...withMissed(worst, [...missed]), durationMs: setup.clock.monotonic() - startedMs };
}

/** A topic may be written only at the start. Any other aim that is missed leaves open what the event would have cost. */
function withMissed({ verdict, note }: Judged, missed: readonly Aim[]): Pick<Judged, 'verdict' | 'note'> {
  if (missed.length === 0 || verdict === 'failed' || verdict === 'not-judged') return { verdict, note };
  const topics = missed.flatMap(({ topic }) => topic ?? []);
  if (verdict === 'missed' || topics.length < missed.length)
    return {
      verdict: 'not-judged',
      note: 'the request at which the event strikes did not come. Try an earlier one with --at 0.1, or pass --without',
    };
  const notes = [...(note === undefined ? [] : [note]), `it never struck a write to ${topics.join(', ')}`];
  return { verdict, note: notes.join('; ') };
}

/** If the faults of an event cost something together, looks for one that costs the same alone. */
async function strikeApart(setup: Setup, event: Event, aim: Aim, baseline: Baseline): Promise<Outcome> {
  const outcome = await strikeOnce(setup, event, aim, baseline);
  if (event.strikes.length === 1 || !hasCost(outcome)) return outcome;
  for (const one of event.strikes) {
    const alone = await strikeOnce(setup, { ...event, about: one.about ?? event.about, strikes: [one] }, aim, baseline);
    if (alone.verdict === outcome.verdict) return alone;
  }
  return outcome;
}

const hasCost = ({ verdict }: Judged): boolean => verdict === 'failed' || verdict === 'twice';

async function strikeOnce(setup: Setup, event: Event, aim: Aim, baseline: Baseline): Promise<Outcome> {
  const named = { event: event.name, about: aboutOf(event, aim) };
  if (!canStrike(event, baseline.quiet)) return { ...named, ...WITHOUT_RUN };
  try {
    const [run, judged] = await judgedRun(setup, event, aim, baseline);
    return {
      ...named,
      ...judged,
      struck: run.hit,
      stuck: run.stuckAt,
      exits: run.exits,
      evidence: hasCost(judged) ? evidenceOf(run, aim) : [],
      remedy: hasCost(judged) ? remedyOf(event, judged, run, aim) : undefined,
      printed: run.exits.length === 0 ? [] : explanationIn(run.endings.at(-1)?.printed ?? run.printed),
      durationMs: 0,
    };
  } catch (error) {
    setup.signal.throwIfAborted();
    return { ...named, ...WITHOUT_RUN, verdict: 'not-judged', note: messageOf(error) };
  }
}

async function judgedRun(setup: Setup, event: Event, aim: Aim, { expected, quiet }: Baseline): Promise<readonly [Run, Judged]> {
  let { at } = setup;
  const attempt = async (name: string): Promise<readonly [Run, Judged]> => {
    const run = await runOnce({ ...setup, at }, name, quiet, { event, aim });
    return [run, judge(run, event, expected)];
  };
  let [run, judged] = await attempt(event.name);
  if (judged.verdict === 'missed' && quiet.kind !== 'service') {
    // The command sent fewer, larger requests than before. Its first one is certain to come.
    at = 0;
    [run, judged] = await attempt(event.name);
  }
  if (judged.verdict !== 'failed' || quiet.kind !== 'tests') return [run, judged];
  // A failed test is weak evidence, because it may only be in a hurry. So the event strikes again, at the same request.
  const notJudged = (reason: string): Judged => ({ ...judged, verdict: 'not-judged', note: `${costIn(judged)}, but ${reason}` });
  let isRepeated = false;
  for (let repeat = 0; repeat < REPEATS && !isRepeated; repeat++)
    isRepeated = (await attempt(`${event.name}-again`))[1].verdict === 'failed';
  if (!isRepeated) return [run, notJudged(`not in ${REPEATS} more runs with the event at the same request`)];
  if (run.exits[0] === 0) return [run, judged];
  const { exits } = await runOnce(setup, `${event.name}-without`, quiet);
  return [run, exits[0] === 0 ? judged : notJudged('the tests now also fail without any event')];
}

const costIn = ({ note }: Judged): string => note ?? 'the records differed';
