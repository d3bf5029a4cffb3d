/** A form that sends a change, reports success or the error, and requests the token when the change requires one. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ControlError, signIn } from '../control-client.ts';
import { isReadOnly } from '../served-as.ts';
import { note } from './note.ts';
import { TokenField } from './token-field.tsx';

const NOTE_MS = 5000;
let timer: ReturnType<typeof setTimeout> | undefined;

export function notify(text: string): void {
  note.value = text;
  clearTimeout(timer);
  timer = setTimeout(() => {
    note.value = undefined;
  }, NOTE_MS);
}

interface ChangeProps {
  /** Text of the submit button. */
  readonly label: string;
  readonly isDangerous?: boolean;
  /** Makes the button less prominent. */
  readonly isQuiet?: boolean;
  readonly isDisabled?: boolean;
  /** Whether the form changes only this browser. */
  readonly isLocal?: boolean;
  change(form: FormData): Promise<void>;
  onClose?(): void;
  readonly children?: ComponentChildren;
}

export function ChangeForm({
  label,
  isDangerous,
  isQuiet,
  isDisabled,
  isLocal,
  change,
  onClose,
  children,
}: ChangeProps): JSX.Element {
  const [error, setError] = useState<Error | undefined>();
  const [isBusy, setBusy] = useState(false);
  const isClosed = useRef(false);
  useEffect(
    () => () => {
      isClosed.current = true;
    },
    [],
  );
  const needsToken = error instanceof ControlError && error.status === 401;
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setBusy(true);
    try {
      if (needsToken) await signIn(String(form.get('token')));
      await change(form);
      setBusy(false);
      setError(undefined);
      // After a cancellation, this would close the next dialog.
      if (!isClosed.current) onClose?.();
    } catch (caught) {
      setError(caught as Error);
      setBusy(false);
    }
  };
  if (isReadOnly && isLocal !== true)
    return (
      <div class="form" inert>
        {children}
      </div>
    );
  return (
    <form class="form" onSubmit={(event) => void submit(event)}>
      {children}
      {needsToken && <TokenField />}
      {error !== undefined && !needsToken && (
        <p class="error" role="alert">
          {error.message}
        </p>
      )}
      <div class="buttons">
        {onClose !== undefined && (
          <button type="button" onClick={onClose}>
            Cancel
          </button>
        )}
        <button
          class={isDangerous === true ? 'danger' : isQuiet === true ? undefined : 'main'}
          disabled={isBusy || isDisabled === true}
        >
          {label}
        </button>
      </div>
    </form>
  );
}
