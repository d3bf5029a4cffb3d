/**
 * Tracks the `waitFor` and `tail` calls of tests, and ends those of a failed test. At its timeout,
 * a runner only abandons a test, so the wait would resolve with the data of the next test, and the
 * abandoned test would go on.
 *
 * No runner says which test makes a call. A wait belongs to all tests that run when it begins.
 */
import type { Message, TailOptions } from '../../lab/messages.ts';
import type { Condition, WaitOptions } from '../../lab/waiting/condition.ts';
import type { Refusal } from '../../wire/refusal.ts';
import type { TestKafka } from '../test-kafka.ts';

interface PendingWait {
  readonly runningOwners: Set<object>;
  readonly abortController: AbortController;
  /**
   * Resolves with a text that says what was awaited and what the actual state was, if that is
   * known.
   */
  readonly describe: () => Promise<string | undefined>;
  /** Stops tracking the wait. Call it when the wait is over. */
  readonly release: () => void;
  hasFailedOwner: boolean;
  isEnded: boolean;
}

const MAX_REPORTED_WAITS = 5;
/** Owns the waits that begin while no test runs. */
const SET_UP = {};

export class TestWaits {
  readonly #listRunningTests: () => Iterable<object>;
  readonly #pendingWaits = new Set<PendingWait>();

  constructor(listRunningTests: () => Iterable<object>) {
    this.#listRunningTests = listRunningTests;
  }

  get hasLeftovers(): boolean {
    return this.#pendingWaits.size > 0;
  }

  waitFor(kafka: TestKafka, condition: Condition, options: WaitOptions = {}): Promise<unknown> {
    // Pass invalid options on unchanged, so that the broker warns of them.
    if (typeof options !== 'object' || options === null) return kafka.waitFor(condition, options);

    const wait = this.#begin(options.signal, async () => {
      // Awaiting `resultPromise` here also marks its rejection as handled, since the test may never
      // await it.
      if (wait.isEnded) return describeFailure(resultPromise);

      const isAboutState = 'messages' in condition || 'group' in condition;
      return isAboutState ? describeFailure(kafka.waitFor(condition, { timeoutMs: 0 })) : undefined;
    });

    const resultPromise: Promise<unknown> = kafka
      .waitFor(condition, { ...options, signal: wait.abortController.signal })
      .finally(wait.release)
      .then((result) => {
        throwIfEnded(wait);
        return result;
      });
    return resultPromise;
  }

  async *tail(kafka: TestKafka, topic: string, options: TailOptions = {}): AsyncGenerator<Message> {
    if (typeof options !== 'object' || options === null) {
      yield* kafka.tail(topic, options);
      return;
    }

    let messageCount = 0;
    const wait = this.#begin(
      options.signal,
      async () => `the next message in ${topic}; tail has yielded ${messageCount}`,
    );
    try {
      for await (const message of kafka.tail(topic, {
        ...options,
        signal: wait.abortController.signal,
      })) {
        throwIfEnded(wait);
        messageCount++;
        yield message;
      }
      throwIfEnded(wait);
    } finally {
      wait.release();
    }
  }

  /**
   * Removes the test as an owner of its waits. A wait is ended once it has no owner left and one of
   * them has failed. Returns the lines about these waits for the report of a failed test.
   */
  async endTest(test: object, hasFailed: boolean): Promise<readonly string[]> {
    const descriptionPromises: Promise<string | undefined>[] = [];
    for (const wait of this.#pendingWaits) {
      if (!wait.runningOwners.delete(test)) continue;

      wait.hasFailedOwner ||= hasFailed;
      if (wait.hasFailedOwner && wait.runningOwners.size === 0) {
        descriptionPromises.push(endWait(wait));
      } else if (hasFailed) {
        descriptionPromises.push(wait.describe());
      }
    }

    const subject = test === SET_UP ? 'set-up' : 'test';
    const descriptions = await Promise.all(descriptionPromises);
    return descriptions
      .flatMap((text) =>
        text === undefined ? [] : `The ${subject} ended while it waited for ${text}`,
      )
      .slice(0, MAX_REPORTED_WAITS);
  }

  /** Ends the waits of a failed set-up, and returns the lines about them for its report. */
  endSetUp(): Promise<readonly string[]> {
    return this.endTest(SET_UP, true);
  }

  /**
   * Stops tracking the waits of a set-up that has succeeded, so that they continue through all
   * tests.
   */
  keepSetUpWaits(): void {
    for (const wait of this.#pendingWaits) {
      if (wait.runningOwners.has(SET_UP)) this.#pendingWaits.delete(wait);
    }
  }

  async endLeftovers(): Promise<void> {
    await Promise.all(Array.from(this.#pendingWaits, endWait));
  }

  #begin(callerSignal: AbortSignal | undefined, describe: PendingWait['describe']): PendingWait {
    // The caller's signal is forwarded by hand, because jsdom may lack `AbortSignal.any`.
    const abortController = new AbortController();
    const abort = (): void => abortController.abort();
    callerSignal?.addEventListener('abort', abort);
    if (callerSignal?.aborted === true) abort();

    const wait: PendingWait = {
      runningOwners: new Set(this.#listRunningTests()),
      abortController,
      describe,
      release: () => {
        this.#pendingWaits.delete(wait);
        callerSignal?.removeEventListener('abort', abort);
      },
      hasFailedOwner: false,
      isEnded: false,
    };
    if (wait.runningOwners.size === 0) wait.runningOwners.add(SET_UP);
    this.#pendingWaits.add(wait);
    return wait;
  }
}

function endWait(wait: PendingWait): Promise<string | undefined> {
  wait.isEnded = true;
  wait.release();
  wait.abortController.abort();
  return wait.describe();
}

function throwIfEnded({ isEnded }: PendingWait): void {
  if (isEnded) throw new Error('the test that began this wait has ended');
}

async function describeFailure(resultPromise: Promise<unknown>): Promise<string | undefined> {
  try {
    await resultPromise;
    return undefined;
  } catch (error) {
    const { awaited, actualState } = (error as Refusal).fields ?? {};
    return awaited === undefined ? undefined : `${awaited}; ${actualState}`;
  }
}
