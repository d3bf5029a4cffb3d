/** Chooses the singular or plural of an English word for a count. */

/** Only the word: `pluralize(2, 'broker')` is `brokers`; `pluralize(1, 'is', 'are')` is `is`. */
export const pluralize = (
  count: number,
  singularForm: string,
  pluralForm = `${singularForm}s`,
): string => (count === 1 ? singularForm : pluralForm);

/** The count and the word: `1 record`, `2 records`. */
export const formatCountWithNoun = (
  count: number,
  singularForm: string,
  pluralForm?: string,
): string => `${count} ${pluralize(count, singularForm, pluralForm)}`;
