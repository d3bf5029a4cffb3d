/** Reads the configs of Java's producer and consumer from a client's properties. */
import type { AssignorName } from '../../client/member/assignors.ts';
import { parseIsoDurationMs } from '../../basics/duration.ts';
import type { Harmless } from './ignored-configs.ts';
import { warn as warnOnStandardError } from './output.ts';

const ASSIGNORS: ReadonlyMap<string, AssignorName> = new Map([
  ['org.apache.kafka.clients.consumer.RangeAssignor', 'range'],
  ['org.apache.kafka.clients.consumer.RoundRobinAssignor', 'roundrobin'],
  ['org.apache.kafka.clients.consumer.StickyAssignor', 'sticky'],
  ['org.apache.kafka.clients.consumer.CooperativeStickyAssignor', 'cooperative-sticky'],
]);

/** The largest size or time that a request can contain. */
const MOST_IN_REQUEST = 2 ** 31 - 1;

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
  const count = (name: string, least = 0, most = Infinity): number | undefined => {
    const text = configs.get(name);
    if (text === undefined) return undefined;
    if (!/^[+-]?\d+$/.test(text)) throw invalid(name, 'Not a number');
    if (Number(text) < least) throw invalid(name, `Value must be at least ${least}`);
    if (Number(text) > most) throw invalid(name, `Value must be no more than ${most}`);
    return Number(text);
  };
  return { invalid, oneOf, flag, count };
}

/** Several parts of a command read the same config. */
const warnedNames = new WeakMap<Configs, Set<string>>();

/**
 * Like `readerOf`, but an unusable value causes one warning, and counts as not set. An application's file often has empty values
 * and placeholders, which its framework fills in.
 */
export function lenientReaderOf(configs: Configs, warn = warnOnStandardError) {
  const { flag, count } = readerOf(configs);
  const warned = warnedNames.get(configs) ?? new Set();
  warnedNames.set(configs, warned);
  function usable<T>(name: string, expected: string, read: () => T): T | undefined {
    try {
      return read();
    } catch {
      if (!warned.has(name))
        warn(`The client config ${name}=${configs.get(name)} is not ${expected}; the command uses the default`);
      warned.add(name);
      return undefined;
    }
  }
  return {
    flag: (name: string) => usable(name, 'true or false', () => flag(name)),
    count(this: void, name: string, least = 0, most = Infinity) {
      const range = most === Infinity ? `of at least ${least}` : `from ${least} to ${most}`;
      return usable(name, `a whole number ${range}`, () => count(name, least, most));
    },
  };
}

/** The configs that no consumer applies. */
export const OF_CONSUMERS: Harmless = {
  'client.rack': '',
  'interceptor.classes': '',
  'partition.assignment.strategy': (value) => value.split(',').every((name) => ASSIGNORS.has(name.trim())),
};

/** The sizes and times that apply to every command that reads records. */
export function readerLimits(configs: Configs, { flag, count } = lenientReaderOf(configs)) {
  return {
    minBytes: count('fetch.min.bytes', 0, MOST_IN_REQUEST),
    maxBytes: count('fetch.max.bytes', 0, MOST_IN_REQUEST),
    maxWaitMs: count('fetch.max.wait.ms', 0, MOST_IN_REQUEST),
    partitionMaxBytes: count('max.partition.fetch.bytes', 0, MOST_IN_REQUEST),
    checksCrcs: flag('check.crcs'),
    metadataMaxAgeMs: count('metadata.max.age.ms'),
  };
}

/** The same for every member of a group. */
export function memberLimits(configs: Configs, { count } = lenientReaderOf(configs)) {
  return {
    heartbeatIntervalMs: count('heartbeat.interval.ms'),
    sessionTimeoutMs: count('session.timeout.ms', 0, MOST_IN_REQUEST),
    rebalanceTimeoutMs: count('max.poll.interval.ms', 1, MOST_IN_REQUEST),
    // Released tools accept any value.
    recordsAtOnce: lenientReaderOf(configs).count('max.poll.records', 1),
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
      ...readerLimits(configs, readerOf(configs)),
    },
    protocol: oneOf('group.protocol', ['classic', 'consumer'], 'classic', true) as 'classic' | 'consumer',
    instanceId: configs.get('group.instance.id'),
    assignors: assignors.length > 0 ? assignors : undefined,
    serverAssignor: configs.get('group.remote.assignor'),
    ...memberLimits(configs, readerOf(configs)),
    ...(flag('enable.auto.commit') === false && { commitIntervalMs: Infinity }),
    createsTopics: flag('allow.auto.create.topics') ?? true,
    includesInternalTopics: flag('exclude.internal.topics') === false,
  };
}

/** Parses a value like `by_duration:PT1H`: how long before now to start. */
function startIn(configs: Configs): { readonly agoMs: number } | undefined {
  const [, duration] = /^by_duration:(?!-)(.*)$/.exec(configs.get('auto.offset.reset') ?? '') ?? [];
  return duration === undefined ? undefined : { agoMs: parseIsoDurationMs(duration) };
}
