/** Takes and restores snapshots of the broker's state. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatBytes, formatDateTime } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import {
  ReplaceStateDialog,
  type StateReplacement,
  type Snapshot,
  type SnapshotList,
  toSnapshotTarget,
} from './replace-all.tsx';

const formatSnapshotFacts = ({ createdMs, sizeBytes }: Snapshot): string =>
  `${formatDateTime(createdMs).slice(0, 19)}, ${formatBytes(sizeBytes)}`;

export function Snapshots(): JSX.Element {
  const { value: snapshotList } = usePolledResource<SnapshotList>('snapshots');
  const [name, setName] = useState('');
  const [pendingReplacement, setPendingReplacement] = useState<StateReplacement | undefined>();
  const [snapshotToReplace, setSnapshotToReplace] = useState<Snapshot | undefined>();

  const takeSnapshot = async (): Promise<void> => {
    await requestApi(encodeApiPath`snapshots/${name}`, { method: 'PUT' });
    showToast(`Took the snapshot ${sanitizeToSingleLine(name)}`);
    setName('');
  };

  const takeSnapshotIfNew = async (): Promise<void> => {
    const { snapshots } = await requestApi<SnapshotList>('snapshots');
    const existingSnapshot = snapshots.find((snapshot) => snapshot.name === name);
    if (existingSnapshot === undefined) await takeSnapshot();
    else setSnapshotToReplace(existingSnapshot);
  };
  const closeReplaceDialog = (): void => setSnapshotToReplace(undefined);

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
              <small>{formatSnapshotFacts(snapshot)}</small>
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
        <MutationForm label="Take a snapshot" onSubmit={takeSnapshotIfNew} isDisabled={name === ''}>
          <input
            aria-label="Name of the snapshot"
            placeholder="Name"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </MutationForm>
      </section>
      {snapshotToReplace !== undefined && (
        <Dialog
          title={`Replace the snapshot ${sanitizeToSingleLine(name)}`}
          onClose={closeReplaceDialog}
        >
          <MutationForm
            label="Replace"
            isDangerous
            target={toSnapshotTarget(snapshotToReplace)}
            onSubmit={takeSnapshot}
            onClose={closeReplaceDialog}
          >
            <p>
              This deletes the snapshot of the same name ({formatSnapshotFacts(snapshotToReplace)}).
            </p>
          </MutationForm>
        </Dialog>
      )}
      {pendingReplacement !== undefined && (
        <ReplaceStateDialog
          replacement={pendingReplacement}
          onClose={() => setPendingReplacement(undefined)}
        />
      )}
    </>
  );
}
