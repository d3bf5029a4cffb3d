/** Shows the state of a group with Kafka's name for it, in a colour. */
import type { JSX } from 'preact';

const CSS_CLASS_BY_STATE: Readonly<Record<string, string>> = {
  Stable: 'good',
  Empty: 'dim',
  Dead: 'bad',
};

export function GroupState({ state }: { readonly state: string }): JSX.Element {
  return <span class={`state ${CSS_CLASS_BY_STATE[state] ?? 'warn'}`}>{state}</span>;
}
