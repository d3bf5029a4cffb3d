/**
 * Applies the faults in the order in which they were set, until one of them answers or drops the request.
 *
 * The same code serves all APIs: `protocol/generator/places.ts` finds in the schemas which fields of a request name a topic, a
 * partition or a group, and which fields of the response contain its error. Requests wait while the first fault loads this file.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, Dispatch, MutableConnection } from '../../api/dispatching.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { requestOf, type Struct } from '../decoding.ts';
import { noteErrorSource, notesOn } from '../requests/request-notes.ts';
import { replacementIn } from '../snapshots/replacing.ts';
import { answerWithError, pretend } from './error-answers.ts';
import type { ActiveFault, FaultScope } from './fault.ts';
import { fetchedBy, isOfBroker } from './fetches.ts';
import { isOfClient } from './pattern.ts';
import { isPossible } from './possible.ts';
import { asksForAll, type Call, isWithin, type Part, sift } from './parts.ts';

export interface FaultSource {
  readonly all: ReadonlySet<ActiveFault>;
  /** Removes the layer if this was the last hit of the last fault. */
  onHit(): void;
}

type Go = Call['go'];

/** Maximum number of hits to keep. Older hits are dropped. */
const MOST_HITS = 10_000;

export class FaultyDispatch {
  readonly #services: BrokerServices;
  readonly #source: FaultSource;

  constructor(services: BrokerServices, source: FaultSource) {
    this.#services = services;
    this.#source = source;
  }

  dispatch(
    next: Dispatch,
    head: ParsedRequestHeader,
    connection: MutableConnection,
    isLate?: boolean,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { servedApi, apiVersion } = head;
    const go: Go = (changed) => next(changed, connection, isLate);
    if (apiVersion < servedApi.minVersion || apiVersion > servedApi.maxVersion) return go(head);
    const faults = [...this.#source.all].filter(({ name }) => name === servedApi.name);
    return this.#pass(faults, head, connection, go);
  }

  #pass(
    [fault, ...others]: readonly ActiveFault[],
    head: ParsedRequestHeader,
    connection: MutableConnection,
    next: Go,
  ): ResponseChunks | Promise<ResponseChunks> {
    if (fault === undefined) return next(head);
    const go: Go = (changed) => this.#pass(others, changed, connection, next);
    if (fault.isOver || !isFor(fault, head)) return go(head);
    const request = requestOf(head);
    if (fault.scope.clientId === undefined && isOfBroker(head, request)) return go(head);
    if (fault.effect.kind === 'error' && !isPossible(fault.effect.code, request, head.servedApi.name)) return go(head);
    const hit = this.#partsOf(request, head, fault.scope);
    if (hit.length === 0 || fault.matches?.(head) === false || !isHit(fault)) return go(head);
    const notes = notesOn(connection, head);
    notes.faults = [...(notes.faults ?? []), fault];
    this.#note(fault, head, hit);
    this.#source.onHit();
    return this.#act(fault, { head, request, hit, go }, connection);
  }

  #partsOf(request: Struct, head: ParsedRequestHeader, scope: FaultScope): readonly Part[] {
    const { name } = head.servedApi;
    const asked = name === 'fetch' ? fetchedBy(request, this.#services) : request;
    const isForAll = asksForAll(asked);
    const ofGroup = { ...scope, topic: undefined, partition: undefined };
    const parts: Part[] = [];
    const at = { version: head.apiVersion, names: this.#services.image };
    sift(asked, PLACES[name].request, at, (part) => {
      if (isWithin(scope, part) || (isForAll && isWithin(ofGroup, part))) parts.push(part);
      return true;
    });
    return parts;
  }

  #note(
    { api, hits, listeners }: ActiveFault,
    { clientId, apiVersion, correlationId }: ParsedRequestHeader,
    hit: readonly Part[],
  ): void {
    const { clock, nodeId } = this.#services;
    const partitions = hit.flatMap(({ topic, partition }) => (topic === undefined ? [] : [{ topic, partition }]));
    const [first] = partitions;
    const { topic, partition } = first ?? {};
    const noted = { timeMs: clock.now(), nodeId, clientId, api, apiVersion, correlationId, topic, partition, partitions };
    hits.push(noted);
    if (hits.length > MOST_HITS) hits.shift();
    for (const run of listeners) run(noted);
  }

