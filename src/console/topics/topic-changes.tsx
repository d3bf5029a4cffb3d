/** Deletes records of a topic, or adds partitions to it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { ask, at } from '../control-client.ts';
import { counted } from '../formatting.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { partitionOptions } from '../parts/partition-options.ts';
import { upTo } from './record-count.tsx';

interface ChangeProps {
  readonly topic: TopicDescription;
  onClose(): void;
}

export function DeleteRecords({ topic, onClose }: ChangeProps): JSX.Element {
  const { name, partitions } = topic;
  const [chosen, setChosen] = useState('');
  const [before, setBefore] = useState('');
  const affected = partitions.filter(({ partition }) => chosen === '' || String(partition) === chosen);
  // Records that the dialog cannot count are not deleted.
  const ranges = affected.flatMap(({ partition, startOffset, endOffset }) => {
    if (startOffset === null || endOffset === null) return [];
    return [{ partition, startOffset, endOffset: before === '' ? endOffset : Math.min(Number(before), endOffset) }];
  });
  const silent = affected.filter(({ startOffset, endOffset }) => startOffset === null || endOffset === null);
  const lost = ranges.reduce((sum, { startOffset, endOffset }) => sum + Math.max(0, endOffset - startOffset), 0);
  const change = async (): Promise<void> => {
    const offsets = ranges.map(({ partition, endOffset }) => ({ partition, offset: before === '' ? -1 : endOffset }));
    await ask(at`topics/${name}/delete-records`, { method: 'POST', body: { offsets } });
    notify(`Deleted ${upTo(lost)} of ${name}`);
  };
  return (
    <Dialog title={`Delete records of ${name}`} onClose={onClose}>
      <LosingChange
        label="Delete the records"
        records={lost}
        name={name}
        isDisabled={lost === 0}
        change={change}
        onClose={onClose}
      >
        <div class="fields">
          <SelectField
            label="Partition"
            value={chosen}
            options={partitionOptions('All partitions', partitions)}
            onChange={setChosen}
          />
          <TextField label="Before offset" type="number" min="0" placeholder="all" value={before} onChange={setBefore} />
        </div>
        {ranges.length > 0 && (
          <p>
            The topic remains, and permanently loses <strong>{upTo(lost)}</strong>.
          </p>
        )}
        {silent.length > 0 && (
          <p class="warn">
            No leader responds for {pluralize(silent.length, 'partition')} {silent.map(({ partition }) => partition).join(', ')}.
            The records there cannot be counted, and will not be deleted.
          </p>
        )}
      </LosingChange>
    </Dialog>
  );
}

export function AddPartitions({ topic, onClose }: ChangeProps): JSX.Element {
  const { name, partitions } = topic;
  const [total, setTotal] = useState(String(partitions.length + 1));
  const change = async (): Promise<void> => {
    await ask(at`topics/${name}/partitions`, { method: 'POST', body: { count: Number(total) } });
    notify(`${name} has ${counted(Number(total), 'partition')}`);
  };
  return (
    <Dialog title={`Add partitions to ${name}`} onClose={onClose}>
      <ChangeForm label="Add" change={change} onClose={onClose} isDisabled={Number(total) <= partitions.length}>
        <TextField
          label="New number of partitions"
          type="number"
          min={partitions.length + 1}
          value={total}
          onChange={setTotal}
          hint="Partitions cannot be removed later. New records may go to a different partition than older ones with the same key."
        />
      </ChangeForm>
    </Dialog>
  );
}
