/** Shows a decoded request and its response. */
import type { JSX } from 'preact';
import { useRequestDetailsApiPath } from './request-path.ts';
import { DetailPanel } from '../parts/detail.tsx';
import { JsonTree } from '../parts/json-tree.tsx';
import type { RequestDetails } from '../../control/operations/requests.ts';
import { getErrorAdvice } from '../../inspect/explain/errors.ts';
import { usePolledResource } from '../polled-resource.ts';

/** Loads the request only once, because a completed request does not change. */
const NO_POLLING_INTERVAL_MS = 2 ** 31 - 1;

export function RequestDetail({ id }: { readonly id: string }): JSX.Element {
  const { value: details, error } = usePolledResource<RequestDetails>(
    useRequestDetailsApiPath(id),
    NO_POLLING_INTERVAL_MS,
  );
  const advice = getErrorAdvice(details?.error ?? '');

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
          {advice !== undefined && details.race === undefined && (
            <p>
              <span class="bad">{details.error}</span> {advice.cause}. {advice.remedy}.
            </p>
          )}
          <h3>Request</h3>
          <JsonTree value={details.request} />
          <h3>Response</h3>
          <JsonTree value={details.response} />
        </div>
      )}
    </DetailPanel>
  );
}
