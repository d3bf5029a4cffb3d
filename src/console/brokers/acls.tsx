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
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { useFreshResource, usePolledResource } from '../polled-resource.ts';
import { AccessList } from './access-list.tsx';
import {
  type Acl,
  ACLS_DISABLED_MESSAGE,
  CLUSTER_RESOURCE_NAME,
  describeAclMode,
  findUnmatchableAclPart,
  isOnlyAclOfResource,
  OPERATIONS_BY_RESOURCE_TYPE,
  formatAclResource,
  formatAclRule,
  formatAclTerm,
} from './acl-words.ts';

export function Acls(): JSX.Element {
  const { value: aclList, error } = usePolledResource<AclList>('acls');
  const { emptyTitle = '', rule } = aclList === undefined ? {} : describeAclMode(aclList);

  return (
    <AccessList
      label="ACLs"
      error={error}
      rows={aclList?.acls}
      columns={COLUMNS}
      getRowId={getAclId}
      filterLabel="Filter"
      addButtonLabel="Create an ACL"
      notice={rule}
      emptyState={{ title: emptyTitle, text: rule }}
      renderAddForm={(onClose) => <CreateAcl aclList={aclList} onClose={onClose} />}
      renderDetail={(acl) => (
        <AclDetail key={getAclId(acl)} acl={acl} isEnabled={aclList?.isEnabled === true} />
      )}
    />
  );
}

const getAclId = (acl: Acl): string => JSON.stringify(Object.values(acl));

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

interface CreateAclProps {
  readonly aclList: AclList | undefined;
  onClose(): void;
}

const NO_AUTHORIZER_PROBLEM =
  'The cluster has no authorizer, and so stores no ACLs. Start Blumfeld with --user, or any broker with authorizer.class.name.';

function CreateAcl({ aclList, onClose }: CreateAclProps): JSX.Element {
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
  const unmatchablePart = isComplete ? findUnmatchableAclPart(acl) : undefined;
  const problem = aclList?.isEnabled === false ? NO_AUTHORIZER_PROBLEM : unmatchablePart;
  const mayCloseResource =
    aclList?.isEnabled === true &&
    aclList.allowsWithoutAcl !== false &&
    isOnlyAclOfResource(acl, aclList.acls);

  const createAcl = async (): Promise<void> => {
    await requestApi('acls', { method: 'POST', body: acl });
    showToast(formatAclRule(acl));
  };

  return (
    <Dialog title="Create an ACL" class="wide" onClose={onClose}>
      <MutationForm
        label="Create"
        onSubmit={createAcl}
        onClose={onClose}
        isDisabled={!isComplete}
        problem={problem && sanitizeToSingleLine(problem)}
      >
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
        {isComplete && problem === undefined && (
          <p>
            <strong>{formatAclRule(acl)}.</strong>
            {mayCloseResource &&
              ' This is the first ACL of the resource. Other users lose the access that allow.everyone.if.no.acl.found gave them.'}
          </p>
        )}
      </MutationForm>
    </Dialog>
  );
}

interface AclDetailProps {
  readonly acl: Acl;
  readonly isEnabled: boolean;
}

function AclDetail({ acl, isEnabled }: AclDetailProps): JSX.Element {
  const [isDeleting, setDeleting] = useState(false);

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
      {isDeleting && <DeleteAcl acl={acl} onClose={() => setDeleting(false)} />}
    </DetailPanel>
  );
}

function DeleteAcl({ acl, onClose }: { readonly acl: Acl; onClose(): void }): JSX.Element {
  const { value: aclList, error } = useFreshResource<AclList>('acls');
  const otherAcls = aclList?.acls.filter((other) => getAclId(other) !== getAclId(acl)) ?? [];
  const mayOpenResource =
    aclList?.isEnabled === true &&
    aclList.allowsWithoutAcl !== false &&
    isOnlyAclOfResource(acl, otherAcls);

  const deleteAcl = async (): Promise<void> => {
    await requestApi('acls', { method: 'DELETE', query: acl });
    showToast(`Deleted: ${formatAclRule(acl)}`);
    updateQueryParams({ open: undefined });
  };

  return (
    <Dialog title="Delete the ACL" onClose={onClose}>
      {error !== undefined && <ErrorAlert error={error} />}
      <MutationForm
        label="Delete"
        isDangerous
        isDisabled={aclList === undefined}
        onSubmit={deleteAcl}
        onClose={onClose}
      >
        <p>
          This deletes the rule “<strong>{formatAclRule(acl)}</strong>”, from the next request on.
          {!mayOpenResource && ' Another ACL can still have the same effect.'}
        </p>
        {mayOpenResource && (
          <p class="warn">
            This is the last ACL of {formatAclResource(acl)}. Every user can then do anything with
            what has no ACL left
            {aclList.allowsWithoutAcl === true
              ? '.'
              : ', if the brokers have allow.everyone.if.no.acl.found=true.'}
          </p>
        )}
      </MutationForm>
    </Dialog>
  );
}
