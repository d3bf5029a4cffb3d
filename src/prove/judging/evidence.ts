/**
 * Describes, for the report, the recorded requests around a strike (an injected fault): the request
 * that was hit, and the writes and commits near it.
 */
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { FaultHit } from '../../lab/faults/fault.ts';
import type { RatedRace } from '../../lab/worst-case/races.ts';
import { describeWeatherFault } from '../events/weather-faults.ts';
import { COMMIT_APIS, parseCommitRequest } from '../running/requests.ts';
import type { RunResult } from '../running/run.ts';

const REPORTED_APIS = new Set([
  'Produce',
  'OffsetCommit',
  'TxnOffsetCommit',
  'EndTxn',
  'JoinGroup',
  'InitProducerId',
]);

const REQUESTS_BEFORE_STRIKE = 2;
const REQUESTS_AFTER_STRIKE = 6;
const isCommit = ({ api }: RecordedRequest): boolean => COMMIT_APIS.includes(api);

const MAX_REPORTED_RACES = 3;
/**
 * Scores for sorting races, the requests that ran into a delay of `--worst-case`. `suspicion` says
 * how likely one is to have caused the failure.
 */
const SCORE_BY_SUSPICION = { likely: 4, possible: 2, unlikely: 0 };

/**
 * Returns the likeliest race of each delay, the likeliest cause first. A race with an error ranks
 * higher, because even a retried error may have reached the application.
 */
export function findSuspectRaces({ observations: { races = [] } }: RunResult): RatedRace[] {
  const scoreRace = ({ suspicion, error }: RatedRace): number =>
    SCORE_BY_SUSPICION[suspicion] + (error === undefined ? 0 : 1);

  return races
    .toSorted((a, b) => scoreRace(b) - scoreRace(a))
    .filter(
      (race, index, sortedRaces) =>
        sortedRaces.findIndex(({ delay }) => delay === race.delay) === index,
    )
    .slice(0, MAX_REPORTED_RACES);
}

/**
 * Returns the lines of evidence for a run: the requests around its last strike, or that strike's
 * faults if it has several. A run without strikes shows its races, the requests that ran into a
 * delay of `--worst-case`.
 */
export function formatLastStrikeOrRaces(run: RunResult): string[] {
  const { requests, strikeHits } = run;
  if (strikeHits.length === 0) {
    return findSuspectRaces(run).map(
      ({ timeMs, delay, cause }) => `${formatTimeOfDay(timeMs)}  race "${delay}": ${cause}`,
    );
  }

  const { hit, timeMs = 0, strike, weatherHits } = strikeHits.at(-1) ?? {};
  if (weatherHits !== undefined) {
    return weatherHits.map(
      (weatherHit) =>
        `${formatTimeOfDay(weatherHit.timeMs)}  ${describeWeatherFault(weatherHit.fault)}`,
    );
  }

  const reportedRequests = requests.filter(({ api }) => REPORTED_APIS.has(api));
  const hitRequest = findRequestHitByFault(reportedRequests, hit);
  const strikeIndex =
    hitRequest === undefined
      ? reportedRequests.filter((request) => request.timeMs <= timeMs).length
      : reportedRequests.indexOf(hitRequest);

  const startIndex = Math.max(0, strikeIndex - REQUESTS_BEFORE_STRIKE);
  const requestsBefore = reportedRequests.slice(startIndex, strikeIndex);
  const requestsAfter = reportedRequests.slice(strikeIndex, strikeIndex + REQUESTS_AFTER_STRIKE);
  // Also shows the last commit before these requests, because an offset that was committed long
  // before its write explains a lost record.
  const lastCommit = requestsBefore.some(isCommit)
    ? []
    : reportedRequests.slice(0, startIndex).filter(isCommit).slice(-1);

  const formatLine = (request: RecordedRequest): string => {
    const isHit = request === hitRequest;
    const isStored = isHit && strike?.strikePoint.isAfterBrokerStoresRequest === true;
    const line = `${formatTimeOfDay(request.timeMs)}  ${describeRequest(request, isStored)}`;
    return isHit ? `${line}   <- here` : line;
  };

  const strikeMarkerLines =
    hitRequest === undefined ? [`${formatTimeOfDay(timeMs)}  the strike   <- here`] : [];
  return [
    ...lastCommit.map(formatLine),
    ...requestsBefore.map(formatLine),
    ...strikeMarkerLines,
    ...requestsAfter.map(formatLine),
  ];
}

/**
 * Finds the recorded request that a fault has hit. Clients with the same id may use the same
 * correlation id, so the nearest in time is taken.
 */
export function findRequestHitByFault(
  requests: readonly RecordedRequest[],
  hit: FaultHit | undefined,
): RecordedRequest | undefined {
  if (hit === undefined) return undefined;

  const getDistanceMs = ({ timeMs }: RecordedRequest): number => Math.abs(timeMs - hit.timeMs);
  const candidates = requests.filter(
    ({ api, correlationId, clientId }) =>
      api === hit.api && correlationId === hit.correlationId && clientId === hit.clientId,
  );
  const [closestRequest] = candidates.sort((a, b) => getDistanceMs(a) - getDistanceMs(b));
  return closestRequest;
}

const formatTimeOfDay = (timeMs: number): string => new Date(timeMs).toISOString().slice(11, 23);

function describeResponse({ durationMs, error }: RecordedRequest, isStored: boolean): string {
  if (durationMs === undefined) return isStored ? 'stored, but never answered' : 'never answered';
  return error === 'NONE' ? '' : (error ?? '');
}

function describeRequest(request: RecordedRequest, isStored: boolean): string {
  const responseText = describeResponse(request, isStored);
  const details = isCommit(request) ? describeCommit(request) : request.topics.join(', ');
  const requestText = `${request.api} ${details}`.trimEnd();
  return responseText === '' ? requestText : `${requestText}: ${responseText}`;
}

function describeCommit(request: RecordedRequest): string {
  const { groupId, offsets } = parseCommitRequest(request);
  const offsetTexts = [...offsets].map(([partitionName, offset]) => `${partitionName} ${offset}`);
  return `${groupId} ${offsetTexts.join(', ')}`;
}
