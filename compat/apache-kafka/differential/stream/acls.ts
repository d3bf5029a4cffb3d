/** Generates random ACLs for a stream of requests by a single user. The user's permissions change during the stream. */
import type { ApiName } from '../../../../src/wire/generated/apis.ts';
import type { Chance } from './chance.ts';
import type { Json, StreamRequest } from './request.ts';
import { GROUPS, TOPICS } from './values.ts';

const TOPIC = 2;
const GROUP = 3;
const CLUSTER = 4;
const TRANSACTIONAL_ID = 5;
const LITERAL = 3;
const PREFIXED = 4;
const DENY = 2;
const ALLOW = 3;
const ALL = 2;

/** Returns a name for a resource pattern, which is literal or a prefix. Each stream uses only its own names. */
const NAMES: Readonly<Record<number, (chance: Chance) => readonly [string, number]>> = {
  [TOPIC]: (chance) => namesOf(chance, `$t:${chance.below(TOPICS)}`, 't'),
  [GROUP]: (chance) => namesOf(chance, `$g:${chance.below(GROUPS)}`, 'g'),
  [CLUSTER]: () => ['kafka-cluster', LITERAL],
  [TRANSACTIONAL_ID]: (chance) => namesOf(chance, `$n:tx${chance.below(2)}`, 'tx'),
};

const OPERATIONS: Readonly<Record<number, readonly number[]>> = {
  [TOPIC]: [ALL, 3, 3, 4, 4, 5, 6, 7, 8, 10, 11],
  [GROUP]: [ALL, 3, 3, 6, 8, 10, 11],
  [CLUSTER]: [ALL, 5, 6, 7, 8, 9, 10, 11, 12],
  [TRANSACTIONAL_ID]: [ALL, 4, 4, 8, 15],
};

function namesOf(chance: Chance, literal: string, prefix: string): readonly [string, number] {
  if (chance.often(0.5)) return [literal, LITERAL];
  return chance.often(0.7) ? [`$n:${prefix}`, PREFIXED] : ['*', LITERAL];
}

function acl(chance: Chance, permissionType = chance.often(0.7) ? ALLOW : DENY): { readonly [name: string]: Json } {
  const resourceType = chance.one([TOPIC, TOPIC, TOPIC, TOPIC, GROUP, GROUP, CLUSTER, TRANSACTIONAL_ID]);
  const [resourceName, resourcePatternType] = (NAMES[resourceType] as (typeof NAMES)[number])(chance);
  const isShared = resourceName === '*' || resourceType === CLUSTER;
  return {
    resourceType,
    resourceName,
    resourcePatternType,
    principal: !isShared && chance.often(0.2) ? 'User:*' : '$u:',
    host: chance.one(['*', '*', '*', '127.0.0.1', '127.0.0.0/8', '10.0.0.1', '10.0.0.0/8']),
    operation: chance.one(OPERATIONS[resourceType] ?? []),
    permissionType,
  };
}

/** Creates the initial ACLs. They allow some of the first requests. */
export function firstAcls(chance: Chance): StreamRequest {
  const creations = Array.from({ length: 4 + chance.below(10) }, () => acl(chance, ALLOW));
  return { api: 'createAcls', version: 3, body: { creations }, asAdmin: true };
}

export const ACL_APIS: ReadonlySet<ApiName> = new Set(['createAcls', 'deleteAcls', 'describeAcls']);

/** Generates a request about ACLs. The administrator sends most of these. The user sends the others, and most of those fail. */
export function aboutAcls(chance: Chance): StreamRequest {
  const asAdmin = chance.often(0.8);
  const version = 1 + chance.below(3);
  const api = chance.one(['createAcls', 'createAcls', 'deleteAcls', 'describeAcls'] as const);
  if (api === 'createAcls') {
    return { api, version, body: { creations: Array.from({ length: 1 + chance.below(3) }, () => acl(chance)) }, asAdmin };
  }
  const filter = {
    resourceTypeFilter: chance.one([1, TOPIC, TOPIC, GROUP, CLUSTER]),
    resourceNameFilter: chance.one([null, null, `$t:${chance.below(TOPICS)}`, '$n:t']),
    patternTypeFilter: chance.one([1, 2, LITERAL, PREFIXED]),
    principalFilter: '$u:',
    hostFilter: chance.one([null, null, '*']),
    operation: chance.one([1, 1, 3, 4, 8]),
    permissionType: chance.one([1, DENY, DENY, ALLOW]),
  };
  return { api, version, body: api === 'deleteAcls' ? { filters: [filter] } : filter, asAdmin };
}
