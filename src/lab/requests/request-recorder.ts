/** Records the latest client requests with the responses that clients received, including responses from injected faults. */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch, MutableConnection } from '../../api/dispatching.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { RunningBroker } from '../broker-access.ts';
import { spelledApi } from '../faults/checks.ts';
import { closeNotes } from './request-notes.ts';
import type { RecordedRequest } from './recorded-request.ts';
import { KeptRequests, recordedRequest, whenAnswered } from './recording.ts';

const MOST_REQUESTS = 10_000;
const MOST_BYTES = 16 * 1024 * 1024;
/** Maximum number of requests that wait for a caller of `follow`. A caller that is too slow misses the other requests. */
const MOST_WAITING = 10_000;

/** Selects requests that match all given values. */
export interface RequestFilter {
  /** Kafka's name of the API, such as `Produce`, in any letter case. */
  readonly api?: string | undefined;
  readonly clientId?: string | undefined;
  readonly connectionId?: number | undefined;
  readonly topic?: string | undefined;
}

/** The requests that were answered since the previous batch. */
export interface RequestBatch {
  readonly requests: readonly RecordedRequest[];
  /** Number of requests that the caller of `follow` has missed. */
  readonly skipped: number;
}

interface Follower {
  readonly filter: RequestFilter;
  waiting: RecordedRequest[];
  skipped: number;
  wake(): void;
}

export class RequestRecorder {
  readonly #kept = new KeptRequests(MOST_REQUESTS, MOST_BYTES);
  #nextId = 1;
  readonly #followers = new Set<Follower>();

  /** Records the requests of this broker, in addition to those already recorded. */
  record({ services, intercept }: RunningBroker): void {
    intercept(
      (next) => (head, connection, isLate) => this.#record(services, () => next(head, connection, isLate), head, connection),
      true,
    );
  }

  /** Returns the recorded requests, newest last. */
  list(given: RequestFilter = {}): readonly RecordedRequest[] {
    const filter = checkedFilter(given);
    return this.#kept.all.filter((one) => fits(one, filter));
  }

  /** Removes all requests. The next one has id 1 again. */
  clear(): void {
    this.#kept.clear();
    this.#nextId = 1;
  }

  /** Yields requests as they are answered, until `signal` is aborted. */
  async *follow(given: RequestFilter = {}, signal?: AbortSignal): AsyncGenerator<RequestBatch> {
    const filter = checkedFilter(given);
    const follower: Follower = { filter, waiting: [], skipped: 0, wake: () => undefined };
    const stop = (): void => follower.wake();
    this.#followers.add(follower);
    signal?.addEventListener('abort', stop);
    try {
      while (signal?.aborted !== true) {
        if (follower.waiting.length === 0) await new Promise<void>((resolve) => (follower.wake = resolve));
        if (follower.waiting.length === 0) continue;
        const { waiting: requests, skipped } = follower;
        follower.waiting = [];
        follower.skipped = 0;
        yield { requests, skipped };
      }
    } finally {
      this.#followers.delete(follower);
      signal?.removeEventListener('abort', stop);
    }
  }

  #record(
    services: BrokerServices,
    go: () => ReturnType<Dispatch>,
    head: ParsedRequestHeader,
    connection: MutableConnection,
  ): ReturnType<Dispatch> {
    const one = recordedRequest(head, connection, services, () => this.#nextId++);
    if (one === undefined) return go();
    this.#kept.add(one);
    const startedMs = services.clock.monotonic();
    return whenAnswered(go(), (answer) => {
      const before = one.keptBytes;
      one.answered(answer, services.clock.monotonic() - startedMs);
      closeNotes(connection, one.correlationId);
      this.#kept.grow(one.keptBytes - before);
      for (const follower of this.#followers) deliver(follower, one);
    });
  }
}

function checkedFilter(filter: RequestFilter): RequestFilter {
  if (typeof filter !== 'object' || filter === null)
    throw new Refusal('invalid', `requests takes a filter, such as { api: 'Produce' }, not ${String(filter)}`);
  return filter.api === undefined ? filter : { ...filter, api: spelledApi(filter.api) };
}

function deliver(follower: Follower, one: RecordedRequest): void {
  if (!fits(one, follower.filter)) return;
  if (follower.waiting.length < MOST_WAITING) follower.waiting.push(one);
  else follower.skipped++;
  follower.wake();
}

const fits = (one: RecordedRequest, { api, clientId, connectionId, topic }: RequestFilter): boolean =>
  (api ?? one.api) === one.api &&
  (clientId ?? one.clientId) === one.clientId &&
  (connectionId ?? one.connectionId) === one.connectionId &&
  (topic === undefined || one.topics.includes(topic));
