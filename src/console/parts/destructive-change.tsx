/**
 * A form for a change that loses data. If many records are lost, the user has to type a name to
 * confirm.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { MutationForm } from './change.tsx';
import type { ChangeTarget } from './change-target.ts';
import { TextField } from './fields.tsx';

const CONFIRMATION_THRESHOLD_RECORDS = 1000;

interface DestructiveChangeFormProps {
  /** Text of the submit button. */
  readonly label: string;
  /** Number of records that will be lost; undefined while it is unknown. */
  readonly lostRecordCount: number | undefined;
  /** The name to type, for example of the topic. */
  readonly nameToTypeToConfirm: string;
  readonly target?: ChangeTarget | undefined;
  readonly isDisabled?: boolean;
  /** Whether the submit button is styled as dangerous. Default: true. */
  readonly isDangerous?: boolean;
  /** Styles the submit button as a secondary action. */
  readonly isSecondary?: boolean;
  onSubmit(): Promise<void>;
  onClose?(): void;
  /** Describes what will be lost, in numbers. */
  readonly children: ComponentChildren;
}

export function DestructiveChangeForm({
  lostRecordCount,
  nameToTypeToConfirm,
  isDisabled,
  isDangerous = true,
  onSubmit,
  children,
  ...formProps
}: DestructiveChangeFormProps): JSX.Element {
  const [typedName, setTypedName] = useState('');
  const needsName =
    lostRecordCount !== undefined && lostRecordCount >= CONFIRMATION_THRESHOLD_RECORDS;
  const isUnconfirmed =
    lostRecordCount === undefined || (needsName && typedName !== nameToTypeToConfirm);

  // A form that stays open needs a confirmation for each change.
  const submit = async (): Promise<void> => {
    await onSubmit();
    setTypedName('');
  };

  return (
    <MutationForm
      {...formProps}
      onSubmit={submit}
      isDangerous={isDangerous}
      isDisabled={isDisabled === true || isUnconfirmed}
    >
      {children}
      {needsName && (
        <TextField
          label={`Type ${nameToTypeToConfirm} to confirm`}
          value={typedName}
          onChange={setTypedName}
        />
      )}
    </MutationForm>
  );
}
