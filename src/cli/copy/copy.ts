/**
 * `blumfeld copy`: copies records from any Kafka cluster to another one, to debug with them. The
 * source is only read.
 */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { ByteRateLimiter } from '../../client/reader/read-rate.ts';
import { canEncodeDataFormat } from '../../registry/records/plain/data-format.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { createKafkaClient } from '../client/client-config.ts';
import { defineClientCommand, type CommandSession } from '../client/command.ts';
import { FORMAT_FLAGS, loadKeyAndValueFormats, RECORD_PARTS } from '../client/data-formats.ts';
import { Failure } from '../client/failure.ts';
import { readCopySource } from '../client/target.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { warn } from '../framework/warn.ts';
import { parseFetchLimits } from '../client/java-configs.ts';
import type { InputRecord } from '../../library/records/record-json.ts';
import { RecordSchemas } from '../client/record-schemas.ts';
import { RecordSender } from '../client/record-sender.ts';
import { openClusterRegistry, REGISTRY_FLAGS } from '../client/registry.ts';
import { POSITION_HELP_TEXT, parseStartPosition } from '../client/start-position.ts';
import { type TopicPartitions, parseTopicPartitions } from '../client/topic-partitions.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { Unmaskable, UnsafeCopy } from '../../copy/masking/errors.ts';
import { parseMaskedFields } from '../../copy/masking/masked-field.ts';
import { Place } from '../../copy/masking/places.ts';
import { describeRecordProblem, runTrial } from './trial.ts';
import { requireNamedTarget } from './target.ts';
import { Pseudonyms } from '../../copy/masking/pseudonyms.ts';
import { KeyPlacement, type ReadableClusters } from './key-placement.ts';
import {
  resolveCopyRanges,
  type RangeReader,
  type RangesReader,
  type CopyStart,
} from './ranges.ts';
import { createReadAhead, groupSmallRanges } from './read-ahead.ts';
import { type CopyOptions, RecordCopier } from '../../copy/records.ts';
import { MaskReport } from '../../copy/masking/report.ts';
import { createSubjectMatcher, SchemaCopier } from '../../copy/schemas.ts';
import { loadPartFormat } from '../../copy/masking/shapes.ts';
import { planTopicCopies, requireDistinctClusters, type TopicCopyPlan } from './topic.ts';
import { TargetTopics } from './target-topics.ts';
import { onShutdownSignals } from '../framework/signals.ts';
import {
  repeatableFlag,
  valueFlag,
  booleanFlag,
  type FlagValues,
  createIntegerParser,
} from '../framework/flags.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';

/**
 * The environment variable with the secret from which pseudonyms are derived. With the same
 * secret, several runs create the same ones. By default, the secret is random.
 */
const MASK_KEY_ENV_VARIABLE = 'BLUMFELD_MASK_KEY';
const MASK_KEY_BYTES = 32;

/** Limits the load on the source. */
const MAX_BYTES_PER_SECOND = 16_384_000;

const FLAGS = {
  from: valueFlag('HOST:PORT', 'brokers of the source, separated by commas'),
  'from-command-config': valueFlag('FILE', 'as `--command-config`, for the source'),
  'from-schema-registry': valueFlag('URL', 'schema registry of the source', {
    defaultDescription: 'the schemas in its Kafka cluster',
  }),
  'from-schema-registry-ca': valueFlag('FILE', 'PEM file with its CA'),
  topic: repeatableFlag(
    'NAME[:0,2]',
    "topic to copy, or only these partitions; `'orders-*'` copies all topics that match",
  ),
  last: valueFlag('N', 'copies the N records of each topic with the latest timestamps', {
    parse: createIntegerParser(),
  }),
  since: valueFlag('POSITION', `instead, copies from this position on: ${POSITION_HELP_TEXT}`),
  'mask-all-except': repeatableFlag(
    'FIELD',
    'copies this field, and hides all else: `value.order.id`, `key.id`, `header.type`, `value` or `key`',
  ),
  mask: repeatableFlag('FIELD', 'hides this field, and each other one of its name'),
  pseudonym: repeatableFlag(
    'FIELD',
    'gives this field, and each other one of its name, a keyed hash, by which records still join',
  ),
  ...FORMAT_FLAGS,
  append: booleanFlag('also copies to topics that have records, if they have enough partitions'),
  ...REGISTRY_FLAGS,
};

