/** Describes ACLs in sentences, and lists the operations of each resource type. */
import type { AclList } from '../../control/operations/acls.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';

export type Acl = AclList['acls'][number];

/** The only resource name of type CLUSTER. */
export const CLUSTER_RESOURCE_NAME = 'kafka-cluster';

/** The operations that the broker accepts for each resource type. */
export const OPERATIONS_BY_RESOURCE_TYPE: Readonly<Record<string, readonly string[]>> = {
  TOPIC: [
    'READ',
    'WRITE',
    'CREATE',
    'DELETE',
    'ALTER',
    'DESCRIBE',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
    'ALL',
  ],
  GROUP: ['READ', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'ALL'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE', 'TWO_PHASE_COMMIT', 'ALL'],
  CLUSTER: [
    'CREATE',
    'ALTER',
    'DESCRIBE',
    'CLUSTER_ACTION',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
    'IDEMPOTENT_WRITE',
    'ALL',
  ],
  DELEGATION_TOKEN: ['DESCRIBE', 'ALL'],
  USER: ['CREATE_TOKENS', 'DESCRIBE_TOKENS', 'ALL'],
};

const PHRASE_BY_OPERATION: Readonly<Record<string, string>> = {
  ALL: 'do anything with',
  ALTER_CONFIGS: 'alter the configs of',
  CLUSTER_ACTION: 'act as a broker of',
  CREATE_TOKENS: 'create tokens for',
  DESCRIBE_CONFIGS: 'describe the configs of',
  DESCRIBE_TOKENS: 'describe the tokens of',
  IDEMPOTENT_WRITE: 'write idempotently to',
  TWO_PHASE_COMMIT: 'use two-phase commit with',
  WRITE: 'write to',
};

export const formatAclTerm = (name: string): string =>
  PHRASE_BY_OPERATION[name] ?? name.toLowerCase().replaceAll('_', ' ');

export function formatAclResource({ resourceType, resourceName, patternType }: Acl): string {
  if (resourceType === 'CLUSTER') return 'the cluster';
  const kind = formatAclTerm(resourceType);
  if (patternType === 'PREFIXED') {
    return `any ${kind} whose name starts with ${sanitizeToSingleLine(resourceName)}`;
  }
  return resourceName === '*' ? `any ${kind}` : `${kind} ${sanitizeToSingleLine(resourceName)}`;
}

export function formatAclRule(acl: Acl): string {
  const isDenied = acl.permissionType === 'DENY';
  const wildcardSubject = isDenied ? 'No user can' : 'Every user can';
  const verb = isDenied ? 'cannot' : 'can';
  const subject =
    acl.principal === 'User:*' ? wildcardSubject : `${sanitizeToSingleLine(acl.principal)} ${verb}`;

  const hostText = acl.host === '*' ? '' : ` from ${sanitizeToSingleLine(acl.host)}`;
  return `${subject} ${formatAclTerm(acl.operation)} ${formatAclResource(acl)}${hostText}`;
}
