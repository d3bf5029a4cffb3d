/** Reads a list of partitions from a JSON file: `{"partitions": [{"topic": "orders", "partition": 1}]}`. */
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { NodeFiles } from '../../world/node-files.ts';

interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

/** Throws an Error whose message starts with `what`. */
export const partitionsOfFile = (path: string, what: string): readonly TopicPartition[] =>
  entriesOf(path, what, { topic: 'orders', partition: 1 });

/** Like `partitionsOfFile`, for files with an offset for each partition: `{"topic": "orders", "partition": 1, "offset": 5}`. */
export const offsetsOfFile = (path: string, what: string): readonly PartitionOffset[] =>
  entriesOf(path, what, { topic: 'orders', partition: 1, offset: 5 });

/** Each entry needs the fields of the example, with values of the same type. */
function entriesOf<T extends TopicPartition>(path: string, what: string, example: T): readonly T[] {
  const { partitions } = parsed(decodeTextFile(new NodeFiles().readFile(path)), what) as { readonly partitions?: unknown };
  if (!Array.isArray(partitions)) throw new Error(`${what} is missing "partitions" field`);
  const found = partitions.map((one: unknown) => {
    const entry = Object(one) as T;
    const isValid = Object.entries(example).every(([name, value]) => {
      const field: unknown = entry[name as keyof T];
      return typeof value === 'string' ? typeof field === 'string' : Number.isSafeInteger(field);
    });
    if (!isValid || entry.partition >= 2 ** 31)
      throw new Error(`${what} has ${JSON.stringify(one)}; write ${JSON.stringify(example).replaceAll(/([:,])/g, '$1 ')}`);
    return entry;
  });
  const places = found.map(placeOf);
  const twice = places.filter((place, index) => places.indexOf(place) !== index);
  if (twice.length > 0) throw new Error(`${what} contains duplicate partitions: ${[...new Set(twice)].join(',')}`);
  return found;
}

function parsed(text: string, what: string): object {
  try {
    return Object(JSON.parse(text)) as object;
  } catch (error) {
    throw new Error(`${what} is not valid JSON`, { cause: error });
  }
}
