/** Shows advice on the settings of a client. */
import type { JSX } from 'preact';
import type { RequestDetails, RequestSummary } from '../../control/operations/requests.ts';
import { usePolledResource } from '../polled-resource.ts';
import { buildClientAdvice } from './advice.ts';
import { toRequestKey } from './request-log.ts';
import { useRequestDetailsApiPath } from './request-path.ts';

const NO_POLLING_INTERVAL_MS = 2 ** 31 - 1;

export function AdviceList({
  requests,
}: {
  readonly requests: readonly RequestSummary[];
}): JSX.Element | null {
  // Load the details of one Produce request to read its `acks`. One is enough, because a running
  // client rarely changes its settings. Take the oldest in the list, so that the choice rarely
  // changes when new requests arrive.
  const produceRequest = requests.findLast(({ api }) => api === 'Produce');
  const requestKey = produceRequest === undefined ? undefined : toRequestKey(produceRequest);
  const requestPath = useRequestDetailsApiPath(requestKey);
  const { value: produceDetails } = usePolledResource<RequestDetails>(
    requestPath,
    NO_POLLING_INTERVAL_MS,
  );

  const advice = buildClientAdvice(requests, produceDetails);
  if (advice.length === 0) return null;

  return (
    <section class="why" aria-label="Advice for production">
      {advice.map((adviceText) => (
        <div key={adviceText}>{adviceText}</div>
      ))}
    </section>
  );
}
