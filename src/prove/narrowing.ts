/**
 * Narrows a confirmed failure down to one strike (one injection of faults), and to the few faults
 * of that strike that are enough to cause it.
 */
import { formatCountWithNoun } from '../basics/plural.ts';
import { type Attempt, hasFailed, runAndJudge, withNote } from './attempt.ts';
import type { Baseline } from './comparing/baseline.ts';
import type { ProofEvent } from './events/events.ts';
import { includesWeather, type Strike, type StrikeHit } from './events/strike.ts';
import { findFewerFaults } from './judging/fewer-faults.ts';
import { computeNoProgressTimeoutMs, formatWholeSeconds } from './running/waiting.ts';
import type { ProofSetup } from './setup.ts';

const MAX_NARROWING_MS = 120_000;
/**
 * In the search for fewer faults, a service counts as stuck after this share of `stuckTimeoutMs`.
 */
const SEARCH_STUCK_TIMEOUT_FACTOR = 1 / 5;

/**
 * Returns the smallest failure that the search has found, also if its time runs out or the user
 * interrupts it. `untriedHits` are the strikes to repeat alone, the likeliest cause first.
 */
export async function narrowFailure(
  baseSetup: ProofSetup,
  failure: Attempt,
  untriedHits: readonly StrikeHit[],
  baseline: Baseline,
): Promise<Attempt> {
  const { clock } = baseSetup;
  const deadlineMs = clock.monotonic() + MAX_NARROWING_MS;

  // The limit also ends the run under way, in which a stuck service could take minutes.
  const timeLimit = new AbortController();
  const timer = clock.after(MAX_NARROWING_MS, () => timeLimit.abort());
  const setup = {
    ...baseSetup,
    signal: AbortSignal.any([baseSetup.signal, timeLimit.signal]),
    reportProgress(text: string) {
      const remainingText = formatWholeSeconds(Math.max(0, deadlineMs - clock.monotonic()));
      baseSetup.reportProgress(
        `narrowing the failure down, for at most ${remainingText} more; ${text}`,
      );
    },
  };
  const describeEarlyEnd = (): string | undefined => {
    if (baseSetup.signal.aborted) return 'was interrupted';
    return timeLimit.signal.aborted ? 'ran out of time' : undefined;
  };

  try {
    const { plan, run, suspectHit } = failure;
    const hasWeather = includesWeather(run.strikeHits);
    // With overlapping faults, the search for a single strike gets the whole time, because a list
    // of all strikes and their faults explains little.
    const searchMs = hasWeather ? MAX_NARROWING_MS : setup.stuckTimeoutMs;
    const { attempt } =
      run.strikeHits.length > 1
        ? await findStrikeThatFailsAlone(setup, plan.event, untriedHits, baseline, searchMs)
        : { attempt: failure };
    if (attempt !== undefined) {
      return hasWeather ? await removeFaults(setup, attempt, baseline, describeEarlyEnd) : attempt;
    }

    const earlyEndText = describeEarlyEnd();
    const searchText =
      earlyEndText === undefined
        ? `a short search found none of the ${run.strikeHits.length} strikes to have this effect alone`
        : `the search among the ${run.strikeHits.length} strikes ${earlyEndText}`;
    const shownText = suspectHit === undefined ? 'the last one' : 'the likeliest cause';
    return withNote(failure, `${searchText}; ${shownText} is shown`);
  } finally {
    timer.cancel();
  }
}

/** Repeats strikes one at a time, until one fails. No run begins after `searchMs`. */
export async function findStrikeThatFailsAlone(
  setup: ProofSetup,
  event: ProofEvent,
  strikeHits: readonly StrikeHit[],
  baseline: Baseline,
  searchMs = setup.stuckTimeoutMs,
): Promise<{ readonly attempt: Attempt | undefined; readonly untriedHits: readonly StrikeHit[] }> {
  const { clock, signal } = setup;
  const deadlineMs = clock.monotonic() + searchMs;

  for (const [index, { strike }] of strikeHits.entries()) {
    const untriedHits = strikeHits.slice(index);
    if (signal.aborted || clock.monotonic() > deadlineMs) {
      return { attempt: undefined, untriedHits };
    }

    const plan = { event, strikes: [strike] };
    const attempt = await runAndJudge(setup, plan, baseline, `${event.name}-alone`).catch(
      () => undefined,
    );
    if (attempt !== undefined && hasFailed(attempt)) {
      return { attempt, untriedHits: untriedHits.slice(1) };
    }
  }

  return { attempt: undefined, untriedHits: [] };
}

/** Repeats the only strike of a failure with fewer and fewer of its faults. */
async function removeFaults(
  setup: ProofSetup,
  failure: Attempt,
  baseline: Baseline,
  describeEarlyEnd: () => string | undefined,
): Promise<Attempt> {
  const [strikeHit] = failure.run.strikeHits;
  if (strikeHit === undefined) return failure;

  // Shortens the timeout for a stuck service, or each run of the search would wait for more than a
  // minute.
  const isStuck = failure.judgement.halt === 'stuck';
  const searchSetup = isStuck
    ? { ...setup, stuckTimeoutMs: SEARCH_STUCK_TIMEOUT_FACTOR * setup.stuckTimeoutMs }
    : setup;

  const { event } = failure.plan;
  const { strike, weatherHits = [] } = strikeHit;
  let smallestAttempt = failure;
  let unjudgedRunCount = 0;
  const failsWith = async (weatherFaults: Strike['weatherFaults']): Promise<boolean> => {
    const plan = { event, strikes: [{ ...strike, weatherFaults }] };
    const attempt = await runAndJudge(searchSetup, plan, baseline, `${event.name}-fewer`).catch(
      () => undefined,
    );
    if (attempt === undefined || attempt.judgement.verdict === 'not-judged') {
      unjudgedRunCount++;
      return false;
    }
    if (!hasFailed(attempt)) return false;

    // A different failure is not counted, because with the shortened timeout, results that are only
    // late would be reported as lost.
    if (isStuck && attempt.judgement.halt !== 'stuck') {
      unjudgedRunCount++;
      return false;
    }

    smallestAttempt = attempt;
    return true;
  };

  const activeFaults = (strike.weatherFaults ?? []).filter((fault) =>
    weatherHits.some((weatherHit) => weatherHit.fault === fault),
  );
  await findFewerFaults(activeFaults, failsWith, () => setup.signal.aborted);

  const shortWaitText = formatWholeSeconds(computeNoProgressTimeoutMs(searchSetup, baseline.stats));
  const finding =
    isStuck && smallestAttempt !== failure
      ? `these faults are enough to stop the service for the ${shortWaitText} that the search waits`
      : 'these faults are enough for the failure';
  return withNote(
    smallestAttempt,
    describeFaultSearch(finding, describeEarlyEnd(), unjudgedRunCount),
  );
}

function describeFaultSearch(
  finding: string,
  earlyEndText: string | undefined,
  unjudgedRunCount: number,
): string {
  if (earlyEndText !== undefined) return `${finding}; the search for fewer ones ${earlyEndText}`;
  if (unjudgedRunCount === 0) return `${finding}, and no run with fewer ones has failed`;
  return `${finding}; ${formatCountWithNoun(unjudgedRunCount, 'run')} with fewer ones could not be judged`;
}
