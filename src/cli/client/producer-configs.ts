/** Reads the configs of Java's producer from a client's properties. */
import { CODEC_NAMES, type CompressionCodec } from '../../wire/compression/codec.ts';
import type { WriterOptions } from '../../client/writer/writer-options.ts';
import type { Harmless } from './ignored-configs.ts';
import { type Configs, lenientReaderOf, readerOf } from './java-configs.ts';

/** Undefined values were not set. */
export type ProducerConfigs = ReturnType<typeof producerConfigs>;

export const ACKS: Readonly<Record<string, number>> = { all: -1, '-1': -1, 0: 0, 1: 1 };

const ROUND_ROBIN = 'org.apache.kafka.clients.producer.RoundRobinPartitioner';
/** Classes of Apache Kafka 3 that files still name. Without `partitioner.class`, producers now work like these. */
const BUILT_IN = /^(?:org\.apache\.kafka\.clients\.producer\.internals\.(?:Default|(UniformSticky))Partitioner)?$/;

/** Returns the options of a writer. Throws an Error. */
export function producerConfigs(configs: Configs) {
  const { invalid, oneOf, flag, count } = readerOf(configs);
  const partitioner = configs.get('partitioner.class') ?? '';
  const builtIn = BUILT_IN.exec(partitioner);
  if (builtIn === null && partitioner !== ROUND_ROBIN) throw invalid('partitioner.class', `only ${ROUND_ROBIN} is supported`);
  if (configs.has('transactional.id'))
    throw invalid('transactional.id', 'the tool does not start transactions; remove this config');
  const acks = ACKS[oneOf('acks', ['all', '-1', '0', '1'], 'all')] as number;
  const compression = oneOf('compression.type', CODEC_NAMES, 'none');
  const isIdempotent = flag('enable.idempotence');
  if (isIdempotent === true && acks !== -1) throw new Error('Must set acks to all in order to use the idempotent producer.');
  if (isIdempotent === true && count('retries') === 0)
    throw new Error('Must set retries to non-zero when using the idempotent producer.');
  return {
    acks,
    codec: CODEC_NAMES.findIndex((name) => name === compression) as CompressionCodec,
    isIdempotent,
    level: count(`compression.${compression}.level`, -Infinity),
    ...producerLimits(configs, readerOf(configs)),
    ignoresKeys: partitioner === ROUND_ROBIN || builtIn?.[1] !== undefined || flag('partitioner.ignore.keys'),
    isRoundRobin: partitioner === ROUND_ROBIN,
  };
}

/** The sizes, times and counts, which apply to every command that writes records. */
export function producerLimits(configs: Configs, { count } = lenientReaderOf(configs)) {
  // Java forgets the leaders of an idle topic. Released tools accept any value for this time.
  const idleMs = lenientReaderOf(configs).count('metadata.max.idle.ms');
  const agesMs = [count('metadata.max.age.ms'), idleMs].filter((ms) => ms !== undefined);
  return {
    batchBytes: count('batch.size'),
    lingerMs: count('linger.ms'),
    maxRequestBytes: count('max.request.size'),
    bufferBytes: count('buffer.memory'),
    retries: count('retries'),
    requestsAtOnce: count('max.in.flight.requests.per.connection', 1),
    deliveryMs: count('delivery.timeout.ms'),
    metadataMaxAgeMs: agesMs.length === 0 ? undefined : Math.min(...agesMs),
  };
}

/** The values of the other configs that agree with these options. */
export function harmlessFor({ acks = -1, codec = 0, level, retries, isIdempotent, ignoresKeys }: WriterOptions): Harmless {
  return {
    acks: (value) => ACKS[value] === acks,
    'compression.type': CODEC_NAMES[codec],
    [`compression.${CODEC_NAMES[codec]}.level`]: () => level !== undefined,
    'enable.idempotence': String(isIdempotent ?? (acks === -1 && retries !== 0)),
    'partitioner.class': (value) => ignoresKeys === true || /^$|\.DefaultPartitioner$/.test(value),
    'partitioner.ignore.keys': (value) => ignoresKeys === true || value.toLowerCase() === 'false',
    'partitioner.availability.timeout.ms': '0',
    'transactional.id': '',
    'interceptor.classes': '',
  };
}
