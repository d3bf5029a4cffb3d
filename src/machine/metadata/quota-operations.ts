/**
 * AlterClientQuotas: quotas of users, client ids and IP addresses (Kafka's
 * ClientQuotaControlManager, KIP-546).
 *
 * Changes to one entity are atomic, and independent of other entities. When a request repeats an
 * entity, the first entry takes effect, but the response has an error.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { hashQuotaEntity } from '../../wire/quota-entity-order.ts';
import { type ApiError, createInvalidRequestError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { type ClientQuotaImage, buildQuotaKey } from './image.ts';
import { MAX_RECORDS_PER_OPERATION, fitsInProtocolString } from './operation-errors.ts';

export interface QuotaAlterations extends Request<'alterClientQuotas'> {
  /**
   * Names of `ip` entities that are neither an address nor a resolvable host. The caller looks them
   * up, because the controller cannot use DNS.
   */
  readonly unknownHosts: ReadonlySet<string>;
}

type QuotaEntryResult = Response<'alterClientQuotas'>['entries'][number];
type Entity = ClientQuotaImage['entity'];
type Operations = Request<'alterClientQuotas'>['entries'][number]['ops'];

interface QuotaValueBounds {
  readonly max: number;
  readonly typeDescription: string;
  readonly isInteger: boolean;
}

const LONG_BOUNDS: QuotaValueBounds = { max: 2 ** 63, typeDescription: 'a LONG', isInteger: true };

const DOUBLE_BOUNDS: QuotaValueBounds = {
  max: Number.POSITIVE_INFINITY,
  typeDescription: 'a DOUBLE',
  isInteger: false,
};

const CLIENT_QUOTAS: ReadonlyMap<string, QuotaValueBounds> = new Map([
  ['producer_byte_rate', LONG_BOUNDS],
  ['consumer_byte_rate', LONG_BOUNDS],
  ['request_percentage', DOUBLE_BOUNDS],
  ['controller_mutation_rate', DOUBLE_BOUNDS],
]);

const IP_QUOTAS: ReadonlyMap<string, QuotaValueBounds> = new Map([
  ['connection_creation_rate', { max: 2 ** 31 - 1, typeDescription: 'an INT', isInteger: true }],
]);

/** A value of an integer quota is accepted if its fractional part is at most this. */
const MAX_FRACTION = 1e-6;

const TOO_MANY_RECORDS_ERROR: ApiError = {
  error: ErrorCode.POLICY_VIOLATION,
  message: RESPONSE_TEXTS.POLICY_VIOLATION,
};

const MESSAGE_TOO_LONG: ApiError = {
  error: ErrorCode.UNKNOWN_SERVER_ERROR,
  message: RESPONSE_TEXTS.UNKNOWN_SERVER_ERROR,
};

export function alterClientQuotas(
  request: QuotaAlterations,
  context: ControllerContext,
): ControllerResult<readonly QuotaEntryResult[]> {
  const records: MetadataRecordDraft[] = [];
  const results = new Map<
    string,
    { readonly entity: Entity; readonly error: ApiError | undefined }
  >();

  for (const { entity: requestedEntity, ops } of request.entries) {
    const entity = normalizeEntity(requestedEntity);
    const key = buildQuotaKey(entity);
    if (results.has(key) || hasDuplicateKey(ops)) {
      results.set(key, {
        entity,
        error: createInvalidRequestError(`Ignoring duplicate entity ${formatEntity(entity)}`),
      });
      continue;
    }

    const recordsOrError = buildQuotaRecords(entity, ops, request.unknownHosts, context);
    if ('error' in recordsOrError) {
      results.set(key, { entity, error: recordsOrError });
    } else {
      results.set(key, { entity, error: undefined });
      records.push(...recordsOrError);
    }
  }

  if (records.length > MAX_RECORDS_PER_OPERATION) {
    return rejectAllEntries(request, TOO_MANY_RECORDS_ERROR);
  }

  const orderedResults = sortLikeJavaHashMap([...results.values()], ({ entity }) =>
    hashQuotaEntity(entity),
  );
  const reply = orderedResults.map(({ entity, error }): QuotaEntryResult => {
    return {
      entity,
      errorCode: error?.error ?? ErrorCode.NONE,
      errorMessage: error?.message ?? null,
    };
  });

  if (!reply.every(({ errorMessage }) => fitsInProtocolString(errorMessage))) {
    return rejectAllEntries(request, MESSAGE_TOO_LONG);
  }
  return { records: request.validateOnly ? [] : records, reply };
}

