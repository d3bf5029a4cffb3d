/** Runs the application with one event, and reports what this event has cost. */
import type { FaultHit } from '../lab/faults/fault.ts';
import type { Baseline } from './baseline.ts';
import { evidenceOf } from './evidence.ts';
import { canStrike, type Event } from './events.ts';
import { remedyOf } from './remedy.ts';
import type { Run } from './run.ts';
import { runService } from './service.ts';
import { explanationIn } from './test-output.ts';
import { runTests } from './tests.ts';
import type { Setup } from './setup.ts';
import { judge, type Judged, MISSED } from './verdict.ts';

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

export async function strike(setup: Setup, event: Event, baseline: Baseline): Promise<Outcome> {
  const outcome = await strikeOnce(setup, event, baseline);
  if (event.strikes.length === 1 || outcome.verdict === 'survived' || outcome.verdict === 'missed') return outcome;
  for (const one of event.strikes) {
    const alone = await strikeOnce(setup, { ...event, about: one.about ?? event.about, strikes: [one] }, baseline);
    if (alone.verdict === outcome.verdict) return alone;
  }
  return outcome;
}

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

async function strikeOnce(setup: Setup, event: Event, { expected, quiet, notJudged }: Baseline): Promise<Outcome> {
  const { name, about } = event;
  if (notJudged !== undefined) return { ...WITHOUT_RUN, event: name, about, verdict: 'not-judged', note: notJudged };
  if (!canStrike(event, quiet)) return { ...WITHOUT_RUN, event: name, about };
  const startedMs = setup.clock.monotonic();
  const run = setup.input.length > 0 ? runService : runTests;
  const judged = async (place: Setup): Promise<readonly [Run, Judged]> => {
    const result = await run(place, name, quiet, event);
    return [result, judge(result, event, expected)];
  };
  const [result, verdict] = setup.input.length > 0 ? await judged(setup) : await confirmed(setup, judged);
  const isFine = verdict.verdict === 'survived' || verdict.verdict === 'missed';
  return {
    event: name,
    about,
    ...verdict,
    struck: result.hit,
    stuck: result.stuckAt,
    exits: result.exits,
    evidence: isFine ? [] : evidenceOf(result),
    remedy: isFine ? undefined : remedyOf(event, verdict, result),
    printed: result.exits.length === 0 ? [] : explanationIn(result.printed),
    durationMs: setup.clock.monotonic() - startedMs,
  };
}

/** A failed test is weak evidence, because it may only be in a hurry. So the event strikes again, also at another place. */
async function confirmed(
  setup: Setup,
  judged: (setup: Setup) => Promise<readonly [Run, Judged]>,
): Promise<readonly [Run, Judged]> {
  const [run, first] = await judged(setup);
  if (first.verdict !== 'failed') return [run, first];
  for (const at of [setup.at > 0.5 ? setup.at / 2 : (1 + setup.at) / 2, setup.at]) {
    const [, again] = await judged({ ...setup, at });
    if (again.verdict === 'failed') return [run, first];
  }
  return [run, { ...first, verdict: 'survived', note: `${first.note ?? 'failed'}, but not when it was repeated` }];
}
