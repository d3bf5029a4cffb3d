/** The steps that are being delayed, and their timers. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { StepDelay } from '../../partition/late-steps.ts';
import type { Clock } from '../../world/clock.ts';
import { type Asked, DELAYS, type DelayEvent, type DelayName, timingOf } from './delays.ts';

export interface PendingStep extends StepDelay {
  readonly delay: DelayName;
  /** What has begun the delay. A text continues a sentence that ends with "after". */
  readonly event: DelayEvent;
  readonly beganAtMs: number;
  /** Starts the countdown. It starts again for each connection, so that the requests that one has in flight fare alike. */
  meet(connection: object): void;
  /** Whether a fixed length has passed, although its timer has not run yet. */
  isOverdue(): boolean;
}

export class PendingSteps {
  readonly #clock: Clock;
  readonly #scale: number;
  readonly #all = new Set<PendingStep>();
  /** The latest step of each delay and subject. */
  readonly #bySubject = new Map<DelayName, Map<string, PendingStep>>();
  #suspensions = 0;

  constructor(clock: Clock, scale: number) {
    this.#clock = clock;
    this.#scale = scale;
  }

  get all(): ReadonlySet<PendingStep> {
    return this.#all;
  }

  /** No delay begins until the returned function is called, once. */
  suspend(): () => void {
    this.#suspensions++;
    return () => void this.#suspensions--;
  }

  /** Returns undefined while delays are suspended. `onEnd` runs in the turn in which the delay ends. */
  begin(delay: DelayName, event: DelayEvent, subjects: readonly string[], onEnd?: () => void): PendingStep | undefined {
    if (this.#suspensions > 0) return undefined;
    const clock = this.#clock;
    const timing = timingOf(delay, event);
    const { lengthMs } = timing;
    const boundMs = timing.boundMs * this.#scale;
    const steps = getOrAdd(this.#bySubject, delay, () => new Map<string, PendingStep>());
    const connections = new WeakSet<object>();
    let resolveOver = (): void => undefined;
    const step: PendingStep = {
      delay,
      event,
      beganAtMs: clock.monotonic(),
      whenElapsed: new Promise((resolve) => (resolveOver = resolve)),
      hasElapsed: () => !this.#all.has(step),
      meet: (connection) => {
        if (lengthMs === undefined || connections.has(connection) || clock.monotonic() - step.beganAtMs >= boundMs) return;
        connections.add(connection);
        timer.cancel();
        timer = clock.after(lengthMs * this.#scale, step.end);
      },
      isOverdue: () => lengthMs === undefined && clock.monotonic() - step.beganAtMs >= boundMs,
      end: () => {
        if (!this.#all.delete(step)) return;
        timer.cancel();
        for (const subject of subjects) if (steps.get(subject) === step) steps.delete(subject);
        onEnd?.();
        resolveOver();
      },
    };
    let timer = clock.after(boundMs, step.end);
    this.#all.add(step);
    for (const subject of subjects) steps.set(subject, step);
    return step;
  }

  find(delay: DelayName, subject: string): PendingStep | undefined {
    return this.#bySubject.get(delay)?.get(subject);
  }

  /** The steps that a request meets, each with the first part of the request that meets it. */
  metBy(parts: readonly Asked[]): ReadonlyMap<PendingStep, Asked> {
    const met = new Map<PendingStep, Asked>();
    for (const [delay, steps] of this.#bySubject) {
      if (steps.size === 0) continue;
      for (const part of parts) {
        const subject = DELAYS[delay].subjectOf(part);
        const step = subject === undefined ? undefined : steps.get(subject);
        if (step !== undefined && !met.has(step)) met.set(step, part);
      }
    }
    return met;
  }
}
