/**
 * Guesses from the ACLs that a client lacks a right. Kafka's protocol does not tell as which user a
 * client has logged in, so this assumes that the users who may read a group are its consumers. A
 * Blumfeld broker remembers whom it has refused, and needs no guess.
 */
import { listMatchingAcls } from '../../admin/acls.ts';
import {
  type Acl,
  AclOperation,
  ACL_OPERATION_ALL,
  PatternType,
  PermissionType,
  ResourceType,
} from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { type Action, type Cause, formatNameList } from './cause.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { type ConnectionFlags, formatToolCommand } from './tool-command.ts';

export const RESOURCE_TYPE_BY_LABEL = {
  group: 'GROUP',
  topic: 'TOPIC',
  'transactional id': 'TRANSACTIONAL_ID',
  cluster: 'CLUSTER',
} as const;

type AclResourceKind = keyof typeof RESOURCE_TYPE_BY_LABEL;

const VERB_BY_OPERATION: Readonly<Record<string, string>> = {
  WRITE: 'write to',
  DESCRIBE_CONFIGS: 'describe the configs of',
  ALTER_CONFIGS: 'alter the configs of',
};

export const formatOperationVerb = (operation: string): string =>
  VERB_BY_OPERATION[operation] ??
  (operation.includes('_') ? `use ${operation} on` : operation.toLowerCase());

export const buildAllowAclAction = (
  principal: string,
  resourceKind: AclResourceKind,
  resourceName: string,
  operation = 'READ',
): Action => ({
  label: `Allow ${principal} to ${formatOperationVerb(operation)} ${resourceName}`,
  effect: `Adds an ACL: ${principal} may ${operation} the ${resourceKind} ${resourceName} from every host.`,
  method: 'POST',
  path: 'acls',
  body: {
    resourceType: RESOURCE_TYPE_BY_LABEL[resourceKind],
    resourceName,
    patternType: 'LITERAL',
    principal,
    host: '*',
    operation,
    permissionType: 'ALLOW',
  },
});

export function buildAllowAclCommand(
  principal: string,
  resourceKind: AclResourceKind | 'delegation token' | 'user principal',
  name: string,
  operation: string,
  connectionFlags: ConnectionFlags,
): string {
  const operationName = formatToolOperation(operation);
  const resourceFlag = `--${resourceKind.replace(' ', '-')}`;

  const args = ['--allow-principal', principal, '--operation', operationName, resourceFlag];
  if (resourceKind !== 'cluster') args.push(name);
  return formatToolCommand('kafka-acls', connectionFlags, '--add', ...args);
}

/**
 * Converts an operation to the spelling of kafka-acls: DESCRIBE_CONFIGS becomes DescribeConfigs.
 */
export const formatToolOperation = (operation: string): string =>
  operation
    .split('_')
    .map((word) => `${word.slice(0, 1)}${word.slice(1).toLowerCase()}`)
    .join('');

/**
 * Tells the user to replace the placeholder, because the command would otherwise create an ACL for
 * `User:NAME`.
 */
const introducePlaceholder = (command: string): string =>
  command.includes(' User:NAME ')
    ? `Replace User:NAME with the client's user: ${command}`
    : command;

const WILDCARD_PRINCIPAL = 'User:*';

/**
 * Returns the ACLs that apply to the resource, or without `resourceName` all of this type. Returns
 * undefined if the cluster has no authorizer or does not show its ACLs to this user, and for a
 * Blumfeld broker, which knows whom it has refused.
 */
async function fetchAcls(
  resourceType: number,
  resourceName: string | undefined,
  context: DiagnosisContext,
) {
  if (context.brokerDiagnostics !== undefined) return undefined;

  const filter =
    resourceName === undefined
      ? { resourceType }
      : { resourceType, resourceName, patternType: PatternType.MATCH };
  return context.readIfAvailable('ACLs', async () => {
    try {
      return await listMatchingAcls(filter, context.kafka);
    } catch (error) {
      if (error instanceof Refusal && error.error?.errorCode === ErrorCode.SECURITY_DISABLED) {
        return undefined;
      }
      throw error;
    }
  });
}

function findAllowedPrincipals(
  acls: readonly Acl[],
  requiredOperation: number,
): ReadonlySet<string> {
  const listPrincipals = (permission: number): readonly string[] =>
    acls
      .filter(
        ({ operation, permissionType }) =>
          [requiredOperation, ACL_OPERATION_ALL].includes(operation) &&
          permissionType === permission,
      )
      .map(({ principal }) => principal);

  const deniedPrincipals = listPrincipals(PermissionType.DENY);
  if (deniedPrincipals.includes(WILDCARD_PRINCIPAL)) return new Set();

  const allowedPrincipals = listPrincipals(PermissionType.ALLOW);
  return new Set(allowedPrincipals.filter((principal) => !deniedPrincipals.includes(principal)));
}

