/** Lists and changes the quotas of users, client ids and IP addresses. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { QuotaList } from '../../control/operations/quotas.ts';
import { requestApi } from '../control-client.ts';
import { updateQueryParams } from '../navigation.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { DetailPanel } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { usePolledResource } from '../polled-resource.ts';
import { AccessList, type AccessFormCallbacks } from './access-list.tsx';
import {
  formatQuotaValue,
  computeQuotaChanges,
  type QuotaEntity,
  QUOTA_LIMITS,
  formatQuotaEntity,
  getSupportedQuotaLimits,
  type Quota,
} from './quota-words.ts';

const getQuotaId = ({ entity }: Pick<Quota, 'entity'>): string => JSON.stringify(entity);

export function Quotas(): JSX.Element {
  const quotasResource = usePolledResource<QuotaList>('quotas');
  const quotas = quotasResource.value?.quotas;

  return (
    <AccessList
      label="Quotas"
      resource={quotasResource}
      rows={quotas}
      columns={COLUMNS}
      getRowId={getQuotaId}
      filterLabel="Filter by name"
      addButtonLabel="Set a quota"
      emptyState={{ title: 'No quotas' }}
      renderAddForm={(callbacks) => <SetQuota quotas={quotas ?? []} {...callbacks} />}
      renderDetail={({ entity, values }: Quota, onChanged) => (
        <DetailPanel
          key={getQuotaId({ entity })}
          label="Quota"
          title={<bdi>{formatQuotaEntity(entity)}</bdi>}
        >
          <div class="detail-body prose">
            <LimitsForm entity={entity} values={values} onChanged={onChanged} />
          </div>
        </DetailPanel>
      )}
    />
  );
}

const COLUMNS: readonly Column<Quota>[] = [
  {
    title: 'Entity',
    growFactor: 1,
    sortBy: ({ entity }) => formatQuotaEntity(entity),
    renderCell: ({ entity }) => <bdi class="name">{formatQuotaEntity(entity)}</bdi>,
  },
  {
    title: 'Limits',
    growFactor: 2,
    renderCell: ({ values }) =>
      Object.entries(values)
        .map(
          ([name, value]) =>
            `${QUOTA_LIMITS[name]?.title ?? name} ${formatQuotaValue(name, value)}`,
        )
        .join(', '),
  },
];

type EntityKind = 'user' | 'clientId' | 'both' | 'ip';

const ENTITY_KIND_LABELS: Readonly<Record<EntityKind, string>> = {
  user: 'a user',
  clientId: 'a client id',
  both: 'a client id of a user',
  ip: 'an address',
};

function SetQuota({
  quotas,
  onClose,
  onChanged,
}: AccessFormCallbacks & { readonly quotas: readonly Quota[] }): JSX.Element {
  const [kind, setKind] = useState<EntityKind>('user');
  const [names, setNames] = useState({ user: '', clientId: '', ip: '' });

  const entityFields = kind === 'both' ? (['user', 'clientId'] as const) : [kind];
  /**
   * An empty name means the default entity, whose quota applies to all entities without a more
   * specific quota.
   */
  const entity: QuotaEntity = Object.fromEntries(
    entityFields.map((field) => [field, names[field] === '' ? null : names[field]]),
  );
  const existingQuota = quotas.find((quota) => getQuotaId(quota) === getQuotaId({ entity }));
  const labels = { user: 'User', clientId: 'Client id', ip: 'Address' };

  return (
    <Dialog title="Set a quota" class="wide" onClose={onClose}>
      <div class="fields wraps">
        <SelectField label="For" value={kind} options={ENTITY_KIND_LABELS} onChange={setKind} />
        {entityFields.map((field) => (
          <TextField
            key={field}
            label={labels[field]}
            value={names[field]}
            placeholder="all others"
            onChange={(name) => setNames({ ...names, [field]: name })}
          />
        ))}
      </div>
      <LimitsForm
        key={getQuotaId({ entity })}
        entity={entity}
        values={existingQuota?.values ?? {}}
        onChanged={onChanged}
        onClose={onClose}
      />
    </Dialog>
  );
}

interface LimitsFormProps {
  readonly entity: QuotaEntity;
  readonly values: Quota['values'];
  onChanged(): void;
  onClose?(): void;
}

function LimitsForm({ entity, values, onChanged, onClose }: LimitsFormProps): JSX.Element {
  const [editedTexts, setEditedTexts] = useState<Readonly<Record<string, string>>>({});
  const {
    set: limitsToSet,
    remove: limitsToRemove,
    sentences: changeDescriptions,
  } = computeQuotaChanges(values, editedTexts);

  const saveQuota = async (): Promise<void> => {
    await requestApi('quotas', {
      method: 'PUT',
      body: { entity, set: limitsToSet, remove: limitsToRemove },
    });
    showToast(`Changed the quota of ${formatQuotaEntity(entity)}`);
    setEditedTexts({});

    // An entity without limits leaves the list, so there is nothing left to show in the panel.
    const removesAllLimits =
      limitsToRemove.length === Object.keys(values).length && Object.keys(limitsToSet).length === 0;
    if (removesAllLimits) updateQueryParams({ open: undefined });
    onChanged();
  };

  return (
    <MutationForm
      label="Change the quota"
      onSubmit={saveQuota}
      isDisabled={changeDescriptions.length === 0}
      {...(onClose && { onClose })}
    >
      <div class="fields wraps">
        {getSupportedQuotaLimits(entity).map(([name, { title, unit }]) => (
          <TextField
            key={name}
            label={title}
            type="number"
            min="0"
            step="any"
            placeholder="no limit"
            value={editedTexts[name] ?? String(values[name] ?? '')}
            onChange={(value) => setEditedTexts({ ...editedTexts, [name]: value })}
            hint={unit}
          />
        ))}
      </div>
      {changeDescriptions.length > 0 && (
        <p>
          <bdi>{formatQuotaEntity(entity)}</bdi>: {changeDescriptions.join('; ')}. The broker
          throttles clients above a limit, and rejects nothing.
        </p>
      )}
    </MutationForm>
  );
}