export const COPY_COMMAND = defineClientCommand({
  usage: '--from HOST:PORT --topic NAME',
  description: 'copies records from any Kafka cluster to a local one, to debug with real data',
  commonFlags: ['from', 'topic', 'last', 'since', 'mask-all-except', 'bootstrap-server'],
  flags: FLAGS,
  createAction(values, positionals) {
    const [unexpectedArg] = positionals;
    if (unexpectedArg !== undefined) {
      throw new Error(
        `blumfeld copy takes no ${unexpectedArg}; write ${formatShellCommand('--topic', unexpectedArg)}`,
      );
    }

    const { from: servers, 'from-command-config': file } = values;
    if (servers === undefined) throw new Error('From which cluster? Write --from HOST:PORT');
    const sourceTarget = readCopySource(
      {
        servers,
        file,
        registry: {
          address: values['from-schema-registry'],
          caFile: values['from-schema-registry-ca'],
        },
      },
      process.env,
    );

    const topics = values.topic.map(parseTopicFlag);
    if (topics.length === 0) throw new Error('Which topic? Write --topic NAME');
    const start = parseCopyStart(values);

    const fields = parseMaskedFields(values);
    const requestedFormats = { key: values['key-format'], value: values['value-format'] };
    for (const part of RECORD_PARTS) {
      const format = requestedFormats[part];
      const { hasOwnMasks } = Place.createRoot(part, fields);
      if (format !== undefined && !canEncodeDataFormat(format) && hasOwnMasks) {
        throw new Error(
          `--${part}-format ${format.name} cannot be masked; name the schema's file, such as order.proto`,
        );
      }
    }

    return async (session) => {
      const registries = {
        source: sourceTarget.registry?.client,
        target: session.target.registry?.client,
      };
      for (const [flag, registry] of [
        ['from-schema-registry', registries.source],
        ['schema-registry', registries.target],
      ] as const) {
        if (registry === undefined && values[`${flag}-ca`] !== undefined) {
          throw new IneffectiveFlag(
            `${flag}-ca`,
            `without --${flag} URL; add that, or leave it out`,
          );
        }
      }
      requireNamedTarget(session.target);

      const { key, value } = await loadKeyAndValueFormats(requestedFormats);
      const formats = {
        key: key && (await loadPartFormat(key)),
        value: value && (await loadPartFormat(value)),
      };
      const source = createKafkaClient(sourceTarget.config);
      const maskKey = process.env[MASK_KEY_ENV_VARIABLE] || source.random.bytes(MASK_KEY_BYTES);

      const advice = 'name the schema registry with --from-schema-registry URL';
      const schemas = new RecordSchemas(source, registries.source, advice, openClusterRegistry);

      let schemaCopier: Promise<SchemaCopier | undefined> | undefined;
      const createSchemaCopier = async (): Promise<SchemaCopier | undefined> => {
        const sourceRegistry = await schemas.getRegistry();
        if (sourceRegistry === undefined) return undefined;

        const targetRegistry = registries.target ?? (await openClusterRegistry(session.client));
        return new SchemaCopier(sourceRegistry, targetRegistry);
      };

      const options: CopyOptions = {
        fields,
        pseudonyms: new Pseudonyms(Buffer.from(maskKey)),
        formats,
        schemas,
        schemasOfTarget: new RecordSchemas(session.client, registries.target),
        isSchemaOfSubject: createSubjectMatcher(() => schemas.getRegistry()),
        getTargetSchemas: () => {
          schemaCopier ??= createSchemaCopier();
          return schemaCopier;
        },
      };

      try {
        const clusters = { source, target: session.client };
        await requireDistinctClusters(clusters);

        // All topics are checked before the first one is written, so that a mistake leaves the
        // target as it was.
        const readRanges = createRangesReader(source);
        const ranges = await resolveCopyRanges(source, topics, start, readRanges);
        const plans = await planTopicCopies(ranges, session.client, values.append);
        await runTrial(ranges, createReadAhead(ranges, readRanges), options);

        const readableClusters = {
          source: { client: source, readRanges },
          target: { client: session.client, readRanges: createRangesReader(session.client) },
        };
        const targetTopics = new TargetTopics(plans, clusters);
        const interruption = new AbortController();
        onShutdownSignals(() => interruption.abort(new Failure('The copy was interrupted')));

        const sentTopics: SentTopic[] = [];
        try {
          await targetTopics.prepare();
          for (const group of groupSmallRanges(plans)) {
            const route = { clusters: readableClusters, signal: interruption.signal };
            sentTopics.push(...(await copyTopics(group, route, targetTopics, options)));
          }
          await targetTopics.finish();
        } catch (error) {
          // New subjects must not keep their temporary compatibility level.
          await schemaCopier?.then((copier) => copier?.finish()).catch(() => undefined);
          throw await targetTopics.undo(error);
        }
        await (await schemaCopier)?.finish();

        for (const sentTopic of sentTopics) await reportTopic(session, sentTopic);
        const skippedCount = sentTopics.reduce((sum, sent) => sum + sent.skippedCount, 0);
        if (skippedCount > 0) {
          throw new Failure(
            `The copy lacks ${formatCountWithNoun(skippedCount, 'record')} that cannot be masked. The target keeps the others, so delete their topics before you copy again`,
          );
        }
      } finally {
        source.close();
      }
    };
  },
});

