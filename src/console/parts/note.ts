import { signal } from '@preact/signals';

/**
 * The text of the notification at the edge of the page. It has its own module, so that the
 * console's frame can show it without loading the code of the forms that set it.
 */
export const notificationText = signal<string | undefined>(undefined);
