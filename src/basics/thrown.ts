/** Recognizes errors by their shape: in the realm of a test runner such as Jest, they are not `instanceof Error`. */

export const isError = (thrown: unknown): thrown is Error =>
  typeof thrown === 'object' && thrown !== null && 'stack' in thrown && 'message' in thrown && typeof thrown.message === 'string';

export const asError = (thrown: unknown): Error => (isError(thrown) ? thrown : new Error(String(thrown)));

export const messageOf = (thrown: unknown): string => (isError(thrown) ? thrown.message : String(thrown));
