/**
 * AlterUserScramCredentials (Kafka's ScramControlManager, KIP-554). The client sends a salted
 * password, never the password itself. The stored keys let a broker verify a password but not
 * recover it (RFC 5802).
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { deriveScramKeys } from '../../wire/scram-keys.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { supportsScram } from './record-versions.ts';
import { MIN_SCRAM_ITERATIONS } from '../../wire/special-values.ts';

type Upsertion = Request<'alterUserScramCredentials'>['upsertions'][number];
type UserResult = Response<'alterUserScramCredentials'>['results'][number];

/** Hash functions by Kafka's id of the SCRAM mechanism. */
const HASH_BY_MECHANISM: ReadonlyMap<number, string> = new Map([
  [1, 'sha256'],
  [2, 'sha512'],
]);

const MAX_ITERATIONS = 16384;

const DUPLICATE_USER: ApiError = {
  error: ErrorCode.DUPLICATE_RESOURCE,
  message: 'A user credential cannot be altered twice in the same request',
};

const SCRAM_UNSUPPORTED: ApiError = {
  error: ErrorCode.UNSUPPORTED_VERSION,
  message: 'The current metadata.version does not support SCRAM',
};

const NO_SUCH_CREDENTIAL: ApiError = {
  error: ErrorCode.RESOURCE_NOT_FOUND,
  message: 'Attempt to delete a user credential that does not exist',
};

/** One result per user. A user that the request names more than once is not changed. */
export function alterUserScramCredentials(
  request: Request<'alterUserScramCredentials'>,
  context: ControllerContext,
): ControllerResult<readonly UserResult[]> {
  const errorByUser = new Map<string, ApiError>();
  const recordByUser = new Map<string, MetadataRecordDraft>();

  const addAlteration = (
    name: string,
    mechanism: number,
    problem: ApiError | undefined,
    buildRecord: () => MetadataRecordDraft,
  ): void => {
    if (errorByUser.has(name)) return;

    const isDuplicate = recordByUser.delete(name);
    const error = isDuplicate
      ? DUPLICATE_USER
      : (validateUserAndMechanism(name, mechanism, context) ?? problem);
    if (error === undefined) recordByUser.set(name, buildRecord());
    else errorByUser.set(name, error);
  };

  for (const { name, mechanism } of request.deletions) {
    const problem =
      context.image.scramCredential(name, mechanism) === undefined ? NO_SUCH_CREDENTIAL : undefined;
    const value = { name, mechanism };
    addAlteration(name, mechanism, problem, () => ({
      kind: 'RemoveUserScramCredentialRecord',
      value,
    }));
  }

  for (const upsertion of request.upsertions) {
    const { name, mechanism } = upsertion;
    addAlteration(name, mechanism, validateUpsertion(upsertion), () =>
      buildCredentialRecord(upsertion),
    );
  }

  const successResults = [...recordByUser.keys()].map(
    (user): UserResult => ({ user, errorCode: ErrorCode.NONE, errorMessage: null }),
  );
  const errorResults = [...errorByUser].map(
    ([user, apiError]): UserResult => ({
      user,
      errorCode: apiError.error,
      errorMessage: apiError.message,
    }),
  );
  return { records: [...recordByUser.values()], reply: [...successResults, ...errorResults] };
}

function validateUserAndMechanism(
  name: string,
  mechanism: number,
  context: ControllerContext,
): ApiError | undefined {
  if (!supportsScram(context.image)) return SCRAM_UNSUPPORTED;
  if (name === '') {
    return { error: ErrorCode.UNACCEPTABLE_CREDENTIAL, message: 'Username must not be empty' };
  }
  if (HASH_BY_MECHANISM.has(mechanism)) return undefined;
  return { error: ErrorCode.UNSUPPORTED_SASL_MECHANISM, message: 'Unknown SCRAM mechanism' };
}

function validateUpsertion({ iterations, saltedPassword }: Upsertion): ApiError | undefined {
  const buildCredentialError = (message: string): ApiError => ({
    error: ErrorCode.UNACCEPTABLE_CREDENTIAL,
    message,
  });

  if (iterations < MIN_SCRAM_ITERATIONS) return buildCredentialError('Too few iterations');
  if (iterations > MAX_ITERATIONS) return buildCredentialError('Too many iterations');
  // Java's Mac rejects an empty key, and Kafka does not catch that exception. Return the error that
  // Kafka returns.
  return saltedPassword.length === 0
    ? { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null }
    : undefined;
}

function buildCredentialRecord({
  name,
  mechanism,
  iterations,
  salt,
  saltedPassword,
}: Upsertion): MetadataRecordDraft {
  const keys = deriveScramKeys(HASH_BY_MECHANISM.get(mechanism) ?? '', saltedPassword);
  const value = { name, mechanism, salt: Buffer.from(salt), ...keys, iterations };
  return { kind: 'UserScramCredentialRecord', value };
}
