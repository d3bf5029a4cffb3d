/**
 * Compares connections with `connection-model.ts` after random events: requests in pieces, handlers that finish or fail in any
 * order, a memory limit, quotas, slow readers, half-closes, resets, logins that expire, and a stop.
 */
import { expect } from 'chai';
import { Authentication } from '../../src/security/sasl/authentication.ts';
import { ClosedConnectionLogger } from '../../src/server/closed-clients.ts';
import { ClientConnection } from '../../src/server/connection.ts';
import type { ResponseChunks } from '../../src/server/dispatch.ts';
import { RequestMemory } from '../../src/server/request-memory.ts';
import { SaslSession } from '../../src/server/sasl-session.ts';
import { encodeResponseFrame, type ParsedRequestHeader } from '../../src/wire/header.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import type { ConnectionEvents } from '../../src/world/network.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { bytesOf } from '../support/chunks.ts';
import { SEED, THOROUGH } from '../support/property.ts';
import { correlationIdsIn, requestFrame } from '../support/requests.ts';
import {
  findReasonNotToRead,
  findReasonNotToStart,
  findReasonToBeClosed,
  isLate,
  isProduce,
  type Kind,
  listDueResponses,
  listUnanswered,
  listWaiting,
  mayBeClosed,
  type Model,
  type ModelRequest,
  type Surroundings,
} from './connection-model.ts';

const SEED_COUNT = THOROUGH ? 20_000 : 500;
const STEP_COUNT = 80;
const SESSION_MS = 3000;
const READ_AHEAD_BYTES = 64 * 1024;
const MAX_CHUNK_BYTES = 30_000;
const SILENCE_MS = 500;

const ignore = (): void => undefined;
const SILENT_LOG = { error: ignore, warn: ignore, info: ignore, debug: ignore };
const NO_TOKEN = Buffer.alloc(0);
const LOGGED_IN = { kind: 'done', token: NO_TOKEN, principal: { type: 'User', name: 'app' } } as const;
const MECHANISMS = new Map([
  ['PLAIN', { maxReauthMs: SESSION_MS, beginExchange: () => ({ evaluateResponse: () => LOGGED_IN }) }],
]);
const SASL = {
  maxReceiveBytes: 1000,
  failureDelayMs: 0,
  authenticate: (identity: Authentication['identity']) => new Authentication(MECHANISMS, identity),
};

const FRAMES: Record<Kind, (id: number, padding: number) => Buffer> = {
  produce: (id, padding) => requestFrame('produce', 3, id, { acks: 1, timeoutMs: 1, topicData: [] }, padding),
  produceWithoutAcks: (id, padding) => requestFrame('produce', 3, id, { acks: 0, timeoutMs: 1, topicData: [] }, padding),
  heartbeat: (id, padding) => requestFrame('heartbeat', 0, id, { groupId: 'g', generationId: 1, memberId: 'm' }, padding),
  metadata: (id, padding) => requestFrame('metadata', 1, id, { topics: [] }, padding),
  fetch: (id, padding) => requestFrame('fetch', 4, id, { maxWaitMs: 500, minBytes: 1, topics: [] }, padding),
  handshake: (id) => requestFrame('saslHandshake', 1, id, { mechanism: 'PLAIN' }),
  token: (id) => requestFrame('saslAuthenticate', 1, id, { authBytes: NO_TOKEN }),
  // The API key 999.
  unreadable: () => Buffer.from('0000000a03e7000000000001ffff', 'hex'),
};

class CountedMemory extends RequestMemory {
  heldBytes = 0;
  arrivingBytes = 0;

  override tryAcquire(bytes: number, retry: () => void): boolean {
    const isAcquired = super.tryAcquire(bytes, retry);
    if (isAcquired) this.heldBytes += bytes;
    if (isAcquired) this.arrivingBytes += bytes;
    return isAcquired;
  }

  override tryAcquireAhead(bytes: number): boolean {
    const isAcquired = super.tryAcquireAhead(bytes);
    if (isAcquired) this.heldBytes += bytes;
    return isAcquired;
  }

  override finishArrival(bytes: number): void {
    this.arrivingBytes -= bytes;
    super.finishArrival(bytes);
  }

  override release(bytes: number): void {
    this.heldBytes -= bytes;
    super.release(bytes);
  }
}

class TurnCountingClock extends VirtualClock {
  waitingCount = 0;

