/** Apache Kafka's messages for error codes. */
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';

const TEXTS: Readonly<Record<string, string>> = { ...RESPONSE_TEXTS, NONE: 'NONE' };

export const textOf = (errorCode: number): string => TEXTS[ERROR_NAMES.get(errorCode) ?? ''] ?? '';
