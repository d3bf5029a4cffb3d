/** Shows advice on the settings of a client. */
import type { JSX } from 'preact';
import type { RequestDetails, SeenRequest } from '../../control/operations/requests.ts';
import { useWatched } from '../watching.ts';
import { adviceFor } from './advice.ts';
import { requestOf } from './request-log.ts';
import { useRequestPath } from './request-path.ts';

const NEVER_MS = 2 ** 31 - 1;

export function AdviceList({ requests }: { readonly requests: readonly SeenRequest[] }): JSX.Element | null {
  // Examines one Produce request, because a running client rarely changes its settings. It is the oldest one, so that new
  // requests do not change the choice.
  const produce = requests.findLast(({ api }) => api === 'Produce');
  const { value } = useWatched<RequestDetails>(useRequestPath(produce === undefined ? undefined : requestOf(produce)), NEVER_MS);
  const advice = adviceFor(requests, value);
  if (advice.length === 0) return null;
  return (
    <section class="why" aria-label="Advice for production">
      {advice.map((one) => (
        <div key={one}>{one}</div>
      ))}
    </section>
  );
}
