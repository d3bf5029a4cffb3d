import { signal } from '@preact/signals';

/**
 * The notification at the edge of the page. Apart from the forms that set it, which the first page
 * does not load.
 */
export const notificationText = signal<string | undefined>(undefined);
