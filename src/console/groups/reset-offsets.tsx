/** Resets the offsets of a group, after a preview of the new offset of each partition. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { GroupDescription, ResetOffsetsResponse } from '../../control/operations/groups.ts';
import { requestApi, ControlError } from '../control-client.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { findNumberProblem, SelectField, TextField } from '../parts/fields.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { type QueryResult, useQuery } from '../server-cache.ts';

interface ResetOffsetsProps {
  readonly group: GroupDescription;
  onClose(): void;
  onReset(): void;
}

type ResetTargetKind = 'earliest' | 'latest' | 'time' | 'offset';

const RESET_TARGET_LABELS: Readonly<Record<ResetTargetKind, string>> = {
  earliest: 'earliest',
  latest: 'latest',
  time: 'a time',
  offset: 'an offset',
};

const ALL_PARTITIONS_SCOPE = '';

/**
 * Lists the value and label of each option in the menu of partitions to reset. A value is
 * ALL_PARTITIONS_SCOPE, or the JSON of `[topic]` or of `[topic, partition]`.
 */
function listScopeOptions({ offsets }: GroupDescription): readonly (readonly [string, string])[] {
  const topics = new Set(offsets.map(({ topic }) => topic));
  const topicOptions = [...topics].map((topic) => [JSON.stringify([topic]), topic] as const);
  const partitionOptions = offsets.map(
    ({ topic, partition }) =>
      [JSON.stringify([topic, partition]), `${topic} ${partition}`] as const,
  );

  return [[ALL_PARTITIONS_SCOPE, 'all partitions'], ...topicOptions, ...partitionOptions];
}

const PREVIEW_RETRY_MS = 2000;

const requestReset = (groupId: string, body: object): Promise<ResetOffsetsResponse> =>
  requestApi('group/offsets', { method: 'POST', query: { group: groupId }, body });

const isUnauthorized = (error: Error | null | undefined): boolean =>
  error instanceof ControlError && error.status === 401;

/**
 * Computes the preview once for these inputs and committed offsets. It does not follow the end of the
 * log, so that it cannot change under the pointer. A group with members has no preview.
 */
function useResetPreview(
  { groupId, members, offsets }: GroupDescription,
  request: object | undefined,
): QueryResult<ResetOffsetsResponse> {
  const isEnabled = request !== undefined && members.length === 0;
  const committedOffsets = offsets.map(({ committedOffset }) => committedOffset);

  const { value, error } = useQuery<ResetOffsetsResponse>({
    queryKey: ['reset preview', groupId, request, committedOffsets, isEnabled],
    queryFn: () => requestReset(groupId, { ...request, validateOnly: true }),
    enabled: isEnabled,
    gcTime: 0,
    refetchOnWindowFocus: false,
    refetchInterval: ({ state }) =>
      state.error !== null && !isUnauthorized(state.error) && PREVIEW_RETRY_MS,
  });
  return { value: error === undefined ? value : undefined, error };
}

export function ResetOffsets({ group, onClose, onReset }: ResetOffsetsProps): JSX.Element {
  const [kind, setKind] = useState<ResetTargetKind>('earliest');
  const [time, setTime] = useState('');
  const [offset, setOffset] = useState('');
  const [scope, setScope] = useState(ALL_PARTITIONS_SCOPE);

  const [topic, partition] =
    scope === ALL_PARTITIONS_SCOPE ? [] : (JSON.parse(scope) as readonly [string, number?]);
  const isTargetMissing =
    (kind === 'time' && time === '') ||
    (kind === 'offset' && (offset === '' || findNumberProblem(offset) !== undefined));
  const resetTarget = {
    earliest: 'earliest',
    latest: 'latest',
    time: { timeMs: new Date(time).getTime() },
    offset: { offset: Number(offset) },
  }[kind];

  const request = {
    to: resetTarget,
    topic,
    partitions: partition === undefined ? undefined : [partition],
  };
  const { value: preview, error } = useResetPreview(group, isTargetMissing ? undefined : request);

  // Send the previewed offsets, because "latest" and a time may mean other offsets by now.
  const applyReset = async (): Promise<void> => {
    const { offsets } = await requestReset(group.groupId, { to: preview });
    showToast(
      `Reset ${formatCountWithNoun(offsets.length, 'partition')} of ${sanitizeToSingleLine(group.groupId)}`,
    );
    onReset();
  };

  if (isUnauthorized(error)) {
    return (
      <Dialog title={`Reset offsets of ${sanitizeToSingleLine(group.groupId)}`} onClose={onClose}>
        {/* The form reads everything again after the token is accepted, also the preview. */}
        <MutationForm label="Continue" asksForToken onSubmit={() => Promise.resolve()} />
      </Dialog>
    );
  }

  const changedOffsets = preview?.offsets.filter(isChange) ?? [];
  const skippedRecords = changedOffsets.reduce(
    (sum, offsetChange) => sum + countEffects(offsetChange, group).skippedRecords,
    0,
  );

  return (
    <Dialog
      title={`Reset offsets of ${sanitizeToSingleLine(group.groupId)}`}
      class="wide"
      onClose={onClose}
    >
      {group.members.length > 0 && (
        <p class="warn">
          The group has {formatCountWithNoun(group.members.length, 'active member')}, whose next
          commit would overwrite the reset. Stop {pluralize(group.members.length, 'it', 'them')}{' '}
          first.
        </p>
      )}
      <DestructiveChangeForm
        label="Reset"
        lostRecordCount={skippedRecords}
        isDangerous={skippedRecords > 0}
        nameToTypeToConfirm={group.groupId}
        onSubmit={applyReset}
        onClose={onClose}
        isDisabled={changedOffsets.length === 0}
      >
        <div class="fields">
          <SelectField
            label="Reset to"
            value={kind}
            options={RESET_TARGET_LABELS}
            onChange={setKind}
          />
          {kind === 'time' && (
            <TextField
              label="Time"
              type="datetime-local"
              step="1"
              value={time}
              onChange={setTime}
            />
          )}
          {kind === 'offset' && (
            <TextField label="Offset" type="number" min="0" value={offset} onChange={setOffset} />
          )}
          <SelectField
            label="Partitions"
            value={scope}
            options={listScopeOptions(group)}
            onChange={setScope}
          />
        </div>
        {error !== undefined && <ErrorAlert error={error} />}
        {preview !== undefined && <OffsetChangeTable preview={preview} group={group} />}
      </DestructiveChangeForm>
    </Dialog>
  );
}

