/**
 * Recognizes errors by their shape: in the realm of a test runner such as Jest, they are not
 * `instanceof Error`.
 */

export const isError = (thrownValue: unknown): thrownValue is Error =>
  typeof thrownValue === 'object' &&
  thrownValue !== null &&
  'stack' in thrownValue &&
  'message' in thrownValue &&
  typeof thrownValue.message === 'string';

export const asError = (thrownValue: unknown): Error =>
  isError(thrownValue) ? thrownValue : new Error(String(thrownValue));

export const getErrorMessage = (thrownValue: unknown): string =>
  isError(thrownValue) ? thrownValue.message : String(thrownValue);

/** Returns the result of `run`, or undefined if it throws. */
export function tryOrUndefined<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}
