/** Lists the brokers and controllers of the cluster. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { BrokerList, ControllerList } from '../../control/operations/brokers.ts';
import type { ClusterState } from '../../control/operations/cluster.ts';
import { addressOf } from '../address.ts';
import { bytes, count } from '../formatting.ts';
import { orDash } from '../parts/or-dash.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { type ClusterNode, knownNodes } from './known-nodes.ts';
import { NodeActions } from './node-actions.tsx';

const SIZES_EVERY_MS = 5000;

const STATES: Readonly<Record<ClusterNode['state'], { readonly level: string; readonly meaning?: string }>> = {
  running: { level: 'good' },
  fenced: {
    level: 'bad',
    meaning: 'The broker is stopped, cut off from the controller, or still starting. Clients do not see it.',
  },
  down: { level: 'bad', meaning: 'The node does not respond.' },
  unknown: { level: 'dim', meaning: 'The cluster does not tell whether this controller runs.' },
};

interface NodesProps {
  readonly cluster: ClusterState;
  readonly controllers: ControllerList['controllers'];
  onChanged(): void;
}

export function Nodes({ cluster, controllers, onChanged }: NodesProps): JSX.Element {
  const { controllerId, voters } = cluster;
  // Without an active controller, this list fails.
  const sizes = useWatched<BrokerList>((controllerId ?? 0) < 0 ? undefined : 'brokers', SIZES_EVERY_MS).value?.brokers;
  const [error, setError] = useState<Error | undefined>();
  const nodes = useRef<readonly ClusterNode[]>([]);
  nodes.current = knownNodes(cluster, nodes.current, controllers);
  // Only the interface of a whole cluster lists controllers, and only it can stop nodes.
  const canStop = controllers.length > 0;
  const hasRacks = nodes.current.some(({ rack }) => rack !== null);
  const onDone = (failure: Error | undefined): void => {
    setError(failure);
    onChanged();
  };
  return (
    <section>
      <table class="nodes" aria-label="Nodes">
        <thead>
          <tr>
            <th>Node</th>
            <th>Roles</th>
            <th>State</th>
            <th class="extra">Address</th>
            {hasRacks && <th class="extra">Rack</th>}
            <th class="number extra">Leader of</th>
            <th class="number extra">Replicas</th>
            <th class="number extra">Size</th>
            {voters.length > 0 && <th class={canStop ? 'extra' : undefined}>Metadata quorum</th>}
            {canStop && <th aria-label="Actions" />}
          </tr>
        </thead>
        <tbody>
          {nodes.current.map((node) => {
            const { nodeId, roles, state, address, rack, leaders, replicas } = node;
            const isBroker = roles.includes('broker');
            const size = sizes?.find((broker) => broker.nodeId === nodeId)?.bytes ?? null;
            const voter = voters.find((one) => one.nodeId === nodeId);
            return (
              <tr key={nodeId}>
                <th scope="row">
                  {isBroker ? (
                    <a href={addressOf(['brokers', String(nodeId)])} title={`Settings of broker ${nodeId}`} data-page>
                      {nodeId}
                    </a>
                  ) : (
                    nodeId
                  )}
                </th>
                <td>
                  {roles
                    .map((role) => (role === 'controller' && nodeId === controllerId ? 'active controller' : role))
                    .join(', ')}
                </td>
                <td>
                  <span class={`state ${STATES[state].level}`} title={STATES[state].meaning}>
                    {state}
                  </span>
                </td>
                <td class="extra">{address === null ? DASH : line(address)}</td>
                {hasRacks && <td class="extra">{rack === null ? DASH : line(rack)}</td>}
                <td class="number extra">{isBroker && count(leaders)}</td>
                <td class="number extra">{isBroker && count(replicas)}</td>
                <td class="number extra">{isBroker && orDash(state === 'running' ? size : null, bytes)}</td>
                {voters.length > 0 && (
                  <td class={canStop ? 'extra' : undefined}>{voter && <Voter voter={voter} leaderId={controllerId} />}</td>
                )}
                {canStop && (
                  <td class="node-actions">
                    <NodeActions node={node} onDone={onDone} />
                  </td>
                )}
              </tr>
            );
          })}
        </tbody>
      </table>
      {error !== undefined && <Problem error={error} />}
    </section>
  );
}

const DASH = <span class="dim">–</span>;

interface VoterProps {
  readonly voter: ClusterState['voters'][number];
  readonly leaderId: number | null;
}

function Voter({ voter: { nodeId, endOffset, lag }, leaderId }: VoterProps): JSX.Element {
  if (nodeId === leaderId)
    return (
      <>
        leader <span class="dim">· end offset {orDash(endOffset, count)}</span>
      </>
    );
  return (
    <>
      follower <span class="dim">· lag {lag === null ? 'unknown' : count(lag)}</span>
    </>
  );
}
