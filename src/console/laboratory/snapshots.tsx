/** Takes and restores snapshots of the broker's state. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask, at } from '../control-client.ts';
import { bytes, moment } from '../formatting.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { ReplaceAll, type Replacement, type Snapshot } from './replace-all.tsx';

export function Snapshots(): JSX.Element {
  const { value, refresh } = useWatched<{ readonly snapshots: readonly Snapshot[] }>('snapshots');
  const [name, setName] = useState('');
  const [chosen, setChosen] = useState<Replacement | undefined>();
  const take = async (): Promise<void> => {
    await ask(at`snapshots/${name}`, { method: 'PUT' });
    notify(`Took the snapshot ${line(name)}`);
    setName('');
    refresh();
  };
  return (
    <>
      <section class="bench">
        <h2>Snapshots</h2>
        <p class="dim">Save all topics and groups, and restore them as often as you like. Clients stay connected.</p>
        <ul class="rows">
          {(value?.snapshots ?? []).map((one) => (
            <li key={one.name}>
              <bdi class="name">{line(one.name)}</bdi>
              <small>
                {moment(one.createdMs).slice(0, 19)}, {bytes(one.sizeBytes)}
              </small>
              <button onClick={() => setChosen(one)}>Restore</button>
            </li>
          ))}
          <li>
            <span class="name">Same topics and groups, without records</span>
            <button onClick={() => setChosen('clear')}>Clear</button>
          </li>
          <li>
            <span class="name">Empty broker</span>
            <button onClick={() => setChosen('reset')}>Reset</button>
          </li>
        </ul>
        <ChangeForm label="Take a snapshot" change={take} isDisabled={name === ''}>
          <input
            aria-label="Name of the snapshot"
            placeholder="Name"
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </ChangeForm>
      </section>
      {chosen !== undefined && <ReplaceAll replacement={chosen} onClose={() => setChosen(undefined)} />}
    </>
  );
}
