/** Notices when the cached data belongs to a server that has since restarted or been reset. */
import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { unreachableSinceMs } from '../control-client.ts';
import {
  type ClusterIdentity,
  getFirstBootstrapAddress,
  knownCluster,
  type NodeIdentity,
} from '../identity.ts';
import { invalidateServerState, serverEpoch } from '../server-cache.ts';

/** Rises with each reset or restore that the page notices. */
export const resetCount = signal(0);

/** A node that is down keeps its entry, so that its next start is noticed. */
const lastSeenById = new Map<number, NodeIdentity>();

export function useServerWatch(identity: ClusterIdentity | undefined): void {
  const address = getFirstBootstrapAddress(identity);
  useLayoutEffect(() => {
    if (identity !== undefined) knownCluster.value = { id: identity.clusterId, address };
  }, [identity?.clusterId, address]);

  useEffect(() => {
    let hasChanged = false;
    for (const node of identity?.nodes ?? []) {
      const lastSeen = lastSeenById.get(node.nodeId) ?? node;
      lastSeenById.set(node.nodeId, node);

      const hasRestarted = lastSeen.startId !== node.startId;
      const wasReset = !hasRestarted && lastSeen.resetNumber !== node.resetNumber;
      if (wasReset) resetCount.value++;
      hasChanged ||= hasRestarted || wasReset;
    }
    if (!hasChanged) return;

    serverEpoch.value++;
    void invalidateServerState();
  }, [JSON.stringify(identity?.nodes)]);

  const isUnreachable = unreachableSinceMs.value !== undefined;
  const wasUnreachable = useRef(false);
  useEffect(() => {
    if (wasUnreachable.current && !isUnreachable) void invalidateServerState();
    wasUnreachable.current = isUnreachable;
  }, [isUnreachable]);
}
