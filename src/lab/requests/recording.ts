/** Records requests, and keeps the latest ones. */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { requestOf, type Struct } from '../decoding.ts';
import { fetchedBy, isOfBroker } from '../faults/fetches.ts';
import { sift } from '../faults/parts.ts';
import { RecordedRequest } from './recorded-request.ts';

/** Returns undefined for requests between brokers, and for unsupported versions. */
export function recordedRequest(
  head: ParsedRequestHeader,
  connection: MutableConnection,
  services: BrokerServices,
  newId: () => number,
): RecordedRequest | undefined {
  const { servedApi, apiVersion } = head;
  if (apiVersion < servedApi.minVersion || apiVersion > servedApi.maxVersion || servedApi.name === 'writeTxnMarkers')
    return undefined;
  const request = requestOf(head);
  if (isOfBroker(head, request)) return undefined;
  const { clock, nodeId } = services;
  const topics = topicsOf(request, head, services);
  return new RecordedRequest({ id: newId(), timeMs: clock.now(), nodeId, topics }, head, connection, request);
}

/** Calls `onAnswer` before the client gets the answer. */
export function whenAnswered(
  answer: ResponseChunks | Promise<ResponseChunks>,
  onAnswer: (answer: ResponseChunks) => void,
): ResponseChunks | Promise<ResponseChunks> {
  const report = (one: ResponseChunks): ResponseChunks => {
    onAnswer(one);
    return one;
  };
  return answer instanceof Promise ? answer.then(report) : report(answer);
}

function topicsOf(request: Struct, { servedApi, apiVersion }: ParsedRequestHeader, services: BrokerServices): readonly string[] {
  const topics = new Set<string>();
  const complete = servedApi.name === 'fetch' ? fetchedBy(request, services) : request;
  sift(complete, PLACES[servedApi.name].request, { version: apiVersion, names: services.image }, ({ topic }) => {
    if (topic !== undefined) topics.add(topic);
    return true;
  });
  return [...topics];
}

/** Keeps the latest requests. Limits their number and their memory. */
export class KeptRequests {
  readonly #most: number;
  readonly #mostBytes: number;
  #all: RecordedRequest[] = [];
  #bytes = 0;

  constructor(most: number, mostBytes: number) {
    this.#most = most;
    this.#mostBytes = mostBytes;
  }

  /** The kept requests, newest last. */
  get all(): readonly RecordedRequest[] {
    return this.#all;
  }

  add(one: RecordedRequest): void {
    this.#all.push(one);
    this.grow(one.keptBytes);
  }

  /** Call this function when a kept request takes more memory, because its response was added. */
  grow(bytes: number): void {
    this.#bytes += bytes;
    while (this.#all.length > this.#most || (this.#bytes > this.#mostBytes && this.#all.length > 1))
      this.#bytes -= this.#all.shift()?.keptBytes ?? 0;
  }

  clear(): void {
    this.#all = [];
    this.#bytes = 0;
  }
}
