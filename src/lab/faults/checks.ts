/** Rejects faults that can never hit a request. */
import { findClosestName } from '../../basics/nearest-name.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { LATER_ERRORS, SCOPES } from '../../wire/generated/scopes.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { FaultError, FaultScope } from './fault.ts';

const PLURAL_NOUN_BY_FILTER: Readonly<Record<string, string>> = {
  topic: 'topics',
  partition: 'partitions',
  groupId: 'groups',
  transactionalId: 'transactions',
};

const FILTER_NAMES = [
  ...Object.keys(PLURAL_NOUN_BY_FILTER),
  'clientId',
  'notClientId',
  'apiVersion',
];

const createInvalidArgumentError = (message: string): Refusal => new Refusal('invalid', message);

const formatSuggestion = (suggestion: string | undefined): string =>
  suggestion === undefined ? '' : `; did you mean ${suggestion}?`;

/**
 * Converts Kafka's name of an API, in any letter case, to its `ApiName`. Throws if brokers have no
 * such API.
 */
export function parseApiName(api: string): ApiName {
  if (typeof api !== 'string') {
    throw createInvalidArgumentError(`name an API, such as 'Produce', not ${String(api)}`);
  }

  const apiEntry = Object.entries(SERVER_APIS).find(
    ([, { name, listeners }]) =>
      name.toLowerCase() === api.toLowerCase() && listeners.includes('broker'),
  );
  if (apiEntry !== undefined) return apiEntry[0] as ApiName;

  const names = Object.values(SERVER_APIS).flatMap(({ name, listeners }) =>
    listeners.includes('broker') ? [name] : [],
  );
  const suggestion = findClosestName(api, names);
  throw createInvalidArgumentError(`brokers serve no API ${api}${formatSuggestion(suggestion)}`);
}

/** Returns the name as Kafka spells it. */
export const getCanonicalApiName = (api: string): string => SERVER_APIS[parseApiName(api)].name;

export function validateFaultScope(name: ApiName, scope: FaultScope): void {
  const { name: api, minVersion, maxVersion } = SERVER_APIS[name];
  for (const [key, value] of Object.entries(scope)) {
    if (value === undefined) continue;
    if (!FILTER_NAMES.includes(key)) {
      throw createInvalidArgumentError(
        `unknown filter ${key}; requests can be filtered by ${FILTER_NAMES.join(', ')}`,
      );
    }

    const expectedType = key === 'partition' || key === 'apiVersion' ? 'number' : 'string';
    if (typeof value !== expectedType) {
      throw createInvalidArgumentError(`${key} takes a ${expectedType}, not ${String(value)}`);
    }

    // For each API, SCOPES has its filters and the first version with an error code.
    const [supportedFilters] = SCOPES[name];
    if (PLURAL_NOUN_BY_FILTER[key] !== undefined && !supportedFilters.split(' ').includes(key)) {
      throw createInvalidArgumentError(
        `${api} requests name no ${PLURAL_NOUN_BY_FILTER[key]}; leave ${key} out`,
      );
    }
  }

  const { apiVersion: version = maxVersion } = scope;
  if (version < minVersion || version > maxVersion) {
    throw createInvalidArgumentError(
      `the broker supports ${api} versions ${minVersion} to ${maxVersion}, not ${version}`,
    );
  }
}

/** Returns the error's code, and the first version of the API that can return it. */
export function parseFaultError(
  name: ApiName,
  { apiVersion }: FaultScope,
  error: string | number,
): FaultError {
  const code =
    typeof error === 'number' ? error : (ErrorCode as Readonly<Record<string, number>>)[error];
  const errorName = code === undefined ? undefined : ERROR_NAMES.get(code);
  if (code === undefined || errorName === undefined) {
    const names = Object.keys(ErrorCode);
    const suggestion =
      findClosestName(String(error), names) ??
      names.find((candidate) => candidate.startsWith(`${error}_`));
    throw createInvalidArgumentError(`Kafka has no error ${error}${formatSuggestion(suggestion)}`);
  }
  if (code === ErrorCode.NONE) {
    throw createInvalidArgumentError('NONE means success; name an error');
  }

  const { name: api } = SERVER_APIS[name];
  const { since: minVersionByApi = {}, isElsewhere: isReturnedByOtherApis = true } =
    LATER_ERRORS.get(code) ?? {};
  if (minVersionByApi[name] === undefined && !isReturnedByOtherApis) {
    const supportingApis = Object.keys(minVersionByApi).map(
      (apiName) => SERVER_APIS[apiName as ApiName].name,
    );
    throw createInvalidArgumentError(
      `${api} never returns ${errorName}; only ${supportingApis.join(' and ')} can`,
    );
  }

  const [, minVersionWithErrorCode] = SCOPES[name];
  const fromVersion = Math.max(minVersionWithErrorCode, minVersionByApi[name] ?? 0);
  if (apiVersion !== undefined && apiVersion < fromVersion) {
    throw createInvalidArgumentError(
      `${api} returns ${errorName} from version ${fromVersion} on; clients that use version ${apiVersion} do not know it`,
    );
  }

  return { kind: 'error', code, fromVersion };
}

/** With `pretend()`, the broker reports success but stores nothing. */
const APIS_SUPPORTING_PRETEND: readonly ApiName[] = ['produce', 'offsetCommit', 'txnOffsetCommit'];

/**
 * Throws unless `pretend()` supports the API. Also throws if `isAfter`, with which the broker would
 * store the request.
 */
export function validateFakeSuccessFault(name: ApiName, isAfter: boolean): void {
  const apis = APIS_SUPPORTING_PRETEND.map((apiName) => SERVER_APIS[apiName].name).join(', ');
  if (!APIS_SUPPORTING_PRETEND.includes(name)) {
    throw createInvalidArgumentError(
      `pretend() is only for ${apis}, and not for ${SERVER_APIS[name].name}`,
    );
  }
  if (isAfter) {
    throw createInvalidArgumentError(
      'after() means that the broker stores the request; leave it out with pretend()',
    );
  }
}

export function validateCallCount(count: number): number {
  if (!Number.isSafeInteger(count) || count < 1) {
    throw createInvalidArgumentError(`the number of a request is at least 1, not ${count}`);
  }
  return count;
}

export function validateDelayMs(ms: number): number {
  if (!Number.isFinite(ms) || ms < 0) {
    throw createInvalidArgumentError(`a delay is a number of milliseconds, not ${ms}`);
  }
  return ms;
}

export function validateProbability(probability: number): number {
  if (!(probability >= 0 && probability <= 1)) {
    throw createInvalidArgumentError(`a probability is between 0 and 1, not ${probability}`);
  }
  return probability;
}