  override endOfTurn(run: () => void): void {
    this.waitingCount++;
    super.endOfTurn(() => {
      this.waitingCount--;
      run();
    });
  }
}

/** What the connections of one seed share. */
class Run {
  readonly random: SeededRandom;
  readonly clock = new TurnCountingClock();
  readonly limitBytes: number;
  readonly memory: CountedMemory;
  readonly quotas: { hasAnyQuota: boolean };
  readonly trace: string[] = [];
  /** The connection would catch an exception in a handler, so violations are collected. */
  readonly violations: string[] = [];
  readonly reached: Set<string>;

  constructor(seed: number, reached: Set<string>) {
    this.random = new SeededRandom(seed);
    this.limitBytes = this.random.pick([Number.POSITIVE_INFINITY, 30, 100, 50_000]);
    this.memory = new CountedMemory(this.limitBytes);
    this.quotas = { hasAnyQuota: this.random.oneIn(3) };
    this.reached = reached;
  }

  get surroundings(): Surroundings {
    const isMemoryFull = this.memory.arrivingBytes >= this.limitBytes;
    return { nowMs: this.clock.monotonic(), hasQuotas: this.quotas.hasAnyQuota, isMemoryFull };
  }

  demand(condition: boolean, violation: string): void {
    if (!condition) this.violations.push(violation);
  }
}

/** A connection, with its socket, its client and its handlers. */
class Client {
  readonly model: Model = {
    requests: [],
    arrivedBytes: 0,
    maxOverlap: 64,
    isSlow: false,
    mutedUntilMs: 0,
    sessionEndMs: Number.POSITIVE_INFINITY,
    isLoggingIn: false,
    isWithheld: false,
    client: 'connected',
  };
  readonly connection: ClientConnection;
  readonly #run: Run;
  readonly #name: string;
  readonly #usesSasl: boolean;
  readonly #handlers = new Map<ModelRequest, (isFailure: boolean) => void>();
  #events!: ConnectionEvents;
  #bytesInTransit: Buffer = Buffer.alloc(0);
  #isPaused = false;
  #isSocketClosed = false;
  #onQuiet: (() => void) | undefined;

  constructor(run: Run, id: number) {
    const { clock, memory, quotas, random } = run;
    this.#run = run;
    this.#name = `connection ${id}`;
    this.#usesSasl = random.oneIn(3);

    const closeSocket = (): void => void (this.#isSocketClosed = true);
    this.connection = new ClientConnection({
      id,
      listenerName: 'CLIENTS',
      securityProtocol: 0,
      security: this.#usesSasl
        ? { tls: undefined, sasl: SASL, createSaslSession: (options) => new SaslSession({ ...options, sasl: SASL }) }
        : undefined,
      connection: {
        localHost: '127.0.0.1',
        localPort: 9092,
        remoteHost: '127.0.0.1',
        remotePort: id,
        start: (events) => (this.#events = events),
        write: (chunks) => this.#receiveResponses(bytesOf(chunks)),
        pause: () => (this.#isPaused = true),
        resume: () => (this.#isPaused = false),
        whenQuiet: (onQuiet) => (this.#onQuiet = onQuiet),
        end: closeSocket,
        destroy: closeSocket,
      },
      dispatch: (header, _connection, isDuringShutdown) => this.#handle(header, isDuringShutdown === true),
      apis: undefined,
      maxRequestBytes: 100_000,
      memory,
      log: SILENT_LOG,
      closedConnectionLogger: new ClosedConnectionLogger(SILENT_LOG, clock),
      interceptor: undefined,
      clock,
      onSlowClient: ignore,
      quotas,
    });
    this.connection.start();

    this.model.isLoggingIn = this.#usesSasl;
    this.logIn();
  }

  #note(event: string): void {
    this.#run.trace.push(`${this.#name}: ${event}`);
  }

  #demand(condition: boolean, violation: string): void {
    this.#run.demand(condition, `${this.#name} ${violation}`);
  }

  get #canClientRead(): boolean {
    return this.model.client === 'connected' || this.model.client === 'halfClosed';
  }

  #handle(header: ParsedRequestHeader, isDuringShutdown: boolean): ResponseChunks | Promise<ResponseChunks> {
    const { model } = this;
    const { random, surroundings } = this.#run;
    const request = model.requests[header.correlationId] as ModelRequest;
    this.#note(`starts ${request.id}`);

    const reason = findReasonNotToStart(model, request, surroundings);
    this.#demand(reason === undefined, `started ${request.id}, although ${reason}`);
    this.#demand(!this.connection.closed, `started ${request.id} after it closed`);

    request.state = 'running';
    request.isLogin = this.connection.authentication !== undefined;
    model.isLoggingIn = request.isLogin;
    this.#demand(request.isLogin || isDuringShutdown === isLate(model, request), `erred about the arrival of ${request.id}`);

    if (random.oneIn(3)) return this.#buildResponse(request, header);
    if (isProduce(request) && !random.oneIn(4)) this.#append(request);

    return new Promise((resolve, reject) => {
      this.#handlers.set(request, (isFailure) => {
        if (!isFailure) return resolve(this.#buildResponse(request, header));
        request.state = 'failed';
        reject(new ProtocolViolation('it is bad'));
      });
    });
  }

