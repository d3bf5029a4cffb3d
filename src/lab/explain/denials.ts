/** Names the ACL that a refused client lacks, or the one that denies it. */
import type { BrokerServices } from '../../api/context.ts';
import { type Cause, some } from '../../inspect/explain/cause.ts';
import { allowing, commandAllowing, RESOURCES, verbOf } from '../../inspect/explain/rights.ts';
import {
  type Acl,
  AclOperation,
  ALL_OPERATIONS,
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
const WITHOUT_ACL = 'allow.everyone.if.no.acl.found';

type Explained = Pick<Cause, 'cause' | 'evidence' | 'remedy' | 'action'>;

/** The lines of the report, the latest first. */
export function denialsSince(sinceMs: number, { clientErrors, services }: RunningBroker): readonly string[] {
  return clientErrors.denials.flatMap((denial) => (denial.timeMs < sinceMs ? [] : (denialInWords(denial, services) ?? [])));
}

/** Returns undefined if the client may not have noticed the denial. */
export function denialInWords(denial: AuthorizationDenial, services: BrokerServices): string | undefined {
  const { apiName, operation, resourceType } = denial;
  // The registry also asks this for subjects that it only leaves out of a list.
  if (apiName === 'SchemaRegistry' && operation === DESCRIBE) return undefined;
  const ofCoordinator = resourceType === ResourceType.GROUP ? READ : WRITE;
  const { cause, evidence, remedy } = causeOfDenial(denial, services, apiName === 'FindCoordinator' ? ofCoordinator : undefined);
  return `${cause}. ${evidence}. ${remedy}`;
}

/** `next`: the operation that the client will need after DESCRIBE, and that includes it. */
export function causeOfDenial(denial: AuthorizationDenial, services: BrokerServices, next?: AclOperation): Explained {
  const { requester, operation, resourceType, name, matchedDenyAcl: deny } = denial;
  const needed = findEnumName(AclOperation, operation === DESCRIBE && deny === undefined ? (next ?? operation) : operation);
  const principal = formatPrincipal(requester.principal);
  const what = findEnumName(ResourceType, resourceType).toLowerCase().replace('_', ' ');
  const resource = name === undefined ? `any ${what}` : `the ${what}`;
  const cause = `${principal} may not ${verbOf(needed)} ${resource}${name === undefined || what === 'cluster' ? '' : ` ${name}`}`;
  if (deny !== undefined)
    return { cause, evidence: denyInWords(deny, what), remedy: 'Remove that ACL, since a DENY overrides every ALLOW' };
  const evidence = [`The ACLs do not allow it ${needed} on ${resource}`, ...hintsOn(denial, services)].join('. ');
  if (!isResource(what)) return { cause, evidence, remedy: 'Add that ACL with kafka-acls' };
  const command = commandAllowing(principal, what, name ?? 'NAME', needed);
  if (needed === 'DESCRIBE' && what === 'topic')
    return { cause, evidence, remedy: `A producer needs Write, and a consumer Read. For other clients: ${command}` };
  return { cause, evidence, remedy: command, ...(name !== undefined && { action: allowing(principal, what, name, needed) }) };
}

const isResource = (what: string): what is keyof typeof RESOURCES => Object.hasOwn(RESOURCES, what);

function denyInWords({ principal, operation, patternType, resourceName, host }: Acl, what: string): string {
  const denied = operation === ALL_OPERATIONS ? 'ALL' : findEnumName(AclOperation, operation);
  const pattern = patternType === PatternType.PREFIXED ? `every ${what} with the prefix` : `the ${what}`;
  return `An ACL denies ${principal} ${denied} on ${pattern} ${resourceName}${host === WILDCARD ? '' : ` from ${host}`}`;
}

/** The reasons why a client that works with another cluster is refused here. */
function* hintsOn(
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
  const sufficient: readonly number[] = [operation, ALL_OPERATIONS, ...(operation === DESCRIBE ? [READ, WRITE] : [])];
  const hosts = acls
    .filter((acl) => [principal, 'User:*'].includes(acl.principal) && sufficient.includes(acl.operation))
    .flatMap(({ host, permissionType }) => (permissionType === PermissionType.ALLOW && host !== WILDCARD ? host : []));
  if (hosts.length > 0) yield `They allow it only from ${some([...new Set(hosts)])}, and the client is at ${requester.host}`;
  if (acls.length === 0 && !settings.explicit().has(WITHOUT_ACL)) yield `No ACL covers it, and ${WITHOUT_ACL} is not set`;
  if (requester.principal.name === ANONYMOUS_PRINCIPAL.name) yield 'The client has not logged in';
  if (apiName === 'SchemaRegistry') yield 'The schema registry applies the ACLs of a topic to its subjects';
}
