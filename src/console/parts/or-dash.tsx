/** Formats a number, or shows a dash if the number is unknown. */
import type { ComponentChildren } from 'preact';

export const formatOrDash = (
  value: number | null,
  format: (value: number) => string,
): ComponentChildren => (value === null ? <span class="dim">–</span> : format(value));
