/** Takes and restores snapshots of the broker's state. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatBytes, formatDateTime } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import { ReplaceStateDialog, type StateReplacement, type Snapshot } from './replace-all.tsx';

export function Snapshots(): JSX.Element {
  const { value: snapshotList, refresh } = usePolledResource<{
    readonly snapshots: readonly Snapshot[];
  }>('snapshots');
  const [name, setName] = useState('');
  const [pendingReplacement, setPendingReplacement] = useState<StateReplacement | undefined>();

  const takeSnapshot = async (): Promise<void> => {
    await requestApi(encodeApiPath`snapshots/${name}`, { method: 'PUT' });
    showToast(`Took the snapshot ${sanitizeToSingleLine(name)}`);
    setName('');
    refresh();
  };

  return (
    <>
      <section class="bench">
        <h2>Snapshots</h2>
        <p class="dim">
          Save all topics and groups, and restore them as often as you like. Clients stay connected.
        </p>
        <ul class="rows">
          {(snapshotList?.snapshots ?? []).map((snapshot) => (
            <li key={snapshot.name}>
              <bdi class="name">{sanitizeToSingleLine(snapshot.name)}</bdi>
              <small>
                {formatDateTime(snapshot.createdMs).slice(0, 19)}, {formatBytes(snapshot.sizeBytes)}
              </small>
              <button onClick={() => setPendingReplacement(snapshot)}>Restore</button>
            </li>
          ))}
          <li>
            <span class="name">Same topics and groups, without records</span>
            <button onClick={() => setPendingReplacement('clear')}>Clear</button>
          </li>
          <li>
            <span class="name">Empty broker</span>
            <button onClick={() => setPendingReplacement('reset')}>Reset</button>
          </li>
        </ul>
        <MutationForm label="Take a snapshot" onSubmit={takeSnapshot} isDisabled={name === ''}>
          <input
            aria-label="Name of the snapshot"
            placeholder="Name"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </MutationForm>
      </section>
      {pendingReplacement !== undefined && (
        <ReplaceStateDialog
          replacement={pendingReplacement}
          onClose={() => setPendingReplacement(undefined)}
        />
      )}
    </>
  );
}
