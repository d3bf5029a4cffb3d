/** Places the strikes of an event by a seed, and sets their faults. */
import { xxh3 } from '../basics/xxh3.ts';
import type { Fault } from '../lab/faults.ts';
import { selectStrikeApi, type ProofEvent, listReachableStrikePoints } from './events.ts';
import { COMMIT_APIS } from './requests.ts';
import type { BaselineStats } from './run.ts';
import type { ProofSetup } from './setup.ts';
import type { StrikePoint, Strike, StrikeHit } from './strike.ts';
import type { Trial } from './trial.ts';

/**
 * With a single strike, the share of the work before it if `--at` is 1, and the share in which it
 * strikes.
 */
const MAX_START_FRACTION = 0.7;
const STRIKE_WINDOW_FRACTION = 0.2;
/** A portion needs several records, so that a strike can hit the middle of a batch. */
const MIN_RECORDS_PER_STRIKE = 4;

/** What happens in one run. */
export interface StrikePlan {
  readonly event: ProofEvent;
  readonly strikes: readonly Strike[];
}

/**
 * Tests and `--at` get one strike for each place, and a new run after a strike that ends the
 * process.
 */
export function buildStrikePlans(
  event: ProofEvent,
  baselineStats: BaselineStats,
  { seed, strikeAtFraction, strikeCount, input }: ProofSetup,
): StrikePlan[] {
  const strikePoints = listReachableStrikePoints(event, baselineStats);
  const getRandomFraction = (...seedParts: readonly unknown[]): number =>
    Number(xxh3(Buffer.from([seed, event.name, ...seedParts].join())) % 1000n) / 1000;
  if (
    strikeAtFraction !== undefined ||
    baselineStats.kind === 'tests' ||
    event.defaultStrikeCount === 1
  ) {
    const startFraction = MAX_START_FRACTION * (strikeAtFraction ?? 0.5);
    const pointsPerRun =
      event.stopSignal === undefined
        ? [strikePoints]
        : [...new Set(strikePoints)].map((strikePoint) => [strikePoint]);
    return pointsPerRun.map((runPoints) =>
      buildPlan(event, runPoints, startFraction, startFraction + STRIKE_WINDOW_FRACTION, () => 0),
    );
  }
  const maxStrikesPerRun =
    baselineStats.kind === 'service'
      ? Math.max(1, Math.floor(input.length / MIN_RECORDS_PER_STRIKE) - 2)
      : Number.POSITIVE_INFINITY;
  const count = strikeCount ?? event.defaultStrikeCount;
  const shuffledRounds = Array.from(
    { length: Math.ceil(count / strikePoints.length) },
    (_unused, round) =>
      strikePoints.toSorted(
        (a, b) =>
          getRandomFraction(round, strikePoints.indexOf(a)) -
          getRandomFraction(round, strikePoints.indexOf(b)),
      ),
  );
  const plannedPoints = shuffledRounds.flat().slice(0, count);
  // Strikes for which the input is too short get further runs. The first and the last portion of a
  // run have no strike.
  const runCount = Math.max(1, Math.ceil(count / maxStrikesPerRun));
  return Array.from({ length: runCount }, (_unused, run) => {
    const runPoints = plannedPoints.slice(
      Math.floor((run * count) / runCount),
      Math.floor(((run + 1) * count) / runCount),
    );
    const fractionPerStrike = 1 / (runPoints.length + 2);
    return buildPlan(event, runPoints, fractionPerStrike, 1 - fractionPerStrike, (index) =>
      getRandomFraction('portion', run, index),
    );
  });
}

function buildPlan(
  event: ProofEvent,
  strikePoints: readonly StrikePoint[],
  startFraction: number,
  endFraction: number,
  getRandomFraction: (index: number) => number,
): StrikePlan {
  const getBoundaryFraction = (index: number): number =>
    startFraction + ((endFraction - startFraction) * index) / strikePoints.length;
  const strikes = strikePoints.map((strikePoint, index) => ({
    place: strikePoint,
    from: getBoundaryFraction(index),
    to: getBoundaryFraction(index + 1),
    chance: getRandomFraction(index),
  }));
  return { event, strikes };
}

/** Strikes the first write to a topic, however late it comes. */
export const buildTopicStrikePlan = (topic: string, event: ProofEvent): StrikePlan => ({
  event,
  strikes: event.strikePoints
    .slice(0, 1)
    .map((strikePoint) => ({ place: strikePoint, topic, from: 0, to: 1, chance: 0 })),
});

/** An event that happens before the input, or when the application has caught up, hits no write. */
export const countWritesHit = (event: ProofEvent, strikeHits: readonly StrikeHit[]): number =>
  event.onBeforeInput === undefined && event.onCaughtUp === undefined
    ? strikeHits.filter(({ hit }) => hit?.api === 'Produce').length
    : 0;

/**
 * Sets the fault of a strike. `skippedFraction`: the share of all work whose requests pass first.
 */
export function installStrikeFault(
  trial: Trial,
  { stopSignal }: ProofEvent,
  { place: strikePoint, topic, from: startFraction, to: endFraction, chance }: Strike,
  baselineStats: BaselineStats,
  skippedFraction = 0,
): Fault | undefined {
  const { broker, traffic } = trial;
  const api = selectStrikeApi(strikePoint, baselineStats.requestCountByApi);
  if (api === undefined) return undefined;
  // Clients batch differently in each run, so only the first half of the usual requests is likely
  // to come.
  const callNumber =
    1 +
    Math.floor(
      (baselineStats.requestCountByApi.get(api) ?? 0) *
        (skippedFraction + (chance * (endFraction - startFraction)) / 2),
    );
  const point = broker.faults.on(api, topic === undefined ? {} : { topic });
  const fault = strikePoint
    .configureFault(
      strikePoint.isAfterProcessing === true ? point.after() : point,
      baselineStats.usesAcksAll,
    )
    .onCall(callNumber);
  if (COMMIT_APIS.includes(api)) {
    broker.faults.setRequestFilter(
      fault,
      (request) => traffic.findAdvancingCommit(request) !== undefined,
    );
  }
  // Work that a commit has overtaken may be done a few milliseconds later.
  if (stopSignal !== undefined && strikePoint.isAfterProcessing === true) {
    fault.onHit(() => void trial.kill(stopSignal));
  }
  return fault;
}