  #append(request: ModelRequest): void {
    const isIdempotent = this.#run.random.oneIn(100);
    if (isIdempotent) this.model.maxOverlap = 5;

    request.state = 'appended';
    this.connection.startNextProduce(isIdempotent);
  }

  #buildResponse(request: ModelRequest, { servedApi, apiVersion, correlationId }: ParsedRequestHeader): ResponseChunks {
    const { model, connection } = this;
    const { clock, random, quotas } = this.#run;
    request.state = 'finished';

    const services = { clock, apiVersion } as never;
    if (request.kind === 'handshake') connection.authentication?.handshake({ mechanism: 'PLAIN' }, services);
    if (request.kind === 'token' && request.isLogin) {
      void connection.authentication?.authenticate({ authBytes: NO_TOKEN }, services);
      model.sessionEndMs = clock.monotonic() + SESSION_MS;
      model.isLoggingIn = false;
    }

    if (quotas.hasAnyQuota && !request.isLogin && random.oneIn(3)) {
      const throttleTimeMs = random.between(1, 800);
      this.#note(`is throttled for ${throttleTimeMs} ms`);
      model.mutedUntilMs = Math.max(model.mutedUntilMs, clock.monotonic() + throttleTimeMs);
      connection.mute(throttleTimeMs);
    }

    if (!this.#canClientRead && listDueResponses(model).length > 0) model.client = 'unreachable';
    if (request.kind === 'produceWithoutAcks') return undefined;

    const body = {
      errorCode: 0,
      errorMessage: null,
      responses: [],
      brokers: [],
      topics: [],
      mechanisms: [],
      authBytes: NO_TOKEN,
    };
    return encodeResponseFrame(servedApi.api, apiVersion, correlationId, body);
  }

  #receiveResponses(bytes: Buffer): boolean {
    const { model } = this;
    this.#demand(this.#canClientRead && !this.#isSocketClosed, 'wrote to a closed socket');

    for (const id of correlationIdsIn(bytes)) {
      this.#note(`answers ${id}`);
      const [due] = listDueResponses(model);
      this.#demand(id === due?.id, `answered ${id} instead of ${due?.id}`);
      if (due !== undefined) due.isResponseWritten = true;
    }

    model.isSlow ||= this.#run.random.oneIn(8);
    return !model.isSlow;
  }

  #send(kind: Kind, padding = 0): void {
    const { requests, client } = this.model;
    if (client !== 'connected') return;

    const id = requests.length;
    const frame = FRAMES[kind](id, padding);
    const start = requests.at(-1)?.end ?? 0;
    requests.push({ id, kind, start, end: start + frame.length, state: 'sent', isLogin: false, isResponseWritten: false });
    this.#bytesInTransit = Buffer.concat([this.#bytesInTransit, frame]);
    this.#note(`sends ${id}, ${kind}, ${frame.length} bytes`);
  }

  logIn(): void {
    if (!this.#usesSasl) return;
    this.#send('handshake');
    this.#send('token');
  }

  sendRequests(): void {
    const { random } = this.#run;
    const isBurst = random.oneIn(20);
    const kinds = ['produce', 'produce', 'produceWithoutAcks', 'heartbeat', 'metadata', 'fetch'] as const;

    for (let count = isBurst ? 70 : random.between(1, 4); count > 0; count--) {
      if (isBurst) this.#send('produce');
      else if (random.oneIn(60)) this.#send('unreadable');
      else this.#send(random.pick(kinds), random.oneIn(5) ? random.below(60_000) : 0);
    }
    this.deliverBytes();
  }

  deliverBytes(): void {
    const { random } = this.#run;
    if (this.#isPaused || this.#isSocketClosed || this.model.client !== 'connected') return;

    const chunk = this.#bytesInTransit.subarray(0, random.oneIn(4) ? random.between(1, 40) : MAX_CHUNK_BYTES);
    if (chunk.length === 0) return;

    this.#bytesInTransit = this.#bytesInTransit.subarray(chunk.length);
    this.model.arrivedBytes += chunk.length;
    this.#note(`receives ${chunk.length} bytes`);
    this.#events.data(chunk);
  }

  advanceHandler(): void {
    const { random } = this.#run;
    if (this.#handlers.size === 0) return;

    const [request, finish] = random.pick([...this.#handlers]);
    if (isProduce(request) && request.state === 'running' && random.oneIn(2)) {
      this.#note(`has appended ${request.id}`);
      return this.#append(request);
    }

    const isFailure = !request.isLogin && random.oneIn(25);
    this.#note(`${isFailure ? 'fails' : 'finishes'} ${request.id}`);
    this.#handlers.delete(request);
    finish(isFailure);
  }

  readResponses(): void {
    if (!this.model.isSlow) return;
    this.#note('drains');
    this.model.isSlow = false;
    this.#events.drain();
  }

  withholdRequest(): void {
    if (this.#handlers.size === 0) return;
    this.#note('withholds a request');
    this.model.isWithheld = true;
    this.connection.closeWhenClientLeaves();
  }

  halfClose(): void {
    if (this.model.client !== 'connected' || this.#isPaused) return;
    this.#note('is half closed');
    this.model.client = 'halfClosed';
    this.#events.ended?.();
  }

  /** After a half-close, only a failed write shows that the client has gone. */
  reset(): void {
    const { model } = this;
    if (!this.#canClientRead) return;

    this.#note('is reset');
    model.client = model.client === 'halfClosed' || model.isSlow ? 'unreachable' : 'reset';
    model.isSlow = false;
    this.#isSocketClosed = true;
    this.#events.closed();
  }

  stop(): void {
    const { model, connection } = this;
    if (model.stop !== undefined || connection.closed) return;

    const isIdle = listUnanswered(model).every(({ isLogin }) => isLogin);
    const isQuiet = isIdle && this.#run.clock.monotonic() - connection.lastActiveMs > SILENCE_MS;
    const stop = { arrivedBytes: model.arrivedBytes, isQuiet, isDrained: false, isTimedOut: false };

    this.#note('stops');
    model.stop = stop;
    connection.stop(() => {
      const isAnswered = listUnanswered(model).every(({ isLogin }) => isLogin);
      this.#demand(connection.closed || isAnswered, 'let the broker stop before its requests were answered');
      stop.isDrained = true;
    });
  }

  becomeQuiet(): void {
    if (this.model.stop === undefined || this.#onQuiet === undefined) return;
    this.#note('is quiet');
    this.model.stop.isQuiet = true;
    this.#onQuiet();
  }

  timeOutStop(): void {
    const { model } = this;
    if (model.stop?.isDrained !== false) return;

    this.#note('times out');
    model.stop.isTimedOut = true;
    // They are answered with REQUEST_TIMED_OUT.
    for (const request of model.requests) if (request.state === 'appended') request.state = 'finished';
    this.#handlers.clear();
    this.connection.timeOutShutdown();
  }

  /** The least and the most memory that the connection may hold. */
  get memoryBounds(): { leastBytes: number; mostBytes: number } {
    const sizeOf = (request?: ModelRequest): number => (request === undefined ? 0 : request.end - request.start - 4);
    if (this.connection.closed) return { leastBytes: 0, mostBytes: 0 };

    const leastBytes = listUnanswered(this.model).reduce((sum, request) => sum + (request.isLogin ? 0 : sizeOf(request)), 0);
    return { leastBytes, mostBytes: leastBytes + sizeOf(this.model.requests.find(({ state }) => state === 'sent')) };
  }

  /** Runs when the connection has nothing more to do. `before` is how things were before the last event. */
  check(before: Surroundings): void {
    const { model } = this;
    const { surroundings, reached } = this.#run;
    const reasonToBeClosed = findReasonToBeClosed(model, surroundings);

    const [due] = listDueResponses(model);
    this.#demand(due === undefined || !this.#canClientRead, `did not answer ${due?.id}`);

    if (this.connection.closed) {
      const isMemoryFull = before.isMemoryFull || surroundings.isMemoryFull;
      this.#demand(mayBeClosed(model, { ...surroundings, isMemoryFull }), 'closed without a reason');
      this.#demand(this.#isSocketClosed, 'left its socket open');
      this.#demand(model.stop?.isDrained !== false, 'keeps the broker from stopping');
      if (reasonToBeClosed !== undefined) reached.add(reasonToBeClosed);
      return;
    }
    this.#demand(reasonToBeClosed === undefined, `is open, although ${reasonToBeClosed}`);

    // A connection that could not read ahead tries again only after its next response.
    const isBusy = listUnanswered(model).length > 0;
    const lacksMemory = isBusy ? Number.isFinite(this.#run.limitBytes) : surroundings.isMemoryFull;

    const [next] = listWaiting(model);
    if (next !== undefined) {
      const reasonToWait = findReasonNotToStart(model, next, surroundings) ?? (lacksMemory && 'no memory is free');
      this.#demand(reasonToWait !== false, `did not start ${next.id}`);
      reached.add(String(reasonToWait));
      this.#demand(model.arrivedBytes - next.end <= READ_AHEAD_BYTES + MAX_CHUNK_BYTES, 'read too far ahead');
    } else if (findReasonNotToRead(model, surroundings) === undefined && !lacksMemory) {
      this.#demand(!this.#isPaused || model.client !== 'connected', 'does not read the rest of a request');
    }
  }
}

type RandomEvent = readonly [weight: number, happen: (client: Client, run: Run, clients: readonly Client[]) => void];

const EVENTS: readonly RandomEvent[] = [
  [20, (client) => client.sendRequests()],
  [25, (client) => client.deliverBytes()],
  [60, (client) => client.advanceHandler()],
  [10, (client) => client.readResponses()],
  [10, (_, { clock, random }) => clock.advanceNow(random.below(1000))],
  [4, (client) => client.logIn()],
  [4, (client) => client.becomeQuiet()],
  [2, (client) => client.halfClose()],
  [2, (client) => client.reset()],
  [1, (client) => client.withholdRequest()],
  [1, (client) => client.timeOutStop()],
  [1, (_, __, clients) => clients.forEach((client) => client.stop())],
];
const WEIGHTED_EVENTS = EVENTS.flatMap(([weight, happen]) => Array.from({ length: weight }, () => happen));

async function runSeed(seed: number, reached: Set<string>): Promise<void> {
  const run = new Run(seed, reached);
  const { random, memory } = run;
  let clients = Array.from({ length: random.between(1, 3) }, (_, index) => new Client(run, index + 1));

  for (let step = 0; step < STEP_COUNT && clients.length > 0; step++) {
    const before = run.surroundings;
    random.pick(WEIGHTED_EVENTS)(random.pick(clients), run, clients);
    do await new Promise(setImmediate);
    while (run.clock.waitingCount > 0);

    for (const client of clients) client.check(before);
    clients = clients.filter(({ connection }) => !connection.closed);

    const leastBytes = clients.reduce((sum, { memoryBounds }) => sum + memoryBounds.leastBytes, 0);
    const mostBytes = clients.reduce((sum, { memoryBounds }) => sum + memoryBounds.mostBytes, 0);
    run.demand(
      memory.heldBytes >= leastBytes && memory.heldBytes <= mostBytes,
      `the connections hold ${memory.heldBytes} bytes, instead of ${leastBytes} to ${mostBytes}`,
    );

    const idleClients = clients.filter(({ model }) => listUnanswered(model).every(({ isLogin }) => isLogin));
    const mostArrivingBytes = idleClients.reduce((sum, { memoryBounds }) => sum + memoryBounds.mostBytes, 0);
    run.demand(memory.arrivingBytes <= mostArrivingBytes, 'a connection that waits for a response keeps others out');

    if (run.violations.length > 0) expect.fail(`SEED=${seed}: ${run.violations[0]}\n${run.trace.slice(-30).join('\n')}`);
  }
}

describe('Connections with random events', () => {
  it(`keep the rules of their model (SEED=${SEED})`, async () => {
    const reached = new Set<string>();
    for (let seed = SEED; seed < SEED + SEED_COUNT; seed++) await runSeed(seed, reached);

    expect([...reached]).to.include.members([
      'no memory is free',
      'it is throttled',
      'its client does not read',
      'its session has expired',
      'the previous one has not appended',
      'its client is halfClosed',
      'its client is unreachable',
      'its client is quiet during a stop',
      'a request has failed',
    ]);
  });
});
