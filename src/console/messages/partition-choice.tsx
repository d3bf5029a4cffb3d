/** Selects any number of partitions. */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import { choose, here } from '../here.ts';
import { CheckField } from '../parts/fields.tsx';

export function PartitionChoice({ partitions }: { readonly partitions: readonly { readonly partition: number }[] }): JSX.Element {
  const chosen = (here.value.query['partition'] ?? '').split(',').filter((one) => one !== '');
  const change = (partition: string, isChosen: boolean): void => {
    const others = chosen.filter((one) => one !== partition);
    const next = isChosen ? [...others, partition].toSorted((a, b) => Number(a) - Number(b)) : others;
    choose({ partition: next.join(',') });
  };
  const title = chosen.length === 0 ? 'All partitions' : `${pluralize(chosen.length, 'Partition')} ${chosen.join(', ')}`;
  return (
    <details
      class="menu"
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (relatedTarget instanceof Node && !currentTarget.contains(relatedTarget)) currentTarget.open = false;
      }}
      onKeyDown={(event) => {
        if (event.key !== 'Escape' || !event.currentTarget.open) return;
        event.preventDefault();
        event.currentTarget.open = false;
        event.currentTarget.querySelector('summary')?.focus();
      }}
    >
      <summary class="button">{title}</summary>
      <div role="group" aria-label="Partitions">
        {partitions.map(({ partition }) => (
          <CheckField
            key={partition}
            isChecked={chosen.includes(String(partition))}
            onChange={(isChecked) => change(String(partition), isChecked)}
          >
            Partition {partition}
          </CheckField>
        ))}
        <button class="quiet" disabled={chosen.length === 0} onClick={() => choose({ partition: undefined })}>
          All partitions
        </button>
      </div>
    </details>
  );
}
