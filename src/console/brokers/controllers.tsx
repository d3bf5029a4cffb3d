/** Shows which of a cluster's several controllers is the active one. */
import type { JSX } from 'preact';
import type { ControllerList } from '../../control/operations/brokers.ts';
import { isAnyKafka } from '../served-as.ts';
import { useWatched } from '../watching.ts';

export function Controllers(): JSX.Element | null {
  const controllers = useWatched<ControllerList>(isAnyKafka ? undefined : 'controllers').value?.controllers ?? [];
  if (controllers.length < 2) return null;
  const active = controllers.find(({ isActive }) => isActive);
  const stopped = controllers.flatMap(({ nodeId, isRunning }) => (isRunning ? [] : [nodeId]));
  return (
    <>
      <span>Controllers: {controllers.map(({ nodeId }) => nodeId).join(', ')}</span>
      {active === undefined ? <span class="bad">none is active</span> : <span>active: {active.nodeId}</span>}
      {stopped.length > 0 && <span class="warn">stopped: {stopped.join(', ')}</span>}
    </>
  );
}
