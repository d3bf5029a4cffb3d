/**
 * The catalogue of events: the kinds of failure that `prove` injects, such as a killed process. A
 * strike is one injection of an event, and a strike point is the place where it can happen, such as
 * during a write.
 */
import { type FollowUpStep, waitForService } from './follow-up.ts';
import { addInputPartitions, waitUntilNewPartitionsAreRead } from './more-partitions.ts';
import { COMMIT_APIS, OFFSET_COMMIT_APIS } from '../running/requests.ts';
import type { BaselineStats, RunResult } from '../running/run.ts';
import {
  LEAVING_STEPS,
  verifySecondInstanceSharedWork,
  startSecondInstance,
} from './second-instance.ts';
import type { InputRecord } from '../setup.ts';
import { restartWithStaleSessions, stopBrokerForOutage } from './stale-sessions.ts';
import { includesWeather, type Strike, type StrikePoint } from './strike.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';
import { createDependencyPoint, expandDependencyPoint } from './dependency-calls.ts';

/**
 * How long a request is held before the process is stopped or the request released. A commit that
 * does not wait for its write gets through in this time.
 */
const EARLY_COMMIT_WAIT_MS = 700;
/**
 * How long a write is held after SIGTERM. An application that does not wait for its write exits in
 * this time, even if it first leaves its group.
 */
const SIGTERM_WRITE_HOLD_MS = 3000;
/** Kafka's default of `auto.commit.interval.ms`. */
const AUTO_COMMIT_MS = 5000;
const SLOW_WRITE_DELAY_MS = 1000;
/**
 * How long an OffsetFetch is delayed in `session-ends`: longer than a usual `poll` waits, and far
 * below the request timeouts of clients.
 */
const SLOW_COORDINATOR_DELAY_MS = 1500;
const BROKER_DOWNTIME_MS = 500;
const WEEK_MS = 7 * 24 * 60 * 60 * 1000;
const ABORTED_RECORD_COUNT = 3;
/**
 * The value of the record that `bad-record` adds. It is not valid as text, JSON or Protobuf, and
 * has no schema id.
 */
const UNDECODABLE_VALUE = Buffer.from([0xff, 0xfe, 0x00, 0xff, 0x80, 0xc1, 0x00, 0xff]);

export interface StrikeContext {
  /** One run of the application, with a broker of its own. */
  readonly trial: ApplicationTrialRun;
  /** What the application did in the runs without any event. */
  readonly baselineStats: BaselineStats;
  readonly strikePoint: StrikePoint;
  /** The chunk of input that a service got just before the strike. */
  readonly recordsBefore: readonly InputRecord[];
  /** The records that the service gets after the strike. */
  readonly recordsAfter: readonly InputRecord[];
  /** Lets the held request continue. */
  release(): void;
}

/** The long form of an event: one strike that lasts as long as the failure does in production. */
interface EventOutage {
  /** Returns the text that replaces the event's description in the report. */
  describe(durationText: string): string;
  /**
   * The strike points at which the outage should happen, the best first. If the plan has none of
   * them, its last strike becomes the outage.
   */
  readonly preferredPoints?: readonly StrikePoint[];
  /** Whether the fault also hits each later request of its API for the same topics. */
  readonly repeatsFault?: true;
  /**
   * Whether the application may give up on a write during the outage, and send its record to a
   * dead-letter topic.
   */
  readonly failsWrites?: true;
  /** Carries out the outage. It is called instead of `onStrike`. */
  run(context: StrikeContext): Promise<unknown>;
}

