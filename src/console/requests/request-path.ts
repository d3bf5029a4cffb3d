/**
 * Builds the API path for the details of a recorded Kafka request. In a cluster, the path names the
 * broker that served the request.
 */
import { encodeApiPath } from '../control-client.ts';
import { useClusterIdentity } from '../identity.ts';

/**
 * The key is a node id and a request id, such as `1-17`. Returns undefined until the page knows
 * whether it shows a cluster.
 */
export function useRequestDetailsApiPath(requestKey: string | undefined): string | undefined {
  const { value: identity } = useClusterIdentity();
  if (requestKey === undefined || identity === undefined) return undefined;

  const [broker = '', id = ''] = requestKey.split('-');
  return identity.isCluster
    ? encodeApiPath`requests/watch/${id}?broker=${broker}`
    : encodeApiPath`requests/watch/${id}`;
}
