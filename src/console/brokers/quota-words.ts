/** Describes quotas, and the changes that a form makes to them. */
import type { QuotaList } from '../../control/operations/quotas.ts';
import { formatBytes, formatNumber } from '../formatting.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';

export type Quota = QuotaList['quotas'][number];
export type QuotaEntity = Quota['entity'];

interface QuotaLimit {
  readonly title: string;
  readonly unit: string;
  readonly isIpLimit?: boolean;
}

export const QUOTA_LIMITS: Readonly<Record<string, QuotaLimit>> = {
  producer_byte_rate: { title: 'Produce rate', unit: 'bytes per second on each broker' },
  consumer_byte_rate: { title: 'Fetch rate', unit: 'bytes per second on each broker' },
  request_percentage: { title: 'Request time', unit: 'percent of one core on each broker' },
  controller_mutation_rate: {
    title: 'Topic changes',
    unit: 'partitions created or deleted per second',
  },
  connection_creation_rate: {
    title: 'New connections',
    unit: 'per second on each broker',
    isIpLimit: true,
  },
};

/**
 * Returns the limits that an entity supports. IP addresses support only the limit on new
 * connections, and other entities support all other limits.
 */
export function getSupportedQuotaLimits({ ip }: QuotaEntity): (readonly [string, QuotaLimit])[] {
  const isIpEntity = ip !== undefined;
  return Object.entries(QUOTA_LIMITS).filter(
    ([, { isIpLimit = false }]) => isIpLimit === isIpEntity,
  );
}

const ENTITY_FIELD_LABELS: readonly (readonly [keyof QuotaEntity, string])[] = [
  ['user', 'user'],
  ['clientId', 'client'],
  ['ip', 'address'],
];

export const formatQuotaEntity = (entity: QuotaEntity): string =>
  ENTITY_FIELD_LABELS.flatMap(([field, label]) => {
    const name = entity[field];
    if (name === undefined) return [];
    return [name === null ? `every other ${label}` : `${label} ${sanitizeToSingleLine(name)}`];
  }).join(', ');

export function formatQuotaValue(name: string, value: number): string {
  if (name.endsWith('byte_rate')) return `${formatBytes(value)}/s`;
  return name === 'request_percentage' ? `${value} %` : `${formatNumber(value)}/s`;
}

/**
 * Compares the edited fields of the form with the current limits in `values`. Returns the limits to
 * set and to remove, and a description of each change. An empty text removes the limit.
 */
export function computeQuotaChanges(
  values: Quota['values'],
  editedTexts: Readonly<Record<string, string>>,
) {
  const changedEntries = Object.entries(editedTexts).filter(
    ([name, text]) => text !== String(values[name] ?? ''),
  );

  const limitsToSet = Object.fromEntries(
    changedEntries.flatMap(([name, text]) => (text === '' ? [] : [[name, Number(text)]])),
  );
  const limitsToRemove = changedEntries.flatMap(([name, text]) => (text === '' ? [name] : []));

  const changeDescriptions = changedEntries.map(([name, text]) => {
    const previousValue = values[name];
    const title = QUOTA_LIMITS[name]?.title ?? name;
    const oldText =
      previousValue === undefined ? 'unlimited' : formatQuotaValue(name, previousValue);
    const newText = text === '' ? 'unlimited' : formatQuotaValue(name, Number(text));
    return `${title.toLowerCase()} ${newText} (was ${oldText})`;
  });

  return { set: limitsToSet, remove: limitsToRemove, sentences: changeDescriptions };
}