function parseTopicFlag(text: string): TopicPartitions {
  const topicPartitions = parseTopicPartitions(text);
  if (topicPartitions === undefined) {
    throw new Error(`--topic ${text} is not valid; write NAME, or NAME:0,2 for some partitions`);
  }
  return topicPartitions;
}

function parseCopyStart(values: FlagValues<typeof FLAGS>): CopyStart {
  const { last: lastCount, since: sinceText } = values;
  const hasLast = lastCount !== undefined;
  const hasSince = sinceText !== undefined;
  if (hasLast === hasSince) {
    throw new Error(
      'How many records? Write either --last 1000, or --since 1h; --since beginning copies all',
    );
  }

  return lastCount === undefined
    ? parseStartPosition('--since', sinceText ?? '', new NodeClock().now())
    : { lastCount };
}

/**
 * Returns a function that reads the committed records of ranges. All its reads share one rate
 * limiter, so the load on the source stays limited if several topics are read in turns.
 */
function createRangesReader(source: KafkaClient): RangesReader {
  const limits = parseFetchLimits(source.config.properties);
  const options = {
    ...limits,
    isolationLevel: READ_COMMITTED,
    autoOffsetReset: 'earliest',
    timeoutMs: source.config.timeoutMs,
    failsIfTopicIsDeleted: true,
    maxBytes: Math.min(limits.maxBytes ?? Infinity, MAX_BYTES_PER_SECOND),
    rateLimiter: new ByteRateLimiter(MAX_BYTES_PER_SECOND, source.clock),
    warn,
  } as const;

  return async function* (ranges) {
    // A reader without partitions would wait for ever.
    if (ranges.every(({ startOffsets }) => startOffsets.size === 0)) return;

    const reader = new PartitionReader(source, options);
    for (const { topic, startOffsets, endOffsets } of ranges) {
      for (const [partition, offset] of startOffsets) {
        reader.assign({
          topic: topic.name,
          topicId: topic.topicId,
          partition,
          start: { offset },
          endOffset: endOffsets.get(partition) ?? 0,
        });
      }
    }

    const rangeByTopic = new Map(ranges.map((range) => [range.topic.name, range]));
    for await (const { topic, partition, records } of reader) {
      const selectedOffsets = rangeByTopic.get(topic)?.selectedOffsets;
      yield selectedOffsets === undefined
        ? records
        : records.filter(({ record }) => selectedOffsets.get(partition)?.has(record.offset));
    }
  };
}

/** A topic whose records have all been given to the sender. */
interface SentTopic {
  readonly topic: string;
  readonly report: MaskReport;
  readonly keyPlacement: KeyPlacement;
  readonly copiedCount: number;
  readonly lookalikeCount: number;
  readonly skippedCount: number;
  readonly firstMaskProblem: string;
}

interface CopyRoute {
  readonly clusters: ReadableClusters;
  readonly signal: AbortSignal;
}

