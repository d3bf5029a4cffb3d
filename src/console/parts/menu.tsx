/** A button that opens a menu. The arrow keys only move in it: nothing happens until the user presses Enter or clicks. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

export interface MenuItem {
  readonly text: string;
  /** Whether the item leads to a loss of data. */
  readonly isDangerous?: boolean;
  /** For one of several alternatives: whether it is the current one. */
  readonly isChecked?: boolean;
  run(): void;
}

interface MenuProps {
  /** The text of the button. */
  readonly title: string;
  /** The name for screen readers. */
  readonly label: string;
  readonly items: readonly MenuItem[];
}

export function Menu({ title, label, items }: MenuProps): JSX.Element {
  const button = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);
  /** The index of the item with the focus; undefined while the menu is closed. */
  const [active, setActive] = useState<number | undefined>();
  useLayoutEffect(() => {
    if (active !== undefined) list.current?.querySelectorAll('button')[active]?.focus();
  }, [active]);
  const close = (): void => {
    setActive(undefined);
    button.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const to = targetOf(event, active, items);
    if (to !== undefined) setActive(to);
    else if (active !== undefined && (event.key === 'Escape' || event.key === 'Tab')) close();
    else return;
    if (event.key !== 'Tab') event.preventDefault();
  };
  return (
    <div
      class="menu is-of-actions"
      onKeyDown={onKeyDown}
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (!(relatedTarget instanceof Node && currentTarget.contains(relatedTarget))) setActive(undefined);
      }}
      // Safari gives a clicked button no focus, so the menu would close before the click.
      onMouseDown={(event) => event.preventDefault()}
    >
      <button
        ref={button}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={active !== undefined}
        onClick={() => (active === undefined ? setActive(0) : close())}
      >
        <bdi class="name">{title}</bdi>
      </button>
      {active !== undefined && (
        <div ref={list} role="menu" aria-label={label}>
          {items.map((item, index) => (
            <button
              key={index}
              role={item.isChecked === undefined ? 'menuitem' : 'menuitemradio'}
              aria-checked={item.isChecked}
              class={item.isDangerous === true ? 'bad' : undefined}
              tabIndex={-1}
              onPointerMove={() => setActive(index)}
              onClick={() => {
                close();
                item.run();
              }}
            >
              <bdi class="name">{item.text}</bdi>
            </button>
          ))}
        </div>
      )}
    </div>
  );
}

function targetOf({ key, ctrlKey, metaKey }: KeyboardEvent, active: number | undefined, items: readonly MenuItem[]) {
  const last = items.length - 1;
  if (key === 'ArrowDown') return active === undefined || active === last ? 0 : active + 1;
  if (key === 'ArrowUp') return active === undefined || active === 0 ? last : active - 1;
  if (active === undefined || ctrlKey || metaKey) return undefined;
  if (key === 'Home' || key === 'End') return key === 'Home' ? 0 : last;
  if (!/^\S$/u.test(key)) return undefined;
  const beginning = items.flatMap(({ text }, index) => (text.toLowerCase().startsWith(key.toLowerCase()) ? [index] : []));
  return beginning.find((index) => index > active) ?? beginning[0] ?? active;
}
