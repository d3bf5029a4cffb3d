/** Lists and changes quotas of users, client ids and IP addresses. */
import type { ApiRequest, Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';

/** A null name means the default quota, which applies to all entities without their own quota. */
export interface QuotaEntity {
  readonly user?: string | null | undefined;
  readonly clientId?: string | null | undefined;
  readonly ip?: string | null | undefined;
}

const ENTITY_TYPE_BY_FIELD = { user: 'user', clientId: 'client-id', ip: 'ip' } as const;
const ENTITY_FIELDS = ['user', 'clientId', 'ip'] as const;

export const QUOTA_MATCH_TYPE = { exactly: 0, default: 1, any: 2 } as const;

/** Without components and without strict matching, the filter matches every quota. */
export const listQuotas = (kafka: Kafka) => describeQuotas([], false, kafka);

function selectMatchType(name: string | null | undefined): number {
  if (name === undefined) return QUOTA_MATCH_TYPE.any;
  if (name === null) return QUOTA_MATCH_TYPE.default;
  return QUOTA_MATCH_TYPE.exactly;
}

/**
 * Returns the quotas of entities that consist of the same parts, such as a user and a client id. If
 * a part is present but undefined, any name matches.
 */
export const listMatchingQuotas = (entity: QuotaEntity, kafka: Kafka) =>
  describeQuotas(
    ENTITY_FIELDS.filter((field) => field in entity).map((field) => {
      const name = entity[field];
      const matchType = selectMatchType(name);
      return { entityType: ENTITY_TYPE_BY_FIELD[field], matchType, match: name ?? null };
    }),
    true,
    kafka,
  );

async function describeQuotas(
  components: ApiRequest<'describeClientQuotas'>['components'],
  strict: boolean,
  kafka: Kafka,
) {
  const { errorCode, errorMessage, entries } = await kafka.sendToAnyBroker('describeClientQuotas', {
    components,
    strict,
  });
  throwOnErrorCode('quotas', 'cannot be listed', errorCode, errorMessage);

  return (entries ?? []).map(({ entity, values }) => ({
    entity: fromQuotaEntityComponents(entity),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

function fromQuotaEntityComponents(
  components: readonly { readonly entityType: string; readonly entityName: string | null }[],
): QuotaEntity {
  const entries = ENTITY_FIELDS.flatMap((field) => {
    const component = components.find(
      ({ entityType }) => entityType === ENTITY_TYPE_BY_FIELD[field],
    );
    return component === undefined ? [] : [[field, component.entityName]];
  });
  return Object.fromEntries(entries) as QuotaEntity;
}

export interface QuotaChange {
  readonly entity: QuotaEntity;
  readonly set?: Readonly<Record<string, number>> | undefined;
  readonly remove?: readonly string[] | undefined;
}

/** Converts the entity to the list of types and names that requests and metadata records use. */
export const toQuotaEntityComponents = (entity: QuotaEntity) =>
  ENTITY_FIELDS.flatMap((field) => {
    const entityName = entity[field];
    return entityName === undefined
      ? []
      : [{ entityType: ENTITY_TYPE_BY_FIELD[field], entityName }];
  });

export async function changeQuota(
  { entity, set = {}, remove = [] }: QuotaChange,
  kafka: Kafka,
): Promise<void> {
  const components = toQuotaEntityComponents(entity);
  const ops = [
    ...Object.entries(set).map(([key, value]) => ({ key, value, remove: false })),
    ...remove.map((key) => ({ key, value: 0, remove: true })),
  ];

  const { entries } = await kafka.sendToController('alterClientQuotas', {
    entries: [{ entity: components, ops }],
    validateOnly: false,
  });

  const entityLabel = components
    .map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`)
    .join(', ');
  for (const { errorCode, errorMessage } of entries) {
    throwOnErrorCode(`the quota of ${entityLabel}`, 'was not changed', errorCode, errorMessage);
  }
}
