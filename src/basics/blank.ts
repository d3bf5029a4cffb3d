/** Whether a text is empty or has only white space. Null is not blank. */
export const isBlank = (text: string | null): boolean => text?.trim() === '';
