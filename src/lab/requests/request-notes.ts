/** Annotations that record what a fault, `clear()` or `--worst-case` did to a request. */
import type { MutableConnection } from '../../api/dispatching.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Fault } from '../faults/fault.ts';
import type { ProduceSummary } from '../needs-and-risks/produce-summary.ts';
import type { MessageResource } from '../faults/message-resources.ts';

type ErrorSource = 'fault' | 'clear' | 'race';

export interface RequestAnnotations {
  /** A summary of a Produce request's records, because the records themselves are not kept. */
  produceSummary?: ProduceSummary;
  errorSource?: ErrorSource;
  /** The faults that have hit the request. */
  faults?: readonly Fault[];
  /** The effect of the fault that has kept the request from ever getting a response. */
  cutOffBy?: Fault['effect']['kind'];
  /**
   * Set if the request has met a delay of `--worst-case`: the delay's name, an explanation and a
   * remedy.
   */
  race?: {
    readonly delay: string;
    readonly text: string;
    readonly remedy: string;
    /** The first sentence of `text`. */
    readonly cause?: string;
    /** The part of the request that has met the delay. */
    readonly resource?: MessageResource;
    /** The name of the error that the delay has caused. */
    readonly error?: string | undefined;
    /** Whether the response shows outdated state because of the delay. */
    readonly isStale?: boolean | undefined;
  };
}

/**
 * The annotations of the unanswered requests. They are keyed by correlation id instead of the
 * header, because layers replace the header of a request.
 */
const annotationsByConnection = new WeakMap<MutableConnection, Map<number, RequestAnnotations>>();

/**
 * Returns the annotations of a request, and creates them if necessary. Call
 * `deleteRequestAnnotations` when the request is answered.
 */
export function createRequestAnnotations(
  connection: MutableConnection,
  correlationId: number,
): RequestAnnotations {
  const annotationsByCorrelationId = annotationsByConnection.getOrInsertComputed(
    connection,
    () => new Map(),
  );
  return annotationsByCorrelationId.getOrInsertComputed(correlationId, () => ({}));
}

export function deleteRequestAnnotations(
  connection: MutableConnection,
  correlationId: number,
): void {
  annotationsByConnection.get(connection)?.delete(correlationId);
}

/**
 * Returns the annotations of a request. If `createRequestAnnotations` was not called for it,
 * returns a new object, so that what the caller sets is dropped.
 */
export const getRequestAnnotations = (
  connection: MutableConnection,
  { correlationId }: ParsedRequestHeader,
): RequestAnnotations => annotationsByConnection.get(connection)?.get(correlationId) ?? {};

/**
 * Notes what caused a request's error. 'fault' is never overwritten, whichever layer sees the
 * request first.
 */
export function annotateErrorSource(
  connection: MutableConnection,
  header: ParsedRequestHeader,
  source: ErrorSource,
): void {
  const annotations = getRequestAnnotations(connection, header);
  if (annotations.errorSource !== 'fault') annotations.errorSource = source;
}
