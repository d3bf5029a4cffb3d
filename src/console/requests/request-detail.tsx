/** Shows a decoded request and its response. */
import type { JSX } from 'preact';
import { useRequestDetailsApiPath } from './request-path.ts';
import { DetailPanel } from '../parts/detail.tsx';
import { JsonTree } from '../parts/json-tree.tsx';
import type { RequestDetails } from '../../control/operations/requests.ts';
import { INJECTED_ERROR_REMEDY } from '../../inspect/explain/error-origins.ts';
import { getErrorAdvice } from '../../inspect/explain/errors.ts';
import { usePolledResource } from '../polled-resource.ts';
import { describeError, hasRequestFailed } from './request-log.ts';

/** Loads the request only once, because a completed request does not change. */
const NO_POLLING_INTERVAL_MS = 2 ** 31 - 1;

export function RequestDetail({ id }: { readonly id: string }): JSX.Element {
  const { value: details, error } = usePolledResource<RequestDetails>(
    useRequestDetailsApiPath(id),
    NO_POLLING_INTERVAL_MS,
  );
  const isUnreadable = details?.reason !== undefined && details.request === null;
  const advice = isUnreadable ? undefined : details && findAdvice(details);

  return (
    <DetailPanel
      label="Request"
      title={
        <>
          {details === undefined ? 'Request' : `${details.api} v${details.apiVersion}`}
          {details !== undefined && <small>correlation id {details.correlationId}</small>}
        </>
      }
      error={error}
    >
      {details !== undefined && (
        <div class="detail-body prose">
          {details.race !== undefined && (
            <p>
              <span class="warn">Worst case</span> {details.race}
            </p>
          )}
          {details.reason !== undefined && (
            <p class="bad">
              <bdi>{details.reason}</bdi>
            </p>
          )}
          {isUnreadable && <p>The broker has closed the connection without a response.</p>}
          {advice !== undefined && details.race === undefined && (
            <p>
              <span class={hasRequestFailed(details) ? 'bad' : undefined}>{details.error}</span>{' '}
              {advice.cause}. {advice.remedy}.
            </p>
          )}
          {details.cutOffBy !== undefined && (
            <p class="bad">No response: {describeError(details)}.</p>
          )}
          {details.error !== undefined &&
            hasRequestFailed(details) &&
            !isUnreadable &&
            details.responseBytes === 0 && (
              <p>With acks=0, the producer gets no error: the broker only closes the connection.</p>
            )}
          <h3>Request</h3>
          <JsonTree value={withTopicNames(details.request, details.topicNameById)} />
          <h3>Response</h3>
          <JsonTree value={withTopicNames(details.response, details.topicNameById)} />
        </div>
      )}
    </DetailPanel>
  );
}

function findAdvice({ error = 'NONE', isInjected }: RequestDetails) {
  if (error === 'NONE' || isInjected !== true) return getErrorAdvice(error);
  return {
    cause: 'A fault has injected an error into this response',
    remedy: INJECTED_ERROR_REMEDY,
  };
}

/** Writes the name beside each topic id, because current clients send only the id. */
function withTopicNames(value: unknown, topicNameById: RequestDetails['topicNameById']): unknown {
  if (typeof value === 'string' && Object.hasOwn(topicNameById, value)) {
    return `${value} (${topicNameById[value]})`;
  }
  if (Array.isArray(value)) return value.map((item) => withTopicNames(item, topicNameById));
  if (typeof value !== 'object' || value === null) return value;

  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, withTopicNames(member, topicNameById)]),
  );
}
