/**
 * AlterClientQuotas: quotas of users, client ids and IP addresses (Kafka's ClientQuotaControlManager, KIP-546).
 *
 * Changes to one entity are atomic, and independent of other entities. When a request repeats an entity, the first entry takes
 * effect, but the response has an error.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { hashQuotaEntity } from '../../wire/quota-entity-order.ts';
import { type ApiError, createInvalidRequestError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { type ClientQuotaImage, quotaKey } from './image.ts';
import { MAX_RECORDS_PER_OPERATION, fitsInResponse } from './operation-errors.ts';

export interface QuotaAlterations extends Request<'alterClientQuotas'> {
  /**
   * Names of `ip` entities that are neither an address nor a resolvable host. The caller looks them up, because the controller
   * cannot use DNS.
   */
  readonly unknownHosts: ReadonlySet<string>;
}

type Result = Response<'alterClientQuotas'>['entries'][number];
type Entity = ClientQuotaImage['entity'];
type Operations = Request<'alterClientQuotas'>['entries'][number]['ops'];

interface Bounds {
  readonly max: number;
  readonly type: string;
  readonly isInteger: boolean;
}

const LONG: Bounds = { max: 2 ** 63, type: 'a LONG', isInteger: true };
const DOUBLE: Bounds = { max: Number.POSITIVE_INFINITY, type: 'a DOUBLE', isInteger: false };

const CLIENT_QUOTAS: ReadonlyMap<string, Bounds> = new Map([
  ['producer_byte_rate', LONG],
  ['consumer_byte_rate', LONG],
  ['request_percentage', DOUBLE],
  ['controller_mutation_rate', DOUBLE],
]);
const IP_QUOTAS: ReadonlyMap<string, Bounds> = new Map([
  ['connection_creation_rate', { max: 2 ** 31 - 1, type: 'an INT', isInteger: true }],
]);
/** Largest fraction that still counts as an integer. */
const MAX_FRACTION = 1e-6;

const TOO_MANY: ApiError = {
  error: ErrorCode.POLICY_VIOLATION,
  message: RESPONSE_TEXTS.POLICY_VIOLATION,
};
const MESSAGE_TOO_LONG: ApiError = {
  error: ErrorCode.UNKNOWN_SERVER_ERROR,
  message: RESPONSE_TEXTS.UNKNOWN_SERVER_ERROR,
};

export function alterClientQuotas(request: QuotaAlterations, around: Surroundings): Decision<readonly Result[]> {
  const records: MetadataRecordDraft[] = [];
  const results = new Map<string, { readonly entity: Entity; readonly error: ApiError | undefined }>();
  for (const { entity: named, ops } of request.entries) {
    const entity = entityOf(named);
    const key = quotaKey(entity);
    if (results.has(key) || repeatsKey(ops)) {
      results.set(key, { entity, error: createInvalidRequestError(`Ignoring duplicate entity ${textOf(entity)}`) });
      continue;
    }
    const decided = decide(entity, ops, request.unknownHosts, around);
    results.set(key, { entity, error: 'error' in decided ? decided : undefined });
    if (!('error' in decided)) records.push(...decided);
  }
  if (records.length > MAX_RECORDS_PER_OPERATION) return refuseAll(request, TOO_MANY);
  const inOrder = sortLikeJavaHashMap([...results.values()], ({ entity }) => hashQuotaEntity(entity));
  const reply = inOrder.map(({ entity, error }): Result => {
    return { entity, errorCode: error?.error ?? ErrorCode.NONE, errorMessage: error?.message ?? null };
  });
  if (!reply.every(({ errorMessage }) => fitsInResponse(errorMessage))) return refuseAll(request, MESSAGE_TOO_LONG);
  return { records: request.validateOnly ? [] : records, reply };
}

function refuseAll({ entries }: QuotaAlterations, { error, message }: ApiError): Decision<readonly Result[]> {
  const reply = entries.map(({ entity }) => ({ entity: entity.map(partOf), errorCode: error, errorMessage: message }));
  return { records: [], reply };
}

/** Drops the unknown tagged fields that the client may have sent. */
const partOf = ({ entityType, entityName }: Entity[number]): Entity[number] => ({ entityType, entityName });

/** The entity with each type only once, in Apache Kafka's iteration order. If the client repeats a type, the last name counts. */
function entityOf(named: Entity): Entity {
  const byType = new Map(named.map((part) => [part.entityType, partOf(part)]));
  return sortLikeJavaHashMap([...byType.values()], ({ entityType }) => entityType, named.length);
}

const repeatsKey = (ops: Operations): boolean => new Set(ops.map(({ key }) => key)).size < ops.length;

const textOf = (entity: Entity): string =>
  `ClientQuotaEntity(entries={${entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).join(', ')}})`;

function decide(
  entity: Entity,
  ops: Operations,
  unknownHosts: ReadonlySet<string>,
  { image }: Surroundings,
): readonly MetadataRecordDraft[] | ApiError {
  const problem = entityProblem(entity, unknownHosts);
  if (problem !== undefined) return createInvalidRequestError(problem);
  const bounds = entity.some(({ entityType }) => entityType === 'ip') ? IP_QUOTAS : CLIENT_QUOTAS;
  const values = image.clientQuotas.get(quotaKey(entity))?.values;
  const records: MetadataRecordDraft[] = [];
  for (const { key, value, remove } of sortLikeJavaHashMap(ops, (op) => op.key, ops.length)) {
    const wrong = remove ? undefined : valueProblem(key, value, bounds.get(key));
    if (wrong !== undefined) return createInvalidRequestError(wrong);
    const current = values?.get(key);
    if (remove ? current === undefined : current === value) continue;
    records.push({ kind: 'ClientQuotaRecord', value: { entity, key, value: remove ? 0 : value, remove } });
  }
  return records;
}

function entityProblem(entity: Entity, unknownHosts: ReadonlySet<string>): string | undefined {
  if (entity.length === 0) return 'Invalid empty client quota entity';
  for (const { entityType, entityName } of entity) {
    if (!['user', 'client-id', 'ip'].includes(entityType)) return `Unhandled client quota entity type: ${entityType}`;
    if (entityName === '') return `Empty ${entityType} not supported`;
  }
  const address = entity.find(({ entityType }) => entityType === 'ip')?.entityName;
  if (address === undefined) return undefined;
  if (entity.length > 1) return 'Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId';
  return address !== null && unknownHosts.has(address) ? `${address} is not a valid IP or resolvable host.` : undefined;
}

function valueProblem(key: string, value: number, bounds: Bounds | undefined): string | undefined {
  if (bounds === undefined) return `Invalid configuration key ${key}`;
  if (!Number.isFinite(value)) return `Quota ${key} must be a finite number`;
  if (value <= 0) return `Quota ${key} must be greater than 0`;
  if (value > bounds.max) return `Proposed value for ${key} is too large for ${bounds.type}.`;
  return bounds.isInteger && value % 1 > MAX_FRACTION ? `${key} cannot be a fractional value.` : undefined;
}
