/** Asks a node for the versions of its APIs, and chooses the version of a request. */
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { Draft } from '../kafka.ts';
import type { BrokerConnection } from './broker-connection.ts';
import { ConnectionFailure } from './connection-failure.ts';

/** The supported versions by API key. */
export type Versions = ReadonlyMap<number, { readonly minVersion: number; readonly maxVersion: number }>;

/** The first version with the name of the client's software. */
const NAMED_VERSION = 3;

export async function askVersions(
  connection: BrokerConnection,
  api: Api<'apiVersions'>,
  software: Draft<'apiVersions'>,
  timeoutMs: number,
): Promise<Versions> {
  let answer = await connection.request(api, NAMED_VERSION, software, timeoutMs);
  if (answer.errorCode === ErrorCode.UNSUPPORTED_VERSION) answer = await connection.request(api, 0, {}, timeoutMs);
  const { errorCode, apiKeys } = answer;
  if (errorCode === ErrorCode.NONE) return new Map(apiKeys.map((range) => [range.apiKey, range]));
  const reason = `it does not report its API versions (${ERROR_NAMES.get(errorCode) ?? errorCode})`;
  throw new ConnectionFailure(connection.name, reason, errorCode);
}

/** The highest version up to `highest` that both sides support; undefined if there is none. */
export function commonVersion<N extends ApiName>(api: Api<N>, versions: Versions, highest = api.maxVersion): number | undefined {
  const theirs = versions.get(api.key);
  if (theirs === undefined) return undefined;
  const version = Math.min(highest, theirs.maxVersion);
  return version < Math.max(api.minVersion, theirs.minVersion) ? undefined : version;
}
