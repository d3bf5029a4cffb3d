/**
 * Constraints between the group coordinator's broker configs.
 *
 * Source: GroupCoordinatorConfig and ShareGroupConfig in Apache Kafka 4.4. Order and messages are
 * Kafka's.
 */
import { getEffectiveBrokerConfigValue } from './effective-values.ts';
import { type ConfigLayers, getExplicitBrokerConfig } from './sources.ts';
import { splitCommaList } from './list.ts';

type Relation = 'greater than or equal to' | 'less than or equal to' | 'less than';
type ConfigConstraint = readonly [name: string, relation: Relation, otherName: string];

const COMPARATORS_BY_RELATION: Readonly<Record<Relation, (a: number, b: number) => boolean>> = {
  'greater than or equal to': (a, b) => a >= b,
  'less than or equal to': (a, b) => a <= b,
  'less than': (a, b) => a < b,
};

/**
 * Requires that an interval or timeout lies between its minimum and maximum, and that the maximum
 * is not below the minimum.
 */
const buildRangeConstraints = (
  groupType: string,
  configSuffix: string,
): readonly ConfigConstraint[] => [
  [
    `group.${groupType}.max.${configSuffix}`,
    'greater than or equal to',
    `group.${groupType}.min.${configSuffix}`,
  ],
  [
    `group.${groupType}.${configSuffix}`,
    'greater than or equal to',
    `group.${groupType}.min.${configSuffix}`,
  ],
  [
    `group.${groupType}.${configSuffix}`,
    'less than or equal to',
    `group.${groupType}.max.${configSuffix}`,
  ],
];

const buildTimingConstraints = (groupType: string): readonly ConfigConstraint[] => [
  ...buildRangeConstraints(groupType, 'heartbeat.interval.ms'),
  ...buildRangeConstraints(groupType, 'session.timeout.ms'),
  [
    `group.${groupType}.heartbeat.interval.ms`,
    'less than',
    `group.${groupType}.session.timeout.ms`,
  ],
];

const buildShareLimitConstraints = (configSuffix: string): readonly ConfigConstraint[] => [
  [`group.share.max.${configSuffix}`, 'greater than or equal to', `group.share.${configSuffix}`],
  [`group.share.${configSuffix}`, 'greater than or equal to', `group.share.min.${configSuffix}`],
];

const CONSUMER_CONSTRAINTS: readonly ConfigConstraint[] = [
  ...buildTimingConstraints('consumer'),
  ...buildRangeConstraints('consumer', 'assignment.interval.ms'),
];

const SHARE_ASSIGNMENT_CONSTRAINTS = buildRangeConstraints('share', 'assignment.interval.ms');

const STREAMS_CONSTRAINTS: readonly ConfigConstraint[] = [
  ...buildTimingConstraints('streams'),
  ...buildRangeConstraints('streams', 'assignment.interval.ms'),
  [
    'group.streams.num.standby.replicas',
    'less than or equal to',
    'group.streams.max.standby.replicas',
  ],
  [
    'group.streams.task.offset.interval.ms',
    'greater than or equal to',
    'group.streams.min.task.offset.interval.ms',
  ],
  [
    'group.streams.num.warmup.replicas',
    'less than or equal to',
    'group.streams.max.warmup.replicas',
  ],
];

const SHARE_CONSTRAINTS: readonly ConfigConstraint[] = [
  ...buildShareLimitConstraints('delivery.count.limit'),
  ...buildShareLimitConstraints('partition.max.record.locks'),
  [
    'group.share.record.lock.duration.ms',
    'greater than or equal to',
    'group.share.min.record.lock.duration.ms',
  ],
  [
    'group.share.max.record.lock.duration.ms',
    'greater than or equal to',
    'group.share.record.lock.duration.ms',
  ],
  ['group.share.max.share.sessions', 'greater than or equal to', 'group.share.max.size'],
];

