/** Stops, kills and starts a node of a cluster that Blumfeld has started. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask, ControlError, signIn } from '../control-client.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { TokenField } from '../parts/token-field.tsx';
import type { ClusterNode } from './known-nodes.ts';

const ACTIONS = {
  Stop: { path: 'stop', kill: false, busy: 'stopping', done: 'Stopped', title: 'Shut the node down cleanly' },
  Kill: { path: 'stop', kill: true, busy: 'killing', done: 'Killed', title: 'End the node at once, as kill -9 does' },
  // A suspended process is down, too, and would never finish a clean shutdown.
  Start: { path: 'restart', kill: true, busy: 'starting', done: 'Started', title: 'Start the node with its data' },
};
type Action = keyof typeof ACTIONS;

interface NodeActionsProps {
  readonly node: ClusterNode;
  onDone(failure: Error | undefined): void;
}

export function NodeActions({ node: { nodeId, roles, state }, onDone }: NodeActionsProps): JSX.Element {
  const [running, setRunning] = useState<Action | undefined>();
  const [unauthorized, setUnauthorized] = useState<Action | undefined>();
  const name = `${roles[0]} ${nodeId}`;
  const run = async (action: Action): Promise<void> => {
    if (running !== undefined) return;
    const { path, kill, done } = ACTIONS[action];
    setRunning(action);
    try {
      await ask(`brokers/${nodeId}/${path}`, { method: 'POST', body: { kill } });
      notify(`${done} ${name}`);
      onDone(undefined);
    } catch (error) {
      if (error instanceof ControlError && error.status === 401) setUnauthorized(action);
      else onDone(error as Error);
    }
    setRunning(undefined);
  };
  const possible: readonly Action[] = state === 'down' ? ['Start'] : ['Stop', 'Kill'];
  const offered = running === undefined ? possible : [running];
  return (
    <>
      {offered.map((action, index) => (
        // The last button stays the same element, and so keeps the focus.
        <button
          key={offered.length - index}
          aria-label={`${action} ${name}`}
          aria-disabled={running !== undefined}
          title={ACTIONS[action].title}
          onClick={() => void run(action)}
        >
          {running === undefined ? action : `${ACTIONS[action].busy} …`}
        </button>
      ))}
      {unauthorized !== undefined && (
        <Dialog title={`${unauthorized} ${name}`} onClose={() => setUnauthorized(undefined)}>
          <ChangeForm
            label={unauthorized}
            change={(form) => signIn(String(form.get('token'))).then(() => void run(unauthorized))}
            onClose={() => setUnauthorized(undefined)}
          >
            <TokenField />
          </ChangeForm>
        </Dialog>
      )}
    </>
  );
}
