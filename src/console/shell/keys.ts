/** Keyboard shortcuts of every page. */
import { signal } from '@preact/signals';
import { here, go } from '../here.ts';
import { addressOf } from '../address.ts';

/** The open dialog of the shell. */
export const shown = signal<'search' | 'keys' | undefined>(undefined);

export const SEARCH = 'Find a topic, a group, a subject or a command';

export function listenToKeys(): void {
  document.addEventListener('keydown', (event) => {
    if ((event.metaKey || event.ctrlKey) && event.key.toLowerCase() === 'k') {
      event.preventDefault();
      shown.value = 'search';
      return;
    }
    if (
      event.metaKey ||
      event.ctrlKey ||
      event.altKey ||
      event.defaultPrevented ||
      document.querySelector('dialog[open]') !== null
    )
      return;
    if (event.key === 'Escape') return leave();
    if (takesKeys(event.target)) return;
    if (event.key === '?') shown.value = 'keys';
    else if (event.key === '/') focusOn('[data-filter]');
    else if ((event.key === 'j' || event.key === 'k') && focusOn('[data-list]'))
      document.activeElement?.dispatchEvent(new KeyboardEvent('keydown', { key: event.key, bubbles: true }));
    else return;
    event.preventDefault();
  });
}

const takesKeys = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && (target.matches('input, textarea, select, [data-list]') || target.isContentEditable);

function focusOn(selector: string): boolean {
  const element = document.querySelector<HTMLElement>(selector);
  element?.focus();
  return element !== null;
}

/**
 * Leaves the focused field. If no field has the focus, closes the details. If no details are open, returns to the parent list.
 */
function leave(): void {
  const focused = document.activeElement;
  if (focused instanceof HTMLElement && focused.matches('input, textarea, select')) {
    focused.blur();
    focusOn('[data-list]');
    return;
  }
  const { path, query } = here.value;
  if (query['open'] !== undefined) go(addressOf(path, { ...query, open: undefined }));
  else if (path.length > 1) go(addressOf(path.slice(0, 1)));
}
