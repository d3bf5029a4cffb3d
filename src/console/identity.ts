/** Identifies the broker or cluster that the console shows. */
import { signal } from '@preact/signals';
import type { BrokerIdentity } from '../control/operations/broker.ts';
import type { ExternalClusterIdentity } from '../control/console-operations.ts';
import { usePolledResource, type PolledResource } from './polled-resource.ts';
import { isExternalCluster } from './served-as.ts';

export type NodeIdentity = Pick<BrokerIdentity, 'nodeId' | 'startId' | 'resetNumber'>;

export interface ClusterIdentity
  extends Pick<BrokerIdentity, 'like' | 'hasProfile' | 'worstCase' | 'clockAheadMs'> {
  readonly clusterId: string;
  /** The nodes that respond. An external cluster counts as one, with its id as `startId`. */
  readonly nodes: readonly NodeIdentity[];
  readonly isCluster: boolean;
  readonly bootstrapServers: string;
  /**
   * The console's lists and features, such as `quotas`, that the Kafka version of an external
   * cluster does not support.
   */
  readonly unsupported: readonly string[];
}

/**
 * The response of `GET /api/broker`. For a cluster that Blumfeld has started, it contains the
 * answer of each broker.
 */
export type BrokerIdentityResponse =
  | BrokerIdentity
  | ExternalClusterIdentity
  | { readonly brokers: readonly { readonly broker: number; readonly answer?: BrokerIdentity }[] };

/** The cluster that has last answered at the page's address. It stays during an outage. */
export const knownCluster = signal<{ readonly id: string; readonly address: string } | undefined>(
  undefined,
);

const POLL_INTERVAL_MS = isExternalCluster ? 10_000 : 1000;

/**
 * The address of the first listener, which is the name of a broker or cluster in dialogs. Empty
 * while it is unknown.
 */
export const getFirstBootstrapAddress = (identity: ClusterIdentity | undefined): string =>
  identity?.bootstrapServers.split(',')[0] ?? '';

export function useClusterIdentity(
  intervalMs = POLL_INTERVAL_MS,
): Omit<PolledResource<ClusterIdentity>, 'uncachedValue'> {
  const resource = usePolledResource<BrokerIdentityResponse>('broker', intervalMs, {
    shownIn: isExternalCluster ? 'content' : 'header',
  });
  return {
    ...resource,
    value: resource.value === undefined ? undefined : toClusterIdentity(resource.value),
  };
}

export function toClusterIdentity(response: BrokerIdentityResponse): ClusterIdentity | undefined {
  if ('nodeIds' in response) {
    const nodes = [{ nodeId: -1, startId: response.clusterId, resetNumber: 0 }];
    return { ...response, nodes, isCluster: false };
  }

  const brokerIdentities =
    'brokers' in response
      ? response.brokers.flatMap((brokerResult) => brokerResult.answer ?? [])
      : [response];
  const [firstIdentity] = brokerIdentities;
  if (firstIdentity === undefined) return undefined;

  return {
    ...firstIdentity,
    nodes: brokerIdentities,
    isCluster: 'brokers' in response,
    unsupported: [],
    bootstrapServers: brokerIdentities.map(({ bootstrapServers }) => bootstrapServers).join(','),
  };
}
