/** Selects any number of partitions. */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { CheckboxField } from '../parts/fields.tsx';

export function PartitionChoice({
  partitions,
}: {
  readonly partitions: readonly { readonly partition: number }[];
}): JSX.Element {
  const selectedPartitions = (currentLocation.value.query['partition'] ?? '')
    .split(',')
    .filter((partitionId) => partitionId !== '');

  const togglePartition = (partition: string, isChosen: boolean): void => {
    const otherPartitions = selectedPartitions.filter((partitionId) => partitionId !== partition);
    const nextSelection = isChosen
      ? [...otherPartitions, partition].toSorted((a, b) => Number(a) - Number(b))
      : otherPartitions;
    updateQueryParams({ partition: nextSelection.join(',') });
  };

  const title =
    selectedPartitions.length === 0
      ? 'All partitions'
      : `${pluralize(selectedPartitions.length, 'Partition')} ${selectedPartitions.join(', ')}`;

  return (
    <details
      class="menu"
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (relatedTarget instanceof Node && !currentTarget.contains(relatedTarget)) {
          currentTarget.open = false;
        }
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
          <CheckboxField
            key={partition}
            isChecked={selectedPartitions.includes(String(partition))}
            onChange={(isChecked) => togglePartition(String(partition), isChecked)}
          >
            Partition {partition}
          </CheckboxField>
        ))}
        <button
          class="quiet"
          disabled={selectedPartitions.length === 0}
          onClick={() => updateQueryParams({ partition: undefined })}
        >
          All partitions
        </button>
      </div>
    </details>
  );
}