/** A kind of failure that a proof injects, such as a crash. A strike injects it once. */
export interface ProofEvent {
  readonly name: string;
  /** A description of the event for the report. */
  readonly description: string;
  /** The default number of strikes. 1 for an event that cannot be repeated. */
  readonly defaultStrikeCount: number;
  /**
   * The places where the event can be injected. Empty for an event that lasts for the whole run.
   */
  readonly strikePoints: readonly StrikePoint[];
  /**
   * Returns true if the run shows that the event took place. Otherwise returns what is missing, and
   * the run gets no verdict.
   */
  verifyEventOccurred(run: RunResult): true | string;
  /** Set if the event applies only to services that read the records of `--input`. */
  readonly needsInput?: true;
  /**
   * The signal with which the event ends the process. Such events are not applied to test suites.
   */
  readonly stopSignal?: NodeJS.Signals;
  /**
   * Whether each written topic has to be struck, because each may have its own producer and its own
   * handling of errors.
   */
  readonly strikesEachTopic?: true;
  /** Says why the event cannot happen to this application, if it cannot. */
  findSkipReason?(baselineStats: BaselineStats): string | undefined;
  /** Runs before a service gets its input. */
  onBeforeInput?(
    trial: ApplicationTrialRun,
    baselineStats: BaselineStats,
    input: readonly InputRecord[],
  ): Promise<unknown>;
  /**
   * Runs when a strike's fault has hit, and does the rest of the event, such as killing the
   * process.
   */
  onStrike?(context: StrikeContext): Promise<unknown>;
  readonly outage?: EventOutage;
  /**
   * Set if the event gives a service several overlapping faults in each strike. The text then
   * replaces `description`, and `strikePoints` is used only for other kinds of application and with
   * `--at`.
   */
  readonly overlapDescription?: string;
  /**
   * Runs after a strike, when the application has processed its input so far. Returns the remaining
   * input, possibly changed.
   */
  onCaughtUp?(context: StrikeContext): Promise<readonly InputRecord[]>;
  /** The steps that follow the last strike. Each input partition gets a record after each step. */
  readonly followUpSteps?: readonly FollowUpStep[];
  /**
   * Set if the event causes an error that the application cannot overcome and has to report. Tests
   * may then fail, and records may become dead letters.
   */
  readonly requiresAppToReportError?: true;
  /** Whether each strike adds an input record, which may have results of its own. */
  readonly addsInputRecord?: true;
  /**
   * Whether the added input record has no readable value, so that its results may be errors or
   * deletions.
   */
  readonly hasUnreadableRecord?: true;
  /** Whether a write that the broker has stored may seem to have failed. */
  readonly makesStoredWriteSeemFailed?: true;
  /** Whether the broker runs with `--worst-case`, so that partitions arrive in another order. */
  readonly isWorstCase?: true;
  /**
   * Whether nothing fails in this event, so that the application has no reason to exit with an
   * error.
   */
  readonly forbidsApplicationErrorExit?: true;
}

export async function carryOutStrike(
  event: ProofEvent,
  { isOutage }: Strike,
  context: StrikeContext,
): Promise<void> {
  if (isOutage !== true || event.outage === undefined) {
    await event.onStrike?.(context);
    return;
  }

  await event.outage.run(context);

  const { repeatingFaults, traffic } = context.trial;
  for (const fault of repeatingFaults) fault.remove();
  traffic.markActivity();
}

const verifyRequestHit: ProofEvent['verifyEventOccurred'] = ({ strikeHits }) =>
  strikeHits.some(({ hit }) => hit !== undefined) || 'no request was hit';

const verifyExtraRecord: ProofEvent['verifyEventOccurred'] = ({ observations }) =>
  observations.extraInputRecordCount > 0 || INPUT_TOO_SHORT_REASON;

const INPUT_TOO_SHORT_REASON = 'no input record was left for the event. Give it more input';

function verifySignalReceived(
  signal: NodeJS.Signals,
  { observations: { signals } }: RunResult,
): true | string {
  if (signals.length === 0) return `the process had ended before it could get ${signal}`;

  const otherSignal = signals.find((receivedSignal) => receivedSignal !== signal);
  if (otherSignal === undefined) return true;
  return `this system has sent ${otherSignal} in place of ${signal}. Leave the event out with --without`;
}

const holdRequest: StrikePoint['configureFault'] = (point) => point.hold();

/**
 * Strikes at a write, or at a commit if the application writes no records, because it then shows
 * its work only by commits.
 */
const WRITE_OR_COMMIT_POINTS: readonly StrikePoint[] = [
  { apis: ['Produce', ...COMMIT_APIS], configureFault: holdRequest },
];

const DURING_WRITE_POINT: StrikePoint = {
  apis: ['Produce'],
  description: 'while a write was under way',
  configureFault: holdRequest,
};

const DURING_COMMIT_POINT: StrikePoint = {
  apis: COMMIT_APIS,
  description: 'while a commit was under way',
  configureFault: holdRequest,
};

