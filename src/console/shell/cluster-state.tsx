/** The state of the cluster in the header of every page. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { ClusterState } from '../../control/operations/cluster.ts';
import { addressOf } from '../address.ts';
import { unreachableSinceMs } from '../control-client.ts';
import { here } from '../here.ts';
import { isAnyKafka } from '../served-as.ts';
import { useWatched, type Watched } from '../watching.ts';
import { problemsOf } from './health.ts';

/** The header requests the state for the page of the cluster, too, so that both agree. */
export const watchedCluster = signal<Watched<ClusterState> | undefined>(undefined);

export function State(): JSX.Element | null {
  // Each request asks for the metadata of all topics.
  const everyMs = (here.value.path.join() === 'brokers' ? 1000 : 2500) * (isAnyKafka ? 2 : 1);
  const watched = useWatched<ClusterState>('cluster', everyMs);
  const { value, error } = watched;
  useLayoutEffect(() => {
    watchedCluster.value = watched;
  }, [value, error]);
  if (unreachableSinceMs.value !== undefined) return shown('bad', ['unreachable']);
  if (error !== undefined) return shown('dim', ['state unknown'], error.message);
  if (value === undefined) return null;
  const problems = problemsOf(value);
  const worst = problems.some((one) => one.level === 'bad') ? 'bad' : 'warn';
  const level = problems.length === 0 ? 'good' : worst;
  return shown(level, problems.length === 0 ? ['ready'] : problems.map(({ text }) => text), value.controllerProblem);
}

const shown = (level: string, texts: readonly string[], why?: string): JSX.Element => (
  <a class={`state ${level}`} href={addressOf(['brokers'])} title={why} data-page>
    {texts.map((text, index) => (
      <span key={text}>
        {index > 0 && ' · '}
        {text}
      </span>
    ))}
  </a>
);
