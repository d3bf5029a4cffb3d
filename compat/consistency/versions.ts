/** The versions of the clients' requests, if the brokers imitate an older release, such as with BLUMFELD_LIKE=kafka:2.5. */
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';

const LIKE = process.env['BLUMFELD_LIKE'];
const RELEASE = LIKE === undefined ? undefined : parseOlderRelease(LIKE);
/** From this version on, OffsetFetch waits for open transactions (KIP-447). Without that, copiers would copy records twice. */
export const STABLE_OFFSET_FETCH = 7;

export const IS_OLDER = RELEASE !== undefined;

/** Returns `version`, or the newest version of the release if that is lower. */
export const atMost = (name: ApiName, version: number): number =>
  Math.min(version, RELEASE?.apis.get(APIS[name].key)?.maxVersion ?? version);

if (atMost('offsetFetch', STABLE_OFFSET_FETCH) < STABLE_OFFSET_FETCH)
  throw new Error(`BLUMFELD_LIKE is ${LIKE}, but the clients of the consistency checker need kafka:2.5 or later`);