const BETWEEN_REQUESTS_POINT: StrikePoint = {
  apis: [],
  description: 'between requests, while input was not committed',
  configureFault: holdRequest,
};

const AFTER_COMMIT_POINT: StrikePoint = {
  ...DURING_COMMIT_POINT,
  isAfterBrokerStoresRequest: true,
  description: 'right after the broker had stored a commit',
};

const AFTER_FETCH_POINT: StrikePoint = {
  ...BETWEEN_REQUESTS_POINT,
  followsFetch: true,
  description: 'between requests, soon after a fetch had delivered records',
};

/**
 * A strike while the broker holds a write. A sink writes to an external system instead, so it gets
 * the `fallback`: a moment at which it is most likely at work.
 */
const HELD_WRITE_POINT: StrikePoint = { ...DURING_WRITE_POINT, fallback: AFTER_FETCH_POINT };

const AFTER_WRITE_POINT: StrikePoint = {
  ...DURING_WRITE_POINT,
  isAfterBrokerStoresRequest: true,
  description: 'right after the broker had stored a write',
  fallback: AFTER_COMMIT_POINT,
};

const listAllStrikePoints = (afterWritePoint: StrikePoint): readonly StrikePoint[] => [
  HELD_WRITE_POINT,
  DURING_COMMIT_POINT,
  afterWritePoint,
  AFTER_COMMIT_POINT,
  BETWEEN_REQUESTS_POINT,
];

const createWriteStrikePoints = (
  configureFault: StrikePoint['configureFault'],
): readonly StrikePoint[] => [{ apis: ['Produce'], configureFault }];

