/**
 * Error responses with the codes and texts of Confluent's registry. The first three digits of a
 * code are the HTTP status.
 */

export class RegistryError extends Error {
  override readonly name = 'RegistryError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return Number(String(this.code).slice(0, 3));
  }
}

const defineError =
  <A extends readonly unknown[]>(code: number, formatMessage: (...args: A) => string) =>
  (...args: A): RegistryError =>
    new RegistryError(code, formatMessage(...args));

export const subjectNotFoundError = defineError(
  40401,
  (subject: string) => `Subject '${subject}' not found.`,
);

export const versionNotFoundError = defineError(
  40402,
  (version: number) => `Version ${version} not found.`,
);

export const schemaNotFoundError = defineError(40403, (id?: number | string) =>
  id === undefined ? 'Schema not found' : `Schema ${id} not found`,
);

export const subjectSoftDeletedError = defineError(
  40404,
  (subject: string) =>
    `Subject '${subject}' was soft deleted.Set permanent=true to delete permanently`,
);

export const subjectNotSoftDeletedError = defineError(
  40405,
  (subject: string) =>
    `Subject '${subject}' was not deleted first before being permanently deleted`,
);

export const versionSoftDeletedError = defineError(
  40406,
  (subject: string, version: number) =>
    `Subject '${subject}' Version ${version} was soft deleted.Set permanent=true to delete permanently`,
);

export const versionNotSoftDeletedError = defineError(
  40407,
  (subject: string, version: number) =>
    `Subject '${subject}' Version ${version} was not deleted first before being permanently deleted`,
);

export const subjectCompatibilityNotSetError = defineError(
  40408,
  (subject: string) => `Subject '${subject}' does not have subject-level compatibility configured`,
);

export const subjectModeNotConfiguredError = defineError(
  40409,
  (subject: string) => `Subject '${subject}' does not have subject-level mode configured`,
);

export const incompatibleSchemaError = defineError(
  40901,
  (subject: string, messages: readonly string[]) =>
    `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: [${messages.join(', ')}]`,
);

export const invalidSchemaError = defineError(42201, (message: string) => message);

export const invalidVersionError = defineError(
  42202,
  (version: string) =>
    `The specified version '${version}' is not a valid version id. Allowed values are between [1, 2^31-1] and the string "latest"`,
);

export const invalidCompatibilityLevelError = defineError(
  42203,
  () =>
    'Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive',
);

export const invalidModeError = defineError(
  42204,
  (message: string = 'Invalid mode. Valid values are READWRITE, READONLY, IMPORT and FORWARD.') =>
    message,
);

export const operationNotPermittedError = defineError(42205, (message: string) => message);

export const referenceExistsError = defineError(
  42206,
  (subject: string, version: number) =>
    `One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=${subject},version=${version}}.`,
);

export const invalidSubjectError = defineError(
  42208,
  (subject: string) => `The specified subject '${subject}' is not a valid.`,
);

export const schemaTooLargeError = defineError(42209, (message: string) => message);
export const invalidRuleSetError = defineError(42210, (message: string) => message);

export const contextNotEmptyError = defineError(
  42211,
  (context: string) => `The specified context '${context}' is not empty.`,
);

export const storeFailedError = defineError(50001, (message: string) => message);
