/** `kafka-get-offsets`: Apache Kafka's GetOffsetShell. */
import { topicsOf } from '../../client/metadata.ts';
import { offsetsAt, placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { tell, type Tool, type ToolCall } from './tool.ts';
import type { ToolOptions } from './tool-options.ts';

/** Special timestamps that select an offset, such as the end of the log. */
const TIMES: Readonly<Record<string, number>> = {
  latest: -1,
  earliest: -2,
  'max-timestamp': -3,
  'earliest-local': -4,
  'latest-tiered': -5,
  'earliest-pending-upload': -6,
};

type Filter = (partition: TopicPartition) => boolean;

export const KAFKA_GET_OFFSETS: Tool = {
  async run({ client, options, out }) {
    if (options.has('topic-partitions') && (options.has('topic') || options.has('partitions')))
      throw new Error('--topic-partitions cannot be used with --topic or --partitions');
    const time = timeOf(options.value('time') ?? 'latest');
    const isWanted = filterOf(options);
    const wanted = (await topicsOf(client))
      .filter(({ isInternal }) => !(isInternal && options.has('exclude-internal-topics')))
      .flatMap(({ name, partitions }) => partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })))
      .filter(isWanted);
    if (wanted.length === 0) throw new Error('Could not match any topic-partitions with the specified filters');
    const offsets = await offsetsAt(client, wanted, time);
    for (const one of wanted.toSorted((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1))) {
      const offset = offsets.get(placeOf(one));
      if (offset === undefined)
        tell(`Skip getting offsets for topic-partition ${placeOf(one)} due to error: its leader does not answer\n`);
      else if (offset >= 0) await out.write(`${one.topic}:${one.partition}:${offset}\n`);
    }
    return 0;
  },
  complain(message: string, _call: ToolCall) {
    tell(`Error occurred: ${message}\n`);
    return Promise.resolve(1);
  },
};

function timeOf(text: string): number {
  const time = TIMES[text] ?? (/^[+-]?\d+$/.test(text) ? Number(text) : undefined);
  if (time === undefined)
    throw new Error(
      `Malformed time argument ${text}. Please use ${Object.entries(TIMES)
        .map(([name, value]) => `${value} or ${name}`)
        .join(' / ')}, or a specified long format timestamp`,
    );
  return time;
}

/** Parses a comma-separated list of names and regular expressions. */
const topicFilter = (text: string): RegExp =>
  new RegExp(
    `^(?:${
      text
        .trim()
        .replaceAll(',', '|')
        .replaceAll(' ', '')
        .replaceAll(/^["']+|["']+$/g, '') || '.*'
    })$`,
  );

function filterOf(options: ToolOptions): Filter {
  const rules = options.value('topic-partitions');
  if (rules !== undefined) {
    const filters = rules.split(',').map(ruleOf);
    return (partition) => filters.some((filter) => filter(partition));
  }
  const text = options.value('partitions') ?? '';
  const numbers = text === '' ? undefined : text.split(',').map((one) => (/^\d+$/.test(one) ? Number(one) : Number.NaN));
  if (numbers?.some(Number.isNaN) === true)
    throw new Error(`--partitions expects a comma separated list of numeric partition ids, but received: ${text}`);
  const name = topicFilter(options.value('topic') ?? '.*');
  return ({ topic, partition }) => name.test(topic) && (numbers?.includes(partition) ?? true);
}

/** Parses `TOPIC:PARTITION` and `TOPIC:FROM-TO`. Each part is optional. */
function ruleOf(rule: string): Filter {
  const [all, topic = '', only = '', from = '', to = ''] = /^([^:,]*)(?::(?:(\d*)|(\d*)-(\d*)))?$/.exec(rule) ?? [];
  if (all === undefined) throw new Error(`Invalid rule specification: ${rule}`);
  const name = topicFilter(topic || '.*');
  const isIn = (partition: number): boolean =>
    only === '' ? partition >= Number(from) && (to === '' || partition < Number(to)) : partition === Number(only);
  return (one) => name.test(one.topic) && isIn(one.partition);
}
