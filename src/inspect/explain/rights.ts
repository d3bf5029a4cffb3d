/**
 * Guesses denied rights from the ACLs. Kafka's protocol does not name the users of clients, but whoever may read a group also has
 * to read its topics. A Blumfeld broker remembers whom it has refused, and needs no guess.
 */
import { listMatchingAcls } from '../../admin/acls.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { type Acl, AclOperation, ALL_OPERATIONS, PatternType, PermissionType, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { type Action, type Cause, some } from './cause.ts';
import type { Inquiry } from './inquiry.ts';

export const RESOURCES = { group: 'GROUP', topic: 'TOPIC', 'transactional id': 'TRANSACTIONAL_ID', cluster: 'CLUSTER' } as const;

type Resource = keyof typeof RESOURCES;

const VERBS: Readonly<Record<string, string>> = {
  WRITE: 'write to',
  DESCRIBE_CONFIGS: 'describe the configs of',
  ALTER_CONFIGS: 'alter the configs of',
};

export const verbOf = (operation: string): string =>
  VERBS[operation] ?? (operation.includes('_') ? `use ${operation} on` : operation.toLowerCase());

export const allowing = (principal: string, what: Resource, resourceName: string, operation = 'READ'): Action => ({
  label: `Allow ${principal} to ${verbOf(operation)} ${resourceName}`,
  effect: `Adds an ACL: ${principal} may ${operation} the ${what} ${resourceName} from every host.`,
  method: 'POST',
  path: 'acls',
  body: {
    resourceType: RESOURCES[what],
    resourceName,
    patternType: 'LITERAL',
    principal,
    host: '*',
    operation,
    permissionType: 'ALLOW',
  },
});

export function commandAllowing(principal: string, what: Resource, name: string, operation = 'READ'): string {
  const words = operation.split('_').map((word) => `${word.slice(0, 1)}${word.slice(1).toLowerCase()}`);
  const flags = ['--allow-principal', principal, '--operation', words.join(''), `--${what.replace(' ', '-')}`];
  return formatShellCommand('kafka-acls', '--add', ...flags, ...(what === 'cluster' ? [] : [name]));
}

const EVERYONE = 'User:*';

/** Returns undefined if the cluster has no authorizer, does not show its ACLs to this user, or needs no guess. */
async function aclsFor(resourceType: number, resourceName: string | undefined, inquiry: Inquiry) {
  if (inquiry.insight !== undefined) return undefined;
  const filter = resourceName === undefined ? { resourceType } : { resourceType, resourceName, patternType: PatternType.MATCH };
  return inquiry.check('ACLs', async () => {
    try {
      return await listMatchingAcls(filter, inquiry.kafka);
    } catch (error) {
      if (error instanceof Refusal && error.error?.errorCode === ErrorCode.SECURITY_DISABLED) return undefined;
      throw error;
    }
  });
}

function allowedBy(acls: readonly Acl[], wanted: number): ReadonlySet<string> {
  const named = (permission: number): readonly string[] =>
    acls
      .filter(({ operation, permissionType }) => [wanted, ALL_OPERATIONS].includes(operation) && permissionType === permission)
      .map(({ principal }) => principal);
  const denied = named(PermissionType.DENY);
  return new Set(denied.includes(EVERYONE) ? [] : named(PermissionType.ALLOW).filter((one) => !denied.includes(one)));
}

const EXCEPTIONS = 'Only super users are exempt, and resources without any ACL if allow.everyone.if.no.acl.found is set';

/** `isAbsent`: whether the group has no members. */
export async function deniedReaders(
  groupId: string,
  topics: readonly string[],
  isAbsent: boolean,
  inquiry: Inquiry,
): Promise<readonly Cause[]> {
  const ofGroup = await aclsFor(ResourceType.GROUP, groupId, inquiry);
  if (ofGroup === undefined) return [];
  const members = allowedBy(ofGroup, AclOperation.READ);
  const ofTopics = (await aclsFor(ResourceType.TOPIC, undefined, inquiry)) ?? [];
  const readers = allowedBy(
    ofTopics.filter(({ permissionType }) => permissionType === PermissionType.ALLOW),
    AclOperation.READ,
  );
  if (isAbsent && members.size === 0) {
    const ofGroups = (await aclsFor(ResourceType.GROUP, undefined, inquiry)) ?? [];
    if (ofGroups.length + ofTopics.length === 0) return [];
    const [only = 'User:NAME'] = readers.size === 1 ? readers : [];
    const others = readers.size === 0 ? '' : `, although ${some([...readers])} may read topics`;
    return [
      {
        basis: 'guess',
        cause: `No user may read the group ${groupId}, so no consumer can join it`,
        evidence: `No ACL allows READ on the group${others}. ${EXCEPTIONS}`,
        remedy: commandAllowing(only, 'group', groupId),
      },
    ];
  }
  const [first] = members;
  if (first === undefined || members.has(EVERYONE)) return [];
  const cause = `${some([...members])} may read the group ${groupId}`;
  if (topics.length === 0 && ![EVERYONE, ...members].some((one) => readers.has(one))) {
    const evidence = `No ACL allows them READ on a topic. ${EXCEPTIONS}`;
    return [{ basis: 'guess', cause: `${cause}, but no topic`, evidence, remedy: commandAllowing(first, 'topic', 'NAME') }];
  }
  const causes: Cause[] = [];
  for (const topic of topics) {
    const acls = (await aclsFor(ResourceType.TOPIC, topic, inquiry)) ?? [];
    const allowed = allowedBy(acls, AclOperation.READ);
    if (acls.length === 0 || [EVERYONE, ...members].some((one) => allowed.has(one))) continue;
    causes.push({
      basis: 'guess',
      cause: `${cause}, but not its topic ${topic}`,
      evidence: 'No ACL allows READ on the topic to any user that may read the group',
      remedy: commandAllowing(first, 'topic', topic),
      action: allowing(first, 'topic', topic),
    });
  }
  return causes;
}

const WRITTEN = { topic: ResourceType.TOPIC, 'transactional-id': ResourceType.TRANSACTIONAL_ID };

export async function deniedWriters(what: keyof typeof WRITTEN, name: string, inquiry: Inquiry): Promise<readonly Cause[]> {
  const acls = await aclsFor(WRITTEN[what], name, inquiry);
  if (acls === undefined || allowedBy(acls, AclOperation.WRITE).size > 0) return [];
  const related = acls.length > 0 ? acls : ((await aclsFor(ResourceType.TOPIC, undefined, inquiry)) ?? []);
  const users = [...new Set(related.map(({ principal }) => principal))];
  const [first] = users;
  if (first === undefined) return [];
  const principal = users.length === 1 ? first : 'User:NAME';
  return [
    {
      basis: 'guess',
      cause: `The producer may lack the ACL WRITE on the ${what.replace('-', ' ')} ${name}`,
      evidence: `No ACL allows WRITE on it, also not to ${some(users)}, for whom there are other ACLs. ${EXCEPTIONS}`,
      remedy: commandAllowing(principal, what === 'topic' ? what : 'transactional id', name, 'WRITE'),
    },
  ];
}
