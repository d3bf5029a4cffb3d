/** Remembers the races: client requests that have run into a delay of `--worst-case`. */
import { setAndEvictOldest } from '../client-errors.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import type { Harm } from '../harm/harm.ts';
import { type RaceRating, rateRace } from '../failure-report/races.ts';
import type { DelayName } from './delays.ts';

/** A request that has met a delay. `cause` and `remedy` are sentences without a full stop. */
export interface Race extends Pick<MessageResource, 'topic' | 'groupId' | 'transactionalId'> {
  readonly timeMs: number;
  readonly delay: DelayName;
  readonly clientId: string;
  readonly api: string;
  /** The name of the error that the delay has caused. */
  readonly error: string | undefined;
  readonly cause: string;
  readonly remedy: string;
}

/**
 * The limit applies to each delay, so that the races of a frequent delay do not displace the
 * others.
 */
const MAX_RACES_PER_DELAY = 50;

export type RatedRace = Race & RaceRating;

export class RaceRegistry {
  /**
   * Returns the harm that clients have suffered, such as lost writes, for rating the races.
   * `HarmObserver` replaces this default.
   */
  listHarms = (): readonly Harm[] => [];
  /** The transactional id that has last committed offsets, by group. */
  readonly transactionalIdByGroup = new Map<string, string>();
  /**
   * When each topic was created, if this broker confirmed the creation before its own metadata
   * showed the topic.
   */
  readonly creationMsByTopic = new Map<string, number>();
  readonly #racesByDelay = new Map<DelayName, Map<string, Race>>();

  /** Adds a race. It replaces an earlier one with the same delay, client, API and resource. */
  add(race: Race): void {
    const races = this.#racesByDelay.getOrInsertComputed(race.delay, () => new Map());
    const key = JSON.stringify([
      race.clientId,
      race.api,
      race.topic,
      race.groupId,
      race.transactionalId,
    ]);
    setAndEvictOldest(races, key, race, MAX_RACES_PER_DELAY);
  }

  clear(): void {
    this.#racesByDelay.clear();
    this.transactionalIdByGroup.clear();
    this.creationMsByTopic.clear();
  }

  /** Returns the races, rated by the harm that this broker has seen so far. */
  listRated(): readonly RatedRace[] {
    const harms = this.listHarms();
    return this.list().map((race) => ({ ...race, ...rateRace(race, harms) }));
  }

  /** The latest first. */
  list(): readonly Race[] {
    return [...this.#racesByDelay.values()]
      .flatMap((races) => [...races.values()].reverse())
      .sort((a, b) => b.timeMs - a.timeMs);
  }
}
