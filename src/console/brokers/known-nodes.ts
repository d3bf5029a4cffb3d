/**
 * Combines what Kafka's protocol tells about the nodes with what Blumfeld knows about the
 * controllers that it has started.
 */
import type { ControllerList } from '../../control/operations/brokers.ts';
import type { ClusterState } from '../../control/operations/cluster.ts';

export type ClusterNode = ClusterState['nodes'][number];

/**
 * Returns the nodes sorted by id. `controllers` are the controller processes that Blumfeld has
 * started. The cluster's state tells which nodes are controllers only while one is active;
 * otherwise the controllers of `previousNodes` are kept.
 */
export function mergeKnownNodes(
  { nodes, voters }: ClusterState,
  previousNodes: readonly ClusterNode[],
  controllers: ControllerList['controllers'],
): readonly ClusterNode[] {
  const nodesById = new Map(nodes.map((node) => [node.nodeId, node]));

  const hasControllers =
    voters.length > 0 || nodes.some(({ roles }) => roles.includes('controller'));
  if (!hasControllers) {
    const previousControllers = previousNodes.filter(({ roles }) => roles.includes('controller'));
    for (const previousController of previousControllers) {
      const { nodeId, roles } = previousController;
      const node: ClusterNode = nodesById.get(nodeId) ?? {
        ...previousController,
        state: 'unknown',
      };
      nodesById.set(nodeId, { ...node, roles });
    }
  }

  for (const { nodeId, address, isRunning } of controllers) {
    // `isRunning` is also true for a suspended process. The quorum's leader reports such a node as
    // down, so that report takes precedence.
    const state = isRunning && nodesById.get(nodeId)?.state !== 'down' ? 'running' : 'down';
    nodesById.set(nodeId, {
      nodeId,
      roles: ['controller'],
      state,
      address,
      rack: null,
      leaders: 0,
      replicas: 0,
    });
  }

  return [...nodesById.values()].sort((a, b) => a.nodeId - b.nodeId);
}
