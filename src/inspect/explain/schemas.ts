/**
 * Finds records that the consumers of a group cannot decode, because the schema registry does not
 * know their schemas.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type RecordPart, findRecordSchemaId } from '../../registry/records/schema-id.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { Cause } from './cause.ts';
import type { RecordWindow } from './samples.ts';

export async function explainUndecodableRecords(
  groupId: string,
  recordWindows: readonly RecordWindow[],
  kafka: Kafka,
): Promise<readonly Cause[]> {
  const windowsWithSchemas = recordWindows.filter((recordWindow) =>
    recordWindow.entries.some(
      ({ record }) => findRecordSchemaId(record, 'key') ?? findRecordSchemaId(record, 'value'),
    ),
  );
  if (windowsWithSchemas.length === 0) return [];

  const topics = await fetchTopics(kafka);
  if (!topics.some(({ name }) => name === SCHEMAS_TOPIC)) return [];

  const { RegistrySchemas } = await import('../../registry/records/registry-schemas.ts');
  const schemas = new RegistrySchemas(kafka);
  await schemas.catchUp();

  for (const recordWindow of windowsWithSchemas) {
    const records = recordWindow.entries.map(({ record }) => record);
    for (const part of ['value', 'key'] as const) {
      const undecodableRecord = findUndecodableRecord(
        records,
        recordWindow.nextOffset,
        part,
        (id) => schemas.find(id, `${recordWindow.topic}-${part}`) !== undefined,
      );
      if (undecodableRecord === undefined) continue;

      const { offset, problem, evidence } = undecodableRecord;
      return [
        {
          basis: 'seen',
          cause: `Consumers cannot decode the ${part} at offset ${offset} of ${toPartitionKey(recordWindow)}: ${problem}`,
          evidence: `${groupId} continues at offset ${recordWindow.nextOffset}, and ${evidence}`,
          remedy: `Correct the producer, and make the consumer handle such records. With confluent.${part}.schema.validation=true, the topic refuses them`,
        },
      ];
    }
  }
  return [];
}

/**
 * The size of a Long. Values of this size, and keys of any size, may be binary numbers that only
 * look like a schema id. So an unknown id in them is no evidence by itself.
 */
const INT64_BYTES = 8;

interface UndecodableRecord {
  readonly offset: number;
  readonly problem: string;
  readonly evidence: string;
}

/**
 * Returns the first record from `nextOffset` on whose key or value has no registered schema. It
 * counts as undecodable only if other records have a registered schema, or if it begins with an
 * unknown schema id and cannot be a binary number.
 */
function findUndecodableRecord(
  records: readonly KafkaRecord[],
  nextOffset: number,
  part: RecordPart,
  isRegistered: (id: number | string) => boolean,
): UndecodableRecord | undefined {
  const candidates = records
    .filter((record) => record[part] !== null)
    .map((record) => {
      const id = findRecordSchemaId(record, part)?.id;
      const isKnown = id !== undefined && isRegistered(id);
      return {
        offset: record.offset,
        id,
        isKnown,
        mayBeNumber: part === 'key' || record[part]?.length === INT64_BYTES,
      };
    });

  const registeredCount = candidates.filter(({ isKnown }) => isKnown).length;
  const undecodableRecord = candidates.find(({ offset, id, isKnown, mayBeNumber }) => {
    if (offset < nextOffset || isKnown) return false;
    return registeredCount > 0 || (id !== undefined && !mayBeNumber);
  });
  if (undecodableRecord === undefined) return undefined;

  const { offset, id } = undecodableRecord;
  if (id === undefined) {
    const othersText = formatCountWithNoun(registeredCount, `other ${part}`);
    return {
      offset,
      problem: 'it has no schema',
      evidence: `${othersText} nearby begin with the id of a schema`,
    };
  }
  return {
    offset,
    problem: `its schema ${id} is not registered`,
    evidence: `the topic ${SCHEMAS_TOPIC} has no schema with this id`,
  };
}
