/**
 * The request and the context that `HarmObserver` passes to its trackers, which look for lost
 * writes, skipped records and other harm to clients.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { MutableConnection, ResponseChunks } from '../../api/dispatching.ts';
import type { ApiName, ApiTypes } from '../../wire/generated/apis.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { Reader } from '../../wire/reader.ts';
import { extractResponseErrors, truncateToLimitMemory } from '../client-errors.ts';
import { decodeRequestBody, decodeResponseBytes, type Struct } from '../decoding.ts';
import type { RequestAnnotations } from '../requests/request-notes.ts';
import type { ClientWait, FailureOrigin } from './observations.ts';

export interface TrackerContext {
  /** The broker's current services. A restart replaces them. */
  readonly services: BrokerServices;
  readonly isInCluster: boolean;
  /**
   * Whether this broker is in a cluster in which `--worst-case` delays the markers of transactions.
   */
  readonly hasLateRemoteMarkers: boolean;
  /**
   * Returns the machine's monotonic time, increased if necessary so that no two calls return the
   * same.
   */
  readMonotonicMs(): number;
}

/**
 * A tracker returns this callback for a request that it observes. It runs when the response is
 * ready but not yet sent, so the request's memory is still valid.
 */
export type ResponseListener = () => void;

/**
 * A request and its response, decoded only on demand. The request's memory is valid only until the
 * client has the response.
 */
export class ObservedRequest {
  readonly api: ApiName;
  readonly clientId: string;
  readonly connection: MutableConnection;
  readonly annotations: RequestAnnotations;
  readonly monotonicMs: number;
  responseChunks: ResponseChunks;
  /** The decoded response, if it has an error. */
  failedResponse: object | undefined;
  isDelayRecorded = false;
  /** Whether the observer may skip the next requests of this API and connection. */
  isSample = false;
  readonly #header: ParsedRequestHeader;
  readonly #bodyPosition: number;
  #body: Struct | undefined;

  constructor(
    header: ParsedRequestHeader,
    connection: MutableConnection,
    annotations: RequestAnnotations,
    monotonicMs: number,
  ) {
    this.api = header.servedApi.name;
    this.clientId = truncateToLimitMemory(header.clientId);
    this.connection = connection;
    this.annotations = annotations;
    this.monotonicMs = monotonicMs;
    this.#header = header;
    this.#bodyPosition = header.body.position;
  }

  /**
   * Returns the header with a new reader for the body, because the broker has moved the original
   * reader.
   */
  get header(): ParsedRequestHeader {
    const { buffer, end } = this.#header.body;
    return { ...this.#header, body: new Reader(buffer, this.#bodyPosition, end) };
  }

  get body(): Struct {
    this.#body ??= decodeRequestBody(this.header);
    return this.#body;
  }

  decodeRequest<N extends ApiName>(): ApiTypes[N]['request'] {
    return this.body as unknown as ApiTypes[N]['request'];
  }

  /**
   * Decodes the response. Not for a response with records, whose chunks may be ranges of files
   * instead of buffers.
   */
  decodeResponse<N extends ApiName>(): ApiTypes[N]['response'] {
    const bytes = Buffer.concat((this.responseChunks ?? []) as readonly Buffer[]);
    return decodeResponseBytes(this.#header, bytes) as unknown as ApiTypes[N]['response'];
  }

  listErrors(): ReturnType<typeof extractResponseErrors> {
    if (this.failedResponse === undefined) return [];
    return extractResponseErrors(this.failedResponse as Struct, this.body);
  }

  /**
   * Finds the fault or the delay that caused `error`. Pass undefined for a request that got no
   * error.
   */
  findFailureOrigin(error: string | undefined): FailureOrigin {
    const { race, faults, errorSource } = this.annotations;
    const isInjected = error === undefined ? faults !== undefined : errorSource === 'fault';
    if (isInjected || race === undefined || race.error !== error) return { isInjected };
    return {
      isInjected,
      worstCaseDelayName: race.delay,
      raceCause: race.cause,
      raceRemedy: race.remedy,
    };
  }
}

/**
 * Adds `wait` to `waits` if a delay of `--worst-case` or a setting caused it. If that cause already
 * has a wait, extends that one instead, so that retries do not grow the list.
 */
export function addWait(waits: ClientWait[], wait: ClientWait): void {
  if (wait.worstCaseDelayName === undefined && wait.setting === undefined) return;

  const index = waits.findIndex(
    ({ worstCaseDelayName, setting }) =>
      worstCaseDelayName === wait.worstCaseDelayName && setting === wait.setting,
  );
  const earlierWait = waits[index];
  if (earlierWait === undefined) waits.push(wait);
  else waits[index] = { ...earlierWait, endAtMs: wait.endAtMs };
}
