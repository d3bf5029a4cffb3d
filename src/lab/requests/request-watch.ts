/** Samples requests while a console page is open: records a few of each connection and API, and counts the others. */
import type { ResponseChunks, Dispatch, MutableConnection } from '../../api/dispatching.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { ChangeSignal } from '../../inspect/change-signal.ts';
import type { RunningBroker } from '../broker-access.ts';
import type { RecordedRequest } from './recorded-request.ts';
import { KeptRequests, recordedRequest, whenAnswered } from './recording.ts';
import { closeNotes } from './request-notes.ts';

/** Maximum number of requests to record between two batches. 20 consecutive requests show the pattern of a client. */
const MOST_OF_API = 20;
const MOST = 100;
/** Limits for the requests whose details can still be opened. */
const [MOST_KEPT, MOST_KEPT_BYTES] = [5000, 8 * 1024 * 1024];

/** The number of requests that were not recorded. */
export interface Counted {
  readonly nodeId: number;
  readonly connectionId: number;
  readonly api: string;
  requests: number;
}

export interface Watched {
  readonly requests: readonly RecordedRequest[];
  readonly counted: readonly Counted[];
}

interface Watcher {
  readonly changes: ChangeSignal;
  requests: RecordedRequest[];
  counted: Map<string, Counted>;
}

export class RequestWatch {
  readonly #running: () => RunningBroker;
  readonly #watchers = new Set<Watcher>();
  /** Number of requests recorded since the last batch, by connection and API. */
  readonly #taken = new Map<string, number>();
  #takenOfAll = 0;
  /** Cleared when the first watcher starts. */
  readonly #kept = new KeptRequests(MOST_KEPT, MOST_KEPT_BYTES);
  #nextId = 1;
  #stop: (() => void) | undefined;

  constructor(running: () => RunningBroker) {
    this.#running = running;
  }

  /** Returns undefined if the request was only counted, or is no longer kept. */
  find(id: number): RecordedRequest | undefined {
    return this.#kept.all.find((one) => one.id === id);
  }

  /** Yields the requests since the previous batch, until `signal` is aborted. */
  async *follow(signal: AbortSignal): AsyncGenerator<Watched> {
    const watcher: Watcher = { changes: new ChangeSignal(signal), requests: [], counted: new Map() };
    if (this.#watchers.size === 0) this.#begin();
    this.#watchers.add(watcher);
    try {
      while (!signal.aborted) {
        watcher.changes.reset();
        this.#taken.clear();
        this.#takenOfAll = 0;
        const { requests, counted } = watcher;
        if (requests.length === 0 && counted.size === 0) {
          await watcher.changes.changed();
          continue;
        }
        watcher.requests = [];
        watcher.counted = new Map();
        yield { requests, counted: [...counted.values()] };
      }
    } finally {
      this.#watchers.delete(watcher);
      if (this.#watchers.size === 0) this.#stop?.();
    }
  }

  #begin(): void {
    this.#kept.clear();
    this.#stop = this.#running().intercept(
      (next) => (head, connection, isLate) => this.#see(next, head, connection, isLate),
      true,
    );
  }

  #see(
    next: Dispatch,
    head: ParsedRequestHeader,
    connection: MutableConnection,
    isLate?: boolean,
  ): ResponseChunks | Promise<ResponseChunks> {
    const key = `${connection.id} ${head.servedApi.name}`;
    const taken = this.#taken.get(key) ?? 0;
    if (taken >= MOST_OF_API || this.#takenOfAll >= MOST) {
      this.#count(key, head, connection);
      return next(head, connection, isLate);
    }
    const { services } = this.#running();
    const one = recordedRequest(head, connection, services, () => this.#nextId++);
    if (one === undefined) return next(head, connection, isLate);
    this.#taken.set(key, taken + 1);
    this.#takenOfAll++;
    const startedMs = services.clock.monotonic();
    return whenAnswered(next(head, connection, isLate), (answer) => {
      one.answered(answer, services.clock.monotonic() - startedMs);
      closeNotes(connection, one.correlationId);
      this.#kept.add(one);
      for (const { requests, changes } of this.#watchers) {
        // Other watchers go on while one of them does not read its stream.
        if (requests.push(one) > MOST_KEPT) requests.shift();
        changes.wake();
      }
    });
  }

  #count(key: string, { servedApi }: ParsedRequestHeader, { id: connectionId }: MutableConnection): void {
    for (const { counted, changes } of this.#watchers) {
      const known = counted.get(key);
      if (known !== undefined) known.requests++;
      else {
        counted.set(key, { nodeId: this.#running().services.nodeId, connectionId, api: servedApi.api.name, requests: 1 });
        changes.wake();
      }
    }
  }
}
