/**
 * The faults of the event `rough-weather` for a service, and the choice of those that overlap in
 * one strike (one burst of injected faults). A real cluster causes each of them when a leader or a
 * coordinator moves, or when its network is bad.
 */
import type { FaultFrequency, FaultPoint, FaultScope } from '../../lab/faults/fault.ts';
import { COMMIT_APIS } from '../running/requests.ts';
import { createSeededRandom, drawInRounds, type SeededRandom } from './draws.ts';

export const LATENCY_MS = 20;
/**
 * The longest duration of a fault. It is far below the default timeouts of clients, even if several
 * faults follow each other.
 */
const MAX_DURATION_MS = 2000;
const MIN_DURATION_MS = 150;
const MAX_START_DELAY_MS = 1000;
/**
 * A rebalance, expiry or restart comes within this time, while the first records of the strike are
 * still under way or wait for a retry.
 */
const MAX_CHANGE_DELAY_MS = 400;
/** The share of faults that hit a single request, among those that could also last for a while. */
const SINGLE_REQUEST_FRACTION = 0.5;
/** The share of faults that begin after a delay. The others begin with their strike. */
const LATE_START_FRACTION = 0.2;
/**
 * The choices for the share of APIs that get a fault in one strike. It stays well below 1, because
 * many faults at once make some applications exit, and a restart would hide a client that is stuck.
 */
const API_FRACTIONS = [0.3, 0.5, 0.7];

/** What the service did in the runs without injected faults. */
interface ServiceTraits {
  readonly requestCountByApi: ReadonlyMap<string, number>;
  readonly hasMembers: boolean;
}

export interface RequestFault {
  readonly kind: 'request';
  readonly api: string;
  readonly effect: Effect;
  /** The time from the start of the strike until the fault is installed. */
  readonly startDelayMs: number;
  /**
   * How long the fault lasts after it has hit its first request. 0 if it hits only that request.
   */
  readonly durationMs: number;
}

export interface ClusterChange {
  readonly kind: 'rebalance' | 'expiry' | 'restart';
  readonly startDelayMs: number;
}

export type WeatherFault = RequestFault | ClusterChange | { readonly kind: 'latency' };

interface Effect {
  /** Describes the effect, worded to follow the name of the API. */
  readonly text: string;
  readonly scope?: FaultScope;
  /** Whether the duration is the delay of a single request. */
  readonly isDelay?: true;
  /** Whether the fault always hits only one request. */
  readonly isSingle?: true;
  readonly breaksConnection?: true;
  /** Whether the broker carries out the request, which seems to have failed. */
  readonly hidesSuccess?: true;
  configureFault(point: FaultPoint, durationMs: number): FaultFrequency;
}

const refuseWith = (error: string): Effect => ({
  text: `got ${error}`,
  configureFault: (point) => point.error(error),
});

const failAfterStoring = (error: string): Effect => ({
  text: `was stored, but got ${error}`,
  hidesSuccess: true,
  configureFault: (point) => point.after().error(error),
});

const LOST_REQUEST: Effect = {
  text: 'was lost with its connection',
  breaksConnection: true,
  configureFault: (point) => point.disconnect(),
};

const LOST_RESPONSE: Effect = {
  text: 'lost its response with its connection',
  breaksConnection: true,
  hidesSuccess: true,
  configureFault: (point) => point.after().disconnect(),
};

const LATE_RESPONSE: Effect = {
  text: 'had its response delayed',
  isDelay: true,
  configureFault: (point, durationMs) => point.after().delay(durationMs),
};

const LATE_REQUEST: Effect = {
  text: 'was delayed on its way',
  isDelay: true,
  configureFault: (point, durationMs) => point.delay(durationMs),
};

const NETWORK_EFFECTS = [LOST_REQUEST, LOST_RESPONSE, LATE_RESPONSE];

/**
 * Fails only partition 0, which every topic has, as if its leader had moved. The other partitions
 * of the request succeed.
 */
const ONE_MOVED_LEADER: Effect = {
  ...refuseWith('NOT_LEADER_OR_FOLLOWER'),
  text: 'got NOT_LEADER_OR_FOLLOWER for partition 0',
  scope: { partition: 0 },
};

const LEADER_EFFECTS = [...NETWORK_EFFECTS, refuseWith('NOT_LEADER_OR_FOLLOWER')];
const COORDINATOR_ERRORS = ['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE'].map(refuseWith);
const LOADING_ERROR = refuseWith('COORDINATOR_LOAD_IN_PROGRESS');
const COORDINATOR_EFFECTS = [...NETWORK_EFFECTS, ...COORDINATOR_ERRORS, LOADING_ERROR];
const TRANSACTION_EFFECTS = [...COORDINATOR_EFFECTS, refuseWith('CONCURRENT_TRANSACTIONS')];

/**
 * The network faults for share groups. They hit only once, because each broken connection uses up
 * one of a record's five deliveries, after which Kafka drops the record.
 */
const SHARE_EFFECTS = NETWORK_EFFECTS.map((effect): Effect => ({ ...effect, isSingle: true }));

