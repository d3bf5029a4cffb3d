/** A modal dialog. The browser keeps the focus in it and closes it on Escape. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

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
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();

  // A layout effect opens the dialog before the next key event, which the dialog must receive.
  useLayoutEffect(() => {
    const previouslyFocusedElement = document.activeElement;
    element.current?.showModal();

    return () => {
      // Nothing outside a modal dialog can get the focus.
      element.current?.remove();
      if (previouslyFocusedElement instanceof HTMLElement) previouslyFocusedElement.focus();
    };
  }, []);

  return (
    <dialog
      ref={element}
      class={`dialog ${className}`}
      aria-labelledby={id}
      onClose={onClose}
      onClick={(event) => {
        if (event.target === element.current) element.current?.close();
      }}
    >
      <div class="dialog-inside">
        <h2 id={id}>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}
