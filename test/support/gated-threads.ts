/** Worker threads on the event loop, whose work a test can count and delay. */
import { registerWorkerJobHandlers } from '../../src/broker/storage/thread.ts';
import { createInlineThreads } from '../../src/world/inline-threads.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import type { Thread, Threads } from '../../src/world/threads.ts';

export class GatedThreads implements Threads {
  /** The number of messages that were sent to threads. */
  posted = 0;
  readonly #inline = createInlineThreads(new NodeClock(), (port) => registerWorkerJobHandlers(port, new NodeFiles()));
  #onNext: ((held: HeldWork) => void) | undefined;

  start(): Thread {
    const thread = this.#inline.start();
    let onEnd: (reason: Error) => void = () => undefined;
    return {
      ...thread,
      onEnd: (listener) => void (onEnd = listener),
      post: (message) => {
        this.posted++;
        const onNext = this.#onNext;
        this.#onNext = undefined;
        if (onNext === undefined) thread.post(message);
        else onNext({ resume: () => thread.post(message), crash: () => onEnd(new Error('crashed')) });
      },
    };
  }

  /** Resolves when the next message is sent. The thread does not get it yet. */
  holdNext(): Promise<HeldWork> {
    return new Promise((resolve) => (this.#onNext = resolve));
  }
}

export interface HeldWork {
  resume(): void;
  crash(): void;
}