export const PROOF_EVENTS: readonly ProofEvent[] = [
  {
    name: 'killed',
    description: 'the process ended, and was started again',
    verifyEventOccurred: (run) => verifySignalReceived('SIGKILL', run),
    defaultStrikeCount: 8,
    strikePoints: [
      ...listAllStrikePoints(AFTER_WRITE_POINT),
      createDependencyPoint({ selection: 'each', holdsResponse: false }),
      createDependencyPoint({ selection: 'last', holdsResponse: true }),
    ],
    stopSignal: 'SIGKILL',
    strikesEachTopic: true,
    onStrike: (context) => restartProcess(context, 'SIGKILL'),
    outage: {
      describe: () => 'the process ended, and was started again before its session had expired',
      // Prefers the points at which a transaction is open, so that the new process finds that
      // transaction unfinished.
      preferredPoints: [AFTER_COMMIT_POINT, AFTER_WRITE_POINT],
      async run(context) {
        await stopProcess(context, 'SIGKILL');
        await context.trial.outage.during(() => restartWithStaleSessions(context.trial));
      },
    },
  },
  {
    name: 'deployed',
    description: 'the process got SIGTERM, and was started again',
    verifyEventOccurred: (run) => verifySignalReceived('SIGTERM', run),
    defaultStrikeCount: 5,
    strikePoints: [
      ...listAllStrikePoints({ ...AFTER_WRITE_POINT, fallback: AFTER_FETCH_POINT }),
      createDependencyPoint({ selection: 'first', holdsResponse: false }),
    ],
    stopSignal: 'SIGTERM',
    onStrike: (context) => restartProcess(context, 'SIGTERM'),
  },
  {
    name: 'session-ends',
    description: 'the group removed its members, as after a long pause',
    verifyEventOccurred: ({ observations }) =>
      observations.expelledMembers > 0 || 'no group had a member to remove',
    defaultStrikeCount: 2,
    strikePoints: [DURING_WRITE_POINT, DURING_COMMIT_POINT],
    needsInput: true,
    findSkipReason: ({ hasMembers }) => (hasMembers ? undefined : 'no group has members'),
    onStrike({ trial, strikePoint }) {
      // Slows the new member's OffsetFetch only while a commit is held. While a write is held, the
      // recovery stays quick, so that it can race with that write.
      if (strikePoint === DURING_COMMIT_POINT) {
        trial.broker.faults.on('OffsetFetch').delay(SLOW_COORDINATOR_DELAY_MS).once();
      }
      return trial.expelAllMembers();
    },
  },
  {
    name: 'lost-answer',
    description: 'a write was stored, but its connection broke before the answer',
    verifyEventOccurred: verifyRequestHit,
    makesStoredWriteSeemFailed: true,
    defaultStrikeCount: 4,
    strikePoints: createWriteStrikePoints((point) => point.after().disconnect()),
    strikesEachTopic: true,
  },
  {
    name: 'record-twice',
    description: 'an input record arrived a second time',
    verifyEventOccurred: verifyExtraRecord,
    defaultStrikeCount: 3,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    addsInputRecord: true,
    // Repeats the latest record, because an older one would also replace the latest value of its
    // key.
    onStrike: ({ trial, recordsBefore }) => trial.produceInput(recordsBefore.slice(-1)),
  },
  {
    name: 'aborted-input',
    description: 'input records arrived in an aborted transaction, and then again',
    verifyEventOccurred: ({ observations }) =>
      observations.abortedRecords > 0 || INPUT_TOO_SHORT_REASON,
    defaultStrikeCount: 2,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    onStrike: ({ trial, recordsAfter }) =>
      trial.produceAbortedInput(recordsAfter.slice(0, ABORTED_RECORD_COUNT)),
  },
  {
    name: 'bad-record',
    description: 'an input record arrived that cannot be decoded',
    verifyEventOccurred: verifyExtraRecord,
    defaultStrikeCount: 2,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    addsInputRecord: true,
    hasUnreadableRecord: true,
    // Puts the bad record before a good one with the same key, in the same batch, so that a blocked
    // partition or a dropped batch is noticed.
    onCaughtUp: ({ recordsAfter }) =>
      Promise.resolve([
        ...recordsAfter
          .slice(0, 1)
          .flatMap((record) => [withValue(record, UNDECODABLE_VALUE), record])
          .map((record) => ({ ...record, isPartOfStrike: true })),
        ...recordsAfter.slice(1),
      ]),
    followUpSteps: [waitForService],
  },
  {
    name: 'tombstone',
    description: 'a record without a value arrived in a compacted input topic',
    verifyEventOccurred: verifyExtraRecord,
    defaultStrikeCount: 1,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    addsInputRecord: true,
    hasUnreadableRecord: true,
    findSkipReason: ({ compactedInputs }) =>
      compactedInputs.length > 0
        ? undefined
        : 'no input topic is compacted. If one is, pass --topic NAME:PARTITIONS:1:compact',
    // The tombstone comes before all input, because a later one would change the results of its key
    // even in a correct application.
    onBeforeInput: (trial, { compactedInputs }, input) =>
      trial.produceInput(
        compactedInputs
          .flatMap((name) => input.find(({ topic }) => topic === name) ?? [])
          .map((record) => withValue(record, null)),
      ),
  },
  {
    name: 'refused-write',
    description: 'the broker refused a write with TOPIC_AUTHORIZATION_FAILED',
    verifyEventOccurred: verifyRequestHit,
    defaultStrikeCount: 3,
    strikePoints: createWriteStrikePoints((point) => point.error('TOPIC_AUTHORIZATION_FAILED')),
    requiresAppToReportError: true,
    strikesEachTopic: true,
    outage: {
      describe: (durationText) =>
        `the broker refused the writes to a topic with TOPIC_AUTHORIZATION_FAILED for ${durationText}`,
      repeatsFault: true,
      failsWrites: true,
      run: ({ trial }) =>
        trial.outage.during(() => trial.outage.wait(trial.setup.outageMs, () => trial.hasJobEnded)),
    },
  },
  {
    name: 'more-partitions',
    description: 'the input topic got one more partition, with records in it',
    verifyEventOccurred: ({ observations }) =>
      observations.recordsInNewPartitions > 0 || INPUT_TOO_SHORT_REASON,
    defaultStrikeCount: 1,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    findSkipReason: ({ hasStateTopics }) =>
      hasStateTopics
        ? 'the application has internal topics for its partitions, which need a reset after it'
        : undefined,
    onCaughtUp: ({ trial, recordsAfter }) => addInputPartitions(trial, recordsAfter),
    followUpSteps: [waitUntilNewPartitionsAreRead],
  },
  {
    name: 'leader-dies',
    description: 'the leader died after a write, before its followers had the records',
    verifyEventOccurred: verifyRequestHit,
    defaultStrikeCount: 4,
    // With acks=all, the producer gets no acknowledgement and can retry. Otherwise, the leader
    // acknowledges records that die with it.
    strikePoints: createWriteStrikePoints((point, isAckedByAll) =>
      isAckedByAll ? point.disconnect() : point.pretend(),
    ),
    strikesEachTopic: true,
  },
  {
    name: 'broker-restarts',
    description: 'the connection of a write broke, and the broker was away for a while',
    verifyEventOccurred: ({ observations }) =>
      observations.brokerRestarts > 0 || 'the broker has not restarted',
    defaultStrikeCount: 2,
    strikePoints: [
      { apis: ['Produce', ...COMMIT_APIS], configureFault: (point) => point.disconnect() },
    ],
    onStrike: ({ trial }) => trial.restartBroker(BROKER_DOWNTIME_MS),
    outage: {
      describe: (durationText) => `a connection broke, and the broker was away for ${durationText}`,
      // Keeps breaking connections, or a quick retry could finish the work before the broker has
      // stopped.
      repeatsFault: true,
      failsWrites: true,
      run: ({ trial }) => trial.outage.during(() => stopBrokerForOutage(trial)),
    },
  },
  {
    name: 'second-instance',
    description: 'a second process joined while the first one worked, and each of them left once',
    verifyEventOccurred: verifySecondInstanceSharedWork,
    defaultStrikeCount: 1,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    onStrike: ({ trial, release }) => startSecondInstance(trial, release),
    followUpSteps: LEAVING_STEPS,
  },
  {
    name: 'idle-week',
    description: 'nothing arrived for eight days, so that transactional ids expired',
    verifyEventOccurred: ({ requests, strikeHits }) =>
      strikeHits.some(({ timeMs }) =>
        requests.some((request) => request.timeMs > timeMs + WEEK_MS),
      ) || 'the application sent no request after the eight days',
    defaultStrikeCount: 1,
    strikePoints: WRITE_OR_COMMIT_POINTS,
    needsInput: true,
    async onCaughtUp({ trial, recordsAfter }) {
      await trial.broker.time.advance('8d', { keepMembers: true });
      return recordsAfter;
    },
  },
  {
    name: 'rough-weather',
    description: 'requests got retriable errors, and answers were late or lost',
    overlapDescription: 'faults of requests and of the cluster overlapped while input arrived',
    verifyEventOccurred: (run) => includesWeather(run.strikeHits) || verifyRequestHit(run),
    defaultStrikeCount: 5,
    strikePoints: [
      {
        apis: ['Produce'],
        description: 'when a write got NOT_LEADER_OR_FOLLOWER',
        configureFault: (point) => point.error('NOT_LEADER_OR_FOLLOWER'),
      },
      {
        apis: OFFSET_COMMIT_APIS,
        description: 'when a commit got NOT_COORDINATOR',
        configureFault: (point) => point.error('NOT_COORDINATOR'),
      },
      {
        apis: ['Produce'],
        description: 'when a write got KAFKA_STORAGE_ERROR',
        configureFault: (point) => point.error('KAFKA_STORAGE_ERROR'),
      },
      {
        apis: COMMIT_APIS,
        description: 'when the answer to a commit was lost',
        configureFault: (point) => point.after().disconnect(),
      },
      {
        apis: ['Produce'],
        description: 'when a write took a second',
        configureFault: (point) => point.after().delay(SLOW_WRITE_DELAY_MS),
      },
    ],
  },
  {
    name: 'worst-case',
    description: 'nothing failed, but the broker took each step as late as a healthy cluster may',
    verifyEventOccurred: ({ observations, requests }) =>
      (observations.races !== undefined && requests.length > 0) ||
      'no request has reached a broker with delays',
    defaultStrikeCount: 1,
    strikePoints: [],
    isWorstCase: true,
    forbidsApplicationErrorExit: true,
  },
];

