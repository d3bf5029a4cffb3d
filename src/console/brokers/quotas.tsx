/** Lists and changes the quotas of users, client ids and IP addresses. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { QuotaList } from '../../control/operations/quotas.ts';
import { ask } from '../control-client.ts';
import { choose } from '../here.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Detail } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { useWatched } from '../watching.ts';
import { AccessList, type Changing } from './access-list.tsx';
import { amountOf, changesOf, type Entity, LIMITS, entityName, limitsOf, type Quota } from './quota-words.ts';

const idOf = ({ entity }: Pick<Quota, 'entity'>): string => JSON.stringify(entity);

export function Quotas(): JSX.Element {
  const watched = useWatched<QuotaList>('quotas');
  const quotas = watched.value?.quotas;
  return (
    <AccessList
      label="Quotas"
      watched={watched}
      rows={quotas}
      columns={COLUMNS}
      idOf={idOf}
      filter="Filter by name"
      add="Set a quota"
      empty={{ title: 'No quotas' }}
      form={(changing) => <SetQuota quotas={quotas ?? []} {...changing} />}
      detail={({ entity, values }: Quota, onChanged) => (
        <Detail key={idOf({ entity })} label="Quota" title={<bdi>{entityName(entity)}</bdi>}>
          <div class="detail-body prose">
            <LimitsForm entity={entity} values={values} onChanged={onChanged} />
          </div>
        </Detail>
      )}
    />
  );
}

const COLUMNS: readonly Column<Quota>[] = [
  {
    title: 'Entity',
    grows: 1,
    sortBy: ({ entity }) => entityName(entity),
    cell: ({ entity }) => <bdi class="name">{entityName(entity)}</bdi>,
  },
  {
    title: 'Limits',
    grows: 2,
    cell: ({ values }) =>
      Object.entries(values)
        .map(([name, value]) => `${LIMITS[name]?.title ?? name} ${amountOf(name, value)}`)
        .join(', '),
  },
];

type Kind = 'user' | 'clientId' | 'both' | 'ip';

const KINDS: Readonly<Record<Kind, string>> = {
  user: 'a user',
  clientId: 'a client id',
  both: 'a client id of a user',
  ip: 'an address',
};

function SetQuota({ quotas, onClose, onChanged }: Changing & { readonly quotas: readonly Quota[] }): JSX.Element {
  const [kind, setKind] = useState<Kind>('user');
  const [names, setNames] = useState({ user: '', clientId: '', ip: '' });
  const parts = kind === 'both' ? (['user', 'clientId'] as const) : [kind];
  /** An empty name means the default entity, whose quota applies to all entities without a more specific quota. */
  const entity: Entity = Object.fromEntries(parts.map((part) => [part, names[part] === '' ? null : names[part]]));
  const known = quotas.find((quota) => idOf(quota) === idOf({ entity }));
  const labels = { user: 'User', clientId: 'Client id', ip: 'Address' };
  return (
    <Dialog title="Set a quota" class="wide" onClose={onClose}>
      <div class="fields wraps">
        <SelectField label="For" value={kind} options={KINDS} onChange={setKind} />
        {parts.map((part) => (
          <TextField
            key={part}
            label={labels[part]}
            value={names[part]}
            placeholder="all others"
            onChange={(name) => setNames({ ...names, [part]: name })}
          />
        ))}
      </div>
      <LimitsForm key={idOf({ entity })} entity={entity} values={known?.values ?? {}} onChanged={onChanged} onClose={onClose} />
    </Dialog>
  );
}

interface LimitsFormProps {
  readonly entity: Entity;
  /** The current limits. */
  readonly values: Quota['values'];
  onChanged(): void;
  onClose?(): void;
}

function LimitsForm({ entity, values, onChanged, onClose }: LimitsFormProps): JSX.Element {
  const [written, setWritten] = useState<Readonly<Record<string, string>>>({});
  const { set, remove, sentences } = changesOf(values, written);
  const change = async (): Promise<void> => {
    await ask('quotas', { method: 'PUT', body: { entity, set, remove } });
    notify(`Changed the quota of ${entityName(entity)}`);
    setWritten({});
    if (remove.length === Object.keys(values).length && Object.keys(set).length === 0) choose({ open: undefined });
    onChanged();
  };
  return (
    <ChangeForm label="Change the quota" change={change} isDisabled={sentences.length === 0} {...(onClose && { onClose })}>
      <div class="fields wraps">
        {limitsOf(entity).map(([name, { title, unit }]) => (
          <TextField
            key={name}
            label={title}
            type="number"
            min="0"
            step="any"
            placeholder="no limit"
            value={written[name] ?? String(values[name] ?? '')}
            onChange={(value) => setWritten({ ...written, [name]: value })}
            hint={unit}
          />
        ))}
      </div>
      {sentences.length > 0 && (
        <p>
          <bdi>{entityName(entity)}</bdi>: {sentences.join('; ')}. The broker throttles clients above a limit, and rejects
          nothing.
        </p>
      )}
    </ChangeForm>
  );
}