type OffsetChange = ResetOffsetsResponse['offsets'][number];

/**
 * Returns by how many offsets of the log the group moves, forwards if positive. Deleted records do
 * not count. Without a committed offset, the group may still have to read the whole partition.
 */
function countMovedOffsets(
  { topic, partition, committedOffset, newOffset }: OffsetChange,
  { offsets }: GroupDescription,
): number {
  const { startOffset, endOffset } =
    offsets.find((entry) => entry.topic === topic && entry.partition === partition) ?? {};
  const clampToLog = (offset: number): number =>
    Math.min(Math.max(offset, startOffset ?? 0), Math.max(endOffset ?? Infinity, newOffset));
  return clampToLog(newOffset) - clampToLog(committedOffset);
}

/** A reset of a share group also forgets the records that it has finished after its start offset. */
const isChange = ({ committedOffset, newOffset, repeatedRecords = 0 }: OffsetChange): boolean =>
  committedOffset !== newOffset || repeatedRecords > 0;

function countEffects(offsetChange: OffsetChange, group: GroupDescription) {
  const movedOffsets = countMovedOffsets(offsetChange, group);
  const {
    skippedRecords = Math.max(0, movedOffsets),
    repeatedRecords = Math.max(0, -movedOffsets),
  } = offsetChange;
  return { skippedRecords, repeatedRecords };
}

function OffsetChangeTable({
  preview,
  group,
}: {
  readonly preview: ResetOffsetsResponse;
  readonly group: GroupDescription;
}): JSX.Element {
  return (
    <div class="moves" tabIndex={0} role="region" aria-label="Preview">
      <table>
        <thead>
          <tr>
            <th>Partition</th>
            <th class="number">Current</th>
            <th class="number">New</th>
            <th class="number">Change</th>
          </tr>
        </thead>
        <tbody>
          {preview.offsets.map((offsetChange) => {
            const { topic, partition, committedOffset, newOffset } = offsetChange;
            return (
              <tr key={`${topic} ${partition}`} class={isChange(offsetChange) ? undefined : 'dim'}>
                <td>
                  {topic} {partition}
                </td>
                <td class="number">
                  {committedOffset < 0 ? 'none' : formatNumber(committedOffset)}
                </td>
                <td class="number">{formatNumber(newOffset)}</td>
                <td class="number">{formatOffsetChange(offsetChange, group)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

/** Says "up to", because markers, aborted records and compacted records have offsets, too. */
function formatOffsetChange(offsetChange: OffsetChange, group: GroupDescription): string {
  if (!isChange(offsetChange)) return 'unchanged';

  const { skippedRecords, repeatedRecords } = countEffects(offsetChange, group);
  const effectTexts = Object.entries({ skipped: skippedRecords, again: repeatedRecords })
    .filter(([, count]) => count > 0)
    .map(([effect, count]) => `up to ${formatCountWithNoun(count, 'record')} ${effect}`);
  return effectTexts.join(', ') || 'no record skipped';
}