const withValue = (record: InputRecord, value: Buffer | null): InputRecord => ({
  ...record,
  value,
  decoded: { ...record.decoded, value: undefined },
});

/** Returns the API whose request is struck; undefined if the application uses none of them. */
export function selectStrikeApi(
  { apis }: StrikePoint,
  requestCountByApi: BaselineStats['requestCountByApi'],
): string | undefined {
  const firstApi = apis.find((api) => requestCountByApi.has(api));
  if (firstApi !== 'ShareAcknowledge') return firstApi;

  // Prefers ShareFetch if it is more frequent. A client that acknowledges in its fetches may have
  // sent ShareAcknowledge only by chance.
  const getCount = (api: string): number => requestCountByApi.get(api) ?? 0;
  return getCount('ShareFetch') > getCount(firstApi) ? 'ShareFetch' : firstApi;
}

/**
 * Lists the strike points that the application reaches. A point between requests needs a service,
 * because only its uncommitted input shows that work is under way.
 */
export function listReachableStrikePoints(
  { strikePoints }: ProofEvent,
  {
    requestCountByApi,
    kind,
    dependencyUsages = [],
  }: Pick<BaselineStats, 'requestCountByApi' | 'kind' | 'dependencyUsages'>,
): readonly StrikePoint[] {
  const isReached = (strikePoint: StrikePoint): boolean =>
    strikePoint.apis.length === 0
      ? kind === 'service' || strikePoint.dependencyCall !== undefined
      : selectStrikeApi(strikePoint, requestCountByApi) !== undefined;

  // With `--dependency`, no `fallback` is used. A fallback only guesses when a sink is at work, and
  // the calls to the dependency show that exactly.
  const hasDependency = dependencyUsages.length > 0;
  return strikePoints
    .flatMap((strikePoint) => expandDependencyPoint(strikePoint, dependencyUsages))
    .map((strikePoint) =>
      isReached(strikePoint) || hasDependency ? strikePoint : (strikePoint.fallback ?? strikePoint),
    )
    .filter(isReached);
}