/**
 * Short names of Apache Kafka's built-in assignors. Any other value must name an Apache Kafka
 * class, since Blumfeld loads no Java plug-ins.
 */
const BUILT_IN_ASSIGNORS: readonly (readonly [config: string, builtInNames: readonly string[]])[] =
  [
    ['group.consumer.assignors', ['uniform', 'range']],
    ['group.streams.assignors', ['sticky']],
    ['group.share.assignors', ['simple']],
  ];

const KAFKA_CLASS_PATTERN = /^org\.apache\.kafka\.[\w.$]+$/;

export function findGroupSettingsProblem(layers: ConfigLayers): string | null {
  return (
    findProtocolsProblem(layers) ??
    findCodecProblem(layers, 'offsets.topic.compression.codec') ??
    findAssignorsProblem(layers) ??
    findConstraintViolation(layers, CONSUMER_CONSTRAINTS) ??
    findConstraintViolation(layers, buildTimingConstraints('share')) ??
    findShareAssignorsProblem(layers) ??
    findConstraintViolation(layers, SHARE_ASSIGNMENT_CONSTRAINTS) ??
    findConstraintViolation(layers, STREAMS_CONSTRAINTS) ??
    findTagsProblem(
      'group.streams.rack.aware.assignment.tags',
      getExplicitBrokerConfig(layers, 'group.streams.rack.aware.assignment.tags'),
    ) ??
    findConstraintViolation(layers, SHARE_CONSTRAINTS) ??
    findCodecProblem(layers, 'share.coordinator.state.topic.compression.codec')
  );
}

/**
 * Rejects duplicate tags. As in Kafka, it checks the unparsed text, because parsing drops
 * duplicates at startup.
 */
function findTagsProblem(name: string, text: string | undefined): string | null {
  const tags = splitCommaList(text ?? '');
  return new Set(tags).size < tags.length ? `${name} must not contain duplicate tag keys.` : null;
}

function findConstraintViolation(
  layers: ConfigLayers,
  constraints: readonly ConfigConstraint[],
): string | null {
  const getNumericValue = (name: string): number =>
    Number(getEffectiveBrokerConfigValue(layers, name));
  const violatedConstraint = constraints.find(
    ([name, relation, otherName]) =>
      !COMPARATORS_BY_RELATION[relation](getNumericValue(name), getNumericValue(otherName)),
  );
  if (violatedConstraint === undefined) return null;

  const [name, relation, otherName] = violatedConstraint;
  return `${name} must be ${relation} ${otherName}`;
}

function findProtocolsProblem(layers: ConfigLayers): string | null {
  const protocols = splitCommaList(
    getEffectiveBrokerConfigValue(layers, 'group.coordinator.rebalance.protocols'),
  );
  return protocols.includes('classic')
    ? null
    : "Disabling the 'classic' protocol is not supported.";
}

function findCodecProblem(layers: ConfigLayers, name: string): string | null {
  const id = Number(getEffectiveBrokerConfigValue(layers, name));
  return id >= 0 && id <= 4 ? null : `Unknown compression type id: ${id}`;
}

function findAssignorsProblem(layers: ConfigLayers): string | null {
  for (const [config, builtInNames] of BUILT_IN_ASSIGNORS) {
    const unknownAssignor = splitCommaList(getEffectiveBrokerConfigValue(layers, config)).find(
      (assignor) => !builtInNames.includes(assignor) && !KAFKA_CLASS_PATTERN.test(assignor),
    );
    if (unknownAssignor !== undefined) {
      return `Invalid value ${unknownAssignor} for configuration ${config}: Class cannot be found`;
    }
  }
  return null;
}

function findShareAssignorsProblem(layers: ConfigLayers): string | null {
  const name = 'group.share.assignors';
  const count = splitCommaList(getEffectiveBrokerConfigValue(layers, name)).length;
  return count === 1 ? null : `${name} must contain exactly one assignor, but found ${count}`;
}
