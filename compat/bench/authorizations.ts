/** Measures how much CPU time an authorization takes with 10,000 ACLs. Runs in this process, without a broker. */
import { StandardAuthorizer } from '../../src/security/authorizer.ts';
import { type Acl, AclOperation, PatternType, PermissionType, ResourceType } from '../../src/wire/acl.ts';
import type { Requester } from '../../src/wire/requester.ts';

const ACLS = 10_000;
const NESTED = 100;
/** The number of resource names that are checked in turn. */
const NAMES = 1000;
const ASKED = 50_000;
const SILENT = { isLevelEnabled: () => false, info: () => undefined, debug: () => undefined };

const alice: Requester = {
  principal: { type: 'User', name: 'alice' },
  host: '127.0.0.1',
  listenerName: 'SASL_SSL',
  securityProtocol: 3,
};

const ACL: Acl = {
  resourceType: ResourceType.TOPIC,
  resourceName: '',
  patternType: PatternType.LITERAL,
  principal: 'User:alice',
  host: '*',
  operation: AclOperation.READ,
  permissionType: PermissionType.ALLOW,
};

const nested = (index: number): string => 'a'.repeat((index % NESTED) + 1);

/** The ACLs, and the names of the resources to check. */
interface Rules {
  readonly acl: (index: number) => Partial<Acl>;
  readonly name: (index: number) => string;
}

export const RULES: Readonly<Record<string, Rules>> = {
  'a topic each, 100 users': {
    acl: (index) => ({
      resourceName: `topic-${index}`,
      principal: `User:${index % 100 === 0 ? 'alice' : `user-${index % 100}`}`,
    }),
    name: (index) => `topic-${index * 10}`,
  },
  'a prefix each, 100 users': {
    acl: (index) => ({
      resourceName: `team-${index}-`,
      patternType: PatternType.PREFIXED,
      principal: `User:${index % 100 === 0 ? 'alice' : `user-${index % 100}`}`,
    }),
    name: (index) => `team-${index * 10}-orders`,
  },
  '100 nested prefixes, 100 users': {
    acl: (index) => ({
      resourceName: nested(index),
      patternType: PatternType.PREFIXED,
      principal: `User:${index < NESTED ? 'alice' : `user-${Math.floor(index / NESTED)}`}`,
    }),
    name: (index) => `${nested(NESTED - 1)}-${index}`,
  },
};

/** Returns the CPU time of one authorization in microseconds. */
export function authorizationUs({ acl, name }: Rules): number {
  const authorizer = new StandardAuthorizer({ superUsers: new Set(), allowsWithoutAcl: false, log: SILENT });
  for (let index = 0; index < ACLS; index++) authorizer.put(String(index), { ...ACL, ...acl(index) });
  const names = Array.from({ length: NAMES }, (_, index) => [name(index)]);
  const ask = (): number => {
    let allowed = 0;
    for (let index = 0; index < ASKED; index++) {
      allowed += authorizer.allowed(alice, AclOperation.READ, ResourceType.TOPIC, names[index % NAMES] as string[]).size;
    }
    return allowed;
  };
  // This first round is not measured, because V8 compiles the code in it.
  if (ask() === 0) throw new Error('the ACLs allow no operation');
  const before = process.cpuUsage();
  ask();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / ASKED;
}
