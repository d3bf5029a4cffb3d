/** Asks a node for the versions of its APIs, and chooses the version of a request. */
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiRequest } from '../kafka.ts';
import type { BrokerConnection } from './broker-connection.ts';
import { ConnectionFailure } from './connection-failure.ts';

/** The supported versions by API key. */
export type ApiVersionRanges = ReadonlyMap<
  number,
  { readonly minVersion: number; readonly maxVersion: number }
>;

/**
 * The version of ApiVersions that is tried first. It is the first one with the name of the client's
 * software.
 */
const FIRST_VERSION_WITH_SOFTWARE_NAME = 3;

export async function requestApiVersions(
  connection: BrokerConnection,
  api: Api<'apiVersions'>,
  software: ApiRequest<'apiVersions'>,
  timeoutMs: number,
): Promise<ApiVersionRanges> {
  let response = await connection.request(
    api,
    FIRST_VERSION_WITH_SOFTWARE_NAME,
    software,
    timeoutMs,
  );
  if (response.errorCode === ErrorCode.UNSUPPORTED_VERSION) {
    response = await connection.request(api, 0, {}, timeoutMs);
  }

  const { errorCode, apiKeys } = response;
  if (errorCode === ErrorCode.NONE) return new Map(apiKeys.map((range) => [range.apiKey, range]));

  const reason = `it does not report its API versions (${ERROR_NAMES.get(errorCode) ?? errorCode})`;
  throw new ConnectionFailure(connection.name, reason, errorCode);
}

/** The highest version up to `maxVersion` that both sides support; undefined if there is none. */
export function findCommonVersion<N extends ApiName>(
  api: Api<N>,
  versions: ApiVersionRanges,
  maxVersion = api.maxVersion,
): number | undefined {
  const remoteRange = versions.get(api.key);
  if (remoteRange === undefined) return undefined;

  const version = Math.min(maxVersion, remoteRange.maxVersion);
  return version < Math.max(api.minVersion, remoteRange.minVersion) ? undefined : version;
}
