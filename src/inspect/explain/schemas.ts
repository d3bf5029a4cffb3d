/** Finds records that the consumers of a group cannot decode, because the schema registry does not know their schemas. */
import type { Group } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { counted } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import { fetchFrom } from '../../client/reader/fetch.ts';
import { partsOf } from '../../client/reader/fetched-records.ts';
import type { RegistrySchemas } from '../../registry/records/registry-schemas.ts';
import { type RecordPart, schemaIn } from '../../registry/records/schema-id.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { contentBytesOf } from '../messages/answer-memory.ts';
import type { Cause } from './cause.ts';

/** Earlier records show whether the records of a topic usually have schemas. */
const EARLIER_RECORDS = 100;
const MOST_BYTES = 1024 * 1024;
/** The compressed records of one response may expand to gigabytes, so only the first ones are kept. */
const MOST_RECORDS = 10_000;
const MOST_DECOMPRESSED_BYTES = 16 * MOST_BYTES;
const MOST_PARTITIONS = 10;

/** `behind`: the partitions in which the group has unread records. `next`: the offset at which it continues. */
export async function undecodable(
  { groupId }: Pick<Group, 'groupId'>,
  behind: readonly Progress[],
  next: (one: Progress) => number,
  kafka: Kafka,
): Promise<readonly Cause[]> {
  if (behind.length === 0) return [];
  const topics = await topicsOf(kafka);
  if (!topics.some(({ name }) => name === SCHEMAS_TOPIC)) return [];
  let schemas: RegistrySchemas | undefined;
  for (const one of behind.slice(0, MOST_PARTITIONS)) {
    const records = await recordsAround(one, next(one), topics, kafka);
    if (!records.some((record) => schemaIn(record, 'key') ?? schemaIn(record, 'value'))) continue;
    if (schemas === undefined) {
      const { RegistrySchemas: Loaded } = await import('../../registry/records/registry-schemas.ts');
      schemas = new Loaded(kafka);
      await schemas.read();
    }
    for (const part of ['value', 'key'] as const) {
      const found = wrongRecord(records, next(one), part, (id) => schemas?.find(id, `${one.topic}-${part}`) !== undefined);
      if (found === undefined) continue;
      const { offset, problem, evidence } = found;
      return [
        {
          cause: `Consumers cannot decode the ${part} at offset ${offset} of ${placeOf(one)}: ${problem}`,
          evidence: `${groupId} continues at offset ${next(one)}, and ${evidence}`,
          remedy:
            `Correct the producer, and commit offset ${offset + 1} to skip the record. ` +
            `With confluent.${part}.schema.validation=true, the topic refuses such records`,
        },
      ];
    }
  }
  return [];
}

/** Keys are often binary numbers, and some values are. Their bytes can look like the id of a schema. */
const LONG_BYTES = 8;

interface Wrong {
  readonly offset: number;
  readonly problem: string;
  readonly evidence: string;
}

/** Returns the first record from `next` on that consumers cannot decode, if other records show that they use schemas. */
function wrongRecord(
  records: readonly KafkaRecord[],
  next: number,
  part: RecordPart,
  isRegistered: (id: number | string) => boolean,
): Wrong | undefined {
  const all = records
    .filter((record) => record[part] !== null)
    .map((record) => {
      const id = schemaIn(record, part)?.id;
      const isKnown = id !== undefined && isRegistered(id);
      return { offset: record.offset, id, isKnown, mayBeNumber: part === 'key' || record[part]?.length === LONG_BYTES };
    });
  const known = all.filter(({ isKnown }) => isKnown).length;
  const wrong = all.find(
    ({ offset, id, isKnown, mayBeNumber }) => offset >= next && !isKnown && (known > 0 || (id !== undefined && !mayBeNumber)),
  );
  if (wrong === undefined) return undefined;
  const { offset, id } = wrong;
  return id === undefined
    ? { offset, problem: 'it has no schema', evidence: `${counted(known, `other ${part}`)} nearby begin with the id of a schema` }
    : {
        offset,
        problem: `its schema ${id} is not registered`,
        evidence: `the topic ${SCHEMAS_TOPIC} has no schema with this id`,
      };
}

async function recordsAround(
  { topic, partition, startOffset }: Progress,
  next: number,
  topics: readonly Topic[],
  kafka: Kafka,
): Promise<readonly KafkaRecord[]> {
  const { partitions = [] } = topics.find(({ name }) => name === topic) ?? {};
  const { leaderId = -1 } = partitions.find(({ partitionIndex }) => partitionIndex === partition) ?? {};
  if (leaderId < 0) return [];
  const from = (fetchOffset: number): Promise<readonly KafkaRecord[]> => fetched(topic, partition, fetchOffset, leaderId, kafka);
  const earlier = await from(Math.max(startOffset ?? 0, next - EARLIER_RECORDS));
  const last = earlier.at(-1)?.offset ?? next - 1;
  // Large records before the next one may fill the response.
  return last >= next ? earlier : [...earlier, ...(await from(next)).filter(({ offset }) => offset > last)];
}

async function fetched(
  topic: string,
  partition: number,
  fetchOffset: number,
  leaderId: number,
  kafka: Kafka,
): Promise<readonly KafkaRecord[]> {
  const position = { topic, partition, fetchOffset };
  const found = (await fetchFrom(kafka, leaderId, [position], { maxBytes: MOST_BYTES })).get(placeOf(position));
  if (found === undefined) return [];
  const kept: KafkaRecord[] = [];
  let bytes = 0;
  for (const { records } of partsOf(found, fetchOffset, { offset: Infinity, leaderEpoch: -1 }, false)) {
    for (const { record } of records) {
      bytes += contentBytesOf(record);
      if (kept.push(record) >= MOST_RECORDS || bytes >= MOST_DECOMPRESSED_BYTES) return kept;
    }
  }
  return kept;
}
