/** Says in a few words what is wrong with a cluster. */
import type { ClusterState } from '../../control/operations/cluster.ts';
import { count, counted } from '../formatting.ts';

export interface Problem {
  readonly text: string;
  /** `bad`: something does not work now. `warn`: another failure may break it. */
  readonly level: 'bad' | 'warn';
}

/** Causes come before their effects, because a phone shows only the first problem. */
export function problemsOf({ nodes, controllerId, leaderless, underReplicated }: ClusterState): readonly Problem[] {
  const running = (role: 'broker' | 'controller'): string | false => {
    const all = nodes.filter(({ roles }) => roles.includes(role));
    const up = all.filter(({ state }) => state === 'running' || state === 'unknown');
    // A node with both roles is reported once.
    const isNews = role === 'broker' || all.some((node) => !up.includes(node) && node.roles.length === 1);
    return isNews && up.length < all.length && `${up.length} of ${counted(all.length, role)}`;
  };
  const problems = [
    [nodes.length === 0 && 'not running', 'bad'],
    [controllerId === -1 && 'no active controller', 'bad'],
    [running('broker'), 'warn'],
    [running('controller'), 'warn'],
    [leaderless > 0 && `${counted(leaderless, 'partition')} without a leader`, 'bad'],
    [underReplicated > 0 && `${count(underReplicated)} under-replicated`, 'warn'],
  ] as const;
  return problems.flatMap(([text, level]) => (text === false ? [] : [{ text, level }]));
}
