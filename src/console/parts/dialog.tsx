/** A modal dialog. The browser keeps the focus in it and closes it on Escape. */
import { signal } from '@preact/signals';
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { recoverLostFocus } from './focus.ts';

/** Closes the surrounding dialog. Undefined outside of dialogs. */
export const CloseDialogContext = createContext<(() => void) | undefined>(undefined);

/** The dialog of `showDialog`, which the frame of the page renders. */
export const shownDialog = signal<JSX.Element | undefined>(undefined);

/**
 * Opens a dialog that does not depend on its page. It keeps the props that it has now, and its
 * draft, whatever the page shows or drops later.
 */
export function showDialog(createDialog: (onClose: () => void) => JSX.Element): void {
  const dialog = createDialog(() => {
    if (shownDialog.peek() === dialog) shownDialog.value = undefined;
  });
  shownDialog.value = dialog;
}

interface DialogProps {
  readonly title: string;
  readonly class?: string;
  onClose(): void;
  readonly children: ComponentChildren;
}

export function Dialog({
  title,
  class: className = '',
  onClose,
  children,
}: DialogProps): JSX.Element {
  const dialogRef = useRef<HTMLDialogElement>(null);
  const wasPressedOutside = useRef(false);
  const titleId = useId();

  // A layout effect opens the dialog before the next key event, which the dialog must receive.
  useLayoutEffect(() => {
    const previouslyFocusedElement = document.activeElement;
    dialogRef.current?.showModal();

    return () => {
      // Remove the dialog first, because nothing outside an open modal dialog can get the focus.
      dialogRef.current?.remove();
      if (previouslyFocusedElement instanceof HTMLElement) previouslyFocusedElement.focus();
      requestAnimationFrame(() => recoverLostFocus());
    };
  }, []);

  return (
    <dialog
      ref={dialogRef}
      class={`dialog ${className}`}
      aria-labelledby={titleId}
      onClose={onClose}
      // A selection that begins inside and ends on the backdrop is a click on the dialog, too.
      onPointerDown={({ target }) => {
        wasPressedOutside.current = target === dialogRef.current;
      }}
      onClick={({ target }) => {
        const dialog = dialogRef.current;
        if (dialog === null || target !== dialog || !wasPressedOutside.current) return;
        // A stray click must not discard a draft.
        if (dialog.querySelector('form') === null) dialog.close();
      }}
    >
      <div class="dialog-inside">
        <h2 id={titleId}>{title}</h2>
        <CloseDialogContext.Provider value={onClose}>{children}</CloseDialogContext.Provider>
      </div>
    </dialog>
  );
}
