/** A name in a list. Long names often differ only at their ends, so a phone keeps the end. */
import type { JSX } from 'preact';
import { isNarrowScreen } from './width.ts';

/** About as many characters fit one line of the name's column. */
const END_CHARS = 26;

export function LongName({ name }: { readonly name: string }): JSX.Element {
  if (!isNarrowScreen.value || name.length <= END_CHARS) {
    return (
      <span class="name" title={name}>
        {name}
      </span>
    );
  }

  return (
    <span class="name is-long" title={name}>
      <span>{name.slice(0, -END_CHARS)}</span>
      <span>
        <bdi>{name.slice(-END_CHARS)}</bdi>
      </span>
    </span>
  );
}