const EFFECTS_BY_API: Readonly<Record<string, readonly Effect[]>> = {
  ApiVersions: [LOST_REQUEST, LATE_RESPONSE],
  // Metadata gets no error code, because it would apply to a whole topic, which a cluster does only
  // while it creates the topic.
  Metadata: [LOST_REQUEST, LATE_RESPONSE],
  Produce: [
    ...LEADER_EFFECTS,
    ONE_MOVED_LEADER,
    LATE_REQUEST,
    ...['KAFKA_STORAGE_ERROR', 'NOT_ENOUGH_REPLICAS'].map(refuseWith),
    ...['NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'REQUEST_TIMED_OUT'].map(failAfterStoring),
  ],
  Fetch: [
    ...LEADER_EFFECTS,
    ONE_MOVED_LEADER,
    ...['KAFKA_STORAGE_ERROR', 'UNKNOWN_LEADER_EPOCH'].map(refuseWith),
    // Hits only once, because the client then opens a new fetch session.
    { ...refuseWith('FETCH_SESSION_ID_NOT_FOUND'), isSingle: true },
  ],
  ListOffsets: LEADER_EFFECTS,
  OffsetForLeaderEpoch: [...LEADER_EFFECTS, refuseWith('UNKNOWN_LEADER_EPOCH')],

  FindCoordinator: [LOST_REQUEST, LATE_RESPONSE, refuseWith('COORDINATOR_NOT_AVAILABLE')],
  // JoinGroup never loses its response. That would leave a member id that no client knows, for
  // which the group waits a whole session.
  JoinGroup: COORDINATOR_EFFECTS.filter((effect) => effect !== LOST_RESPONSE),
  // SyncGroup and Heartbeat get no COORDINATOR_LOAD_IN_PROGRESS: a loading coordinator answers
  // SyncGroup with REBALANCE_IN_PROGRESS, and accepts each Heartbeat.
  SyncGroup: [...NETWORK_EFFECTS, ...COORDINATOR_ERRORS, refuseWith('REBALANCE_IN_PROGRESS')],
  Heartbeat: [...NETWORK_EFFECTS, ...COORDINATOR_ERRORS],
  ConsumerGroupHeartbeat: COORDINATOR_EFFECTS,
  ShareGroupHeartbeat: COORDINATOR_EFFECTS,
  StreamsGroupHeartbeat: COORDINATOR_EFFECTS,
  OffsetFetch: COORDINATOR_EFFECTS,
  OffsetCommit: [
    ...COORDINATOR_EFFECTS,
    LATE_REQUEST,
    failAfterStoring('COORDINATOR_NOT_AVAILABLE'),
  ],
  ShareFetch: SHARE_EFFECTS,
  ShareAcknowledge: SHARE_EFFECTS,

  InitProducerId: [...NETWORK_EFFECTS, LOADING_ERROR],
  AddPartitionsToTxn: TRANSACTION_EFFECTS,
  AddOffsetsToTxn: TRANSACTION_EFFECTS,
  TxnOffsetCommit: COORDINATOR_EFFECTS,
  EndTxn: COORDINATOR_EFFECTS,
};

/**
 * This API gets faults in strikes that restart the broker, although the service never sent it in
 * normal runs: clients send it only after a leader has changed.
 */
const API_AFTER_RESTART = 'OffsetForLeaderEpoch';

/**
 * These APIs get faults only in a strike that changes the group, because a member sends them only
 * when it joins.
 */
const APIS_OF_REBALANCE = ['JoinGroup', 'SyncGroup', 'OffsetFetch'];
/**
 * These APIs may get two faults in one strike. Clients retry them quickly, so the second fault can
 * hit the retry.
 */
const APIS_WITH_TWO_FAULTS = ['Metadata', 'Produce', 'Fetch', 'OffsetFetch', 'OffsetCommit'];

/**
 * The changes of the cluster from which each strike draws one. Undefined leaves the cluster as it
 * is.
 */
const CHANGES_WITH_MEMBERS = [
  ...['rebalance', 'rebalance', 'rebalance', 'rebalance', 'expiry', 'restart'],
  ...[undefined, undefined],
] as const;
const CHANGES_WITHOUT_MEMBERS = ['restart', undefined, undefined, undefined] as const;

/**
 * The faults of `rough-weather` that do the same as another event. They are left out if `--without`
 * excludes that event.
 */
interface SharedFaults {
  readonly change?: ClusterChange['kind'];
  includesEffect?(api: string, effect: Effect): boolean;
}

const losesRequest = ({ breaksConnection, hidesSuccess }: Effect): boolean =>
  breaksConnection === true && hidesSuccess !== true;

const SHARED_FAULTS_BY_EVENT: Readonly<Record<string, SharedFaults>> = {
  'session-ends': { change: 'expiry' },
  'second-instance': { change: 'rebalance' },
  // Leaves out broken connections at any API, because they also lose the responses to pending
  // writes. Commits keep their faults, because even the simple form of `rough-weather`, without
  // overlapping faults, loses their responses.
  'lost-answer': {
    change: 'restart',
    includesEffect: (api, { breaksConnection, hidesSuccess }) =>
      !COMMIT_APIS.includes(api) && (breaksConnection === true || hidesSuccess === true),
  },
  'leader-dies': { includesEffect: (api, effect) => api === 'Produce' && losesRequest(effect) },
  'broker-restarts': {
    change: 'restart',
    includesEffect: (api, effect) =>
      ['Produce', ...COMMIT_APIS].includes(api) && losesRequest(effect),
  },
};

export const sharesFaultsWithWeather = (eventName: string): boolean =>
  eventName in SHARED_FAULTS_BY_EVENT;

export const changesGroup = (kind: WeatherFault['kind'] | undefined): boolean =>
  kind === 'rebalance' || kind === 'expiry';

/** The APIs that can get a fault. */
export const listWeatherApis = ({ requestCountByApi }: ServiceTraits): string[] =>
  Object.keys(EFFECTS_BY_API).filter(
    (api) => requestCountByApi.has(api) || api === API_AFTER_RESTART,
  );

/** Chooses the faults of each strike from `seed`. Produce gets at least one in each strike. */
export function drawWeatherFaults(
  traits: ServiceTraits,
  strikeCount: number,
  seed: number,
  excludedEventNames: readonly string[] = [],
): WeatherFault[][] {
  const exclusions = excludedEventNames.flatMap((name) => SHARED_FAULTS_BY_EVENT[name] ?? []);
  const excludedChanges = exclusions.map(({ change }) => change);
  const listEffects = (api: string): Effect[] =>
    (EFFECTS_BY_API[api] ?? []).filter(
      (effect) => !exclusions.some((exclusion) => exclusion.includesEffect?.(api, effect)),
    );

  const createRandom = (...seedParts: readonly unknown[]): SeededRandom =>
    createSeededRandom(seed, 'rough-weather', ...seedParts);

  const changeKinds = traits.hasMembers ? CHANGES_WITH_MEMBERS : CHANGES_WITHOUT_MEMBERS;
  const changes = drawInRounds(
    changeKinds.map((kind) => ({ kind: excludedChanges.includes(kind) ? undefined : kind })),
    strikeCount,
    createRandom('change'),
  );
  const apiFractions = drawInRounds(API_FRACTIONS, strikeCount, createRandom('fraction'));

  const apis = listWeatherApis(traits);
  const remainingEffectsByApi = new Map(
    apis.map((api) => [api, drawInRounds(listEffects(api), 2 * strikeCount, createRandom(api))]),
  );

  return changes.map(({ kind }, strikeIndex) => {
    const getRandomFraction = createRandom('strike', strikeIndex);
    const isChosen = (api: string, drawIndex: number): boolean => {
      if (api === API_AFTER_RESTART) return kind === 'restart';
      if (APIS_OF_REBALANCE.includes(api) && !changesGroup(kind)) return false;
      if (api === 'Produce' && drawIndex < apis.length) return true;
      return getRandomFraction(drawIndex) < (apiFractions[strikeIndex] ?? 0);
    };

    const secondApis = apis.filter((api) => APIS_WITH_TWO_FAULTS.includes(api));
    const struckApis = [...apis, ...secondApis].filter(isChosen);
    const requestFaults = struckApis.flatMap((api, faultIndex) => {
      const effect = remainingEffectsByApi.get(api)?.shift();
      const getFaultFraction = createRandom('fault', strikeIndex, faultIndex);
      return effect === undefined ? [] : [drawRequestFault(api, effect, getFaultFraction)];
    });

    const startDelayMs = Math.round(MAX_CHANGE_DELAY_MS * getRandomFraction('change'));
    const clusterChanges = kind === undefined ? [] : [{ kind, startDelayMs }];
    return [{ kind: 'latency' }, ...clusterChanges, ...requestFaults];
  });
}

function drawRequestFault(
  api: string,
  effect: Effect,
  getRandomFraction: SeededRandom,
): RequestFault {
  const lasts =
    effect.isDelay === true ||
    (effect.isSingle !== true && getRandomFraction('lasts') >= SINGLE_REQUEST_FRACTION);
  // Draws the duration on a logarithmic scale, so that short and long faults both occur.
  const durationMs =
    MIN_DURATION_MS * (MAX_DURATION_MS / MIN_DURATION_MS) ** getRandomFraction('duration');

  const startsLate = getRandomFraction('late') < LATE_START_FRACTION;
  const startDelayMs = startsLate ? MAX_START_DELAY_MS * getRandomFraction('start') : 0;
  return {
    kind: 'request',
    api,
    effect,
    startDelayMs: Math.round(startDelayMs),
    durationMs: lasts ? Math.round(durationMs) : 0,
  };
}

const TEXT_BY_KIND = {
  latency: `each response took ${LATENCY_MS} ms longer`,
  rebalance: 'the group began a rebalance',
  expiry: 'the group removed its members',
  restart: 'the broker restarted',
};

export function describeWeatherFault(fault: WeatherFault): string {
  if (fault.kind !== 'request') return TEXT_BY_KIND[fault.kind];

  const { api, effect, durationMs } = fault;
  return `${api} ${effect.text}, ${durationMs === 0 ? 'once' : `for ${durationMs} ms`}`;
}
