/**
 * An attempt is one run of the application with a plan of strikes (the faults to inject), and its
 * verdict.
 */
import { type Baseline, runApplicationOnce } from './comparing/baseline.ts';
import type { StrikePlan } from './events/plan.ts';
import type { Strike, StrikeHit } from './events/strike.ts';
import {
  FAULT_NOT_INJECTED_JUDGEMENT,
  formatDefectCounts,
  type Judgement,
  judgeRun,
} from './judging/verdict.ts';
import type { RunResult } from './running/run.ts';
import type { ProofSetup } from './setup.ts';

export interface Attempt {
  readonly plan: StrikePlan;
  readonly run: RunResult;
  readonly judgement: Judgement;
  /**
   * The strike that most likely caused the failure. If set, the report shows it instead of the last
   * one.
   */
  readonly suspectHit?: StrikeHit | undefined;
}

export const hasFailed = ({ judgement }: Attempt): boolean => judgement.verdict === 'failed';

export const appendNote = (existingNote: string | undefined, note: string): string =>
  existingNote === undefined ? note : `${existingNote}; ${note}`;

export const withNote = (attempt: Attempt, note: string): Attempt => ({
  ...attempt,
  judgement: { ...attempt.judgement, note: appendNote(attempt.judgement.note, note) },
});

export async function runAndJudge(
  setup: ProofSetup,
  plan: StrikePlan,
  baseline: Baseline,
  name = plan.event.name,
): Promise<Attempt> {
  const { event, strikes } = plan;
  const { expected, stats } = baseline;
  const run = await runApplicationOnce(setup, name, stats, plan);
  const judgement = judgeRun(run, event, expected);

  if (run.strikeHits.length > 0 || strikes.length === 0) {
    const verification = event.verifyEventOccurred(run);
    if (verification === true) return { plan, run, judgement };
    return { plan, run, judgement: withoutVerdict(judgement, verification) };
  }

  if (judgement.verdict === 'failed') {
    const note = `${summarizeDamage(judgement)}, although no strike has hit`;
    return { plan, run, judgement: withoutVerdict(judgement, note) };
  }

  if (stats.kind === 'service' || strikes.every((strike) => strike.startWorkFraction === 0)) {
    return { plan, run, judgement: FAULT_NOT_INJECTED_JUDGEMENT };
  }

  // No strike has hit, because the command sent fewer, larger requests than in the run without
  // faults. Retries with the strikes at its first request, which is certain to come.
  return runAndJudge(setup, { event, strikes: strikes.map(moveToFirstRequest) }, baseline, name);
}

export const moveToFirstRequest = (strike: Strike): Strike => ({
  ...strike,
  startWorkFraction: 0,
  randomFraction: 0,
});

export const withoutVerdict = (judgement: Judgement, note: string): Judgement => ({
  ...judgement,
  verdict: 'not-judged',
  note,
});

export function summarizeDamage(judgement: Judgement): string {
  const haltTexts = judgement.halt === undefined ? [] : [judgement.halt];
  const damageTexts = [...haltTexts, ...formatDefectCounts(judgement)];
  if (damageTexts.length > 0) return damageTexts.join(', ');
  return judgement.note ?? 'it failed';
}
