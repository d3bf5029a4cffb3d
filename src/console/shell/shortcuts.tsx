/** The dialog that lists the keyboard shortcuts. */
import type { JSX } from 'preact';
import { Dialog } from '../parts/dialog.tsx';
import { SEARCH_PROMPT } from './keys.ts';

const SHORTCUTS: readonly (readonly [string, string])[] = [
  ['Ctrl K', SEARCH_PROMPT],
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
        {SHORTCUTS.map(([key, description]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