const ACL_EXEMPTIONS_NOTE =
  'Only super users are exempt, and resources without any ACL if allow.everyone.if.no.acl.found is set';

export async function guessMissingReadAcls(
  groupId: string,
  topics: readonly string[],
  { hasNoMembers }: { readonly hasNoMembers: boolean },
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  const groupAcls = await fetchAcls(ResourceType.GROUP, groupId, context);
  if (groupAcls === undefined) return [];

  const groupReaders = findAllowedPrincipals(groupAcls, AclOperation.READ);
  const allTopicAcls = (await fetchAcls(ResourceType.TOPIC, undefined, context)) ?? [];
  const topicReaders = findAllowedPrincipals(
    allTopicAcls.filter(({ permissionType }) => permissionType === PermissionType.ALLOW),
    AclOperation.READ,
  );

  if (hasNoMembers && groupReaders.size === 0) {
    const allGroupAcls = (await fetchAcls(ResourceType.GROUP, undefined, context)) ?? [];
    if (allGroupAcls.length + allTopicAcls.length === 0) return [];

    const [suggestedPrincipal = 'User:NAME'] = topicReaders.size === 1 ? topicReaders : [];
    const topicReadersNote =
      topicReaders.size === 0
        ? ''
        : `, although ${formatNameList([...topicReaders])} may read topics`;
    return [
      {
        basis: 'guess',
        cause: `No user may read the group ${groupId}, so no consumer can join it`,
        evidence: `No ACL allows READ on the group${topicReadersNote}. ${ACL_EXEMPTIONS_NOTE}`,
        remedy: introducePlaceholder(
          buildAllowAclCommand(
            suggestedPrincipal,
            'group',
            groupId,
            'READ',
            context.connectionFlags,
          ),
        ),
      },
    ];
  }

  const [firstPrincipal] = groupReaders;
  if (firstPrincipal === undefined || groupReaders.has(WILDCARD_PRINCIPAL)) return [];
  const cause = `${formatNameList([...groupReaders])} may read the group ${groupId}`;
  const includesGroupReader = (principals: ReadonlySet<string>): boolean =>
    [WILDCARD_PRINCIPAL, ...groupReaders].some((principal) => principals.has(principal));

  if (topics.length === 0 && !includesGroupReader(topicReaders)) {
    const evidence = `No ACL allows them READ on a topic. ${ACL_EXEMPTIONS_NOTE}`;
    return [
      {
        basis: 'guess',
        cause: `${cause}, but no topic`,
        evidence,
        remedy: buildAllowAclCommand(
          firstPrincipal,
          'topic',
          'NAME',
          'READ',
          context.connectionFlags,
        ),
      },
    ];
  }

  const causes: Cause[] = [];
  for (const topic of topics) {
    const acls = (await fetchAcls(ResourceType.TOPIC, topic, context)) ?? [];
    const allowedPrincipals = findAllowedPrincipals(acls, AclOperation.READ);
    if (acls.length === 0 || includesGroupReader(allowedPrincipals)) continue;

    causes.push({
      basis: 'guess',
      cause: `${cause}, but not its topic ${topic}`,
      evidence: 'No ACL allows READ on the topic to any user that may read the group',
      remedy: buildAllowAclCommand(firstPrincipal, 'topic', topic, 'READ', context.connectionFlags),
      action: buildAllowAclAction(firstPrincipal, 'topic', topic),
    });
  }
  return causes;
}

const WRITABLE_RESOURCE_TYPES = {
  topic: ResourceType.TOPIC,
  'transactional-id': ResourceType.TRANSACTIONAL_ID,
};

export async function guessMissingWriteAcls(
  resourceKind: keyof typeof WRITABLE_RESOURCE_TYPES,
  name: string,
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  const acls = await fetchAcls(WRITABLE_RESOURCE_TYPES[resourceKind], name, context);
  if (acls === undefined || findAllowedPrincipals(acls, AclOperation.WRITE).size > 0) return [];

  const relatedAcls =
    acls.length > 0 ? acls : ((await fetchAcls(ResourceType.TOPIC, undefined, context)) ?? []);
  const users = [...new Set(relatedAcls.map(({ principal }) => principal))];
  const [firstPrincipal] = users;
  if (firstPrincipal === undefined) return [];

  const principal = users.length === 1 ? firstPrincipal : 'User:NAME';
  const resourceLabel = resourceKind === 'topic' ? resourceKind : 'transactional id';
  return [
    {
      basis: 'guess',
      cause: `The producer may lack the ACL WRITE on the ${resourceLabel} ${name}`,
      evidence: `No ACL allows WRITE on it, also not to ${formatNameList(users)}, for whom there are other ACLs. ${ACL_EXEMPTIONS_NOTE}`,
      remedy: introducePlaceholder(
        buildAllowAclCommand(principal, resourceLabel, name, 'WRITE', context.connectionFlags),
      ),
    },
  ];
}
