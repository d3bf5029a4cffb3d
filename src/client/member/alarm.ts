/** Lets a loop sleep until its interval is over, or until it has new work. */
import { pause } from '../../world/pause.ts';
import type { Kafka } from '../kafka.ts';

export class Alarm {
  readonly #clock: Kafka['clock'];
  #hasRung = false;
  #end: (() => void) | undefined;

  constructor(clock: Kafka['clock']) {
    this.#clock = clock;
  }

  /** Ends the current sleep, or else the next one. */
  ring(): void {
    this.#hasRung = true;
    this.#end?.();
  }

  /** `ms` can be infinite. */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    if (!this.#hasRung && !signal?.aborted) {
      const { over, end } = pause(this.#clock, ms, signal);
      this.#end = end;
      await over;
    }
    this.#hasRung = false;
  }
}
