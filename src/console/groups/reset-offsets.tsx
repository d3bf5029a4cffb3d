/** Resets the offsets of a group, after a preview of the new offset of each partition. */
import type { JSX } from 'preact';
import { useEffect, useReducer, useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { GroupDescription, ResetOffsetsResponse } from '../../control/operations/groups.ts';
import { requestApi, ControlError, signIn } from '../control-client.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { TokenField } from '../parts/token-field.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';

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

export function ResetOffsets({ group, onClose, onReset }: ResetOffsetsProps): JSX.Element {
  const [kind, setKind] = useState<ResetTargetKind>('earliest');
  const [time, setTime] = useState('');
  const [offset, setOffset] = useState('');
  const [scope, setScope] = useState(ALL_PARTITIONS_SCOPE);
  const [preview, setPreview] = useState<ResetOffsetsResponse | undefined>();
  const [error, setError] = useState<Error | undefined>();
  const [signInCount, recordSignIn] = useReducer((previousCount: number) => previousCount + 1, 0);

  const [topic, partition] =
    scope === ALL_PARTITIONS_SCOPE ? [] : (JSON.parse(scope) as readonly [string, number?]);
  const isTargetMissing = (kind === 'time' && time === '') || (kind === 'offset' && offset === '');
  const resetTarget = {
    earliest: 'earliest',
    latest: 'latest',
    time: { timeMs: new Date(time).getTime() },
    offset: { offset: Number(offset) },
  }[kind];

  const requestReset = (validateOnly: boolean): Promise<ResetOffsetsResponse> =>
    requestApi('group/offsets', {
      method: 'POST',
      query: { group: group.groupId },
      body: {
        to: resetTarget,
        validateOnly,
        ...(topic === undefined ? {} : { topic }),
        ...(partition === undefined ? {} : { partitions: [partition] }),
      },
    });

  useEffect(() => {
    let isStale = false;
    setError(undefined);

    if (isTargetMissing) {
      setPreview(undefined);
    } else {
      requestReset(true).then(
        (response) => {
          if (!isStale) setPreview(response);
        },
        (caughtError: unknown) => {
          if (!isStale) setError(caughtError as Error);
        },
      );
    }

    // Ignore the pending response when the inputs change, so that it cannot replace the preview of
    // the newer inputs.
    return () => {
      isStale = true;
    };
  }, [kind, time, offset, scope, signInCount]);

  const applyReset = async (): Promise<void> => {
    const { offsets } = await requestReset(false);
    showToast(
      `Reset ${formatCountWithNoun(offsets.length, 'partition')} of ${sanitizeToSingleLine(group.groupId)}`,
    );
    onReset();
  };

  if (error instanceof ControlError && error.status === 401) {
    return (
      <Dialog title={`Reset offsets of ${sanitizeToSingleLine(group.groupId)}`} onClose={onClose}>
        <MutationForm
          label="Continue"
          onSubmit={async (form) => {
            await signIn(String(form.get('token')));
            recordSignIn(undefined);
          }}
        >
          <TokenField />
        </MutationForm>
      </Dialog>
    );
  }

  const changedOffsets =
    preview?.offsets.filter(({ committedOffset, newOffset }) => committedOffset !== newOffset) ??
    [];
  const skippedRecords = changedOffsets.reduce(
    (sum, offsetChange) => sum + countSkippedRecords(offsetChange, group),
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
        isDisabled={changedOffsets.length === 0 || error !== undefined}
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
        {preview !== undefined && error === undefined && (
          <OffsetChangeTable preview={preview} group={group} />
        )}
      </DestructiveChangeForm>
    </Dialog>
  );
}

type OffsetChange = ResetOffsetsResponse['offsets'][number];

/**
 * Counts the unread records that the new offset skips. Without a committed offset, the count begins
 * at the partition's start offset, because the group may still have to read all of it.
 */
function countSkippedRecords(
  { topic, partition, committedOffset, newOffset }: OffsetChange,
  { offsets }: GroupDescription,
): number {
  if (committedOffset >= 0) return Math.max(0, newOffset - committedOffset);

  const partitionOffsets = offsets.find(
    (entry) => entry.topic === topic && entry.partition === partition,
  );
  const startOffset = partitionOffsets?.startOffset ?? 0;
  return Math.max(0, newOffset - startOffset);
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
          {preview.offsets.map(({ topic, partition, committedOffset, newOffset }) => (
            <tr
              key={`${topic} ${partition}`}
              class={committedOffset === newOffset ? 'dim' : undefined}
            >
              <td>
                {topic} {partition}
              </td>
              <td class="number">{committedOffset < 0 ? 'none' : formatNumber(committedOffset)}</td>
              <td class="number">{formatNumber(newOffset)}</td>
              <td class="number">
                {formatOffsetChange({ topic, partition, committedOffset, newOffset }, group)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function formatOffsetChange(offsetChange: OffsetChange, group: GroupDescription): string {
  const { committedOffset, newOffset } = offsetChange;
  const skippedRecords = countSkippedRecords(offsetChange, group);

  if (committedOffset < 0) {
    return skippedRecords === 0
      ? ''
      : `up to ${formatCountWithNoun(skippedRecords, 'record')} skipped`;
  }

  if (committedOffset === newOffset) return 'unchanged';
  return newOffset < committedOffset
    ? `${formatCountWithNoun(committedOffset - newOffset, 'record')} again`
    : `${formatCountWithNoun(skippedRecords, 'record')} skipped`;
}
