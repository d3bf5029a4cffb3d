/** CreateAcls and DeleteAcls (Kafka's AclControlManager). Each ACL has an id in the metadata log, and no ACL is stored twice. */
import type { Request, Response } from '../../wire/message-types.ts';
import {
  type Acl,
  AclOperation,
  ALL_OPERATIONS,
  ACL_FILTER_ANY,
  CLUSTER_RESOURCE_NAME,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from '../../wire/acl.ts';
import { type AclFilter, matchesFilter } from '../../wire/acl.ts';
import { parseAddressRange } from '../../wire/address-range.ts';
import { type ApiError, createInvalidRequestError } from '../../wire/api-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Decision, Surroundings } from './decision.ts';
import type { MetadataImage } from './image.ts';
import { MAX_RECORDS_PER_OPERATION, TOO_LARGE } from './operation-errors.ts';
import { knowsAddressRanges } from './record-versions.ts';

type Created = Response<'createAcls'>['results'][number];
type Deleted = Response<'deleteAcls'>['filterResults'][number];

const CREATED: Created = { errorCode: ErrorCode.NONE, errorMessage: '' };
const OK = { errorCode: ErrorCode.NONE, errorMessage: null };

export function createAcls({ creations }: Request<'createAcls'>, { image, uuid }: Surroundings): Decision<readonly Created[]> {
  const names = new Set(creations.map(({ resourceName }) => resourceName));
  const known = new Set<string>();
  for (const acl of image.acls.values()) if (names.has(acl.resourceName)) known.add(aclKey(acl));
  const records: MetadataRecordDraft[] = [];
  const reply = creations.map(({ resourcePatternType: patternType, ...rest }) => {
    const acl = withoutId({ ...rest, patternType });
    const problem = problemOf(acl, image);
    if (problem !== undefined) return refusal(problem);
    const key = aclKey(acl);
    if (!known.has(key)) records.push({ kind: 'AccessControlEntryRecord', value: { id: newId(image, uuid), ...acl } });
    known.add(key);
    return CREATED;
  });
  if (records.length > MAX_RECORDS_PER_OPERATION) return { records: [], reply: creations.map(() => refusal(TOO_LARGE)) };
  return { records, reply };
}

export const aclKey = (acl: Acl): string => JSON.stringify(withoutId(acl));

function newId(image: MetadataImage, uuid: () => string): string {
  for (;;) {
    const id = uuid();
    if (!image.acls.has(id)) return id;
  }
}

const refusal = ({ error, message }: ApiError): Created => ({ errorCode: error, errorMessage: message });

const isOneOf = (ids: Readonly<Record<string, number>>, id: number): boolean => Object.values(ids).includes(id);

function problemOf(acl: Acl, image: MetadataImage): ApiError | undefined {
  const { resourceType, resourceName, patternType, principal, operation, permissionType } = acl;
  if (resourceType === ResourceType.CLUSTER && resourceName !== CLUSTER_RESOURCE_NAME)
    return createInvalidRequestError(`The only valid name for the CLUSTER resource is ${CLUSTER_RESOURCE_NAME}`);
  if (resourceName === '') return createInvalidRequestError('Invalid empty resource name');
  if (!isOneOf(ResourceType, resourceType)) return createInvalidRequestError('Invalid resourceType UNKNOWN');
  if (!isOneOf(PatternType, patternType)) return createInvalidRequestError('Invalid patternType UNKNOWN');
  if (operation !== ALL_OPERATIONS && !isOneOf(AclOperation, operation))
    return createInvalidRequestError('Invalid operation UNKNOWN');
  if (!isOneOf(PermissionType, permissionType)) return createInvalidRequestError('Invalid permissionType UNKNOWN');
  if (!principal.includes(':')) {
    const why = 'no colon is present separating the principal type from the principal name';
    return createInvalidRequestError(`Could not parse principal from \`${principal}\` (${why})`);
  }
  return hostProblem(acl.host, image);
}

/** Host names and invalid addresses are accepted, but match no client. */
function hostProblem(host: string, image: MetadataImage): ApiError | undefined {
  if (host === '') return createInvalidRequestError('Host pattern cannot be null or empty');
  if (host === WILDCARD || !host.includes('/')) return undefined;
  if (!knowsAddressRanges(image)) {
    const message = 'CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.';
    return { error: ErrorCode.UNSUPPORTED_VERSION, message };
  }
  const parsed = parseAddressRange(host);
  return 'problem' in parsed ? createInvalidRequestError(`Invalid CIDR notation '${host}': ${parsed.problem}`) : undefined;
}

const TOO_MANY = createInvalidRequestError(
  `Cannot remove more than ${MAX_RECORDS_PER_OPERATION} acls in a single delete operation.`,
);

/** If an ACL matches several filters, the result of each filter contains it. */
export function deleteAcls({ filters }: Request<'deleteAcls'>, { image }: Surroundings): Decision<readonly Deleted[]> {
  const ids = new Set<string>();
  const reply = filters.map((filter): Deleted => {
    const problem = filterProblem(filter);
    if (problem !== undefined) return { errorCode: problem.error, errorMessage: problem.message, matchingAcls: [] };
    const matching = [...image.acls.values()].filter((acl) => matchesFilter(acl, filter));
    for (const { id } of matching) ids.add(id);
    return { ...OK, matchingAcls: matching.map((acl) => ({ ...OK, ...withoutId(acl) })) };
  });
  if (ids.size > MAX_RECORDS_PER_OPERATION) {
    const refused = { errorCode: TOO_MANY.error, errorMessage: TOO_MANY.message, matchingAcls: [] };
    return { records: [], reply: filters.map(() => refused) };
  }
  const records = [...ids].map((id) => ({ kind: 'RemoveAccessControlEntryRecord', value: { id } }) as const);
  return { records, reply };
}

function withoutId({ resourceType, resourceName, patternType, principal, host, operation, permissionType }: Acl) {
  return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
}

function filterProblem({ resourceTypeFilter, patternTypeFilter, operation, permissionType }: AclFilter): ApiError | undefined {
  const isKnown = (ids: Readonly<Record<string, number>>, id: number): boolean => id === ACL_FILTER_ANY || isOneOf(ids, id);
  if (!isKnown(ResourceType, resourceTypeFilter) || !isKnown(PatternType, patternTypeFilter))
    return createInvalidRequestError('Unknown patternFilter.');
  const isOperation = operation === ALL_OPERATIONS || isKnown(AclOperation, operation);
  return isOperation && isKnown(PermissionType, permissionType) ? undefined : createInvalidRequestError('Unknown entryFilter.');
}