function rejectAllEntries(
  { entries }: QuotaAlterations,
  { error, message }: ApiError,
): ControllerResult<readonly QuotaEntryResult[]> {
  const reply = entries.map(({ entity }) => ({
    entity: entity.map(copyEntityComponent),
    errorCode: error,
    errorMessage: message,
  }));
  return { records: [], reply };
}

/** Drops the unknown tagged fields that the client may have sent. */
const copyEntityComponent = ({ entityType, entityName }: Entity[number]): Entity[number] => ({
  entityType,
  entityName,
});

/**
 * The entity with each type only once, in Apache Kafka's iteration order. If the client repeats a
 * type, the last name counts.
 */
function normalizeEntity(requestedEntity: Entity): Entity {
  const componentsByType = new Map(
    requestedEntity.map((component) => [component.entityType, copyEntityComponent(component)]),
  );
  return sortLikeJavaHashMap(
    [...componentsByType.values()],
    ({ entityType }) => entityType,
    requestedEntity.length,
  );
}

const hasDuplicateKey = (ops: Operations): boolean =>
  new Set(ops.map(({ key }) => key)).size < ops.length;

function formatEntity(entity: Entity): string {
  const entries = entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`);
  return `ClientQuotaEntity(entries={${entries.join(', ')}})`;
}

function buildQuotaRecords(
  entity: Entity,
  ops: Operations,
  unknownHosts: ReadonlySet<string>,
  { image }: ControllerContext,
): readonly MetadataRecordDraft[] | ApiError {
  const problem = findEntityProblem(entity, unknownHosts);
  if (problem !== undefined) return createInvalidRequestError(problem);

  const bounds = entity.some(({ entityType }) => entityType === 'ip') ? IP_QUOTAS : CLIENT_QUOTAS;
  const values = image.clientQuotas.get(buildQuotaKey(entity))?.values;
  const records: MetadataRecordDraft[] = [];
  for (const { key, value, remove } of sortLikeJavaHashMap(ops, (op) => op.key, ops.length)) {
    const valueError = remove ? undefined : findValueProblem(key, value, bounds.get(key));
    if (valueError !== undefined) return createInvalidRequestError(valueError);

    const currentValue = values?.get(key);
    const isUnchanged = remove ? currentValue === undefined : currentValue === value;
    if (isUnchanged) continue;
    records.push({
      kind: 'ClientQuotaRecord',
      value: { entity, key, value: remove ? 0 : value, remove },
    });
  }

  return records;
}

function findEntityProblem(entity: Entity, unknownHosts: ReadonlySet<string>): string | undefined {
  if (entity.length === 0) return 'Invalid empty client quota entity';
  for (const { entityType, entityName } of entity) {
    if (!['user', 'client-id', 'ip'].includes(entityType)) {
      return `Unhandled client quota entity type: ${entityType}`;
    }
    if (entityName === '') return `Empty ${entityType} not supported`;
  }

  const address = entity.find(({ entityType }) => entityType === 'ip')?.entityName;
  if (address === undefined) return undefined;
  if (entity.length > 1) {
    return 'Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId';
  }
  return address !== null && unknownHosts.has(address)
    ? `${address} is not a valid IP or resolvable host.`
    : undefined;
}

function findValueProblem(
  key: string,
  value: number,
  bounds: QuotaValueBounds | undefined,
): string | undefined {
  if (bounds === undefined) return `Invalid configuration key ${key}`;
  if (!Number.isFinite(value)) return `Quota ${key} must be a finite number`;
  if (value <= 0) return `Quota ${key} must be greater than 0`;
  if (value > bounds.max) {
    return `Proposed value for ${key} is too large for ${bounds.typeDescription}.`;
  }
  return bounds.isInteger && value % 1 > MAX_FRACTION
    ? `${key} cannot be a fractional value.`
    : undefined;
}
