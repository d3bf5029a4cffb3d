/** Lists, creates and deletes ACLs. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { AclList } from '../../control/operations/acls.ts';
import { ask } from '../control-client.ts';
import { choose } from '../here.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Detail } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { AccessList, type Changing } from './access-list.tsx';
import { type Acl, CLUSTER, OPERATIONS, resourceOf, sentenceOf, wordsOf } from './acl-words.ts';

export function Acls(): JSX.Element {
  const watched = useWatched<AclList>('acls');
  const { value } = watched;
  const isEnabled = value?.isEnabled === true;
  return (
    <AccessList
      label="ACLs"
      watched={watched}
      rows={value?.acls}
      columns={COLUMNS}
      idOf={(acl) => JSON.stringify(Object.values(acl))}
      filter="Filter"
      add="Create an ACL"
      empty={{ title: isEnabled ? 'No ACLs: only super users have access' : OFF }}
      form={(changing) => <CreateAcl acls={value?.acls ?? []} isEnabled={isEnabled} {...changing} />}
      detail={(acl, onChanged) => <AclDetail acl={acl} isEnabled={isEnabled} onChanged={onChanged} />}
    />
  );
}

const OFF = 'ACLs are disabled: every user can do anything';

const COLUMNS: readonly Column<Acl>[] = [
  {
    title: 'Principal',
    grows: 1,
    sortBy: ({ principal }) => principal,
    cell: ({ principal }) => <bdi class="name">{line(principal)}</bdi>,
  },
  {
    title: 'Permission',
    grows: 1,
    cell: ({ operation, permissionType }) => (
      <span class={permissionType === 'DENY' ? 'bad' : undefined}>
        {permissionType === 'DENY' ? 'cannot ' : 'can '}
        {wordsOf(operation)}
      </span>
    ),
  },
  { title: 'Resource', grows: 2, sortBy: resourceOf, cell: (acl) => <bdi>{resourceOf(acl)}</bdi> },
  { title: 'Host', grows: 1, isExtra: true, cell: ({ host }) => (host === '*' ? 'any' : host) },
];

const TYPES = Object.fromEntries(Object.keys(OPERATIONS).map((type) => [type, wordsOf(type)]));
type Permission = 'ALLOW' | 'DENY';
type Pattern = 'LITERAL' | 'PREFIXED';

const PERMISSIONS: Readonly<Record<Permission, string>> = { ALLOW: 'allow', DENY: 'deny' };
const PATTERNS: Readonly<Record<Pattern, string>> = { LITERAL: 'exact name', PREFIXED: 'name prefix' };

interface CreateAclProps extends Changing {
  readonly acls: readonly Acl[];
  readonly isEnabled: boolean;
}

function CreateAcl({ acls, isEnabled, onClose, onChanged }: CreateAclProps): JSX.Element {
  const [user, setUser] = useState('');
  const [permissionType, setPermissionType] = useState<Permission>('ALLOW');
  const [chosen, setOperation] = useState('READ');
  const [resourceType, setResourceType] = useState('TOPIC');
  const [name, setName] = useState('');
  const [patternType, setPatternType] = useState<Pattern>('LITERAL');
  const [host, setHost] = useState('');
  const operations = OPERATIONS[resourceType] ?? [];
  const operation = operations.includes(chosen) ? chosen : (operations[0] ?? '');
  const isCluster = resourceType === 'CLUSTER';
  const acl = {
    principal: user.includes(':') ? user : `User:${user}`,
    permissionType,
    operation,
    resourceType,
    resourceName: isCluster ? CLUSTER : name,
    patternType: isCluster ? 'LITERAL' : patternType,
    host: host === '' ? '*' : host,
  };
  const isComplete = user !== '' && acl.resourceName !== '';
  const isFirst = !acls.some((one) => one.resourceType === resourceType && one.resourceName === acl.resourceName);
  const create = async (): Promise<void> => {
    await ask('acls', { method: 'POST', body: acl });
    notify(sentenceOf(acl));
    onChanged();
  };
  return (
    <Dialog title="Create an ACL" class="wide" onClose={onClose}>
      <ChangeForm label="Create" change={create} onClose={onClose} isDisabled={!isComplete}>
        <div class="fields wraps">
          <TextField label="User" value={user} onChange={setUser} required hint="A name, or * for every user" />
          <SelectField label="Permission" value={permissionType} options={PERMISSIONS} onChange={setPermissionType} />
          <SelectField
            label="Operation"
            value={operation}
            options={operations.map((one) => [one, wordsOf(one)])}
            onChange={setOperation}
          />
          <SelectField label="Resource" value={resourceType} options={TYPES} onChange={setResourceType} />
          {!isCluster && (
            <>
              <TextField label="Name" value={name} onChange={setName} required hint="A name, or * for all" />
              <SelectField label="Pattern" value={patternType} options={PATTERNS} onChange={setPatternType} />
            </>
          )}
          <TextField label="Host" value={host} onChange={setHost} placeholder="any" />
        </div>
        {isComplete && (
          <p>
            <strong>{sentenceOf(acl)}.</strong>
            {isFirst &&
              isEnabled &&
              ' This is the first ACL of the resource. Other users lose the access that allow.everyone.if.no.acl.found gave them.'}
          </p>
        )}
        {!isEnabled && <p class="warn">{OFF}. This one takes effect when the broker starts with an authorizer.</p>}
      </ChangeForm>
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
  const close = (): void => setDeleting(false);
  const remove = async (): Promise<void> => {
    await ask('acls', { method: 'DELETE', query: acl });
    notify(`Deleted: ${sentenceOf(acl)}`);
    choose({ open: undefined });
    onChanged();
  };
  return (
    <Detail
      label="ACL"
      title={<bdi>{line(acl.principal)}</bdi>}
      actions={<button onClick={() => setDeleting(true)}>Delete</button>}
    >
      <div class="detail-body prose">
        <p>{sentenceOf(acl)}.</p>
        {!isEnabled && <p class="dim">{OFF}.</p>}
      </div>
      {isDeleting && (
        <Dialog title="Delete the ACL" onClose={close}>
          <ChangeForm label="Delete" isDangerous change={remove} onClose={close}>
            <p>
              This deletes the rule “<strong>{sentenceOf(acl)}</strong>”, from the next request on. Another ACL can still have the
              same effect.
            </p>
          </ChangeForm>
        </Dialog>
      )}
    </Detail>
  );
}
