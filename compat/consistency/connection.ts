/**
 * A client connection that reconnects after a failure, and retries after retriable errors until a deadline. It sends its requests
 * in order.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { NoAnswer, PlainClient, type Address } from '../../test/support/plain-client.ts';
import { type Route, straight } from './route.ts';
import { atMost } from './versions.ts';
import { pause } from '../until.ts';

/** After these errors, the request had no effect, so the client can retry. */
const PASSING = new Set<number>([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.UNSTABLE_OFFSET_COMMIT,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  // CreateTopics gets this error while all brokers are fenced, which can happen on a busy machine.
  ErrorCode.INVALID_REPLICATION_FACTOR,
]);

/**
 * After these errors, it is unknown whether the request had an effect. Retries are still safe for all requests in a transaction.
 * For example, a leader returns NOT_LEADER_OR_FOLLOWER if it is replaced while it waits for its followers. The followers may
 * nevertheless have the records.
 */
const UNCERTAIN = new Set<number>([
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

const nameOfError = (code: number): string => Object.entries(ErrorCode).find(([, value]) => value === code)?.[0] ?? String(code);

/** Thrown if the deadline has passed without a successful response or a permanent error. */
export class GaveUp extends Error {
  override readonly name = 'GaveUp';
  /** The error of the last attempt, or undefined if that attempt got no response. */
  readonly code: number | undefined;

  constructor(what: string, code: number | undefined) {
    super(`${what}: ${code === undefined ? 'no response' : nameOfError(code)}`);
    this.code = code;
  }
}

/** Thrown for a permanent error. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly code: number;
  /** True if the broker may have processed an earlier attempt. */
  readonly uncertain: boolean;

  constructor(what: string, code: number, uncertain: boolean) {
    super(`${what}: ${nameOfError(code)}`);
    this.code = code;
    this.uncertain = uncertain;
  }
}

/** Sends a request once. Throws NoAnswer if there is no response. */
export type Exchange = <N extends ApiName>(
  name: N,
  draft: ApiTypes[N]['requestDraft'],
  version: number,
) => Promise<ApiTypes[N]['response']>;

/** Simulates a proxy between the clients and the broker. It can change requests and responses. */
export type Layer = (forward: Exchange) => Exchange;

export class Connection {
  private readonly route: Route;
  private readonly clientId: string;
  private readonly patienceMs: number;
  /** The connection to each address. */
  private readonly clients = new Map<string, PlainClient>();
  private readonly isLayered: boolean;
  /** Sends a request once, without retries. */
  readonly call: Exchange;

  /** If a response does not arrive within `patienceMs`, the client closes the connection. */
  constructor(to: Address | Route, clientId: string, patienceMs: number, layer?: Layer) {
    this.route = 'port' in to ? straight(to) : to;
    this.clientId = clientId;
    this.patienceMs = patienceMs;
    this.isLayered = layer !== undefined;
    const call: Exchange = async (name, draft, version) => {
      for await (const answer of this.exchange(name, [draft], version)) return answer;
      throw new NoAnswer(name);
    };
    this.call = layer === undefined ? call : layer(call);
  }

  /** True if responses may not list all aborted transactions. */
  get omitsAborted(): boolean {
    return this.route.omitsAborted ?? false;
  }

  private async *exchange<N extends ApiName>(
    name: N,
    drafts: readonly ApiTypes[N]['requestDraft'][],
    version: number,
  ): AsyncGenerator<ApiTypes[N]['response']> {
    const [first] = drafts;
    if (first === undefined) return;
    const address = await this.route.to(name, first);
    const key = `${address.host}:${address.port}`;
    const client = this.clients.get(key) ?? new PlainClient(address, this.patienceMs);
    this.clients.set(key, client);
    try {
      yield* client.calls(name, drafts, atMost(name, version), this.clientId);
    } catch (error) {
      client.close();
      if (this.clients.get(key) === client) this.clients.delete(key);
      this.route.forget(name, first);
      throw error;
    }
  }

  /**
   * Sends a request, and retries until `errorOf` finds no retriable error in the response. Throws GaveUp after the time
   * `untilMs`, and Refused after a permanent error.
   */
  async settle<N extends ApiName>(
    name: N,
    draft: ApiTypes[N]['requestDraft'],
    version: number,
    errorOf: (response: ApiTypes[N]['response']) => number,
    untilMs: number,
  ): Promise<ApiTypes[N]['response']> {
    const deadline = Date.now() + untilMs;
    let uncertain = false;
    for (let wait = 5; ; wait = Math.min(100, wait * 2)) {
      let code: number | undefined;
      try {
        const response = await this.call(name, draft, version);
        code = errorOf(response);
        if (code === 0) return response;
        if (!PASSING.has(code) && !UNCERTAIN.has(code)) throw new Refused(name, code, uncertain);
        if (UNCERTAIN.has(code)) uncertain = true;
        this.route.forget(name, draft);
      } catch (error) {
        if (!(error instanceof NoAnswer)) throw error;
        uncertain = true;
      }
      if (Date.now() > deadline) throw new GaveUp(name, code);
      await pause(wait);
    }
  }

  /**
   * Like `settle`, but sends several requests without waiting for responses in between. If one request fails, the later ones
   * arrive out of order, so all of them are sent again. If there is a proxy, sends one request at a time.
   */
  async settleAll<N extends ApiName>(
    name: N,
    drafts: readonly ApiTypes[N]['requestDraft'][],
    version: number,
    errorOf: (response: ApiTypes[N]['response']) => number,
    untilMs: number,
  ): Promise<ApiTypes[N]['response'][]> {
    const settled: ApiTypes[N]['response'][] = [];
    const deadline = Date.now() + untilMs;
    while (settled.length < drafts.length) {
      const rest = drafts.slice(settled.length);
      const [first] = rest;
      if (this.isLayered || rest.length === 1 || Date.now() > deadline) {
        if (first !== undefined) settled.push(await this.settle(name, first, version, errorOf, deadline - Date.now()));
        continue;
      }
      try {
        let isWhole = true;
        for await (const answer of this.exchange(name, rest, version)) {
          isWhole &&= errorOf(answer) === 0;
          if (isWhole) settled.push(answer);
        }
        // Sends the failed request again on its own. The response shows whether its error is permanent.
        const next = drafts[settled.length];
        if (!isWhole && next !== undefined) settled.push(await this.settle(name, next, version, errorOf, deadline - Date.now()));
      } catch (error) {
        if (!(error instanceof NoAnswer)) throw error;
        await pause(20);
      }
    }
    return settled;
  }

  /** Closes all connections. Pending requests get no response. */
  cut(): void {
    for (const client of this.clients.values()) client.close();
    this.clients.clear();
  }
}
