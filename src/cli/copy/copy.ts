/** `blumfeld copy`: copies records from any Kafka cluster to another one, to debug with them. The source is only read. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { BoundedRate } from '../../client/reader/read-rate.ts';
import { canEncode, type DataFormat } from '../../registry/records/plain/data-format.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { clientConfig, clientOf } from '../client/client-config.ts';
import { clientCommand, type Session } from '../client/command.ts';
import { type ByPart, FORMAT_FLAGS, loadFormats, PARTS } from '../client/data-formats.ts';
import { Failure } from '../client/failure.ts';
import { warn } from '../client/output.ts';
import { readerLimits } from '../client/java-configs.ts';
import type { ReadRecord } from '../client/record-json.ts';
import { RecordSchemas } from '../client/record-schemas.ts';
import { RecordSender } from '../client/record-sender.ts';
import { clusterRegistry, namedRegistry, REGISTRY_FLAGS, sourceRegistryOf } from '../client/registry.ts';
import { POSITIONS, positionOf } from '../client/start-position.ts';
import { type TopicPartitions, topicPartitionsOf } from '../client/topic-partitions.ts';
import { hasMasks, maskedFieldOf, Unmaskable } from './fields.ts';
import { Masks } from './masks.ts';
import { rangesOf, type Read, type Start } from './ranges.ts';
import { type CopiedFormat, type CopyOptions, RecordCopier } from './records.ts';
import { MaskReport } from './report.ts';
import { SchemaCopies, type TargetSchemas } from './schemas.ts';
import { shapeOfFormat } from './shapes.ts';
import { openTopic, planFor, requireTwo, type TopicPlan } from './topic.ts';
import { repeated, single, toggle, type Values, wholeNumber } from '../flags.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** With this variable, several runs create the same masks. */
const MASK_KEY = 'BLUMFELD_MASK_KEY';
const MASK_KEY_BYTES = 32;

/** Limits the load on the source. */
const MOST_BYTES_PER_SECOND = 16_384_000;

const FLAGS = {
  from: single('HOST:PORT', 'brokers of the source, separated by commas'),
  'from-command-config': single('FILE', 'as `--command-config`, for the source'),
  'from-schema-registry': single('URL', 'schema registry of the source', { otherwise: 'the schemas in its Kafka cluster' }),
  'from-schema-registry-ca': single('FILE', 'PEM file with its CA'),
  topic: repeated('NAME[:0,2]', "topic to copy, or only these partitions; `'orders-*'` copies all topics that match"),
  last: single('N', 'copies the N records of each topic with the latest timestamps', { parse: wholeNumber() }),
  since: single('POSITION', `instead, copies from this position on: ${POSITIONS}`),
  mask: repeated('FIELD', 'replaces a field: `value.customer.email`, `key.id`, `header.authorization`, `value` or `key`'),
  'mask-all-except': repeated('FIELD', 'replaces everything in keys, values and headers, except this field'),
  ...FORMAT_FLAGS,
  append: toggle('also copies to topics that have records, if they have enough partitions'),
  ...REGISTRY_FLAGS,
};

export const COPY = clientCommand({
  usage: '--from HOST:PORT --topic NAME',
  about: 'copies records from any Kafka cluster to a local one, to debug with real data',
  flags: FLAGS,
  action(values, others) {
    const [other] = others;
    if (other !== undefined) throw new Error(`blumfeld copy takes no ${other}; write --topic ${other}`);
    const { from: servers, 'from-command-config': file } = values;
    if (servers === undefined) throw new Error('From which cluster? Write --from HOST:PORT');
    const config = clientConfig({ servers, file }, process.env);
    const topics = values.topic.map(partitionsOf);
    if (topics.length === 0) throw new Error('Which topic? Write --topic NAME');
    const start = startOf(values);
    const fields = (['mask', 'mask-all-except'] as const).flatMap((flag) =>
      values[flag].map((text) => maskedFieldOf(flag, text)),
    );
    const named = { key: values['key-format'], value: values['value-format'] };
    for (const part of PARTS) {
      const format = named[part];
      if (format !== undefined && !canEncode(format) && hasMasks(fields, part))
        throw new Error(`--${part}-format ${format.name} cannot be masked; name the schema's file, such as order.proto`);
    }
    const registries = { from: sourceRegistryOf(values), to: namedRegistry(values, process.env) };
    return async (session) => {
      const formats = await formatsOf(named);
      const source = clientOf(config);
      const key = process.env[MASK_KEY] || source.random.bytes(MASK_KEY_BYTES);
      const masks = new Masks(
        Buffer.from(key),
        PARTS.some((part) => named[part]?.name === 'short'),
      );
      const advice = 'name the schema registry with --from-schema-registry URL';
      const schemas = new RecordSchemas(source, registries.from, advice, clusterRegistry);
      let copies: Promise<SchemaCopies | undefined> | undefined;
      const openCopies = async (): Promise<SchemaCopies | undefined> => {
        const from = await schemas.registry();
        return from && new SchemaCopies(from, registries.to ?? (await clusterRegistry(session.client)));
      };
      const copier = new RecordCopier({ fields, masks, formats, schemas, targetSchemas: () => (copies ??= openCopies()) });
      try {
        const clusters = { source, target: session.client };
        await requireTwo(clusters);
        const read = readerOf(source);
        const ranges = await rangesOf(source, topics, start, read);
        const plans: TopicPlan[] = [];
        for (const range of ranges) plans.push(await planFor(range, session.client, values.append));
        await requireFields(ranges.map(read), { fields, masks, formats, schemas });
        for (const plan of plans) {
          const finish = await openTopic(plan, clusters);
          await copyTopic(session, plan.topic.name, read(plan), copier, new MaskReport(plan.topic.name, fields));
          await finish();
        }
        await (await copies)?.finish();
        if (copier.keptIds > 0)
          warn(
            `The schemas of ${copier.keptIds} keys and values were not copied, because ${schemas.whyUnknown}; name the registry of the source with --from-schema-registry URL`,
          );
      } finally {
        source.close();
      }
    };
  },
});

