/** Formats protocol errors like Java: the class of the exception, and its message. */
import { ERROR_TEXTS } from '../../wire/generated/error-texts.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { JAVA_EXCEPTIONS } from '../../wire/generated/java-exceptions.ts';
import { getBrokerResponseError } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

/** Java treats a code that it does not know as UNKNOWN_SERVER_ERROR. */
const lookUpErrorText = (textByErrorCode: ReadonlyMap<number, string>, errorCode: number): string =>
  textByErrorCode.get(errorCode) ?? textByErrorCode.get(ErrorCode.UNKNOWN_SERVER_ERROR) ?? '';

export const getJavaErrorMessage = (errorCode: number, errorMessage?: string | null): string =>
  errorMessage || lookUpErrorText(ERROR_TEXTS, errorCode);

export const getJavaExceptionName = (errorCode: number): string =>
  lookUpErrorText(JAVA_EXCEPTIONS, errorCode);

export const formatJavaError = (errorCode: number, errorMessage?: string | null): string =>
  `${getJavaExceptionName(errorCode)}: ${getJavaErrorMessage(errorCode, errorMessage)}`;

/**
 * Formats a broker's error as the Java exception for its code. For other errors, returns the
 * message.
 */
export function formatCaughtErrorLikeJava(error: unknown): string {
  const responseError = getBrokerResponseError(error);
  return responseError === undefined
    ? getErrorMessage(error)
    : formatJavaError(responseError.errorCode, responseError.errorMessage);
}
