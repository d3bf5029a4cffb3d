/** Resets the offsets of a group, after a preview of the new offset of each partition. */
import type { JSX } from 'preact';
import { useEffect, useReducer, useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import type { GroupDescription, ResetOffsets as ResetAnswer } from '../../control/operations/groups.ts';
import { ask, ControlError, signIn } from '../control-client.ts';
import { count, counted } from '../formatting.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { TokenField } from '../parts/token-field.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';

interface ResetOffsetsProps {
  readonly group: GroupDescription;
  onClose(): void;
  onReset(): void;
}

type Kind = 'earliest' | 'latest' | 'time' | 'offset';

const KINDS: Readonly<Record<Kind, string>> = {
  earliest: 'earliest',
  latest: 'latest',
  time: 'a time',
  offset: 'an offset',
};

const EVERYTHING = '';

const scopesOf = ({ offsets }: GroupDescription): readonly (readonly [string, string])[] => [
  [EVERYTHING, 'all partitions'],
  ...[...new Set(offsets.map(({ topic }) => topic))].map((topic) => [JSON.stringify([topic]), topic] as const),
  ...offsets.map(({ topic, partition }) => [JSON.stringify([topic, partition]), `${topic} ${partition}`] as const),
];

export function ResetOffsets({ group, onClose, onReset }: ResetOffsetsProps): JSX.Element {
  const [kind, setKind] = useState<Kind>('earliest');
  const [time, setTime] = useState('');
  const [offset, setOffset] = useState('');
  const [place, setPlace] = useState(EVERYTHING);
  const [preview, setPreview] = useState<ResetAnswer | undefined>();
  const [error, setError] = useState<Error | undefined>();
  const [entries, entered] = useReducer((times: number) => times + 1, 0);

  const [topic, partition] = place === EVERYTHING ? [] : (JSON.parse(place) as readonly [string, number?]);
  const isComplete = kind === 'time' ? time !== '' : kind === 'offset' ? offset !== '' : true;
  const to = {
    earliest: 'earliest',
    latest: 'latest',
    time: { timeMs: new Date(time).getTime() },
    offset: { offset: Number(offset) },
  }[kind];
  const reset = (validateOnly: boolean): Promise<ResetAnswer> =>
    ask('group/offsets', {
      method: 'POST',
      query: { group: group.groupId },
      body: {
        to,
        validateOnly,
        ...(topic === undefined ? {} : { topic }),
        ...(partition === undefined ? {} : { partitions: [partition] }),
      },
    });

  useEffect(() => {
    let isOld = false;
    setError(undefined);
    if (!isComplete) setPreview(undefined);
    else
      reset(true).then(
        (answer) => isOld || setPreview(answer),
        (caught: unknown) => isOld || setError(caught as Error),
      );
    return () => {
      isOld = true;
    };
  }, [kind, time, offset, place, entries]);

  const change = async (): Promise<void> => {
    const { offsets } = await reset(false);
    notify(`Reset ${counted(offsets.length, 'partition')} of ${line(group.groupId)}`);
    onReset();
  };
  if (error instanceof ControlError && error.status === 401)
    return (
      <Dialog title={`Reset offsets of ${line(group.groupId)}`} onClose={onClose}>
        <ChangeForm
          label="Continue"
          change={async (form) => {
            await signIn(String(form.get('token')));
            entered(undefined);
          }}
        >
          <TokenField />
        </ChangeForm>
      </Dialog>
    );
  const changed = preview?.offsets.filter(({ committedOffset, newOffset }) => committedOffset !== newOffset) ?? [];
  const skipped = changed.reduce((sum, move) => sum + skippedBy(move, group), 0);
  return (
    <Dialog title={`Reset offsets of ${line(group.groupId)}`} class="wide" onClose={onClose}>
      {group.members.length > 0 && (
        <p class="warn">
          The group has {counted(group.members.length, 'active member')}, whose next commit would overwrite the reset. Stop{' '}
          {pluralize(group.members.length, 'it', 'them')} first.
        </p>
      )}
      <LosingChange
        label="Reset"
        records={skipped}
        isDangerous={skipped > 0}
        name={group.groupId}
        change={change}
        onClose={onClose}
        isDisabled={changed.length === 0 || error !== undefined}
      >
        <div class="fields">
          <SelectField label="Reset to" value={kind} options={KINDS} onChange={setKind} />
          {kind === 'time' && <TextField label="Time" type="datetime-local" step="1" value={time} onChange={setTime} />}
          {kind === 'offset' && <TextField label="Offset" type="number" min="0" value={offset} onChange={setOffset} />}
          <SelectField label="Partitions" value={place} options={scopesOf(group)} onChange={setPlace} />
        </div>
        {error !== undefined && <Problem error={error} />}
        {preview !== undefined && error === undefined && <Moves preview={preview} group={group} />}
      </LosingChange>
    </Dialog>
  );
}

type Move = ResetAnswer['offsets'][number];

/** Without a committed offset, the group may still have to read the whole partition. */
function skippedBy({ topic, partition, committedOffset, newOffset }: Move, { offsets }: GroupDescription): number {
  if (committedOffset >= 0) return Math.max(0, newOffset - committedOffset);
  const startOffset = offsets.find((one) => one.topic === topic && one.partition === partition)?.startOffset ?? 0;
  return Math.max(0, newOffset - startOffset);
}

function Moves({ preview, group }: { readonly preview: ResetAnswer; readonly group: GroupDescription }): JSX.Element {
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
            <tr key={`${topic} ${partition}`} class={committedOffset === newOffset ? 'dim' : undefined}>
              <td>
                {topic} {partition}
              </td>
              <td class="number">{committedOffset < 0 ? 'none' : count(committedOffset)}</td>
              <td class="number">{count(newOffset)}</td>
              <td class="number">{differenceOf({ topic, partition, committedOffset, newOffset }, group)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function differenceOf(move: Move, group: GroupDescription): string {
  const { committedOffset: from, newOffset: to } = move;
  const skipped = skippedBy(move, group);
  if (from < 0) return skipped === 0 ? '' : `up to ${counted(skipped, 'record')} skipped`;
  if (from === to) return 'unchanged';
  return to < from ? `${counted(from - to, 'record')} again` : `${counted(skipped, 'record')} skipped`;
}
