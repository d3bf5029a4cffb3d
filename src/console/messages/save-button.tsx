/** Saves all matching messages of a topic in a file. Shows the progress, and can be stopped. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import { count, counted } from '../formatting.ts';
import { notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Menu } from '../parts/menu.tsx';
import type { FieldColumn } from './field-columns.ts';
import type { FileType, Saved } from './saving.ts';
import type { Choice } from './source.ts';

interface SaveButtonProps {
  readonly choice: Choice;
  readonly columns: readonly FieldColumn[];
}

export function SaveButton({ choice, columns }: SaveButtonProps): JSX.Element {
  const [saved, setSaved] = useState<number | undefined>();
  const [incomplete, setIncomplete] = useState<Saved | undefined>();
  const stop = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => stop.current?.abort(), [choice]);
  const start = async (type: FileType): Promise<void> => {
    const stopping = new AbortController();
    stop.current = stopping;
    setSaved(0);
    try {
      const result = await (await import('./saving.ts')).saveMessages({ ...choice, columns }, type, stopping.signal, setSaved);
      if (result.leftOut + result.undecoded > 0) setIncomplete(result);
    } catch (error) {
      if (!stopping.signal.aborted) notify(getErrorMessage(error));
    }
    setSaved(undefined);
  };
  return (
    <>
      <Menu
        title={saved === undefined ? 'Save' : `Saving (${count(saved)})`}
        label="Save the messages"
        items={
          saved !== undefined
            ? [{ text: 'Stop saving', run: () => stop.current?.abort() }]
            : [
                { text: 'As CSV', run: () => void start('csv') },
                { text: 'As JSON lines', run: () => void start('jsonl') },
              ]
        }
      />
      {incomplete !== undefined && <Incomplete saved={incomplete} onClose={() => setIncomplete(undefined)} />}
    </>
  );
}

/** A long search ends while the user looks elsewhere, so this report stays until it is closed. */
function Incomplete({ saved, onClose }: { readonly saved: Saved; onClose(): void }): JSX.Element {
  const { messages, leftOut, undecoded } = saved;
  return (
    <Dialog title={`Saved ${counted(messages, 'message')}`} onClose={onClose}>
      <div class="form">
        {leftOut > 0 && <p>The file leaves out {counted(leftOut, 'record')} that the filters could not decode.</p>}
        {undecoded > 0 && (
          <p>For {counted(undecoded, 'record')}, the file has only the bytes of a key or value that cannot be decoded.</p>
        )}
        <div class="buttons">
          <button onClick={onClose}>Close</button>
        </div>
      </div>
    </Dialog>
  );
}
