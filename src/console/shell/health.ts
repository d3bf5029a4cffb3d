/** Says in a few words what is wrong with a cluster. */
import type { ClusterState } from '../../control/operations/cluster.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';

export interface ClusterProblem {
  readonly text: string;
  /** `bad`: something does not work now. `warn`: another failure may break it. */
  readonly level: 'bad' | 'warn';
}

/** Causes come before their effects, because a phone shows only the first problem. */
export function findClusterProblems({
  nodes,
  controllerId,
  leaderless,
  underReplicated,
}: ClusterState): readonly ClusterProblem[] {
  const describeMissingNodes = (role: 'broker' | 'controller'): string | false => {
    const nodesWithRole = nodes.filter(({ roles }) => roles.includes(role));
    const runningNodes = nodesWithRole.filter(
      ({ state }) => state === 'running' || state === 'unknown',
    );
    // A node with both roles is reported once.
    const shouldReport =
      role === 'broker' ||
      nodesWithRole.some((node) => !runningNodes.includes(node) && node.roles.length === 1);
    return (
      shouldReport &&
      runningNodes.length < nodesWithRole.length &&
      `${runningNodes.length} of ${formatCountWithNoun(nodesWithRole.length, role)}`
    );
  };
  const problems = [
    [nodes.length === 0 && 'not running', 'bad'],
    [controllerId === -1 && 'no active controller', 'bad'],
    [describeMissingNodes('broker'), 'warn'],
    [describeMissingNodes('controller'), 'warn'],
    [leaderless > 0 && `${formatCountWithNoun(leaderless, 'partition')} without a leader`, 'bad'],
    [underReplicated > 0 && `${formatNumber(underReplicated)} under-replicated`, 'warn'],
  ] as const;
  return problems.flatMap(([text, level]) => (text === false ? [] : [{ text, level }]));
}
