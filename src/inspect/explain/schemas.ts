/** Finds records that the consumers of a group cannot decode, because the schema registry does not know their schemas. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type RecordPart, schemaIn } from '../../registry/records/schema-id.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { Cause } from './cause.ts';
import type { Surroundings } from './samples.ts';

export async function undecodable(groupId: string, all: readonly Surroundings[], kafka: Kafka): Promise<readonly Cause[]> {
  const withSchemas = all.filter(({ found }) => found.some(({ record }) => schemaIn(record, 'key') ?? schemaIn(record, 'value')));
  if (withSchemas.length === 0 || !(await fetchTopics(kafka)).some(({ name }) => name === SCHEMAS_TOPIC)) return [];
  const { RegistrySchemas } = await import('../../registry/records/registry-schemas.ts');
  const schemas = new RegistrySchemas(kafka);
  await schemas.read();
  for (const one of withSchemas) {
    const records = one.found.map(({ record }) => record);
    for (const part of ['value', 'key'] as const) {
      const wrong = wrongRecord(records, one.next, part, (id) => schemas.find(id, `${one.topic}-${part}`) !== undefined);
      if (wrong === undefined) continue;
      const { offset, problem, evidence } = wrong;
      return [
        {
          basis: 'seen',
          cause: `Consumers cannot decode the ${part} at offset ${offset} of ${toPartitionKey(one)}: ${problem}`,
          evidence: `${groupId} continues at offset ${one.next}, and ${evidence}`,
          remedy: `Correct the producer, and make the consumer handle such records. With confluent.${part}.schema.validation=true, the topic refuses them`,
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
    ? {
        offset,
        problem: 'it has no schema',
        evidence: `${formatCountWithNoun(known, `other ${part}`)} nearby begin with the id of a schema`,
      }
    : {
        offset,
        problem: `its schema ${id} is not registered`,
        evidence: `the topic ${SCHEMAS_TOPIC} has no schema with this id`,
      };
}
