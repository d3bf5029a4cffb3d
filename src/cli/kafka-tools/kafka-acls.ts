/** `kafka-acls`: Apache Kafka's AclCommand. */
import { createInterface } from 'node:readline/promises';
import { type AclFilter, listMatchingAcls, createAcls, deleteMatchingAcls, getSupportedOperations } from '../../admin/acls.ts';
import {
  type Acl,
  AclOperation,
  ALL_OPERATIONS,
  ACL_FILTER_ANY,
  CLUSTER_RESOURCE_NAME,
  findEnumName,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from '../../wire/acl.ts';
import type { Tool, ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const ACTIONS = ['list', 'add', 'remove'];
const OPERATIONS = { ALL: ALL_OPERATIONS, ...AclOperation };
const PATTERNS = { ANY: ACL_FILTER_ANY, ...PatternType };

/** The operations that `--producer` and `--consumer` allow, by resource type. */
const ROLES: Readonly<Record<string, Readonly<Record<number, readonly number[]>>>> = {
  producer: {
    [ResourceType.TOPIC]: [AclOperation.WRITE, AclOperation.DESCRIBE, AclOperation.CREATE],
    [ResourceType.TRANSACTIONAL_ID]: [AclOperation.WRITE, AclOperation.DESCRIBE],
  },
  consumer: {
    [ResourceType.TOPIC]: [AclOperation.READ, AclOperation.DESCRIBE],
    [ResourceType.GROUP]: [AclOperation.READ],
  },
};

const RESOURCES: Readonly<Record<string, number>> = {
  topic: ResourceType.TOPIC,
  group: ResourceType.GROUP,
  'transactional-id': ResourceType.TRANSACTIONAL_ID,
  'delegation-token': ResourceType.DELEGATION_TOKEN,
  'user-principal': ResourceType.USER,
};

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
}

type Entry = Pick<Acl, 'principal' | 'host' | 'operation' | 'permissionType'>;

export const KAFKA_ACLS: Tool = {
  namesExceptions: true,
  async run(call) {
    const { options } = call;
    checkOptions(options);
    if (options.has('list')) await list(call);
    else if (options.has('add')) await add(call);
    else await remove(call);
    return 0;
  },
  complaint: { prefix: 'Error while executing ACL command:', exitCode: 1 },
};

function checkOptions(options: ToolOptions): void {
  if (!options.has('bootstrap-server'))
    throw new UsageError('One of --bootstrap-server or --bootstrap-controller must be specified');
  if (ACTIONS.filter((action) => options.has(action)).length !== 1)
    throw new UsageError('Command must include exactly one action: --list, --add, --remove. ');
  options.exclude('list', 'producer', 'consumer', 'allow-host', 'allow-principal', 'deny-host', 'deny-principal');
  for (const role of Object.keys(ROLES)) options.exclude(role, 'operation', 'deny-principal', 'deny-host');
  if (options.has('principal') && !options.has('list'))
    throw new UsageError('The --principal option is only available if --list is set');
  if (options.has('producer') && !options.has('topic')) throw new UsageError('With --producer you must specify a --topic');
  if (options.has('idempotent') && !options.has('producer'))
    throw new UsageError('The --idempotent option is only available if --producer is set');
  const isOdd = !options.has('producer') && (options.has('cluster') || options.has('transactional-id'));
  if (options.has('consumer') && (!options.has('topic') || !options.has('group') || isOdd))
    throw new UsageError(
      'With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified.',
    );
}

function patternOf(options: ToolOptions): number {
  const text = options.value('resource-pattern-type') ?? 'LITERAL';
  const found = Object.entries(PATTERNS).find(([name]) => name === text.toUpperCase());
  if (found === undefined) throw new UsageError(`Cannot parse argument '${text}' of option resource-pattern-type`);
  return found[1];
}

function resourcesOf(options: ToolOptions): readonly Resource[] {
  const patternType = patternOf(options);
  const named = Object.entries(RESOURCES).flatMap(([flag, resourceType]) =>
    options.values(flag).map((name) => ({ resourceType, resourceName: name.trim(), patternType })),
  );
  const hasCluster = patternType === PatternType.LITERAL && (options.has('cluster') || options.has('idempotent'));
  return hasCluster
    ? [...named, { resourceType: ResourceType.CLUSTER, resourceName: CLUSTER_RESOURCE_NAME, patternType }]
    : named;
}

function operationOf(text: string): number {
  const wanted = text.trim().replaceAll('_', '').toUpperCase();
  const found = Object.entries(OPERATIONS).find(([name]) => name.replaceAll('_', '') === wanted);
  if (found === undefined) throw new UsageError(`Unknown operation ${text}; use ${Object.keys(OPERATIONS).join(', ')}`);
  return found[1];
}

function principalOf(text: string): string {
  if (!/^[^:]+:./.test(text.trim()))
    throw new UsageError(`expected a string in format principalType:principalName but got ${text.trim()}`);
  return text.trim();
}

function entriesOf(options: ToolOptions, operations: readonly number[]): readonly Entry[] {
  const of = (kind: 'allow' | 'deny', permissionType: number): Entry[] =>
    options.values(`${kind}-principal`).flatMap((principal) => {
      const hosts = options.has(`${kind}-host`) ? options.values(`${kind}-host`) : [WILDCARD];
      return operations.flatMap((operation) =>
        hosts.map((host) => ({ principal: principalOf(principal), host: host.trim(), operation, permissionType })),
      );
    });
  return [...of('allow', PermissionType.ALLOW), ...of('deny', PermissionType.DENY)];
}

/** Converts the options to ACL entries by resource. */
function wantedAcls(options: ToolOptions): readonly (readonly [Resource, readonly Entry[]])[] {
  const resources = resourcesOf(options);
  if (resources.length === 0)
    throw new UsageError(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>',
    );
  const roles = Object.keys(ROLES).filter((role) => options.has(role));
  const typed = (options.has('operation') ? options.values('operation') : ['All']).map(operationOf);
  return resources.flatMap((resource) => {
    const isOfIdempotence = options.has('idempotent') && resource.resourceType === ResourceType.CLUSTER;
    const ofRoles = isOfIdempotence
      ? [AclOperation.IDEMPOTENT_WRITE]
      : roles.flatMap((role) => ROLES[role]?.[resource.resourceType] ?? []);
    const operations = [...new Set(roles.length === 0 ? typed : ofRoles)];
    if (operations.length === 0) return [];
    const known = [...getSupportedOperations(resource.resourceType), ALL_OPERATIONS];
    if (operations.some((operation) => !known.includes(operation)))
      throw new UsageError(
        `ResourceType ${findEnumName(ResourceType, resource.resourceType)} only supports operations [${known.map((one) => findEnumName(OPERATIONS, one)).join(', ')}]`,
      );
    return [[resource, entriesOf(options, operations)] as const];
  });
}

const shownResource = ({ resourceType, resourceName, patternType }: Resource): string =>
  `ResourcePattern(resourceType=${findEnumName(ResourceType, resourceType)}, name=${resourceName}, patternType=${findEnumName(PATTERNS, patternType)})`;

const shownEntry = ({ principal, host, operation, permissionType }: Entry): string =>
  `(principal=${principal}, host=${host}, operation=${findEnumName(OPERATIONS, operation)}, permissionType=${findEnumName(PermissionType, permissionType)})`;

const lines = (entries: readonly Entry[]): string => entries.map((entry) => `\t${shownEntry(entry)}`).join('\n');

async function list({ client, options, out }: ToolCall): Promise<void> {
  const resources = resourcesOf(options);
  const filters: readonly AclFilter[] = resources.length === 0 ? [{}] : resources;
  const found = new Map(
    (await Promise.all(filters.map((filter) => listMatchingAcls(filter, client))))
      .flat()
      .map((acl) => [JSON.stringify(acl), acl]),
  );
  const print = async (acls: readonly Acl[]): Promise<void> => {
    for (const resource of new Set(acls.map(shownResource))) {
      const entries = acls.filter((acl) => shownResource(acl) === resource);
      await out.write(`Current ACLs for resource \`${resource}\`:\n${lines(entries)}\n\n`);
    }
  };
  const principals = options.values('principal').map(principalOf);
  if (principals.length === 0) await print([...found.values()]);
  for (const principal of new Set(principals)) {
    await out.write(`ACLs for principal \`${principal}\`\n`);
    await print([...found.values()].filter((acl) => acl.principal === principal));
  }
}

async function add({ client, options, out }: ToolCall): Promise<void> {
  const patternType = patternOf(options);
  if (patternType !== PatternType.LITERAL && patternType !== PatternType.PREFIXED)
    throw new UsageError(
      `A '--resource-pattern-type' value of '${findEnumName(PATTERNS, patternType)}' is not valid when adding acls.`,
    );
  const wanted = wantedAcls(options);
  if (wanted.some(([, entries]) => entries.length === 0))
    throw new UsageError('You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.');
  for (const [resource, entries] of wanted) {
    const known = new Set((await listMatchingAcls(resource, client)).map(shownEntry));
    for (const entry of entries.filter((one) => known.has(shownEntry(one))))
      await out.write(`Acl (pattern=${shownResource(resource)}, entry=${shownEntry(entry)}) already exists.\n`);
    const missing = entries.filter((one) => !known.has(shownEntry(one)));
    if (missing.length === 0) continue;
    await out.write(`Adding ACLs for resource \`${shownResource(resource)}\`: \n ${lines(missing)}\n\n`);
    await createAcls(
      missing.map((entry) => ({ ...resource, ...entry })),
      client,
    );
  }
}

async function remove(call: ToolCall): Promise<void> {
  for (const [resource, entries] of wantedAcls(call.options)) {
    const filter = `resource filter \`${shownResource(resource)}\`? (y/n)`;
    const question =
      entries.length === 0
        ? `Are you sure you want to delete all ACLs for ${filter}`
        : `Are you sure you want to remove ACLs: \n ${lines(entries)}\n from ${filter}`;
    if (!(await isConfirmed(question, call))) continue;
    await deleteMatchingAcls(
      entries.length === 0 ? [resource] : entries.map((entry) => ({ ...resource, ...entry })),
      call.client,
    );
  }
}

async function isConfirmed(question: string, { options, out }: ToolCall): Promise<boolean> {
  if (options.has('force')) return true;
  await out.write(`${question}\n`);
  const input = createInterface({ input: process.stdin });
  for await (const line of input) return line.trim().toLowerCase() === 'y';
  return false;
}
