/** Says in a few words what is wrong with a cluster. */
import type { ClusterState } from '../../control/operations/cluster.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';

export interface ClusterProblem {
  readonly text: string;
  /** `bad`: something does not work now. `warn`: another failure may break it. */
  readonly level: 'bad' | 'warn';
}

/**
 * Lists the cluster's problems. Causes come before their effects, because a phone shows only the
 * first problem.
 */
export function findClusterProblems({
  nodes,
  controllerId,
  leaderless,
  underReplicated,
}: ClusterState): readonly ClusterProblem[] {
  const problems: ClusterProblem[] = [];
  if (nodes.length === 0) problems.push({ text: 'not running', level: 'bad' });
  if (controllerId === -1) problems.push({ text: 'no active controller', level: 'bad' });

  for (const role of ['broker', 'controller'] as const) {
    const text = describeMissingNodes(nodes, role);
    if (text !== undefined) problems.push({ text, level: 'warn' });
  }

  if (leaderless > 0) {
    const text = `${formatCountWithNoun(leaderless, 'partition')} without a leader`;
    problems.push({ text, level: 'bad' });
  }
  if (underReplicated > 0) {
    problems.push({ text: `${formatNumber(underReplicated)} under-replicated`, level: 'warn' });
  }

  return problems;
}

function describeMissingNodes(
  nodes: ClusterState['nodes'],
  role: 'broker' | 'controller',
): string | undefined {
  const nodesWithRole = nodes.filter(({ roles }) => roles.includes(role));
  const missingNodes = nodesWithRole.filter(
    ({ state }) => state !== 'running' && state !== 'unknown',
  );
  if (missingNodes.length === 0) return undefined;

  // Do not report missing controllers if all of them are also brokers, because they are reported as
  // brokers.
  const shouldReport = role === 'broker' || missingNodes.some(({ roles }) => roles.length === 1);
  if (!shouldReport) return undefined;

  const runningCount = nodesWithRole.length - missingNodes.length;
  return `${runningCount} of ${formatCountWithNoun(nodesWithRole.length, role)}`;
}
