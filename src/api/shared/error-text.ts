/** Apache Kafka's messages for error codes. */
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';

const MESSAGES_BY_ERROR_NAME: Readonly<Record<string, string>> = {
  ...RESPONSE_TEXTS,
  NONE: 'NONE',
};

export const getDefaultErrorMessage = (errorCode: number): string =>
  MESSAGES_BY_ERROR_NAME[ERROR_NAMES.get(errorCode) ?? ''] ?? '';
