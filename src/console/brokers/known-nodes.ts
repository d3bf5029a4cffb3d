/** Combines what Kafka's protocol tells about the nodes with what Blumfeld knows about the controllers that it has started. */
import type { ControllerList } from '../../control/operations/brokers.ts';
import type { ClusterState } from '../../control/operations/cluster.ts';

export type ClusterNode = ClusterState['nodes'][number];

/** Only an active controller names the voters. Without one, the nodes keep the roles that they had in `earlier`. */
export function knownNodes(
  { nodes, voters }: ClusterState,
  earlier: readonly ClusterNode[],
  controllers: ControllerList['controllers'],
): readonly ClusterNode[] {
  const known = new Map(nodes.map((node) => [node.nodeId, node]));
  const hasControllers = voters.length > 0 || nodes.some(({ roles }) => roles.includes('controller'));
  for (const former of hasControllers ? [] : earlier.filter(({ roles }) => roles.includes('controller')))
    known.set(former.nodeId, { ...(known.get(former.nodeId) ?? { ...former, state: 'unknown' }), roles: former.roles });
  for (const { nodeId, address, isRunning } of controllers) {
    // A suspended process runs, but its leader knows that it is silent.
    const state = isRunning && known.get(nodeId)?.state !== 'down' ? 'running' : 'down';
    known.set(nodeId, { nodeId, roles: ['controller'], state, address, rack: null, leaders: 0, replicas: 0 });
  }
  return [...known.values()].sort((a, b) => a.nodeId - b.nodeId);
}
