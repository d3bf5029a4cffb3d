/** Lists SCRAM users, and sets and deletes their passwords. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { UserList } from '../../control/operations/users.ts';
import { ask } from '../control-client.ts';
import { counted } from '../formatting.ts';
import { choose } from '../here.ts';
import { isReadOnly } from '../served-as.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Detail } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { AccessList, type Changing } from './access-list.tsx';

type User = UserList['users'][number];
type Mechanism = User['mechanisms'][number]['mechanism'];

const MECHANISMS: Readonly<Record<Mechanism, string>> = { 'SCRAM-SHA-256': 'SCRAM-SHA-256', 'SCRAM-SHA-512': 'SCRAM-SHA-512' };

export function Users(): JSX.Element {
  const watched = useWatched<UserList>('users');
  return (
    <AccessList
      label="Users"
      watched={watched}
      rows={watched.value?.users}
      columns={COLUMNS}
      idOf={({ name }) => name}
      filter="Filter by name"
      add="Add a user"
      empty={{ title: 'No SCRAM users', text: 'Users in the settings of the broker, such as those of --user, are not listed.' }}
      form={(changing) => <AddUser users={watched.value?.users ?? []} {...changing} />}
      detail={(user, onChanged) => <UserDetail key={user.name} user={user} onChanged={onChanged} />}
    />
  );
}

const COLUMNS: readonly Column<User>[] = [
  {
    title: 'User',
    grows: 1,
    sortBy: ({ name }) => name,
    cell: ({ name }) => <bdi class="name">{line(name)}</bdi>,
  },
  {
    title: 'Mechanisms',
    grows: 3,
    cell: ({ mechanisms }) => mechanisms.map(({ mechanism }) => mechanism).join(', '),
  },
];

function AddUser({ users, onClose, onChanged }: Changing & { readonly users: readonly User[] }): JSX.Element {
  const [name, setName] = useState('');
  return (
    <Dialog title="Add a user" onClose={onClose}>
      <PasswordForm
        name={name}
        known={users.find((user) => user.name === name)}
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
  /** The existing user with this name. */
  readonly known: User | undefined;
  readonly label: string;
  onClose?(): void;
  onChanged(): void;
  readonly children?: JSX.Element;
}

function PasswordForm({ name, known, label, onClose, onChanged, children }: PasswordFormProps): JSX.Element {
  const [password, setPassword] = useState('');
  const [mechanism, setMechanism] = useState<Mechanism>(known?.mechanisms[0]?.mechanism ?? 'SCRAM-SHA-256');
  const isReplaced = known?.mechanisms.some((one) => one.mechanism === mechanism) === true;
  const change = async (): Promise<void> => {
    await ask('users', { method: 'PUT', body: { name, password, mechanism } });
    setPassword('');
    notify(`Set the password of ${line(name)}`);
    onChanged();
  };
  return (
    <ChangeForm label={label} change={change} isDisabled={name === '' || password === ''} {...(onClose && { onClose })}>
      {children}
      <div class="fields wraps">
        <TextField label="Password" type="password" value={password} onChange={setPassword} required />
        <SelectField label="Mechanism" value={mechanism} options={MECHANISMS} onChange={setMechanism} />
      </div>
      {name !== '' && (
        <p>
          <bdi>{line(name)}</bdi> will log in with {mechanism} and this password
          {isReplaced ? ', which replaces the current one.' : '.'}
        </p>
      )}
    </ChangeForm>
  );
}

function UserDetail({ user, onChanged }: { readonly user: User; readonly onChanged: () => void }): JSX.Element {
  const { name, mechanisms } = user;
  const [deleted, setDeleted] = useState<Mechanism | undefined>();
  const others = mechanisms.filter(({ mechanism }) => mechanism !== deleted);
  const remove = async (): Promise<void> => {
    await ask('users', { method: 'DELETE', query: { name, mechanism: deleted } });
    notify(`Deleted the ${deleted} password of ${line(name)}`);
    if (others.length === 0) choose({ open: undefined });
    onChanged();
  };
  return (
    <Detail label="User" title={<bdi>{line(name)}</bdi>}>
      <div class="detail-body prose">
        <h3>{counted(mechanisms.length, 'password')}</h3>
        <ul class="rows">
          {mechanisms.map(({ mechanism, iterations }) => (
            <li key={mechanism}>
              <span class="name">{mechanism}</span>
              <small>{counted(iterations, 'iteration')}</small>
              {!isReadOnly && (
                <button aria-label={`Delete the ${mechanism} password`} onClick={() => setDeleted(mechanism)}>
                  Delete
                </button>
              )}
            </li>
          ))}
        </ul>
        {!isReadOnly && (
          <>
            <h3>New password</h3>
            <PasswordForm name={name} known={user} label="Set the password" onChanged={onChanged} />
          </>
        )}
      </div>
      {deleted !== undefined && (
        <Dialog title={`Delete a password of ${line(name)}`} onClose={() => setDeleted(undefined)}>
          <ChangeForm label="Delete" isDangerous change={remove} onClose={() => setDeleted(undefined)}>
            <p>
              <bdi>{line(name)}</bdi> will no longer be able to log in with {deleted}
              {others.length === 0 ? ' and has no other password.' : `, only with ${others[0]?.mechanism}.`} The user's ACLs and
              quotas remain.
            </p>
          </ChangeForm>
        </Dialog>
      )}
    </Detail>
  );
}
