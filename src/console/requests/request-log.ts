/** The requests received while the page is open, by connection. */
import { streamFromAllBrokers } from '../live-streams.ts';
import type { RequestSample, RequestSummary } from '../../control/operations/requests.ts';
import { isFailure } from '../../inspect/explain/error-origins.ts';
import { RowBuffer } from '../rows.ts';

export interface Connection {
  readonly id: string;
  /** Newest first. */
  readonly rows: RowBuffer<RequestSummary>;
  /** The failed requests, which stay here when later requests push them out of `rows`. */
  readonly failedRows: RowBuffer<RequestSummary>;
  /**
   * The number of all requests, including those that the broker counted but did not send to the
   * page.
   */
  readonly requests: number;
  readonly errors: number;
  readonly apis: ReadonlySet<string>;
}

type MutableConnection = { -readonly [P in keyof Connection]: Connection[P] } & {
  readonly apis: Set<string>;
};

const MAX_REQUESTS_PER_CONNECTION = 2000;
/**
 * Maximum number of connections, which limits memory when clients reconnect often. Above it, the
 * connections that were inactive for longest are dropped, first those without errors.
 */
const MAX_CONNECTIONS = 100;

export class RequestLog {
  requestCount = 0;
  error: Error | undefined;
  /** A dropped connection is listed again with its next request. */
  readonly #droppedIds = new Set<string>();
  /** Connections by id. The connection that was inactive for longest comes first. */
  readonly #connections = new Map<string, MutableConnection>();
  readonly #onChange: () => void;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Sorted by client id. */
  get connections(): readonly Connection[] {
    const clientIdOf = ({ rows }: Connection): string => rows.first?.clientId ?? '';
    return [...this.#connections.values()]
      .filter(({ rows }) => rows.length > 0)
      .sort((a, b) => clientIdOf(a).localeCompare(clientIdOf(b)) || a.id.localeCompare(b.id));
  }

  /** The number of connections that `connections` lacks. */
  get unlistedConnectionCount(): number {
    return this.#droppedIds.size + this.#connections.size - this.connections.length;
  }

  getConnection(id: string): Connection | undefined {
    return this.#connections.get(id);
  }

  async watch(signal: AbortSignal): Promise<void> {
    try {
      await streamFromAllBrokers<RequestSample>(
        'requests/watch',
        { signal },
        ({ requests, counted: omittedRequestCounts }) => {
          for (const request of requests) this.#addRequest(request);

          for (const omittedRequests of omittedRequestCounts) {
            const { api, requests: requestCount, errors: errorCount } = omittedRequests;
            const connection = this.#touchConnection(omittedRequests);
            connection.requests += requestCount;
            connection.errors += errorCount;
            connection.apis.add(api);
            this.requestCount += requestCount;
          }

          this.#onChange();
        },
      );
    } catch (error) {
      if (signal.aborted) return;
      this.error = error as Error;
      this.#onChange();
    }
  }

  /** While the list of a connection is paused, its new requests are buffered instead of shown. */
  setPaused(id: string, isPaused: boolean): void {
    const connection = this.#connections.get(id);
    connection?.rows.setPaused(isPaused);
    connection?.failedRows.setPaused(isPaused);
    this.#onChange();
  }

  #addRequest(request: RequestSummary): void {
    const connection = this.#touchConnection(request);
    connection.rows.prepend([request]);
    connection.requests++;
    connection.apis.add(request.api);
    this.requestCount++;

    if (hasRequestFailed(request)) {
      connection.failedRows.prepend([request]);
      connection.errors++;
    }
  }

  /**
   * Moves the connection to the end of the map. Each broker numbers its connections anew at each
   * start, so the id also contains the node id and the client's port.
   */
  #touchConnection({
    nodeId,
    connectionId,
    clientAddress,
  }: Pick<RequestSummary, 'nodeId' | 'connectionId' | 'clientAddress'>): MutableConnection {
    const id = `${nodeId}-${connectionId}-${clientAddress.split(':').at(-1)}`;
    const connection = this.#connections.get(id) ?? {
      id,
      rows: new RowBuffer<RequestSummary>(MAX_REQUESTS_PER_CONNECTION),
      failedRows: new RowBuffer<RequestSummary>(MAX_REQUESTS_PER_CONNECTION),
      requests: 0,
      errors: 0,
      apis: new Set<string>(),
    };
    this.#connections.delete(id);
    this.#droppedIds.delete(id);
    if (this.#connections.size >= MAX_CONNECTIONS) this.#dropConnection();
    this.#connections.set(id, connection);
    return connection;
  }

  #dropConnection(): void {
    const connections = [...this.#connections.values()];
    const { id = '' } = connections.find(({ errors }) => errors === 0) ?? connections[0] ?? {};
    this.#connections.delete(id);
    this.#droppedIds.add(id);
  }
}

/** Returns undefined for a request that has got a response without an error code. */
export function describeError({ error = 'NONE', cutOffBy }: RequestSummary): string | undefined {
  if (cutOffBy !== undefined) return `cut off by a fault (${cutOffBy})`;
  return error === 'NONE' ? undefined : error;
}

export const hasRequestFailed = ({ api, error, isInjected, cutOffBy }: RequestSummary): boolean =>
  cutOffBy !== undefined || isFailure(api, error, isInjected);

export const toRequestKey = ({ nodeId, id }: RequestSummary): string => `${nodeId}-${id}`;
