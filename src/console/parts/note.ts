import { signal } from '@preact/signals';

/**
 * The notification at the edge of the page. It has its own module, so that the first page does not
 * load the forms that set it.
 */
export const notificationText = signal<string | undefined>(undefined);
