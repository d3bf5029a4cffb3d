/** Tells recorded requests what a test or the worst case did to them. */
import type { MutableConnection } from '../../api/dispatching.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Fault } from '../faults/fault.ts';

type ErrorSource = 'fault' | 'clear' | 'race';

export interface RequestNotes {
  errorSource?: ErrorSource;
  /** The faults that have hit the request. */
  faults?: readonly Fault[];
  /** The delay that the request has met, and the sentences about it. */
  race?: { readonly delay: string; readonly text: string };
}

/** Those of the unanswered requests. By correlation id, because layers replace the head of a request. */
const notes = new WeakMap<MutableConnection, Map<number, RequestNotes>>();

/** Call `closeNotes` when the request is answered. */
export function openNotes(connection: MutableConnection, correlationId: number): RequestNotes {
  const own = getOrAdd(notes, connection, () => new Map());
  return getOrAdd(own, correlationId, () => ({}));
}

export function closeNotes(connection: MutableConnection, correlationId: number): void {
  notes.get(connection)?.delete(correlationId);
}

/** The notes on a request that is not recorded are dropped. */
export const notesOn = (connection: MutableConnection, { correlationId }: ParsedRequestHeader): RequestNotes =>
  notes.get(connection)?.get(correlationId) ?? {};

/** A fault takes precedence, whichever layer sees the request first. */
export function noteErrorSource(connection: MutableConnection, head: ParsedRequestHeader, source: ErrorSource): void {
  const own = notesOn(connection, head);
  if (own.errorSource !== 'fault') own.errorSource = source;
}
