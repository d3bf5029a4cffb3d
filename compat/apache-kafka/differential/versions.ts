/**
 * The versions of each API that the compared brokers support. These are the versions of Apache Kafka 4.4, or those of the older
 * release in the variable LIKE.
 */
import { APIS_WITH_ALL_VERSIONS } from '../../../src/api/older/codecs.ts';
import { parseOlderRelease } from '../../../src/api/older/release.ts';
import { APIS, type ApiName } from '../../../src/wire/generated/apis.ts';
import { BROKER_APIS } from '../../../src/wire/generated/release.ts';
import { fit } from './fit.ts';
import { type Address, PlainClient } from '../../../test/support/plain-client.ts';

const { LIKE } = process.env;
const older = LIKE === undefined ? undefined : parseOlderRelease(LIKE);
export const isBefore4 = older?.behaviourFlags.servesOldestVersions === true;
export const isSince4 = older !== undefined && !isBefore4;
export const isFirstOf4 = older?.name === 'kafka:4.0';
export const isBefore2 = /^kafka:[01]\./.test(older?.name ?? '');
export const isBefore3 = isBefore2 || older?.name.startsWith('kafka:2.') === true;

interface Versions {
  readonly min: number;
  readonly max: number;
}

function versionsOf(api: ApiName): Versions | undefined {
  const { key, minVersion, maxVersion } = APIS[api];
  if (older !== undefined) {
    const served = older.apis.get(key);
    return served && { min: served.minVersion, max: served.maxVersion };
  }
  const advertised = BROKER_APIS.find((one) => one.key === key);
  return advertised && { min: Math.max(advertised.minVersion, minVersion), max: Math.min(advertised.maxVersion, maxVersion) };
}

export const isServed = (api: ApiName): boolean => versionsOf(api) !== undefined;

export function servedVersions(api: ApiName): Versions {
  const versions = versionsOf(api);
  if (versions === undefined) throw new Error(`${api} is not an API of brokers`);
  return versions;
}

/** Limits a request to the newest version that is served. */
export function atMost<R extends { readonly api: ApiName; readonly version: number; readonly body: object }>(request: R): R {
  const version = Math.min(request.version, servedVersions(request.api).max);
  return version === request.version ? request : { ...request, version, body: fit(request.api, request.body, version) };
}

/** A client that can send all of these versions. */
export const clientOf = (to: Address, patienceMs?: number): PlainClient =>
  new PlainClient(to, patienceMs, isBefore4 ? APIS_WITH_ALL_VERSIONS : APIS);
