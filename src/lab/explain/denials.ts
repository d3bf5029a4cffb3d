/** Names the ACL that a refused client lacks, or the one that denies it. */
import type { BrokerServices } from '../../api/context.ts';
import { type Cause, formatNameList } from '../../inspect/explain/cause.ts';
import {
  buildAllowAclAction,
  buildAllowAclCommand,
  RESOURCE_TYPE_BY_LABEL,
  formatOperationVerb,
} from '../../inspect/explain/rights.ts';
import type { ConnectionFlags } from '../../inspect/explain/tool-command.ts';
import {
  type Acl,
  AclOperation,
  ACL_OPERATION_ALL,
  ACL_FILTER_ANY,
  type AuthorizationDenial,
  matchesFilter,
  findEnumName,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from '../../wire/acl.ts';
import { ANONYMOUS_PRINCIPAL, formatPrincipal } from '../../wire/principal.ts';
import type { RunningBroker } from '../broker-access.ts';

const { READ, WRITE, DESCRIBE } = AclOperation;
const ALLOW_IF_NO_ACL_SETTING = 'allow.everyone.if.no.acl.found';

type DenialExplanation = Pick<Cause, 'cause' | 'evidence' | 'remedy' | 'action'>;

/** Returns the denials since `sinceMs` as lines for a failure report, the latest first. */
export function explainDenialsSince(
  sinceMs: number,
  { clientErrors, services }: RunningBroker,
): readonly DenialReport[] {
  return clientErrors.denials.flatMap((denial) =>
    denial.timeMs < sinceMs ? [] : (buildDenialReport(denial, services) ?? []),
  );
}

/**
 * Describes a denial with its evidence and remedy. Returns undefined if the client may not have
 * noticed the denial.
 */
export const formatDenial = (
  denial: AuthorizationDenial,
  services: BrokerServices,
): string | undefined => buildDenialReport(denial, services)?.text;

interface DenialReport extends Pick<Cause, 'cause' | 'evidence' | 'remedy'> {
  /** The cause with its evidence and remedy. */
  readonly text: string;
}

export function buildDenialReport(
  denial: AuthorizationDenial,
  services: BrokerServices,
): DenialReport | undefined {
  const { apiName, operation, resourceType } = denial;
  // Ignores a denied DESCRIBE of the schema registry, which also checks that right for subjects
  // that it only leaves out of a list.
  if (apiName === 'SchemaRegistry' && operation === DESCRIBE) return undefined;

  const coordinatorOperation = resourceType === ResourceType.GROUP ? READ : WRITE;
  const { cause, evidence, remedy } = explainDenial(
    denial,
    services,
    apiName === 'FindCoordinator' ? coordinatorOperation : undefined,
  );
  return { cause, evidence, remedy, text: `${cause}. ${evidence}. ${remedy}` };
}

/**
 * Names the ACL that is missing or that denies, and the remedy. If DESCRIBE is missing, suggests
 * `nextOperation` instead: the client will need it next, and it includes DESCRIBE.
 * `connectionFlags` go into the kafka-acls commands; a report passes none, because its commands are
 * meant for production.
 */
export function explainDenial(
  denial: AuthorizationDenial,
  services: BrokerServices,
  nextOperation?: AclOperation,
  connectionFlags: ConnectionFlags = [],
): DenialExplanation {
  const { requester, operation, resourceType, name, matchedDenyAcl: denyingAcl } = denial;
  const lacksDescribe = operation === DESCRIBE && denyingAcl === undefined;
  const requiredOperation = findEnumName(
    AclOperation,
    lacksDescribe ? (nextOperation ?? operation) : operation,
  );

  const principal = formatPrincipal(requester.principal);
  const resourceTypeName = findEnumName(ResourceType, resourceType).toLowerCase().replace('_', ' ');
  const resource = name === undefined ? `any ${resourceTypeName}` : `the ${resourceTypeName}`;
  const nameSuffix = name === undefined || resourceTypeName === 'cluster' ? '' : ` ${name}`;
  const cause = `${principal} may not ${formatOperationVerb(requiredOperation)} ${resource}${nameSuffix}`;

  if (denial.profileReason !== undefined) return { cause, ...denial.profileReason };
  if (denyingAcl !== undefined) {
    return {
      cause,
      evidence: formatDenyAcl(denyingAcl, resourceTypeName),
      remedy: 'Remove that ACL, since a DENY overrides every ALLOW',
    };
  }

  const evidence = [
    `The ACLs do not allow it ${requiredOperation} on ${resource}`,
    ...generateDenialHints(denial, services),
  ].join('. ');
  if (!isKnownResourceType(resourceTypeName)) {
    return { cause, evidence, remedy: 'Add that ACL with kafka-acls' };
  }

  const buildCommand = (operationName: string): string =>
    buildAllowAclCommand(
      principal,
      resourceTypeName,
      name ?? 'NAME',
      operationName,
      connectionFlags,
    );
  // Suggests WRITE and READ, because the first request for a topic does not show what the client
  // will do with it. With DESCRIBE alone, the client's next request would be refused.
  if (requiredOperation === 'DESCRIBE' && resourceTypeName === 'topic') {
    return {
      cause,
      evidence,
      remedy: `Write and Read include Describe. For a producer: ${buildCommand('WRITE')} ; for a consumer: ${buildCommand('READ')}`,
    };
  }

  return {
    cause,
    evidence,
    remedy: buildCommand(requiredOperation),
    ...(name !== undefined && {
      action: buildAllowAclAction(principal, resourceTypeName, name, requiredOperation),
    }),
  };
}

const isKnownResourceType = (
  resourceTypeName: string,
): resourceTypeName is keyof typeof RESOURCE_TYPE_BY_LABEL =>
  Object.hasOwn(RESOURCE_TYPE_BY_LABEL, resourceTypeName);

function formatDenyAcl(
  { principal, operation, patternType, resourceName, host }: Acl,
  resourceTypeName: string,
): string {
  const deniedOperation =
    operation === ACL_OPERATION_ALL ? 'ALL' : findEnumName(AclOperation, operation);
  const pattern =
    patternType === PatternType.PREFIXED
      ? `every ${resourceTypeName} with the prefix`
      : `the ${resourceTypeName}`;

  const hostSuffix = host === WILDCARD ? '' : ` from ${host}`;
  return `An ACL denies ${principal} ${deniedOperation} on ${pattern} ${resourceName}${hostSuffix}`;
}

/** Yields the reasons why this broker may refuse a client that works with another cluster. */
function* generateDenialHints(
  { requester, operation, resourceType, name, apiName }: AuthorizationDenial,
  { image, settings }: BrokerServices,
): Iterable<string> {
  const principal = formatPrincipal(requester.principal);
  const filter = {
    resourceTypeFilter: resourceType,
    resourceNameFilter: name ?? null,
    patternTypeFilter: PatternType.MATCH,
    principalFilter: null,
    hostFilter: null,
    operation: ACL_FILTER_ANY,
    permissionType: ACL_FILTER_ANY,
  };
  const acls = [...image.acls.values()].filter((acl) => matchesFilter(acl, filter));

  const sufficientOperations: readonly number[] = [
    operation,
    ACL_OPERATION_ALL,
    ...(operation === DESCRIBE ? [READ, WRITE] : []),
  ];
  const hosts = acls
    .filter(
      (acl) =>
        [principal, 'User:*'].includes(acl.principal) &&
        sufficientOperations.includes(acl.operation),
    )
    .flatMap(({ host, permissionType }) =>
      permissionType === PermissionType.ALLOW && host !== WILDCARD ? host : [],
    );

  if (hosts.length > 0) {
    yield `They allow it only from ${formatNameList([...new Set(hosts)])}, and the client is at ${requester.host}`;
  }
  if (acls.length === 0 && !settings.explicit().has(ALLOW_IF_NO_ACL_SETTING)) {
    yield `No ACL covers it, and ${ALLOW_IF_NO_ACL_SETTING} is not set`;
  }
  if (requester.principal.name === ANONYMOUS_PRINCIPAL.name) yield 'The client has not logged in';
  if (apiName === 'SchemaRegistry') {
    yield 'The schema registry applies the ACLs of a topic to its subjects';
  }
}
