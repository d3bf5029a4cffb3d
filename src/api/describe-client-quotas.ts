/**
 * DescribeClientQuotas, versions 0 and 1 (KIP-546): returns the quotas of the users, clients and
 * addresses that match a filter.
 *
 * - An empty filter matches all entities. `strict` excludes entities that have components which
 *   the filter does not name.
 * - Entries, components and values are in the order of Apache Kafka's hash maps.
 * - If the filter is invalid, the whole request fails and `entries` is null.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { sortQuotaEntitiesLikeKafka, sortQuotaKeysLikeKafka } from '../wire/quota-entity-order.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';

type FilterComponent = Request<'describeClientQuotas'>['components'][number];
type QuotaEntry = (Response<'describeClientQuotas'>['entries'] & {})[number];
type QuotaEntity = QuotaEntry['entity'];

const MatchType = { EXACT: 0, DEFAULT: 1, SPECIFIED: 2 } as const;
const ENTITY_TYPES = ['ip', 'user', 'client-id'];

interface FilterProblem {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

const toInvalidRequestProblem = (errorMessage: string): FilterProblem => ({
  errorCode: ErrorCode.INVALID_REQUEST,
  errorMessage,
});

export const describeClientQuotas: Handler<'describeClientQuotas'> = (
  { components, strict: isStrict },
  { image },
) => {
  const problem = findFilterProblem(components);
  if (problem !== undefined) return { throttleTimeMs: 0, ...problem, entries: null };

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    entries: findMatchingEntries(components, isStrict, image),
  };
};

function findFilterProblem(components: readonly FilterComponent[]): FilterProblem | undefined {
  const seenEntityTypes = new Set<string>();
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') return toInvalidRequestProblem('Invalid empty entity type.');
    if (seenEntityTypes.has(entityType)) {
      return toInvalidRequestProblem(
        `Entity type ${entityType} cannot appear more than once in the filter.`,
      );
    }
    if (!ENTITY_TYPES.includes(entityType)) {
      return {
        errorCode: ErrorCode.UNSUPPORTED_VERSION,
        errorMessage: `Unsupported entity type ${entityType}`,
      };
    }

    const mismatch = findMatchProblem(matchType, match);
    if (mismatch !== undefined) return toInvalidRequestProblem(mismatch);
    seenEntityTypes.add(entityType);
  }

  if (!seenEntityTypes.has('ip') || seenEntityTypes.size === 1) return undefined;
  return toInvalidRequestProblem(
    'Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.',
  );
}

function findMatchProblem(matchType: number, match: string | null): string | undefined {
  const matchTypeName = Object.entries(MatchType).find(([, value]) => value === matchType)?.[0];
  if (matchTypeName === undefined) return `Unknown match type ${matchType}`;

  if (matchTypeName === 'EXACT') {
    return match === null
      ? 'Request specified MATCH_TYPE_EXACT, but set match string to null.'
      : undefined;
  }
  return match === null
    ? undefined
    : `Request specified MATCH_TYPE_${matchTypeName}, but also specified a match string.`;
}

function findMatchingEntries(
  components: readonly FilterComponent[],
  isStrict: boolean,
  image: RequestContext['image'],
): QuotaEntry[] {
  const entries: QuotaEntry[] = [];
  for (const { entity, values } of sortQuotaEntitiesLikeKafka([...image.clientQuotas.values()])) {
    if (isStrict && entity.length !== components.length) continue;
    if (!components.every((component) => matchesEntity(component, entity))) continue;

    const orderedValues = sortQuotaKeysLikeKafka([...values], ([key]) => key);
    entries.push({
      entity: [...sortQuotaKeysLikeKafka(entity, ({ entityType }) => entityType)],
      values: orderedValues.map(([key, value]) => ({ key, value })),
    });
  }

  return entries;
}

/**
 * Whether the component matches the entity. DEFAULT matches only the default entity, whose name is
 * null.
 */
function matchesEntity(
  { entityType, matchType, match }: FilterComponent,
  entity: QuotaEntity,
): boolean {
  const entityComponent = entity.find((component) => component.entityType === entityType);
  return (
    entityComponent !== undefined &&
    (matchType === MatchType.SPECIFIED || entityComponent.entityName === match)
  );
}
