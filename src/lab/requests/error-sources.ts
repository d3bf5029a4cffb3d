/** Tells the recorder which requests fail because of what a test did to the broker. */
import type { MutableConnection } from '../../api/dispatching.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { RequestHead } from '../../wire/header.ts';
import type { RecordedRequest } from './recorded-request.ts';

type ErrorSource = 'fault' | 'clear';

/** A broker that records no requests never takes the notes. */
const MOST_NOTES = 100;

/** By correlation id, because layers replace the head of a request. */
const notes = new WeakMap<MutableConnection, Map<number, ErrorSource>>();
const sources = new WeakMap<RecordedRequest, ErrorSource>();

/** A fault takes precedence, whichever layer sees the request first. */
export function noteErrorSource(connection: MutableConnection, { correlationId }: RequestHead, source: ErrorSource): void {
  const own = getOrAdd(notes, connection, () => new Map());
  if (own.get(correlationId) !== 'fault') own.set(correlationId, source);
  const [oldest = correlationId] = own.keys();
  if (own.size > MOST_NOTES) own.delete(oldest);
}

/** Call this function when the request is answered. */
export function keepErrorSource(connection: MutableConnection, request: RecordedRequest): void {
  const own = notes.get(connection);
  const source = own?.get(request.correlationId);
  own?.delete(request.correlationId);
  if (source !== undefined) sources.set(request, source);
}

export const errorSourceOf = (request: RecordedRequest): ErrorSource | undefined => sources.get(request);
