/** Lists, creates and deletes ACLs. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { AclList } from '../../control/operations/acls.ts';
import { requestApi } from '../control-client.ts';
import { updateQueryParams } from '../navigation.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { DetailPanel } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import { AccessList, type AccessFormCallbacks } from './access-list.tsx';
import {
  type Acl,
  CLUSTER_RESOURCE_NAME,
  OPERATIONS_BY_RESOURCE_TYPE,
  formatAclResource,
  formatAclRule,
  formatAclTerm,
} from './acl-words.ts';

export function Acls(): JSX.Element {
  const aclsResource = usePolledResource<AclList>('acls');
  const { value: aclList } = aclsResource;
  const isEnabled = aclList?.isEnabled === true;

  return (
    <AccessList
      label="ACLs"
      resource={aclsResource}
      rows={aclList?.acls}
      columns={COLUMNS}
      getRowId={(acl) => JSON.stringify(Object.values(acl))}
      filterLabel="Filter"
      addButtonLabel="Create an ACL"
      emptyState={{
        title: isEnabled ? 'No ACLs: only super users have access' : ACLS_DISABLED_MESSAGE,
      }}
      renderAddForm={(callbacks) => (
        <CreateAcl acls={aclList?.acls ?? []} isEnabled={isEnabled} {...callbacks} />
      )}
      renderDetail={(acl, onChanged) => (
        <AclDetail acl={acl} isEnabled={isEnabled} onChanged={onChanged} />
      )}
    />
  );
}

const ACLS_DISABLED_MESSAGE = 'ACLs are disabled: every user can do anything';

const COLUMNS: readonly Column<Acl>[] = [
  {
    title: 'Principal',
    growFactor: 1,
    sortBy: ({ principal }) => principal,
    renderCell: ({ principal }) => <bdi class="name">{sanitizeToSingleLine(principal)}</bdi>,
  },
  {
    title: 'Permission',
    growFactor: 1,
    renderCell: ({ operation, permissionType }) => (
      <span class={permissionType === 'DENY' ? 'bad' : undefined}>
        {permissionType === 'DENY' ? 'cannot ' : 'can '}
        {formatAclTerm(operation)}
      </span>
    ),
  },
  {
    title: 'Resource',
    growFactor: 2,
    sortBy: formatAclResource,
    renderCell: (acl) => <bdi>{formatAclResource(acl)}</bdi>,
  },
  {
    title: 'Host',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    renderCell: ({ host }) => (host === '*' ? 'any' : host),
  },
];

const RESOURCE_TYPE_LABELS = Object.fromEntries(
  Object.keys(OPERATIONS_BY_RESOURCE_TYPE).map((type) => [type, formatAclTerm(type)]),
);

type Permission = 'ALLOW' | 'DENY';
type PatternType = 'LITERAL' | 'PREFIXED';

const PERMISSION_LABELS: Readonly<Record<Permission, string>> = { ALLOW: 'allow', DENY: 'deny' };

const PATTERN_LABELS: Readonly<Record<PatternType, string>> = {
  LITERAL: 'exact name',
  PREFIXED: 'name prefix',
};

interface CreateAclProps extends AccessFormCallbacks {
  readonly acls: readonly Acl[];
  readonly isEnabled: boolean;
}

function CreateAcl({ acls, isEnabled, onClose, onChanged }: CreateAclProps): JSX.Element {
  const [user, setUser] = useState('');
  const [permissionType, setPermissionType] = useState<Permission>('ALLOW');
  const [selectedOperation, setOperation] = useState('READ');
  const [resourceType, setResourceType] = useState('TOPIC');
  const [name, setName] = useState('');
  const [patternType, setPatternType] = useState<PatternType>('LITERAL');
  const [host, setHost] = useState('');

  const operations = OPERATIONS_BY_RESOURCE_TYPE[resourceType] ?? [];
  const operation = operations.includes(selectedOperation)
    ? selectedOperation
    : (operations[0] ?? '');
  const isCluster = resourceType === 'CLUSTER';
  const acl = {
    principal: user.includes(':') ? user : `User:${user}`,
    permissionType,
    operation,
    resourceType,
    resourceName: isCluster ? CLUSTER_RESOURCE_NAME : name,
    patternType: isCluster ? 'LITERAL' : patternType,
    host: host === '' ? '*' : host,
  };

  const isComplete = user !== '' && acl.resourceName !== '';
  const isFirstAclOfResource = !acls.some(
    (existingAcl) =>
      existingAcl.resourceType === resourceType && existingAcl.resourceName === acl.resourceName,
  );

  const createAcl = async (): Promise<void> => {
    await requestApi('acls', { method: 'POST', body: acl });
    showToast(formatAclRule(acl));
    onChanged();
  };

  return (
    <Dialog title="Create an ACL" class="wide" onClose={onClose}>
      <MutationForm label="Create" onSubmit={createAcl} onClose={onClose} isDisabled={!isComplete}>
        <div class="fields wraps">
          <TextField
            label="User"
            value={user}
            onChange={setUser}
            required
            hint="A name, or * for every user"
          />
          <SelectField
            label="Permission"
            value={permissionType}
            options={PERMISSION_LABELS}
            onChange={setPermissionType}
          />
          <SelectField
            label="Operation"
            value={operation}
            options={operations.map((operationName) => [
              operationName,
              formatAclTerm(operationName),
            ])}
            onChange={setOperation}
          />
          <SelectField
            label="Resource"
            value={resourceType}
            options={RESOURCE_TYPE_LABELS}
            onChange={setResourceType}
          />
          {!isCluster && (
            <>
              <TextField
                label="Name"
                value={name}
                onChange={setName}
                required
                hint="A name, or * for all"
              />
              <SelectField
                label="Pattern"
                value={patternType}
                options={PATTERN_LABELS}
                onChange={setPatternType}
              />
            </>
          )}
          <TextField label="Host" value={host} onChange={setHost} placeholder="any" />
        </div>
        {isComplete && (
          <p>
            <strong>{formatAclRule(acl)}.</strong>
            {isFirstAclOfResource &&
              isEnabled &&
              ' This is the first ACL of the resource. Other users lose the access that allow.everyone.if.no.acl.found gave them.'}
          </p>
        )}
        {!isEnabled && (
          <p class="warn">
            {ACLS_DISABLED_MESSAGE}. This one takes effect when the broker starts with an
            authorizer.
          </p>
        )}
      </MutationForm>
    </Dialog>
  );
}

interface AclDetailProps {
  readonly acl: Acl;
  readonly isEnabled: boolean;
  onChanged(): void;
}

function AclDetail({ acl, isEnabled, onChanged }: AclDetailProps): JSX.Element {
  const [isDeleting, setDeleting] = useState(false);
  const closeDialog = (): void => setDeleting(false);

  const deleteAcl = async (): Promise<void> => {
    await requestApi('acls', { method: 'DELETE', query: acl });
    showToast(`Deleted: ${formatAclRule(acl)}`);
    updateQueryParams({ open: undefined });
    onChanged();
  };

  return (
    <DetailPanel
      label="ACL"
      title={<bdi>{sanitizeToSingleLine(acl.principal)}</bdi>}
      actions={<button onClick={() => setDeleting(true)}>Delete</button>}
    >
      <div class="detail-body prose">
        <p>{formatAclRule(acl)}.</p>
        {!isEnabled && <p class="dim">{ACLS_DISABLED_MESSAGE}.</p>}
      </div>
      {isDeleting && (
        <Dialog title="Delete the ACL" onClose={closeDialog}>
          <MutationForm label="Delete" isDangerous onSubmit={deleteAcl} onClose={closeDialog}>
            <p>
              This deletes the rule “<strong>{formatAclRule(acl)}</strong>”, from the next request
              on. Another ACL can still have the same effect.
            </p>
          </MutationForm>
        </Dialog>
      )}
    </DetailPanel>
  );
}