/** Copies topics that share their requests. */
async function copyTopics(
  plans: readonly TopicCopyPlan[],
  route: CopyRoute,
  targetTopics: TargetTopics,
  options: CopyOptions,
): Promise<readonly SentTopic[]> {
  const { source, target } = route.clusters;
  const [topic = '', ...furtherTopics] = plans.map((plan) => plan.topic.name);
  const sender = await RecordSender.open(target.client, {
    topic,
    furtherTopics,
    partition: undefined,
  });
  const readRange = createReadAhead(plans, source.readRanges);

  try {
    const sentTopics: SentTopic[] = [];
    for (const plan of plans) {
      const send = async (records: readonly InputRecord[]): Promise<void> => {
        if (records.length > 0) targetTopics.noteWrite(plan);
        await sender.send(records, undefined, plan.topic.name);
      };
      sentTopics.push(await sendTopic(plan, readRange(plan), send, route, options));
    }
    await sender.flush();
    return sentTopics;
  } finally {
    await sender.close();
  }
}

async function sendTopic(
  plan: TopicCopyPlan,
  batches: ReturnType<RangeReader>,
  send: (records: readonly InputRecord[]) => Promise<void>,
  { clusters, signal }: CopyRoute,
  options: CopyOptions,
): Promise<SentTopic> {
  const topic = plan.topic.name;
  const copier = new RecordCopier(options);
  const report = new MaskReport(topic, options.fields);
  const keyPlacement = new KeyPlacement(plan, clusters);
  let copiedCount = 0;
  let skippedCount = 0;
  let firstMaskProblem = '';

  for await (const batch of batches) {
    signal.throwIfAborted();

    const copiedRecords: InputRecord[] = [];
    for (const topicRecord of batch) {
      try {
        const { copy, masked, hasNewKeyId } = await copier.copyRecord(topicRecord);
        copiedRecords.push(await keyPlacement.place(copy, hasNewKeyId));
        if (masked !== undefined) report.add(masked);
      } catch (error) {
        if (error instanceof UnsafeCopy) {
          throw new Failure(`The copy has stopped: ${describeRecordProblem(topicRecord, error)}`);
        }
        if (!(error instanceof Unmaskable)) throw error;

        // A record that cannot be masked is left out, because its copy would reveal the data.
        skippedCount++;
        firstMaskProblem ||= describeRecordProblem(topicRecord, error);
      }
    }

    await send(copiedRecords);
    copiedCount += copiedRecords.length;
  }

  const lookalikeCount = copier.lookalikeCount + copier.unknownSchemaIdCount;
  return {
    topic,
    report,
    keyPlacement,
    copiedCount,
    lookalikeCount,
    skippedCount,
    firstMaskProblem,
  };
}

async function reportTopic(
  { client: target, output, isJson }: CommandSession,
  sentTopic: SentTopic,
): Promise<void> {
  const { topic, report, keyPlacement, copiedCount, skippedCount } = sentTopic;
  const targetServers = target.config.brokers.map(formatHostAndPort).join();
  if (isJson) {
    await output.writeJson({
      topic,
      target: targetServers,
      copied: copiedCount,
      leftOut: skippedCount,
      ...report.toJsonFields(),
      ...keyPlacement.toJsonFields(),
    });
  } else {
    const summary = `Copied ${formatCountWithNoun(copiedCount, 'record')} of topic ${topic} to ${targetServers}`;
    const lines = [summary, ...report.formatLines(), ...keyPlacement.formatLines()];
    for (const line of lines) await output.writeLine(escapeControlCharacters(line));
  }

  for (const warning of [...report.formatWarnings(), ...keyPlacement.formatWarnings()]) {
    warn(warning);
  }
  if (sentTopic.lookalikeCount > 0) {
    warn(
      `${sentTopic.lookalikeCount} keys and values begin like the id of a schema, but no schema fits them, so they were copied to topic ${topic} as data without a schema; if they have no schema, use --key-format or --value-format`,
    );
  }
  if (skippedCount > 0) {
    warn(
      `Left out ${formatCountWithNoun(skippedCount, 'record')} of topic ${topic} that cannot be masked: ${sentTopic.firstMaskProblem}`,
    );
  }
}
