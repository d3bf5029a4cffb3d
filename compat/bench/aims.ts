/** The aims for the rows of RESULTS.md and CLUSTER.md. For rates they are minimums, and for everything else maximums. */

export interface Aim {
  /** Matches `load | figure`. The first match counts. */
  readonly row: RegExp;
  readonly limit: number;
  /** If set, the limit applies to Blumfeld's value in this unit, and not to its ratio to Apache Kafka. */
  readonly unit?: string;
}

export const SINGLE_AIMS: readonly Aim[] = [
  { row: /^empty broker \| start/, limit: 150, unit: 'ms' },
  { row: /^empty broker \| idle memory/, limit: 70, unit: 'MB' },
  { row: /^after the loads/, limit: 250, unit: 'MB' },
  { row: /idempotent .* \| fraction/, limit: 0.97, unit: 'of the plain rate' },
  { row: /^franz-go produce .* \| rate/, limit: 1.3 },
  { row: /^\w+ produce .* \| rate/, limit: 1.1 },
  { row: /^(?:franz-go|librdkafka) produce 1 KiB(?:, 16 partitions)? \| CPU/, limit: 0.6 },
  { row: /^\S+ produce .* \| CPU/, limit: 0.7 },
  { row: /^franz-go read .* the disk.* \| rate/, limit: 1.1 },
  { row: /^franz-go read .* the disk.* \| CPU/, limit: 0.8 },
  { row: /^franz-go read .* the page cache.* \| rate/, limit: 1.16 },
  { row: /^franz-go read .* the page cache.* \| CPU/, limit: 0.52 },
  { row: /read .* MB from the .* \| (?:rate|CPU)/, limit: 1 },
  { row: /(?:at the tail|round trip).* \| p50/, limit: 0.5 },
  { row: /(?:at the tail|round trip).* \| p99/, limit: 0.3 },
  { row: /^64 clients.* \| rate/, limit: 1.3 },
  { row: /\| time to (?:create|delete)/, limit: 1 },
];

export const PAUSE_AIMS: readonly Aim[] = [{ row: /^(?!no heavy load)/, limit: 20, unit: 'ms' }];

export const CLUSTER_AIMS: readonly Aim[] = [
  { row: /acks=all \| rate/, limit: 1 },
  { row: /acks=all \| CPU/, limit: 0.8 },
  { row: /memory, MB/, limit: 0.25 },
  { row: /\| start/, limit: 0.05 },
];
