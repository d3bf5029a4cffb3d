/**
 * A form that sends a change, reports success or the error, and requests the token when the change
 * requires one.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ControlError, signIn } from '../control-client.ts';
import { isReadOnly } from '../served-as.ts';
import { invalidateServerState } from '../server-cache.ts';
import { type ChangeTarget, useTargetGuard } from './change-target.ts';
import { recoverLostFocus } from './focus.ts';
import { notificationText } from './note.ts';
import { TokenField } from './token-field.tsx';

const NOTIFICATION_DURATION_MS = 5000;
let notificationTimer: ReturnType<typeof setTimeout> | undefined;

export function showToast(text: string): void {
  notificationText.value = text;
  clearTimeout(notificationTimer);
  notificationTimer = setTimeout(() => {
    notificationText.value = undefined;
  }, NOTIFICATION_DURATION_MS);
}

interface ChangeFormProps {
  /** Text of the submit button. */
  readonly label: string;
  /**
   * Set, to any value, if the change can destroy something. In a dialog, the form then names its
   * cluster, and closes if that is gone.
   */
  readonly isDangerous?: boolean;
  /** What the dialog was opened for. It closes if that is gone. Later values are ignored. */
  readonly target?: ChangeTarget | undefined;
  /** Why the entered values cannot work. Disables the form. */
  readonly problem?: string | undefined;
  /** Makes the button less prominent. */
  readonly isSecondary?: boolean;
  readonly isDisabled?: boolean;
  /**
   * Whether the form changes only this browser's storage. Such a form also works in a read-only
   * console.
   */
  readonly changesOnlyBrowserStorage?: boolean;
  /** Shows the field for the token from the beginning. */
  readonly asksForToken?: boolean;
  onSubmit(form: FormData): Promise<void>;
  onClose?(): void;
  readonly children?: ComponentChildren;
}

export function MutationForm({
  label,
  isDangerous,
  target,
  problem,
  isSecondary,
  isDisabled,
  changesOnlyBrowserStorage,
  asksForToken = false,
  onSubmit,
  onClose,
  children,
}: ChangeFormProps): JSX.Element {
  const [error, setError] = useState<Error | undefined>();
  const [isBusy, setBusy] = useState(false);
  const isUnmounted = useRef(false);
  useEffect(
    () => () => {
      isUnmounted.current = true;
    },
    [],
  );

  const isGuarded = isDangerous !== undefined || target !== undefined;
  const { clusterLabel, verifyTarget } = useTargetGuard(isGuarded, target, isBusy, showToast);

  const isUnauthorized = error instanceof ControlError && error.status === 401;
  const needsToken = asksForToken || isUnauthorized;
  const lacksToken = isUnauthorized && error.code !== 'wrong-token';
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const formElement = event.currentTarget as HTMLFormElement;
    const form = new FormData(formElement);
    setBusy(true);

    try {
      if (needsToken) await signIn(String(form.get('token')));
      if (await verifyTarget()) await onSubmit(form);
      setBusy(false);
      setError(undefined);
      // Do not call `onClose` if the user has cancelled this form meanwhile, because it would close
      // the dialog that is open by then.
      if (!isUnmounted.current) onClose?.();
    } catch (caughtError) {
      setError(caughtError as Error);
      setBusy(false);
    }

    // A change that has failed may have been made in part. Wait for the next frame, in which the
    // page of a deleted thing has closed and asks for nothing.
    await new Promise(requestAnimationFrame);
    recoverLostFocus(formElement);
    if (changesOnlyBrowserStorage !== true) await invalidateServerState();

    // The new data may have removed the element that had the focus.
    await new Promise(requestAnimationFrame);
    recoverLostFocus(formElement);
  };

  if (isReadOnly && changesOnlyBrowserStorage !== true) {
    return (
      <div class="form" inert>
        {children}
      </div>
    );
  }

  const harmlessButtonClass = isSecondary === true ? undefined : 'main';
  return (
    <form class="form" onSubmit={(event) => void submit(event)} onKeyDown={ignoreAmbiguousEnter}>
      {children}
      {clusterLabel !== undefined && <p class="dim">Cluster: {clusterLabel}</p>}
      {problem !== undefined && (
        <p class="error" role="alert">
          {problem}
        </p>
      )}
      {needsToken && <TokenField />}
      {error !== undefined && (
        <p class="error" role="alert">
          {lacksToken ? 'Nothing was changed. Enter the token of this start.' : error.message}
        </p>
      )}
      <div class="buttons">
        {onClose !== undefined && (
          <button type="button" onClick={onClose}>
            Cancel
          </button>
        )}
        <button
          class={isDangerous === true ? 'danger' : harmlessButtonClass}
          disabled={isBusy || isDisabled === true || problem !== undefined}
        >
          {label}
        </button>
      </div>
    </form>
  );
}

/**
 * Where fields of one line stand beside a text of several, Enter in them neither sends the form
 * nor adds a line break, which nobody would see. Shift and Enter add one.
 */
function ignoreAmbiguousEnter(event: KeyboardEvent): void {
  const { key, shiftKey, isComposing, target, currentTarget } = event;
  if (key !== 'Enter' || isComposing || !(target instanceof HTMLElement)) return;
  if ((currentTarget as HTMLFormElement).querySelector('textarea') === null) return;

  const isTextInput = target.matches('input:not([type=file], [name=token])');
  if (isTextInput || (target.matches('textarea[rows="1"]') && !shiftKey)) event.preventDefault();
}
