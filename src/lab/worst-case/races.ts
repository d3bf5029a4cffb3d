/** Remembers which clients have met an injected delay (a race), and what they did next. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import type { RequestedResource, DelayName } from './delays.ts';

export interface RaceOutcome {
  /**
   * Whether the race is a cause of a failed test. `unlikely`: the client has got past the delay.
   */
  readonly suspicion: 'likely' | 'possible' | 'unlikely';
  /** What the client did next. */
  readonly evidence: string;
  /**
   * Sees the later requests with the same client id. Returns undefined if a request does not change
   * the outcome.
   */
  readonly getNextOutcome?: (resources: readonly RequestedResource[]) => RaceOutcome | undefined;
}

/** Its texts are sentences without a full stop. */
export interface Race extends Pick<MessageResource, 'topic' | 'groupId' | 'transactionalId'> {
  readonly timeMs: number;
  readonly delay: DelayName;
  readonly clientId: string;
  readonly api: string;
  /** The name of the error that the delay has caused. */
  readonly error: string | undefined;
  /** With acks=0, the client does not get the error. */
  readonly isResponseSuppressed: boolean;
  readonly cause: string;
  readonly remedy: string;
  outcome: RaceOutcome;
}

/** For each delay, so that frequent ones do not displace the others. */
const MAX_RACES_PER_DELAY = 50;

export class RaceRegistry {
  /** The time of the latest write, by partition. */
  readonly lastWriteMsByPartition = new Map<string, number>();
  /**
   * The time of the first request for its group, by member that has not asked for its offsets yet.
   */
  readonly startMsByMember = new Map<string, number>();
  /** The transactional id that has last committed offsets, by group. */
  readonly transactionalIdByGroup = new Map<string, string>();
  /** When the controller confirmed a topic for which this broker has not waited, by topic. */
  readonly creationMsByTopic = new Map<string, number>();
  readonly #racesByDelay = new Map<DelayName, Map<string, Race>>();

  buildKey({
    delay,
    clientId,
    api,
    topic,
    groupId,
    transactionalId,
    isResponseSuppressed,
  }: Race): string {
    return JSON.stringify([
      delay,
      clientId,
      api,
      topic,
      groupId,
      transactionalId,
      isResponseSuppressed,
    ]);
  }

  /** Replaces an earlier race of the same client with the same request. */
  add(race: Race): void {
    const races = getOrAdd(this.#racesByDelay, race.delay, () => new Map());
    const key = this.buildKey(race);
    races.delete(key);
    races.set(key, race);
    if (races.size <= MAX_RACES_PER_DELAY) return;

    // A race that the client has got past is the least useful for a report, so it goes first.
    const [oldestKey = key] = races.keys();
    const harmlessEntry = [...races].find(([, { outcome }]) => outcome.suspicion === 'unlikely');
    races.delete(harmlessEntry?.[0] ?? oldestKey);
  }

  /** Call this function for each request, before the broker processes it. */
  updateOutcomes(clientId: string, resources: readonly RequestedResource[]): void {
    for (const races of this.#racesByDelay.values()) {
      for (const race of races.values()) {
        if (race.clientId === clientId) {
          race.outcome = race.outcome.getNextOutcome?.(resources) ?? race.outcome;
        }
      }
    }
  }

  clear(): void {
    this.#racesByDelay.clear();
    this.lastWriteMsByPartition.clear();
    this.startMsByMember.clear();
    this.transactionalIdByGroup.clear();
    this.creationMsByTopic.clear();
  }

  /** The latest first. */
  list(): readonly Race[] {
    return [...this.#racesByDelay.values()]
      .flatMap((races) => [...races.values()].reverse())
      .sort((a, b) => b.timeMs - a.timeMs);
  }
}
