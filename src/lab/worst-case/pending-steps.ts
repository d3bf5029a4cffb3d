/**
 * Tracks the actions of the broker (steps) that `--worst-case` is delaying, and their timers. A
 * request "meets" a delay if it asks about the delay's subject, such as a partition.
 */
import type { StepDelay } from '../../partition/worst-case-delays.ts';
import type { Clock } from '../../world/clock.ts';
import {
  type RequestedResource,
  DELAYS,
  type DelayTrigger,
  type DelayName,
  getDelayTiming,
} from './delays.ts';
import type { DelaySelection } from './selection.ts';

export interface PendingStep extends StepDelay {
  readonly delay: DelayName;
  /** What has begun the delay. A string is worded to follow the word "after" in a report. */
  readonly event: DelayTrigger;
  readonly beganAtMs: number;
  /**
   * Starts the countdown to the end of the delay. It starts again for each new connection, so that
   * all requests that a connection has in flight meet the delay.
   */
  startDelayCountdown(connection: object): void;
  /** Whether a delay of fixed length is over, although its timer has not run yet. */
  isOverdue(): boolean;
}

export class PendingSteps {
  readonly #clock: Clock;
  readonly #timeScale: number;
  readonly #selectedDelays: ReadonlySet<DelayName>;
  readonly #hasOtherBrokers: () => boolean;
  readonly #activeSteps = new Set<PendingStep>();
  /** The latest step of each delay and subject. */
  readonly #stepsByDelayAndSubject = new Map<DelayName, Map<string, PendingStep>>();
  #suspensionCount = 0;

  constructor(clock: Clock, { scale, delays }: DelaySelection, hasOtherBrokers: () => boolean) {
    this.#clock = clock;
    this.#timeScale = scale;
    this.#selectedDelays = delays;
    this.#hasOtherBrokers = hasOtherBrokers;
  }

  isSelected(delay: DelayName): boolean {
    return this.#selectedDelays.has(delay);
  }

  get activeSteps(): ReadonlySet<PendingStep> {
    return this.#activeSteps;
  }

  /**
   * Keeps new delays from beginning until the returned function is called. Call that function only
   * once.
   */
  suspend(): () => void {
    this.#suspensionCount++;
    return () => {
      this.#suspensionCount--;
    };
  }

  /**
   * Begins a delay for `subjects`, such as partition names. `onEnd` runs synchronously when it
   * ends. Returns undefined, and never calls `onEnd`, if delays are suspended or this one is not
   * selected.
   */
  beginDelay(
    delay: DelayName,
    event: DelayTrigger,
    subjects: readonly string[],
    onEnd?: () => void,
  ): PendingStep | undefined {
    if (this.#suspensionCount > 0 || !this.isSelected(delay)) return undefined;

    const clock = this.#clock;
    const timing = getDelayTiming(delay, event, this.#hasOtherBrokers());
    const { durationMs } = timing;
    const maxWaitMs = timing.maxWaitMs * this.#timeScale;
    const stepsBySubject = this.#stepsByDelayAndSubject.getOrInsertComputed(
      delay,
      () => new Map<string, PendingStep>(),
    );

    const seenConnections = new WeakSet<object>();
    let resolveCompletion = (): void => undefined;
    const step: PendingStep = {
      delay,
      event,
      beganAtMs: clock.monotonic(),
      whenElapsed: new Promise((resolve) => {
        resolveCompletion = resolve;
      }),
      hasElapsed: () => !this.#activeSteps.has(step),
      startDelayCountdown: (connection) => {
        if (durationMs === undefined || seenConnections.has(connection)) return;
        // The countdown does not restart after `maxWaitMs`, or new connections could prolong the
        // delay for ever.
        if (clock.monotonic() - step.beganAtMs >= maxWaitMs) return;

        seenConnections.add(connection);
        timer.cancel();
        timer = clock.after(durationMs * this.#timeScale, step.end);
      },
      isOverdue: () => durationMs === undefined && clock.monotonic() - step.beganAtMs >= maxWaitMs,
      end: () => {
        if (!this.#activeSteps.delete(step)) return;

        timer.cancel();
        for (const subject of subjects) {
          if (stepsBySubject.get(subject) === step) stepsBySubject.delete(subject);
        }
        onEnd?.();
        resolveCompletion();
      },
    };

    let timer = clock.after(maxWaitMs, step.end);
    this.#activeSteps.add(step);
    for (const subject of subjects) stepsBySubject.set(subject, step);
    return step;
  }

  find(delay: DelayName, subject: string): PendingStep | undefined {
    return this.#stepsByDelayAndSubject.get(delay)?.get(subject);
  }

  /** The steps that a request meets, each with the first part of the request that meets it. */
  findAffectingSteps(
    resources: readonly RequestedResource[],
  ): ReadonlyMap<PendingStep, RequestedResource> {
    const resourceByStep = new Map<PendingStep, RequestedResource>();
    for (const [delay, stepsBySubject] of this.#stepsByDelayAndSubject) {
      if (stepsBySubject.size === 0) continue;

      for (const resource of resources) {
        const subject = DELAYS[delay].getSubject(resource);
        const step = subject === undefined ? undefined : stepsBySubject.get(subject);
        if (step !== undefined && !resourceByStep.has(step)) resourceByStep.set(step, resource);
      }
    }

    return resourceByStep;
  }
}
