/** Lets a test move the clock of a broker that uses the machine's time. Time passes as usual, and `advance` skips ahead. */
import type { Timer } from './clock.ts';
import type { MoveOptions } from './moved-clock.ts';
import type { NodeClock } from './node-clock.ts';
import { VirtualClock } from './virtual-clock.ts';

export class MachineTime extends VirtualClock {
  readonly #clock: NodeClock;
  readonly #options: MoveOptions;
  #moving: Promise<void> = Promise.resolve();

  constructor(clock: NodeClock, options: MoveOptions) {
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
    return this.#clock.after(delayMs, () => void run());
  }

  override endOfTurn(run: () => void): void {
    this.#clock.endOfTurn(run);
  }

  override nextAt(): number | undefined {
    return this.#clock.nextAt();
  }

  override advanceNow(): void {
    throw new Error("only a virtual clock can move synchronously: start with clock: 'virtual', or call advance");
  }

  override reset(): void {
    this.#clock.setBack();
  }

  protected override get aheadMs(): number {
    return this.#clock.leadMs;
  }

  /** Moves the clock. Concurrent calls run one after the other. */
  protected override move(ms: number, onRealTime: (ms: number) => void): Promise<void> {
    const moved = this.#moving.then(async () => {
      const { moveClock } = await import('./moved-clock.ts');
      await moveClock(this.#clock, ms, this.#options, onRealTime);
    });
    this.#moving = moved.catch(() => undefined);
    return moved;
  }
}
