/** Replaces the numbers in a message, so that messages that differ only in values are equal. */
export const maskNumbers = (text: string): string => text.replaceAll(/-?\d+/g, 'N');
