/** Formats protocol errors like Java: the class of the exception, and its message. */
import { ERROR_TEXTS } from '../../wire/generated/error-texts.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { JAVA_EXCEPTIONS } from '../../wire/generated/java-exceptions.ts';
import { getBrokerResponseError } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

/** Java treats a code that it does not know as UNKNOWN_SERVER_ERROR. */
const factOf = (facts: ReadonlyMap<number, string>, errorCode: number): string =>
  facts.get(errorCode) ?? facts.get(ErrorCode.UNKNOWN_SERVER_ERROR) ?? '';

export const javaMessage = (errorCode: number, errorMessage?: string | null): string =>
  errorMessage || factOf(ERROR_TEXTS, errorCode);

export const javaError = (errorCode: number, errorMessage?: string | null): string =>
  `${factOf(JAVA_EXCEPTIONS, errorCode)}: ${javaMessage(errorCode, errorMessage)}`;

/** Formats an error of one item in a list of changes. */
export function javaReason(error: unknown): string {
  const answered = getBrokerResponseError(error);
  return answered === undefined ? getErrorMessage(error) : javaError(answered.errorCode, answered.errorMessage);
}
