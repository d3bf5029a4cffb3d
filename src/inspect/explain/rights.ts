/**
 * Finds denied rights with Kafka's protocol. It does not name the users of a group's members, so this compares the ACLs: whoever
 * may read the group also has to read its topics.
 */
import { aclsLike } from '../../admin/acls.ts';
import type { Kafka } from '../../client/kafka.ts';
import { shellCommand } from '../../basics/shell-command.ts';
import { type Acl, AclOperation, ALL_OPERATIONS, PatternType, PermissionType, ResourceType } from '../../wire/acl.ts';
import { Refusal } from '../../wire/refusal.ts';
import { type Action, type Cause, some } from './cause.ts';

export const TYPES = { group: ResourceType.GROUP, topic: ResourceType.TOPIC } as const;

export const allowing = (principal: string, what: keyof typeof TYPES, resourceName: string): Action => ({
  label: `Allow ${principal} to read ${resourceName}`,
  effect: `Adds an ACL: ${principal} may READ the ${what} ${resourceName} from every host.`,
  method: 'POST',
  path: 'acls',
  body: {
    resourceType: what === 'group' ? 'GROUP' : 'TOPIC',
    resourceName,
    patternType: 'LITERAL',
    principal,
    host: '*',
    operation: 'READ',
    permissionType: 'ALLOW',
  },
});

export const commandAllowing = (principal: string, what: keyof typeof TYPES, name: string): string =>
  shellCommand('kafka-acls', '--add', '--allow-principal', principal, '--operation', 'Read', `--${what}`, name);

const EVERYONE = 'User:*';

/** `isAbsent`: whether the group has no members. */
export async function deniedReaders(
  groupId: string,
  topics: readonly string[],
  isAbsent: boolean,
  kafka: Kafka,
): Promise<readonly Cause[]> {
  const readersOf = async (what: keyof typeof TYPES, name: string): Promise<Readers> =>
    readersIn(await aclsLike({ resourceType: TYPES[what], resourceName: name, patternType: PatternType.MATCH }, kafka));
  try {
    const group = await readersOf('group', groupId);
    const causes: Cause[] = [];
    if (isAbsent && group.allowed.size === 0 && (await hasAcls(ResourceType.GROUP, kafka)))
      causes.push({
        cause: `No user may read the group ${groupId}, so no consumer can join it`,
        evidence: 'No ACL allows READ on the group. Only super users can join it, unless allow.everyone.if.no.acl.found is set',
        remedy: commandAllowing('User:NAME', 'group', groupId),
      });
    for (const topic of topics) {
      const readers = await readersOf('topic', topic);
      // Without any ACL, allow.everyone.if.no.acl.found may allow everything.
      if (!readers.hasAny || readers.allowed.has(EVERYONE) || group.allowed.has(EVERYONE)) continue;
      const denied = [...group.allowed].filter((principal) => !readers.allowed.has(principal));
      const [first] = denied;
      if (first === undefined || denied.length < group.allowed.size) continue;
      causes.push({
        cause: `${some(denied)} may read the group ${groupId}, but not its topic ${topic}`,
        evidence: `No ACL allows READ on the topic to any user that may read the group`,
        remedy: commandAllowing(first, 'topic', topic),
        action: allowing(first, 'topic', topic),
      });
    }
    return causes;
  } catch (error) {
    // The cluster has no authorizer, is too old, or does not show its ACLs to this user.
    if (error instanceof Refusal && error.kind !== 'unavailable') return [];
    throw error;
  }
}

interface Readers {
  readonly hasAny: boolean;
  readonly allowed: ReadonlySet<string>;
}

function readersIn(acls: readonly Acl[]): Readers {
  const reading = acls.filter(({ operation }) => operation === AclOperation.READ || operation === ALL_OPERATIONS);
  const named = (permission: number): ReadonlySet<string> =>
    new Set(reading.filter(({ permissionType }) => permissionType === permission).map(({ principal }) => principal));
  const denied = named(PermissionType.DENY);
  return {
    hasAny: acls.length > 0,
    allowed: new Set(denied.has(EVERYONE) ? [] : [...named(PermissionType.ALLOW)].filter((one) => !denied.has(one))),
  };
}

const hasAcls = async (resourceType: number, kafka: Kafka): Promise<boolean> =>
  (await aclsLike({ resourceType }, kafka)).length > 0;
