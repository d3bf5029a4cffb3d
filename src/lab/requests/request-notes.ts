/** Tells recorded requests what a test or the worst case did to them. */
import type { MutableConnection } from '../../api/dispatching.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Fault } from '../faults/fault.ts';
import type { ProduceSummary } from '../needs-and-risks/produce-summary.ts';
import type { MessageResource } from '../faults/message-resources.ts';

type ErrorSource = 'fault' | 'clear' | 'race';

export interface RequestAnnotations {
  /** The records of a Produce request are not kept. */
  produceSummary?: ProduceSummary;
  errorSource?: ErrorSource;
  /** The faults that have hit the request. */
  faults?: readonly Fault[];
  /** The name of the deliberate worst-case delay that the request has met, and its explanation. */
  race?: {
    readonly delay: string;
    readonly text: string;
    readonly remedy: string;
    /** The first sentence of the text. */
    readonly cause?: string;
    /** The part of the request that has met the delay. */
    readonly resource?: MessageResource;
    /** The name of the error that the delay has caused. */
    readonly error?: string | undefined;
    /** Whether the response shows a former state. */
    readonly isStale?: boolean | undefined;
  };
}

/**
 * The annotations of the unanswered requests. By correlation id, because layers replace the header
 * of a request.
 */
const annotationsByConnection = new WeakMap<MutableConnection, Map<number, RequestAnnotations>>();

/** Call `deleteRequestAnnotations` when the request is answered. */
export function createRequestAnnotations(
  connection: MutableConnection,
  correlationId: number,
): RequestAnnotations {
  const annotationsByCorrelationId = getOrAdd(annotationsByConnection, connection, () => new Map());
  return getOrAdd(annotationsByCorrelationId, correlationId, () => ({}));
}

export function deleteRequestAnnotations(
  connection: MutableConnection,
  correlationId: number,
): void {
  annotationsByConnection.get(connection)?.delete(correlationId);
}

/** The annotations of a request that is not recorded are dropped. */
export const getRequestAnnotations = (
  connection: MutableConnection,
  { correlationId }: ParsedRequestHeader,
): RequestAnnotations => annotationsByConnection.get(connection)?.get(correlationId) ?? {};

/** A fault takes precedence, whichever layer sees the request first. */
export function annotateErrorSource(
  connection: MutableConnection,
  header: ParsedRequestHeader,
  source: ErrorSource,
): void {
  const annotations = getRequestAnnotations(connection, header);
  if (annotations.errorSource !== 'fault') annotations.errorSource = source;
}
