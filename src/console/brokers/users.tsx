/** Lists SCRAM users, and sets and deletes their passwords. */
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { UserList } from '../../control/operations/users.ts';
import { isScramUserName } from '../../wire/scram-names.ts';
import { requestApi } from '../control-client.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { updateQueryParams } from '../navigation.ts';
import { isReadOnly } from '../served-as.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { DetailPanel } from '../parts/detail.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { CheckboxField, SelectField, TextField } from '../parts/fields.tsx';
import type { Column } from '../parts/grid.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { useFreshResource, usePolledResource } from '../polled-resource.ts';
import { AccessList } from './access-list.tsx';
import { findUserNameProblem } from './user-names.ts';

type User = UserList['users'][number];
type Mechanism = User['mechanisms'][number]['mechanism'];

type MechanismChoice = Mechanism | 'both';

const MECHANISMS: readonly Mechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

const MECHANISM_LABELS: Readonly<Record<MechanismChoice, string>> = {
  both: 'both',
  'SCRAM-SHA-256': 'SCRAM-SHA-256',
  'SCRAM-SHA-512': 'SCRAM-SHA-512',
};

export function Users(): JSX.Element {
  const { value: userList, error } = usePolledResource<UserList>('users');
  const configuredNames = userList?.configuredUsers?.map(sanitizeToSingleLine).join(', ');
  const configuredNote =
    configuredNames && `Users in the settings of the broker: ${configuredNames}.`;

  return (
    <AccessList
      label="Users"
      error={error}
      rows={userList?.users}
      columns={COLUMNS}
      getRowId={({ name }) => name}
      filterLabel="Filter by name"
      addButtonLabel="Add a user"
      notice={configuredNote}
      emptyState={{
        title: 'No stored SCRAM users',
        text: configuredNote ?? 'Users in the settings of a broker are not listed.',
      }}
      renderAddForm={(onClose) => <AddUser onClose={onClose} />}
      renderDetail={(user) => (
        <UserDetail
          key={user.name}
          user={user}
          isConfigured={userList?.configuredUsers?.includes(user.name) === true}
        />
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

const NON_ASCII_PROBLEM =
  'SCRAM accepts only ASCII in a name, so this user could never log in. Choose another name.';

function AddUser({ onClose }: { onClose(): void }): JSX.Element {
  const { value: userList, error } = useFreshResource<UserList>('users');
  const [name, setName] = useState('');
  const [confirmedName, setConfirmedName] = useState<string | undefined>();

  const isConfigured = userList?.configuredUsers?.includes(name) === true;
  const exists = isConfigured || userList?.users.some((user) => user.name === name) === true;

  return (
    <Dialog title="Add a user" onClose={onClose}>
      {error !== undefined && <ErrorAlert error={error} />}
      <PasswordForm
        name={name}
        initialMechanism="both"
        label="Add"
        problem={isScramUserName(name) ? findUserNameProblem(name) : NON_ASCII_PROBLEM}
        isDisabled={userList === undefined || (exists && confirmedName !== name)}
        onClose={onClose}
      >
        <TextField label="Name" value={name} onChange={setName} required />
        {exists && (
          <>
            <p class="warn" role="alert">
              This user exists{isConfigured && ' in the settings of the broker, such as --user'}.
              Its clients can no longer log in with SCRAM and the current password.
            </p>
            <CheckboxField
              isChecked={confirmedName === name}
              onChange={(isChecked) => setConfirmedName(isChecked ? name : undefined)}
            >
              Replace the password
            </CheckboxField>
          </>
        )}
      </PasswordForm>
    </Dialog>
  );
}

interface PasswordFormProps {
  readonly name: string;
  readonly initialMechanism: MechanismChoice;
  readonly label: string;
  readonly problem?: string | undefined;
  readonly isDisabled?: boolean;
  onClose?(): void;
  readonly children?: ComponentChildren;
}

function PasswordForm({
  name,
  initialMechanism,
  label,
  problem,
  isDisabled = false,
  onClose,
  children,
}: PasswordFormProps): JSX.Element {
  const [password, setPassword] = useState('');
  const [choice, setChoice] = useState(initialMechanism);
  const mechanisms = choice === 'both' ? MECHANISMS : [choice];

  const savePassword = async (): Promise<void> => {
    // Apache Kafka refuses a request that changes one user twice.
    for (const mechanism of mechanisms) {
      await requestApi('users', { method: 'PUT', body: { name, password, mechanism } });
    }
    setPassword('');
    showToast(`Set the password of ${sanitizeToSingleLine(name)}`);
  };

  return (
    <MutationForm
      label={label}
      problem={problem}
      onSubmit={savePassword}
      isDisabled={isDisabled || name === '' || password === ''}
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
          value={choice}
          options={MECHANISM_LABELS}
          onChange={setChoice}
        />
      </div>
      {name !== '' && problem === undefined && (
        <p>
          <bdi>{sanitizeToSingleLine(name)}</bdi> will log in with {mechanisms.join(' or ')} and
          this password.
        </p>
      )}
    </MutationForm>
  );
}

interface UserDetailProps {
  readonly user: User;
  /** Whether the settings of the broker have a password for the user, too. */
  readonly isConfigured: boolean;
}

function UserDetail({ user, isConfigured }: UserDetailProps): JSX.Element {
  const { name, mechanisms } = user;
  const [mechanismToDelete, setMechanismToDelete] = useState<Mechanism | undefined>();
  const remainingMechanisms = mechanisms.filter(({ mechanism }) => mechanism !== mechanismToDelete);

  const describeLoginAfterDeletion = (): string => {
    if (isConfigured) return 'will log in with the password in the settings of the broker again.';

    const [remaining] = remainingMechanisms;
    const ending = remaining ? `, only with ${remaining.mechanism}` : ' and has no other password';
    return `will no longer be able to log in with ${mechanismToDelete}${ending}.`;
  };

  const deletePassword = async (): Promise<void> => {
    await requestApi('users', { method: 'DELETE', query: { name, mechanism: mechanismToDelete } });
    showToast(`Deleted the ${mechanismToDelete} password of ${sanitizeToSingleLine(name)}`);
    if (remainingMechanisms.length === 0) updateQueryParams({ open: undefined });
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
              initialMechanism={(mechanisms.length === 1 && mechanisms[0]?.mechanism) || 'both'}
              label="Set the password"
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
            target={{
              name: `the ${mechanismToDelete} password of ${sanitizeToSingleLine(name)}`,
              path: 'users',
              isIn: ({ users }: UserList) =>
                users
                  .find((other) => other.name === name)
                  ?.mechanisms.some(({ mechanism }) => mechanism === mechanismToDelete) === true,
            }}
            onSubmit={deletePassword}
            onClose={() => setMechanismToDelete(undefined)}
          >
            <p>
              <bdi>{sanitizeToSingleLine(name)}</bdi> {describeLoginAfterDeletion()} The user's ACLs
              and quotas remain.
            </p>
          </MutationForm>
        </Dialog>
      )}
    </DetailPanel>
  );
}
