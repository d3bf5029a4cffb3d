/**
 * The types for strikes. A strike is one injection of an event, a kind of failure such as a killed
 * process. It has a place (`StrikePoint`), a plan (`Strike`) and a result (`StrikeHit`).
 */
import type { FaultFrequency, FaultHit, FaultPoint } from '../../lab/faults/fault.ts';
import type { Fault } from '../../lab/faults.ts';
import type { WeatherFault } from './weather-faults.ts';

/** How often the application calls a service of `--dependency` without an event. */
export interface DependencyUsage {
  readonly name: string;
  readonly callCount: number;
  readonly callCountPerRecord: number;
}

export interface DependencyCall {
  /** Which of the calls for one record get a strike. */
  readonly selection: 'first' | 'each' | 'last';
  /**
   * Whether the dependency carries out the call and its response is held. Otherwise the call itself
   * is held.
   */
  readonly holdsResponse: boolean;
  /**
   * The dependency and the call to hit, set by `expandDependencyPoint`. `callNumber` counts from 1
   * among the calls for one record.
   */
  readonly target?: { readonly usage: DependencyUsage; readonly callNumber: number };
}

/** Where an event injects its fault, and what happens to the request. */
export interface StrikePoint {
  /**
   * The fault hits the first of these APIs that the application uses. Empty for a strike between
   * requests, while input is not committed.
   */
  readonly apis: readonly string[];
  /** Whether the broker stores the request first. */
  readonly isAfterBrokerStoresRequest?: true;
  /** Set if a strike between requests should come soon after a fetch has delivered records. */
  readonly followsFetch?: true;
  /** Set if the place is a call to a service of `--dependency`, and no request to the broker. */
  readonly dependencyCall?: DependencyCall;
  /** Describes the place, if the event has several. */
  readonly description?: string;
  /** The point that gets this point's strikes if the application uses none of `apis`. */
  readonly fallback?: StrikePoint;
  /**
   * Chooses the effect on the fault builder `point`, and returns the builder's next stage, which
   * sets how often it happens. `usesAcksAll`: whether producers wait for the followers, too.
   */
  configureFault(point: FaultPoint, usesAcksAll: boolean): FaultFrequency;
}

export interface Strike {
  readonly strikePoint: StrikePoint;
  /** If set, the strike hits only a write to this topic. */
  readonly topic?: string | undefined;
  /** The strike comes between these two shares of the run's whole work. */
  readonly startWorkFraction: number;
  readonly endWorkFraction: number;
  /**
   * From 0 to 1. Selects the request or the time between `startWorkFraction` and `endWorkFraction`.
   */
  readonly randomFraction: number;
  /** Whether the strike is the long form of its event, which lasts for the time of `--outage`. */
  readonly isOutage?: boolean;
  /** Whether an earlier run has already had a strike at the same point. */
  readonly isRepetition?: boolean;
  /** Whether the strike has missed its planned moment in an earlier run. */
  readonly wasMistimed?: boolean;
  /**
   * The overlapping faults of a `rough-weather` strike. They replace the fault of `strikePoint`.
   */
  readonly weatherFaults?: readonly WeatherFault[] | undefined;
}

/** The installed fault of a strike, at the broker or at the forwarder of a dependency. */
export interface StrikeFault {
  readonly brokerFault?: Fault;
  readonly isHit: () => boolean;
  /** Lets the held request continue. */
  readonly release: () => void;
  readonly remove: () => void;
}

/**
 * One of the overlapping faults of a `rough-weather` strike, with the time at which it began to
 * act.
 */
export interface WeatherHit {
  readonly fault: WeatherFault;
  readonly timeMs: number;
  /**
   * The first request that the fault has hit. Absent for latency and for changes of the cluster.
   */
  readonly hit?: FaultHit;
}

/** A strike that has hit its place. */
export interface StrikeHit {
  readonly strike: Strike;
  readonly timeMs: number;
  /** The request that the fault has hit. Undefined if the strike hit no request to the broker. */
  readonly hit: FaultHit | undefined;
  /** The index of the last input record that the service had been given at that time. */
  readonly lastInputIndex?: number;
  /** Why the strike has not come at the planned moment of the work, and what the user can do. */
  readonly mistimingReason?: string | undefined;
  readonly weatherHits?: readonly WeatherHit[];
}

export const includesOutage = (strikeHits: readonly StrikeHit[]): boolean =>
  strikeHits.some(({ strike }) => strike.isOutage === true);

export const includesWeather = (strikeHits: readonly StrikeHit[]): boolean =>
  strikeHits.some(({ weatherHits }) => weatherHits !== undefined);

/** Returns one strike for each place at which all strikes have missed their moment. */
export function listMistimedHits(strikeHits: readonly StrikeHit[]): StrikeHit[] {
  const coveredPoints = new Set(
    strikeHits
      .filter(({ mistimingReason }) => mistimingReason === undefined)
      .map(({ strike }) => strike.strikePoint),
  );
  const lastHitByPoint = new Map(strikeHits.map((hit) => [hit.strike.strikePoint, hit]));
  return [...lastHitByPoint.values()].filter(
    ({ strike }) => !coveredPoints.has(strike.strikePoint),
  );
}

/**
 * Returns a reason for giving no verdict if all strikes at some place have missed their moment;
 * otherwise undefined.
 */
export function explainMistimedStrikes(strikeHits: readonly StrikeHit[]): string | undefined {
  const [mistimedHit] = listMistimedHits(strikeHits);
  if (mistimedHit === undefined) return undefined;

  const strikePointText = mistimedHit.strike.strikePoint.description ?? 'at its place';
  return `no strike came as planned ${strikePointText}, because ${mistimedHit.mistimingReason}`;
}
