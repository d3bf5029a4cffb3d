/** Saves all matching messages of a topic as CSV. Shows the progress, and can be stopped. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../../basics/thrown.ts';
import { count } from '../formatting.ts';
import { notify } from '../parts/change.tsx';
import { saveTable } from './saving.ts';
import type { Choice } from './source.ts';

export function SaveButton({ choice }: { readonly choice: Choice }): JSX.Element {
  const [saved, setSaved] = useState<number | undefined>();
  const stop = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => stop.current?.abort(), []);
  const start = async (): Promise<void> => {
    const stopping = new AbortController();
    stop.current = stopping;
    setSaved(0);
    try {
      await saveTable(choice, stopping.signal, setSaved);
    } catch (error) {
      if (!stopping.signal.aborted) notify(messageOf(error));
    }
    setSaved(undefined);
  };
  if (saved === undefined) return <button onClick={() => void start()}>Save as CSV</button>;
  return <button onClick={() => stop.current?.abort()}>Stop saving ({count(saved)})</button>;
}
