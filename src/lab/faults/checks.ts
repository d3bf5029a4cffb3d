/** Rejects faults that can never hit a request. */
import { nearestName } from '../../basics/nearest-name.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { LATER_ERRORS, SCOPES } from '../../wire/generated/scopes.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { FaultError, FaultScope } from './fault.ts';

const NAMES: Readonly<Record<string, string>> = {
  topic: 'topics',
  partition: 'partitions',
  groupId: 'groups',
  transactionalId: 'transactions',
};
const KNOWN = [...Object.keys(NAMES), 'clientId', 'notClientId', 'apiVersion'];

const invalid = (message: string): Refusal => new Refusal('invalid', message);

/** Accepts any letter case. */
export function checkedApi(api: string): ApiName {
  if (typeof api !== 'string') throw invalid(`name an API, such as 'Produce', not ${String(api)}`);
  const found = Object.entries(SERVER_APIS).find(
    ([, { name, listeners }]) => name.toLowerCase() === api.toLowerCase() && listeners.includes('broker'),
  );
  if (found !== undefined) return found[0] as ApiName;
  const names = Object.values(SERVER_APIS).flatMap(({ name, listeners }) => (listeners.includes('broker') ? [name] : []));
  const nearest = nearestName(api, names);
  throw invalid(`brokers serve no API ${api}${nearest === undefined ? '' : `; did you mean ${nearest}?`}`);
}

/** Returns the name as Kafka spells it. */
export const spelledApi = (api: string): string => SERVER_APIS[checkedApi(api)].name;

export function checkScope(name: ApiName, scope: FaultScope): void {
  const { name: api, minVersion, maxVersion } = SERVER_APIS[name];
  for (const [key, value] of Object.entries(scope)) {
    if (value === undefined) continue;
    if (!KNOWN.includes(key)) throw invalid(`unknown filter ${key}; requests can be filtered by ${KNOWN.join(', ')}`);
    const isNumber = key === 'partition' || key === 'apiVersion';
    if (typeof value !== (isNumber ? 'number' : 'string'))
      throw invalid(`${key} takes a ${isNumber ? 'number' : 'string'}, not ${String(value)}`);
    if (NAMES[key] !== undefined && !SCOPES[name][0].split(' ').includes(key))
      throw invalid(`${api} requests name no ${NAMES[key]}; leave ${key} out`);
  }
  const { apiVersion: version = maxVersion } = scope;
  if (version < minVersion || version > maxVersion)
    throw invalid(`the broker supports ${api} versions ${minVersion} to ${maxVersion}, not ${version}`);
}

/** Returns the error's code, and the first version of the API that can return it. */
export function checkedError(name: ApiName, { apiVersion }: FaultScope, error: string | number): FaultError {
  const code = typeof error === 'number' ? error : (ErrorCode as Readonly<Record<string, number>>)[error];
  const known = code === undefined ? undefined : ERROR_NAMES.get(code);
  if (code === undefined || known === undefined) {
    const names = Object.keys(ErrorCode);
    const nearest = nearestName(String(error), names) ?? names.find((one) => one.startsWith(`${error}_`));
    throw invalid(`Kafka has no error ${error}${nearest === undefined ? '' : `; did you mean ${nearest}?`}`);
  }
  if (code === ErrorCode.NONE) throw invalid('NONE means success; name an error');
  const { name: api } = SERVER_APIS[name];
  const { since = {}, isElsewhere = true } = LATER_ERRORS.get(code) ?? {};
  if (since[name] === undefined && !isElsewhere) {
    const others = Object.keys(since).map((other) => SERVER_APIS[other as ApiName].name);
    throw invalid(`${api} never returns ${known}; only ${others.join(' and ')} can`);
  }
  const fromVersion = Math.max(SCOPES[name][1], since[name] ?? 0);
  if (apiVersion !== undefined && apiVersion < fromVersion)
    throw invalid(
      `${api} returns ${known} from version ${fromVersion} on; clients that use version ${apiVersion} do not know it`,
    );
  return { kind: 'error', code, fromVersion };
}

const CAN_PRETEND: readonly ApiName[] = ['produce', 'offsetCommit', 'txnOffsetCommit'];

/** `isAfter`: the broker would process the request first. */
export function checkPretence(name: ApiName, isAfter: boolean): void {
  const apis = CAN_PRETEND.map((one) => SERVER_APIS[one].name).join(', ');
  if (!CAN_PRETEND.includes(name)) throw invalid(`pretend() is only for ${apis}, and not for ${SERVER_APIS[name].name}`);
  if (isAfter) throw invalid('after() means that the broker stores the request; leave it out with pretend()');
}

export function checkedCount(n: number): number {
  if (!Number.isSafeInteger(n) || n < 1) throw invalid(`the number of a request is at least 1, not ${n}`);
  return n;
}

export function checkedDelay(ms: number): number {
  if (!Number.isFinite(ms) || ms < 0) throw invalid(`a delay is a number of milliseconds, not ${ms}`);
  return ms;
}

export function checkedProbability(probability: number): number {
  if (!(probability >= 0 && probability <= 1)) throw invalid(`a probability is between 0 and 1, not ${probability}`);
  return probability;
}
