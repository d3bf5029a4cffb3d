/** The aims for the rows of the reports. For rates they are minimums, and for everything else maximums. */

export interface Aim {
  /** Matches `load | figure`. The first match counts. */
  readonly row: RegExp;
  readonly limit: number;
  /** If set, the limit applies to Blumfeld's value in this unit, and not to its ratio to Apache Kafka. */
  readonly unit?: string;
  /** True if the limit applies to the ratio to kfake. */
  readonly isToKfake?: boolean;
  /** True if the ratio of every round has to reach the limit, and not only that of the medians. */
  readonly isForEveryRound?: boolean;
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
  { row: /^franz-go read .* the disk.* \| rate/, limit: 1.1, isForEveryRound: true },
  { row: /^franz-go read .* the disk.* \| CPU/, limit: 0.8 },
  { row: /^franz-go read .* the page cache.* \| rate/, limit: 1.16 },
  { row: /^franz-go read .* the page cache.* \| CPU/, limit: 0.52 },
  { row: /read .* MB from the .* \| (?:rate|CPU)/, limit: 1 },
  { row: /(?:at the tail|round trip).* \| p50/, limit: 0.5 },
  { row: /(?:at the tail|round trip).* \| p99/, limit: 0.3 },
  { row: /(?:^64 clients|transactions of 1 record|writes .* to 1,000 partitions).* \| rate/, limit: 1, isToKfake: true },
  { row: /\| time to (?:the reply|create|delete)/, limit: 1 },
];

export const CONGESTION_AIMS: readonly Aim[] = [{ row: /\| CPU/, limit: 0.5 }];

export const PAUSE_AIMS: readonly Aim[] = [{ row: /^(?!no heavy load)/, limit: 20, unit: 'ms' }];

export const CLUSTER_AIMS: readonly Aim[] = [
  { row: /acks=all \| rate/, limit: 1 },
  { row: /acks=all \| CPU/, limit: 0.8 },
  { row: /memory, MB/, limit: 0.25 },
  { row: /\| start/, limit: 0.05 },
];

export const GROUP_AIMS: readonly Aim[] = [
  { row: /\| heartbeats$/, limit: 1 },
  { row: /\| from the start/, limit: 0.5 },
  { row: /members.* \| CPU/, limit: 0.6 },
];

export const SHARE_AIMS: readonly Aim[] = [
  { row: /\| rate/, limit: 1.2 },
  { row: /\| CPU/, limit: 0.6 },
];
