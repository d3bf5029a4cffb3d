/**
 * Implements `Threads` on the event loop of this process. Simulations need this, because their disk
 * exists only in this thread's memory and their events must run in a fixed order.
 */
import type { Clock } from './clock.ts';
import type { Port, Threads } from './threads.ts';

type Listener = (message: unknown) => void;

/**
 * Each `start` calls `run`, the thread's main function, with the port to its parent. Messages are
 * delivered at the end of the event loop's turn.
 */
export const createInlineThreads = (clock: Clock, run: (parent: Port) => void): Threads => ({
  start: () => {
    let isEnded = false;
    const childListeners: Listener[] = [];
    const parentListeners: Listener[] = [];

    const deliver = (listeners: readonly Listener[], message: object): void =>
      clock.endOfTurn(() => {
        if (!isEnded) {
          for (const listener of listeners) listener(message);
        }
      });

    run({
      post: (message) => deliver(parentListeners, message),
      onMessage: (listener) => {
        childListeners.push(listener);
      },
    });

    return {
      post: (message) => deliver(childListeners, message),
      onMessage: (listener) => {
        parentListeners.push(listener);
      },
      onEnd: () => undefined,
      end: () => {
        isEnded = true;
        return Promise.resolve();
      },
    };
  },
});
