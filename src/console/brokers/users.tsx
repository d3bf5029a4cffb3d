/** Lists SCRAM users, and sets and deletes their passwords. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { UserList } from '../../control/operations/users.ts';
import { requestApi } from '../control-client.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { updateQueryParams } from '../navigation.ts';
import { isReadOnly } from '../served-as.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { DetailPanel } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import { AccessList, type AccessFormCallbacks } from './access-list.tsx';

type User = UserList['users'][number];
type Mechanism = User['mechanisms'][number]['mechanism'];

const MECHANISMS: Readonly<Record<Mechanism, string>> = {
  'SCRAM-SHA-256': 'SCRAM-SHA-256',
  'SCRAM-SHA-512': 'SCRAM-SHA-512',
};

export function Users(): JSX.Element {
  const usersResource = usePolledResource<UserList>('users');

  return (
    <AccessList
      label="Users"
      resource={usersResource}
      rows={usersResource.value?.users}
      columns={COLUMNS}
      getRowId={({ name }) => name}
      filterLabel="Filter by name"
      addButtonLabel="Add a user"
      emptyState={{
        title: 'No SCRAM users',
        text: 'Users in the settings of the broker, such as those of --user, are not listed.',
      }}
      renderAddForm={(callbacks) => (
        <AddUser users={usersResource.value?.users ?? []} {...callbacks} />
      )}
      renderDetail={(user, onChanged) => (
        <UserDetail key={user.name} user={user} onChanged={onChanged} />
      )}
    />
  );
}

const COLUMNS: readonly Column<User>[] = [
  {
    title: 'User',
    growFactor: 1,
    sortBy: ({ name }) => name,
    renderCell: ({ name }) => <bdi class="name">{sanitizeToSingleLine(name)}</bdi>,
  },
  {
    title: 'Mechanisms',
    growFactor: 3,
    renderCell: ({ mechanisms }) => mechanisms.map(({ mechanism }) => mechanism).join(', '),
  },
];

function AddUser({
  users,
  onClose,
  onChanged,
}: AccessFormCallbacks & { readonly users: readonly User[] }): JSX.Element {
  const [name, setName] = useState('');

  return (
    <Dialog title="Add a user" onClose={onClose}>
      <PasswordForm
        name={name}
        existingUser={users.find((user) => user.name === name)}
        label="Add"
        onClose={onClose}
        onChanged={onChanged}
      >
        <TextField label="Name" value={name} onChange={setName} required />
      </PasswordForm>
    </Dialog>
  );
}

interface PasswordFormProps {
  readonly name: string;
  readonly existingUser: User | undefined;
  readonly label: string;
  onClose?(): void;
  onChanged(): void;
  readonly children?: JSX.Element;
}

function PasswordForm({
  name,
  existingUser,
  label,
  onClose,
  onChanged,
  children,
}: PasswordFormProps): JSX.Element {
  const [password, setPassword] = useState('');
  const [mechanism, setMechanism] = useState<Mechanism>(
    existingUser?.mechanisms[0]?.mechanism ?? 'SCRAM-SHA-256',
  );
  const replacesPassword =
    existingUser?.mechanisms.some((credential) => credential.mechanism === mechanism) === true;

  const savePassword = async (): Promise<void> => {
    await requestApi('users', { method: 'PUT', body: { name, password, mechanism } });
    setPassword('');
    showToast(`Set the password of ${sanitizeToSingleLine(name)}`);
    onChanged();
  };

  return (
    <MutationForm
      label={label}
      onSubmit={savePassword}
      isDisabled={name === '' || password === ''}
      {...(onClose && { onClose })}
    >
      {children}
      <div class="fields wraps">
        <TextField
          label="Password"
          type="password"
          value={password}
          onChange={setPassword}
          required
        />
        <SelectField
          label="Mechanism"
          value={mechanism}
          options={MECHANISMS}
          onChange={setMechanism}
        />
      </div>
      {name !== '' && (
        <p>
          <bdi>{sanitizeToSingleLine(name)}</bdi> will log in with {mechanism} and this password
          {replacesPassword ? ', which replaces the current one.' : '.'}
        </p>
      )}
    </MutationForm>
  );
}

function UserDetail({
  user,
  onChanged,
}: {
  readonly user: User;
  readonly onChanged: () => void;
}): JSX.Element {
  const { name, mechanisms } = user;
  const [mechanismToDelete, setMechanismToDelete] = useState<Mechanism | undefined>();
  const remainingMechanisms = mechanisms.filter(({ mechanism }) => mechanism !== mechanismToDelete);

  const deletePassword = async (): Promise<void> => {
    await requestApi('users', { method: 'DELETE', query: { name, mechanism: mechanismToDelete } });
    showToast(`Deleted the ${mechanismToDelete} password of ${sanitizeToSingleLine(name)}`);
    if (remainingMechanisms.length === 0) updateQueryParams({ open: undefined });
    onChanged();
  };

  return (
    <DetailPanel label="User" title={<bdi>{sanitizeToSingleLine(name)}</bdi>}>
      <div class="detail-body prose">
        <h3>{formatCountWithNoun(mechanisms.length, 'password')}</h3>
        <ul class="rows">
          {mechanisms.map(({ mechanism, iterations }) => (
            <li key={mechanism}>
              <span class="name">{mechanism}</span>
              <small>{formatCountWithNoun(iterations, 'iteration')}</small>
              {!isReadOnly && (
                <button
                  aria-label={`Delete the ${mechanism} password`}
                  onClick={() => setMechanismToDelete(mechanism)}
                >
                  Delete
                </button>
              )}
            </li>
          ))}
        </ul>
        {!isReadOnly && (
          <>
            <h3>New password</h3>
            <PasswordForm
              name={name}
              existingUser={user}
              label="Set the password"
              onChanged={onChanged}
            />
          </>
        )}
      </div>
      {mechanismToDelete !== undefined && (
        <Dialog
          title={`Delete a password of ${sanitizeToSingleLine(name)}`}
          onClose={() => setMechanismToDelete(undefined)}
        >
          <MutationForm
            label="Delete"
            isDangerous
            onSubmit={deletePassword}
            onClose={() => setMechanismToDelete(undefined)}
          >
            <p>
              <bdi>{sanitizeToSingleLine(name)}</bdi> will no longer be able to log in with{' '}
              {mechanismToDelete}
              {remainingMechanisms.length === 0
                ? ' and has no other password.'
                : `, only with ${remainingMechanisms[0]?.mechanism}.`}{' '}
              The user's ACLs and quotas remain.
            </p>
          </MutationForm>
        </Dialog>
      )}
    </DetailPanel>
  );
}
