/** Deletes records of a topic, or adds partitions to it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { buildPartitionOptions } from '../parts/partition-options.ts';
import { ErrorAlert } from '../parts/states.tsx';
import { useFreshResource } from '../polled-resource.ts';
import { formatRecordCountUpperBound } from './record-count.tsx';
import { type TopicDialogProps, toTopicTarget } from './topic-target.ts';

/** After a restore, the same offsets name other records. */
const isReplaced = (counted: TopicDescription, current: TopicDescription): boolean =>
  counted.partitions.some(({ startOffset }, index) => {
    const currentOffset = current.partitions[index]?.startOffset ?? Number.POSITIVE_INFINITY;
    return currentOffset < (startOffset ?? 0);
  });

export function DeleteRecords({ topic: openedTopic, onClose }: TopicDialogProps): JSX.Element {
  const { name } = openedTopic;
  const { value: topic, error } = useFreshResource<TopicDescription>(encodeApiPath`topics/${name}`);
  const { partitions = [] } = topic ?? {};
  const [selectedPartition, setSelectedPartition] = useState('');
  const [beforeOffset, setBeforeOffset] = useState('');

  const affectedPartitions = partitions.filter(
    ({ partition }) => selectedPartition === '' || String(partition) === selectedPartition,
  );

  // Skip partitions whose offsets are unknown, so that the dialog deletes no records that it could
  // not count.
  const rangesToDelete = affectedPartitions.flatMap(
    ({ partition, startOffset, highWatermark: endOffset }) => {
      if (startOffset === null || endOffset === null) return [];
      return [
        {
          partition,
          startOffset,
          endOffset: beforeOffset === '' ? endOffset : Math.min(Number(beforeOffset), endOffset),
        },
      ];
    },
  );

  const unavailablePartitions = affectedPartitions.filter(
    ({ startOffset, endOffset }) => startOffset === null || endOffset === null,
  );
  const lostRecordCount = rangesToDelete.reduce(
    (sum, { startOffset, endOffset }) => sum + Math.max(0, endOffset - startOffset),
    0,
  );

  const deleteRecords = async (): Promise<void> => {
    const currentTopic = await requestApi<TopicDescription>(encodeApiPath`topics/${name}`);
    if (topic === undefined || isReplaced(topic, currentTopic)) {
      throw new Error(
        `Nothing was deleted, because ${name} has been replaced. Check the new count.`,
      );
    }

    // Send the offsets that were counted, so that records written since then stay.
    const offsets = rangesToDelete.map(({ partition, endOffset }) => ({
      partition,
      offset: endOffset,
    }));

    await requestApi(encodeApiPath`topics/${name}/delete-records`, {
      method: 'POST',
      body: { offsets },
    });
    showToast(`Deleted ${formatRecordCountUpperBound(lostRecordCount)} of ${name}`);
  };

  return (
    <Dialog title={`Delete records of ${name}`} onClose={onClose}>
      <DestructiveChangeForm
        label="Delete the records"
        target={toTopicTarget(openedTopic)}
        lostRecordCount={lostRecordCount}
        nameToTypeToConfirm={name}
        isDisabled={lostRecordCount === 0}
        onSubmit={deleteRecords}
        onClose={onClose}
      >
        <div class="fields">
          <SelectField
            label="Partition"
            value={selectedPartition}
            options={buildPartitionOptions('All partitions', partitions)}
            onChange={setSelectedPartition}
          />
          <TextField
            label="Before offset"
            type="number"
            min="0"
            placeholder="all"
            value={beforeOffset}
            onChange={setBeforeOffset}
          />
        </div>
        {error !== undefined && <ErrorAlert error={error} />}
        {(topic ?? error) === undefined && <p class="dim">Counting …</p>}
        {rangesToDelete.length > 0 && (
          <p>
            The topic remains, and permanently loses{' '}
            <strong>{formatRecordCountUpperBound(lostRecordCount)}</strong>.
          </p>
        )}
        {unavailablePartitions.length > 0 && (
          <p class="warn">
            No leader responds for {pluralize(unavailablePartitions.length, 'partition')}{' '}
            {unavailablePartitions.map(({ partition }) => partition).join(', ')}. The records there
            cannot be counted, and will not be deleted.
          </p>
        )}
      </DestructiveChangeForm>
    </Dialog>
  );
}

export function AddPartitions({ topic, onClose }: TopicDialogProps): JSX.Element {
  const { name, partitions } = topic;
  const [newPartitionCount, setNewPartitionCount] = useState(String(partitions.length + 1));

  const addPartitions = async (): Promise<void> => {
    await requestApi(encodeApiPath`topics/${name}/partitions`, {
      method: 'POST',
      body: { count: Number(newPartitionCount) },
    });
    showToast(`${name} has ${formatCountWithNoun(Number(newPartitionCount), 'partition')}`);
  };

  return (
    <Dialog title={`Add partitions to ${name}`} onClose={onClose}>
      <MutationForm
        label="Add"
        target={toTopicTarget(topic)}
        onSubmit={addPartitions}
        onClose={onClose}
        isDisabled={Number(newPartitionCount) <= partitions.length}
      >
        <TextField
          label="New number of partitions"
          type="number"
          min={partitions.length + 1}
          value={newPartitionCount}
          onChange={setNewPartitionCount}
          hint="Partitions cannot be removed later. New records may go to a different partition than older ones with the same key."
        />
      </MutationForm>
    </Dialog>
  );
}
