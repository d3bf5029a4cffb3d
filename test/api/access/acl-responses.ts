/** Sends the request of a row of the ACL table as several users, and describes each response in one line. */
import {
  type Acl,
  ACL_OPERATION_ALL,
  AclOperation,
  CLUSTER_RESOURCE_NAME,
  PatternType,
  PermissionType,
  ResourceType,
} from '../../../src/wire/acl.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import type { Ask } from '../../support/handlers.ts';
import type { AclResources } from './acl-resources.ts';
import type { AclRow, Permission } from './acl-table.ts';

/** The lines of Apache Kafka, which `compat/apache-kafka/acl-table.ts` writes. */
export const ACL_RESPONSES_FILE = 'test/fixtures/acl-responses.txt';

export interface AclUser {
  readonly title: string;
  readonly acls: readonly Omit<Acl, 'principal'>[];
}

const LITERAL = { patternType: PatternType.LITERAL, host: '*' };

function toAcl(permission: Permission, permissionType: number): AclUser['acls'][number] {
  const [operation, type, resourceName = CLUSTER_RESOURCE_NAME] = permission.split(' ') as [
    keyof typeof AclOperation,
    keyof typeof ResourceType,
    string?,
  ];
  return { ...LITERAL, resourceType: ResourceType[type], resourceName, operation: AclOperation[operation], permissionType };
}

const ALLOW_EVERYTHING = Object.values(ResourceType).map((resourceType) => ({
  ...LITERAL,
  resourceType,
  resourceName: resourceType === ResourceType.CLUSTER ? CLUSTER_RESOURCE_NAME : '*',
  operation: ACL_OPERATION_ALL,
  permissionType: PermissionType.ALLOW,
}));

const userWithOnly = (permissions: readonly Permission[]): AclUser => ({
  title: permissions.length === 0 ? 'nothing' : `only ${permissions.join(', ')}`,
  acls: permissions.map((permission) => toAcl(permission, PermissionType.ALLOW)),
});

const userWithAllBut = (permissions: readonly Permission[]): AclUser => ({
  title: permissions.length === 0 ? 'everything' : `all but ${permissions.join(', ')}`,
  acls: [...ALLOW_EVERYTHING, ...permissions.map((permission) => toAcl(permission, PermissionType.DENY))],
});

export function listUsers({ needs, or }: AclRow): AclUser[] {
  const alternatives = or === undefined ? [] : [or];
  const users = [
    userWithOnly([]),
    needs.length === 0 ? userWithAllBut([]) : userWithOnly(needs),
    ...needs.map((permission) => userWithAllBut([permission, ...alternatives])),
  ];
  if (or === undefined) return users;

  return [...users, userWithOnly([or]), ...needs.map((permission) => userWithAllBut([permission]))];
}

const ERROR_NAMES = new Map<unknown, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]));
const isErrorField = (key: string): boolean => /errorCode$/i.test(key);
const isDenial = ([key, value]: [string, unknown]): boolean =>
  isErrorField(key) && ERROR_NAMES.get(value)?.endsWith('AUTHORIZATION_FAILED') === true;

const REVEALING_FIELD =
  /^(name|topic|topicName|topicId|groupId|key|transactionalId|resourceName|resourceType)$|authorizedOperations$/i;
const OMITTED_VALUES: readonly unknown[] = [null, 0, 0n, false, ZERO_UUID, -(2 ** 31)];

/** Shows a denial with all its fields. Of other results, it shows only the errors, the resources and the operations. */
function describeResponse(response: object, { topicIds }: AclResources): string {
  function describeField(key: string, value: unknown, isDenied: boolean): string {
    if (OMITTED_VALUES.includes(value) || Buffer.isBuffer(value)) return '';
    if (isErrorField(key)) return ERROR_NAMES.get(value) ?? String(value);
    if (key === 'topicId') return `id=${[...topicIds].find(([, id]) => id === value)?.[0] ?? 'unknown'}`;

    if (Array.isArray(value)) {
      const items = (value as unknown[]).filter((item) => typeof item === 'object' && item !== null);
      if (items.length === 0) return '';
      return key === 'configs' ? key : `${key}[${items.map(describeObject).sort().join('; ')}]`;
    }
    if (typeof value === 'object' && value !== null) return describeObject(value);
    if (!isDenied && (value === '' || !REVEALING_FIELD.test(key))) return '';

    // Apache Kafka's message describes the connection.
    return `${key}=${String(value).replace(/^Request .* needs /s, 'Request needs ')}`;
  }

  function describeObject(object: object): string {
    const fields = Object.entries(object);
    const isDenied = fields.some(isDenial);
    return fields
      .map(([key, value]) => describeField(key, value, isDenied))
      .filter(Boolean)
      .join(' ');
  }

  return describeObject(response) || 'NONE';
}

export async function describeResponses(row: AclRow, resources: AclResources, askAs: (user: AclUser) => Ask): Promise<string[]> {
  const { api, version, note, isForController = false } = row;
  const title = [api, `v${version}`, ...(note === undefined ? [] : [`(${note})`])].join(' ');
  const lines: string[] = [];

  for (const user of listUsers(row)) {
    const response = await askAs(user)(api, version, await row.buildRequest(resources));
    // A single broker has a controller's guards, but not its handlers.
    const isCompared = !isForController || Object.entries(response).some(isDenial);
    lines.push(`${title} | ${user.title} | ${isCompared ? describeResponse(response, resources) : 'allowed'}`);
  }
  return lines;
}
