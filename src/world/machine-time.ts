/**
 * Lets a test move the clock of a broker that uses the machine's time. Time passes as usual, and
 * `advance` skips ahead.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { Timer } from './clock.ts';
import type { ClockMoveOptions } from './moved-clock.ts';
import type { NodeClock } from './node/node-clock.ts';
import { VirtualClock } from './virtual-clock.ts';

export class MovableSystemClock extends VirtualClock {
  readonly #clock: NodeClock;
  readonly #options: ClockMoveOptions;
  #moveQueue: Promise<void> = Promise.resolve();

  constructor(clock: NodeClock, options: ClockMoveOptions) {
    super();
    this.#clock = clock;
    this.#options = options;
  }

  override now(): number {
    return this.#clock.now();
  }

  override monotonic(): number {
    return this.#clock.monotonic();
  }

  override after(delayMs: number, run: () => void | Promise<void>): Timer {
    return this.#clock.after(delayMs, () => assertNeverRejects(run()));
  }

  override endOfTurn(run: () => void): void {
    this.#clock.endOfTurn(run);
  }

  override nextAt(): number | undefined {
    return this.#clock.getNextDeadlineMs();
  }

  override advanceNow(): void {
    throw new Error(
      "only a virtual clock can move synchronously: start with clock: 'virtual', or call advance",
    );
  }

  override reset(): void {
    this.#clock.resetWallClockOffset();
  }

  protected override get aheadMs(): number {
    return this.#clock.wallClockOffsetMs;
  }

  /**
   * Skips the clock ahead by `ms`, after any move that is still running. `onRealTime` is told how
   * much real time passes during the move.
   */
  protected override move(ms: number, onRealTime: (ms: number) => void): Promise<void> {
    const movePromise = this.#moveQueue.then(async () => {
      const { moveClock } = await import('./moved-clock.ts');
      await moveClock(this.#clock, ms, this.#options, onRealTime);
    });
    this.#moveQueue = movePromise.catch(() => undefined);
    return movePromise;
  }
}
