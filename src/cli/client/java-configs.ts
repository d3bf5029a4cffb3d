/** Reads the configs of Java's producer and consumer from a client's properties. Invalid values cause Java's messages. */
import type { AssignorName } from '../../client/member/assignors.ts';
import { isoDurationMs } from '../../basics/duration.ts';
import type { Harmless } from './ignored-configs.ts';

const ASSIGNORS: ReadonlyMap<string, AssignorName> = new Map([
  ['org.apache.kafka.clients.consumer.RangeAssignor', 'range'],
  ['org.apache.kafka.clients.consumer.RoundRobinAssignor', 'roundrobin'],
  ['org.apache.kafka.clients.consumer.StickyAssignor', 'sticky'],
  ['org.apache.kafka.clients.consumer.CooperativeStickyAssignor', 'cooperative-sticky'],
]);

export type Configs = ReadonlyMap<string, string>;

/** Parses the values of configs. The functions throw an Error with Java's message. */
export function readerOf(configs: Configs) {
  const invalid = (name: string, why: string): Error =>
    new Error(`Invalid value ${configs.get(name)} for configuration ${name}: ${why}`);
  const oneOf = (name: string, values: readonly string[], otherwise: string, ignoresCase = false): string => {
    const text = configs.get(name) ?? otherwise;
    const value = ignoresCase ? text.toLowerCase() : text;
    if (!values.includes(value)) throw invalid(name, `String must be one of: ${values.join(', ')}`);
    return value;
  };
  const flag = (name: string): boolean | undefined =>
    configs.has(name) ? oneOf(name, ['true', 'false'], '', true) === 'true' : undefined;
  const count = (name: string, least = 0): number | undefined => {
    const text = configs.get(name);
    if (text === undefined) return undefined;
    if (!/^[+-]?\d+$/.test(text)) throw invalid(name, 'Not a number');
    if (Number(text) < least) throw invalid(name, `Value must be at least ${least}`);
    return Number(text);
  };
  return { invalid, oneOf, flag, count };
}

/** The configs that no consumer applies. */
export const OF_CONSUMERS: Harmless = {
  'client.rack': '',
  'interceptor.classes': '',
  'partition.assignment.strategy': (value) => value.split(',').every((name) => ASSIGNORS.has(name.trim())),
};

/** The sizes and times that apply to every command that reads records. Throws an Error. */
export function readerLimits(configs: Configs) {
  const { flag, count } = readerOf(configs);
  return {
    minBytes: count('fetch.min.bytes'),
    maxBytes: count('fetch.max.bytes'),
    maxWaitMs: count('fetch.max.wait.ms'),
    partitionMaxBytes: count('max.partition.fetch.bytes'),
    checksCrcs: flag('check.crcs'),
    metadataMaxAgeMs: count('metadata.max.age.ms'),
  };
}

/** The same for every member of a group. */
export function memberLimits(configs: Configs) {
  const { count } = readerOf(configs);
  return {
    heartbeatIntervalMs: count('heartbeat.interval.ms'),
    sessionTimeoutMs: count('session.timeout.ms'),
    rebalanceTimeoutMs: count('max.poll.interval.ms', 1),
    recordsAtOnce: count('max.poll.records', 1),
    commitIntervalMs: count('auto.commit.interval.ms'),
    metadataMaxAgeMs: count('metadata.max.age.ms'),
  };
}

export type ConsumerConfigs = ReturnType<typeof consumerConfigs>;

/** Returns the options of a member, and those of its reader in `reader`. Throws an Error. */
export function consumerConfigs(configs: Configs) {
  const { oneOf, flag } = readerOf(configs);
  const isolationLevel = oneOf('isolation.level', ['read_committed', 'read_uncommitted'], 'read_uncommitted');
  const classes = configs.get('partition.assignment.strategy')?.split(',') ?? [];
  const assignors = classes.flatMap((name) => ASSIGNORS.get(name.trim()) ?? []);
  return {
    reader: {
      isolationLevel: isolationLevel === 'read_committed' ? 1 : 0,
      autoOffsetReset:
        startIn(configs) ??
        (oneOf('auto.offset.reset', ['earliest', 'latest', 'none'], 'latest') as 'earliest' | 'latest' | 'none'),
      ...readerLimits(configs),
    },
    protocol: oneOf('group.protocol', ['classic', 'consumer'], 'classic', true) as 'classic' | 'consumer',
    instanceId: configs.get('group.instance.id'),
    assignors: assignors.length > 0 ? assignors : undefined,
    serverAssignor: configs.get('group.remote.assignor'),
    ...memberLimits(configs),
    ...(flag('enable.auto.commit') === false && { commitIntervalMs: Infinity }),
    createsTopics: flag('allow.auto.create.topics') ?? true,
    includesInternalTopics: flag('exclude.internal.topics') === false,
  };
}

/** Parses a value like `by_duration:PT1H`: how long before now to start. */
function startIn(configs: Configs): { readonly agoMs: number } | undefined {
  const [, duration] = /^by_duration:(?!-)(.*)$/.exec(configs.get('auto.offset.reset') ?? '') ?? [];
  return duration === undefined ? undefined : { agoMs: isoDurationMs(duration) };
}
