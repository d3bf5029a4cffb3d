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
import { ErrorAlert } from '../parts/states.tsx';
import { useFreshResource, usePolledResource } from '../polled-resource.ts';
import { AccessList } from './access-list.tsx';
import {
  formatQuotaValue,
  computeQuotaChanges,
  type QuotaEntity,
  QUOTA_LIMITS,
  formatQuotaEntity,
  getSupportedQuotaLimits,
  type Quota,
} from './quota-words.ts';
import { findUserNameProblem } from './user-names.ts';

const getQuotaId = ({ entity }: Pick<Quota, 'entity'>): string => JSON.stringify(entity);

export function Quotas(): JSX.Element {
  const { value: quotaList, error } = usePolledResource<QuotaList>('quotas');
  const quotas = quotaList?.quotas;

  return (
    <AccessList<Quota>
      label="Quotas"
      error={error}
      rows={quotas}
      columns={COLUMNS}
      getRowId={getQuotaId}
      filterLabel="Filter by name"
      addButtonLabel="Set a quota"
      emptyState={{ title: 'No quotas' }}
      renderAddForm={(onClose) => <SetQuota quotas={quotas ?? []} onClose={onClose} />}
      renderDetail={(quota) => <QuotaDetail key={getQuotaId(quota)} quota={quota} />}
    />
  );
}

function QuotaDetail({ quota: { entity, values } }: { readonly quota: Quota }): JSX.Element {
  const [isDeleting, setDeleting] = useState(false);

  return (
    <DetailPanel
      label="Quota"
      title={<bdi>{formatQuotaEntity(entity)}</bdi>}
      actions={<button onClick={() => setDeleting(true)}>Delete</button>}
    >
      <div class="detail-body prose">
        <LimitsForm entity={entity} values={values} />
      </div>
      {isDeleting && <DeleteQuota entity={entity} onClose={() => setDeleting(false)} />}
    </DetailPanel>
  );
}

function DeleteQuota({
  entity,
  onClose,
}: {
  readonly entity: QuotaEntity;
  onClose(): void;
}): JSX.Element {
  const { value: quotaList, error } = useFreshResource<QuotaList>('quotas');
  const quota = quotaList?.quotas.find((other) => getQuotaId(other) === getQuotaId({ entity }));

  const deleteQuota = async (): Promise<void> => {
    const limitNames = Object.keys(quota?.values ?? {});
    await requestApi('quotas', { method: 'PUT', body: { entity, remove: limitNames } });
    showToast(`Deleted the quota of ${formatQuotaEntity(entity)}`);
    updateQueryParams({ open: undefined });
  };

  return (
    <Dialog title={`Delete the quota of ${formatQuotaEntity(entity)}`} onClose={onClose}>
      {error !== undefined && <ErrorAlert error={error} />}
      <MutationForm
        label="Delete"
        isDangerous
        isDisabled={quota === undefined}
        onSubmit={deleteQuota}
        onClose={onClose}
      >
        {quota !== undefined && (
          <p>
            This removes <strong>{formatLimits(quota)}</strong>. A more general quota then applies,
            if there is one.
          </p>
        )}
      </MutationForm>
    </Dialog>
  );
}

const formatLimits = ({ values }: Quota): string =>
  Object.entries(values)
    .map(([name, value]) => `${QUOTA_LIMITS[name]?.title ?? name} ${formatQuotaValue(name, value)}`)
    .join(', ');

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
    renderCell: formatLimits,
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
}: {
  readonly quotas: readonly Quota[];
  onClose(): void;
}): JSX.Element {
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
        entity={entity}
        values={existingQuota?.values ?? {}}
        problem={findUserNameProblem(entity.user ?? '')}
        onClose={onClose}
      />
    </Dialog>
  );
}

interface LimitsFormProps {
  readonly entity: QuotaEntity;
  readonly values: Quota['values'];
  readonly problem?: string | undefined;
  onClose?(): void;
}

function LimitsForm({ entity, values, problem, onClose }: LimitsFormProps): JSX.Element {
  const [editedTexts, setEditedTexts] = useState<Readonly<Record<string, string>>>({});
  // The typed limits stay while the entity changes, but an address has other limits than a client.
  const supportedLimits = new Map(getSupportedQuotaLimits(entity));
  const {
    set: limitsToSet,
    remove: limitsToRemove,
    sentences: changeDescriptions,
  } = computeQuotaChanges(
    values,
    Object.fromEntries(Object.entries(editedTexts).filter(([name]) => supportedLimits.has(name))),
  );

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
  };

  return (
    <MutationForm
      label="Change the quota"
      onSubmit={saveQuota}
      problem={problem}
      isDisabled={changeDescriptions.length === 0}
      {...(onClose && { onClose })}
    >
      <div class="fields wraps">
        {[...supportedLimits].map(([name, { title, unit }]) => (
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
      {changeDescriptions.length > 0 && problem === undefined && (
        <p>
          <bdi>{formatQuotaEntity(entity)}</bdi>: {changeDescriptions.join('; ')}. The broker
          throttles clients above a limit, and rejects nothing.
        </p>
      )}
    </MutationForm>
  );
}
