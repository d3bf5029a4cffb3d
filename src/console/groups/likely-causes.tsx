/** The broker's explanation of why a group receives no records, or receives them late. The most likely cause comes first. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Action, Explanation } from '../../inspect/explain/cause.ts';
import { ask, at } from '../control-client.ts';
import { notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { Problem } from '../parts/states.tsx';
import { line, plain } from '../plain.ts';
import { isAnyKafka, isReadOnly } from '../served-as.ts';
import { useWatched } from '../watching.ts';

/** Each explanation asks another cluster for the progress of the group several times. */
const EVERY_MS = isAnyKafka ? 30_000 : 5000;

const BASES = { told: 'Told by the broker', seen: 'Seen', guess: 'A guess, based on this' };

const sentence = (text: string): string => plain(/[.!?]$/.test(text) ? text : `${text}.`);

export function LikelyCauses({ groupId }: { readonly groupId: string }): JSX.Element {
  const { value, error, refresh } = useWatched<Explanation>(at`explain?group=${groupId}`, EVERY_MS);
  const [chosen, setChosen] = useState<Action | undefined>();
  if (value === undefined) return error === undefined ? <p class="well">Looking for causes …</p> : <Problem error={error} />;
  return (
    <>
      {value.causes.length === 0 ? (
        <p class="well">{plain(value.text) || 'No broker has an explanation at the moment.'}</p>
      ) : (
        <section class="why" aria-label="Likely causes">
          {value.causes.map(({ basis, cause, evidence, possibilities, remedy, action }, index) => (
            <div key={cause} class={index === 0 ? 'first-cause' : undefined}>
              <strong>{sentence(cause)}</strong> {BASES[basis]}: {sentence(evidence)}{' '}
              {possibilities !== undefined && (
                <>
                  The reason is not visible. Possibilities, the most common first:
                  <ol>
                    {possibilities.map((one) => (
                      <li key={one}>{sentence(one)}</li>
                    ))}
                  </ol>
                </>
              )}
              <span class="remedy">{sentence(remedy)}</span>
              {action !== undefined && !isReadOnly && <button onClick={() => setChosen(action)}>{line(action.label)}</button>}
            </div>
          ))}
          {value.doubt !== undefined && <div>{plain(value.doubt)}</div>}
          {value.checked !== undefined && <div>Checked: {sentence(value.checked.join('; '))}</div>}
          {value.unseen !== undefined && <div>Not visible: {sentence(value.unseen.join('; '))}</div>}
        </section>
      )}
      {chosen !== undefined && <Remedy action={chosen} groupId={groupId} onClose={() => setChosen(undefined)} onDone={refresh} />}
    </>
  );
}

interface RemedyProps {
  readonly action: Action;
  readonly groupId: string;
  onClose(): void;
  onDone(): void;
}

function Remedy({ action, groupId, onClose, onDone }: RemedyProps): JSX.Element {
  const { label, effect, method, path, body, lostRecords = 0 } = action;
  const change = async (): Promise<void> => {
    await ask(path, { method, body });
    notify(`Done: ${line(label)}`);
    onDone();
  };
  return (
    <Dialog title={line(label)} onClose={onClose}>
      <LosingChange
        label={line(label)}
        records={lostRecords}
        isDangerous={lostRecords > 0}
        name={groupId}
        change={change}
        onClose={onClose}
      >
        <p>{plain(effect)}</p>
      </LosingChange>
    </Dialog>
  );
}