  #act(fault: ActiveFault, call: Call, connection: MutableConnection): ResponseChunks | Promise<ResponseChunks> {
    const { isAfter, effect } = fault;
    const { head } = call;
    const go = (): ResponseChunks | Promise<ResponseChunks> => call.go(head);
    if (effect.kind === 'error') {
      noteErrorSource(connection, head, 'fault');
      return answerWithError(call, fault, effect.code, this.#services);
    }
    if (effect.kind === 'pretend') return pretend(call, this.#services);
    if (effect.kind === 'delay' || effect.kind === 'hold') {
      if (!isAfter) return this.#heldBack(fault, head, connection, go);
      connection.withholdResponse?.(head.correlationId);
      return Promise.resolve(go()).then(
        (answer) => new Promise((resolve) => this.#wait(fault, connection, () => resolve(answer))),
      );
    }
    const drop = (): Promise<ResponseChunks> => {
      if ((effect.kind satisfies 'disconnect' | 'silence') === 'disconnect') connection.destroy();
      else connection.closeWhenClientLeaves?.();
      return unanswered();
    };
    connection.withholdResponse?.(head.correlationId);
    if (isAfter) return Promise.resolve(go()).then(drop);
    // Only this request is lost.
    connection.startNextProduce?.();
    return drop();
  }

  #heldBack(
    fault: ActiveFault,
    head: ParsedRequestHeader,
    connection: MutableConnection,
    go: () => ResponseChunks | Promise<ResponseChunks>,
  ): Promise<ResponseChunks> {
    const keepOpen = connection.closeWhenClientLeaves?.();
    const start = async (): Promise<ResponseChunks> => {
      keepOpen?.();
      // The request arrived before a reset or restore could hold it. Followers have to go on meanwhile.
      const replacement = replacementIn(this.#services);
      return replacement === undefined || isOfBroker(head, requestOf(head)) ? go() : replacement.then(go);
    };
    return new Promise((resolve) => this.#wait(fault, connection, () => resolve(start())));
  }

  /** Calls `run` after the delay, or when the fault releases the request, unless the connection closes first. */
  #wait({ effect, heldRequests }: ActiveFault, connection: MutableConnection, run: () => void): void {
    const end = (): void => {
      heldRequests.delete(request);
      timer?.cancel();
    };
    const release = (): void => {
      forget();
      run();
      end();
    };
    const request = { release, drop: () => connection.destroy() };
    heldRequests.add(request);
    const timer = effect.kind === 'delay' ? this.#services.clock.after(effect.ms, release) : undefined;
    const forget = connection.onClosed(end);
  }
}

function isFor({ scope, effect }: ActiveFault, head: ParsedRequestHeader): boolean {
  if (effect.kind === 'error' && head.apiVersion < effect.fromVersion) return false;
  return isOfClient(scope, head.clientId) && (scope.apiVersion ?? head.apiVersion) === head.apiVersion;
}

/** Counts the request, and returns whether the fault hits it. */
function isHit(fault: ActiveFault): boolean {
  const { first, last, probability, seed } = fault.frequency;
  do fault.calls++;
  while (fault.calls <= last && fault.count?.take(fault.calls) === false);
  const { calls: call } = fault;
  return call >= first && call <= last && (probability === 1 || chance(seed, call) < probability);
}

/** The nth random number of a seed, uniform between 0 and 1 (the mixing function of SplitMix32). */
function chance(seed: number, n: number): number {
  let bits = (seed + Math.imul(n, 0x9e3779b9)) | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x21f0aaad);
  bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
  return ((bits ^ (bits >>> 15)) >>> 0) / 2 ** 32;
}

/** Never resolves. The connection drops the request when it closes. */
const unanswered = (): Promise<ResponseChunks> => new Promise(() => undefined);