async function formatsOf(named: ByPart<DataFormat>): Promise<ByPart<CopiedFormat>> {
  const { key, value } = await loadFormats(named);
  return {
    key: key && { ...key, shape: await shapeOfFormat(key.format) },
    value: value && { ...value, shape: await shapeOfFormat(value.format) },
  };
}

function partitionsOf(text: string): TopicPartitions {
  const found = topicPartitionsOf(text);
  if (found === undefined) throw new Error(`--topic ${text} is not valid; write NAME, or NAME:0,2 for some partitions`);
  return found;
}

function startOf(values: Values<typeof FLAGS>): Start {
  const { last, since } = values;
  if ((last === undefined) === (since === undefined))
    throw new Error('How many records? Write either --last 1000, or --since 1h; --since beginning copies all');
  return last === undefined ? positionOf('--since', since ?? '', new NodeClock().now()) : { last };
}

/** Limits the load on the source, even if several topics are read in turns. */
function readerOf(source: KafkaClient): Read {
  const limits = readerLimits(source.config.others);
  const options = {
    ...limits,
    isolationLevel: READ_COMMITTED,
    autoOffsetReset: 'earliest',
    timeoutMs: source.config.timeoutMs,
    requiresTopics: true,
    maxBytes: Math.min(limits.maxBytes ?? Infinity, MOST_BYTES_PER_SECOND),
    rate: new BoundedRate(MOST_BYTES_PER_SECOND, source.clock),
    warn,
  } as const;
  return async function* ({ topic: { name: topic, topicId }, from, until, offsets }) {
    if (from.size === 0) return;
    const reader = new PartitionReader(source, options);
    for (const [partition, offset] of from)
      reader.assign({ topic, topicId, partition, start: { offset }, endOffset: until.get(partition) ?? 0 });
    for await (const { partition, records } of reader)
      yield offsets === undefined ? records : records.filter(({ record }) => offsets.get(partition)?.has(record.offset));
  };
}

/**
 * Reads records until each mask has found its field, before anything is written. Throws a Failure if a mask finds none, because
 * its name may be misspelt.
 */
async function requireFields(topics: readonly ReturnType<Read>[], options: Omit<CopyOptions, 'targetSchemas'>): Promise<void> {
  const unused = new Set(options.fields.filter(({ isKept }) => !isKept));
  let why = '';
  const sameSchemas: TargetSchemas = { idOf: (id) => Promise.resolve(id) };
  const copier = new RecordCopier({ ...options, targetSchemas: () => Promise.resolve(sameSchemas) });
  let count = 0;
  // In turns, because the first topic may be large and have no such field.
  for (const left = new Set(topics); left.size > 0 && unused.size > 0; ) {
    for (const topic of left) {
      const next = await topic.next();
      if (next.done === true) {
        left.delete(topic);
        continue;
      }
      count += next.value.length;
      for (const one of next.value) {
        try {
          for (const field of (await copier.copied(one)).traces.found) unused.delete(field);
        } catch (error) {
          requireUnmaskable(error);
          why ||= `at offset ${one.record.offset} of ${formatPartitionName(one.topic, one.partition)}, ${error.message}`;
        }
      }
    }
  }
  for (const topic of topics) await topic.return();
  if (count === 0 || unused.size === 0) return;
  const names = [...unused].map(({ text }) => text).join(' or ');
  if (why === '') throw new Failure(`No record has ${names}, so nothing was copied; check the name`);
  throw new Failure(`No record that can be masked has ${names}, so nothing was copied: ${why}`);
}

function requireUnmaskable(error: unknown): asserts error is Unmaskable {
  if (!(error instanceof Unmaskable)) throw error;
}

async function copyTopic(
  { client: target, out, isJson }: Session,
  topic: string,
  records: ReturnType<Read>,
  copier: RecordCopier,
  report: MaskReport,
): Promise<void> {
  const sender = await RecordSender.open(target, { topic, partition: undefined });
  let [copied, leftOut] = [0, 0];
  let why = '';
  try {
    for await (const some of records) {
      const copies: ReadRecord[] = [];
      for (const one of some) {
        try {
          const { copy, traces } = await copier.copied(one);
          copies.push(copy);
          report.add(traces);
        } catch (error) {
          requireUnmaskable(error);
          leftOut++;
          why ||= `at offset ${one.record.offset} of partition ${one.partition}, ${error.message}`;
        }
      }
      await sender.send(copies);
      copied += copies.length;
    }
    await sender.flush();
  } finally {
    await sender.close();
  }
  if (isJson) await out.json({ topic, copied, leftOut, ...report.counts() });
  else
    for (const line of [`Copied ${formatCountWithNoun(copied, 'record')} of topic ${topic}`, ...report.lines()])
      await out.line(line);
  for (const warning of report.warnings()) warn(warning);
  if (leftOut > 0) warn(`Left out ${formatCountWithNoun(leftOut, 'record')} of topic ${topic} that cannot be masked: ${why}`);
}
