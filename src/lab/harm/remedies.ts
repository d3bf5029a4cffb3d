/** What a user can type to avoid a harm. */
import { getErrorAdvice } from '../../inspect/explain/errors.ts';

export const getErrorRemedy = (error: string): string =>
  getErrorAdvice(error)?.remedy ?? `Retry on ${error}`;

/** The name stays a string literal, whatever it contains. */
export const formatReadyCondition = (groupId: string): string =>
  `waitFor({ group: '${groupId.replaceAll(/['\\]/g, '\\$&')}', ready: true })`;
