/** Placeholders for empty lists and errors. */
import type { ComponentChildren, JSX } from 'preact';

export function EmptyState({
  title,
  children,
}: {
  readonly title: string;
  readonly children?: ComponentChildren;
}): JSX.Element {
  return (
    <div class="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

export function ErrorAlert({ error }: { readonly error: Error }): JSX.Element {
  return (
    <p class="error" role="alert">
      {error.message}
    </p>
  );
}
