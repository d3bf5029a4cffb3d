/** Reads the configs of Java's producer and consumer from a client's properties. Invalid values cause Java's messages. */
import { durationMs } from './java-time.ts';

/** Shorter than in Java, because people wait for the tools. */
const [HEARTBEAT_MS, SESSION_MS, REBALANCE_MS] = [3000, 10_000, 60_000];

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

export type ConsumerConfigs = ReturnType<typeof consumerConfigs>;

/** Throws an Error. `library` contains options of the client library's consumer. */
export function consumerConfigs(configs: Configs) {
  const { oneOf, flag, count } = readerOf(configs);
  const isNew = oneOf('group.protocol', ['classic', 'consumer'], 'classic', true) === 'consumer';
  const heartbeatInterval = count('heartbeat.interval.ms') ?? HEARTBEAT_MS;
  const sessionTimeout = count('session.timeout.ms') ?? Math.max(SESSION_MS, 3 * heartbeatInterval);
  const library = {
    groupInstanceId: configs.get('group.instance.id'),
    heartbeatInterval,
    sessionTimeout,
    // The library refuses a shorter time than the session, which Java accepts.
    rebalanceTimeout: Math.max(count('max.poll.interval.ms', 1) ?? REBALANCE_MS, sessionTimeout),
    ...(isNew && { groupProtocol: 'consumer', groupRemoteAssignor: configs.get('group.remote.assignor') }),
    minBytes: count('fetch.min.bytes'),
    maxBytes: count('fetch.max.bytes'),
    maxWaitTime: count('fetch.max.wait.ms'),
    maxBytesPerPartition: count('max.partition.fetch.bytes'),
    metadataMaxAge: count('metadata.max.age.ms'),
  };
  const isolationLevel =
    oneOf('isolation.level', ['read_committed', 'read_uncommitted'], 'read_uncommitted') === 'read_committed' ? 1 : 0;
  return {
    isolationLevel,
    reader: {
      isolationLevel,
      minBytes: count('fetch.min.bytes'),
      maxBytes: count('fetch.max.bytes'),
      maxWaitMs: count('fetch.max.wait.ms'),
      partitionMaxBytes: count('max.partition.fetch.bytes'),
      checksCrcs: flag('check.crcs'),
    },
    startAt:
      startIn(configs) ??
      (oneOf('auto.offset.reset', ['earliest', 'latest', 'none'], 'latest') as 'earliest' | 'latest' | 'none'),
    commitMs: flag('enable.auto.commit') === false ? Infinity : count('auto.commit.interval.ms'),
    createsTopics: flag('allow.auto.create.topics') ?? true,
    includesInternalTopics: flag('exclude.internal.topics') === false,
    library: Object.fromEntries(Object.entries(library).filter(([, value]) => value !== undefined)),
  };
}

/** Parses a value like `by_duration:PT1H`: how long before now to start. */
function startIn(configs: Configs): { readonly agoMs: number } | undefined {
  const [, duration] = /^by_duration:(?!-)(.*)$/.exec(configs.get('auto.offset.reset') ?? '') ?? [];
  return duration === undefined ? undefined : { agoMs: durationMs(duration) };
}