/** Ends the process, and starts another one. */
async function restartProcess(context: StrikeContext, signal: NodeJS.Signals): Promise<void> {
  await stopProcess(context, signal);
  await context.trial.restartApplication();
}

/**
 * Waits long enough for a client that commits on a timer to send its next commit. Explicit commits
 * hide such a timer from the measured interval, so the first strike at a point waits for Kafka's
 * default interval. Later strikes, and runs without input, wait only for the measured one.
 */
async function waitForCommitTimer(
  trial: ApplicationTrialRun,
  { commitIntervalMs }: BaselineStats,
): Promise<void> {
  const strikes = trial.strikeHits.map(({ strike }) => strike);
  const strike = strikes.pop();
  const isRepetition =
    strike?.isRepetition === true ||
    strikes.some(({ strikePoint }) => strikePoint === strike?.strikePoint);

  const measuredMs = Math.min(commitIntervalMs, AUTO_COMMIT_MS);
  const waitMs = isRepetition || trial.setup.input.length === 0 ? measuredMs : AUTO_COMMIT_MS;
  trial.observations.hiddenTimerWaitMs += waitMs - measuredMs;
  await trial.sleep(waitMs);
}

async function stopProcess(
  { trial, baselineStats, strikePoint, release }: StrikeContext,
  signal: NodeJS.Signals,
): Promise<void> {
  const { dependencyCall } = strikePoint;
  const holdsFirstCall = dependencyCall?.target?.callNumber === 1 && !dependencyCall.holdsResponse;
  const holdsWrite = strikePoint === HELD_WRITE_POINT || holdsFirstCall;

  // Delays the kill, so that a commit that does not wait for the held request can get through. On a
  // timer, that commit may take a whole interval.
  if (signal === 'SIGKILL' && (holdsWrite || dependencyCall !== undefined)) {
    await trial.sleep(EARLY_COMMIT_WAIT_MS);
    if (holdsWrite) await waitForCommitTimer(trial, baselineStats);
  }

  const exitPromise = trial.kill(signal);
  if (signal !== 'SIGKILL') {
    // Releases the held request after a while, because a process that shuts down cleanly waits for
    // it, and could not exit otherwise.
    const holdMs = holdsWrite ? SIGTERM_WRITE_HOLD_MS : EARLY_COMMIT_WAIT_MS;
    const hasEnded = await Promise.race([exitPromise.then(() => true), trial.sleep(holdMs)]);
    if (hasEnded !== true) release();
  }
  await exitPromise;

  // Drops the held requests, because the broker may not have noticed yet that their connections are
  // closed.
  for (const fault of trial.broker.faults.list()) fault.drop();
  for (const dependency of trial.dependencies) dependency.cutHeldConnections();
}
