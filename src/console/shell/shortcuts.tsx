/** The dialog that lists the keyboard shortcuts. */
import type { JSX } from 'preact';
import { Dialog } from '../parts/dialog.tsx';
import { SEARCH } from './keys.ts';

const KEYS: readonly (readonly [string, string])[] = [
  ['Ctrl K', SEARCH],
  ['/', 'Filter the list'],
  ['j  k', 'Next and previous row'],
  ['Enter', 'Open the row'],
  ['Esc', 'Back'],
  ['?', 'Keyboard shortcuts'],
];

export function Shortcuts({ onClose }: { readonly onClose: () => void }): JSX.Element {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl class="keys">
        {KEYS.map(([key, does]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
