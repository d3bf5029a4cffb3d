/**
 * Finds the partitions for tombstones. A tombstone deletes its key only in its own partition, and
 * no hash tells where the key is: clients differ in their partitioners, and topics grow.
 */
import { describeConfigs } from '../../admin/configs.ts';
import { truncateText } from '../../basics/shortened.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { fetchTopic } from '../../client/metadata.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { Refusal } from '../../wire/refusal.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';
import { exitCodeOf, Failure } from './failure.ts';
import { escapeBytesForTerminal } from './output.ts';
import { warn } from '../framework/warn.ts';
import type { InputRecord } from '../../library/records/record-json.ts';
import { readTopicRange } from './topic-range.ts';

const MAX_SHOWN_KEYS_LENGTH = 200;
const LONG_SEARCH_MS = 10_000;
const SKIP_SEARCH_ADVICE = '--partition N or --partitioner java|librdkafka writes without a search';

export type Tombstone = InputRecord & { readonly key: Buffer };

/**
 * Warns if the topic is not compacted. A user who may only write the topic cannot read its configs,
 * and gets no warning.
 */
export async function warnUnlessCompacted(client: KafkaClient, topic: string): Promise<void> {
  if (!(await client.supportsApi('describeConfigs', 0))) return;

  const resource = { type: ConfigResourceType.TOPIC, name: topic };
  const { configs } = await describeConfigs(resource, client, ['cleanup.policy']);
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value;
  if (typeof policy !== 'string' || policy.includes('compact')) return;

  warn(
    `Topic ${topic} has cleanup.policy=${policy}, so Kafka keeps the earlier values of these keys; only a compacted topic deletes them`,
  );
}

/**
 * Reads the topic, and returns a copy of each tombstone for every partition that has a value for
 * its key. Warns of keys that no partition has.
 */
export async function assignTombstonesToPartitions(
  client: KafkaClient,
  topic: string,
  tombstones: readonly Tombstone[],
): Promise<InputRecord[]> {
  const searchByKey = new Map(
    tombstones.map((tombstone) => [
      tombstone.key.toString('latin1'),
      { tombstone, partitions: new Set<number>() },
    ]),
  );
  await visitKeys(client, topic, (key, partition) =>
    searchByKey.get(key.toString('latin1'))?.partitions.add(partition),
  );

  const searches = [...searchByKey.values()];
  const missingKeys = searches
    .filter(({ partitions }) => partitions.size === 0)
    .map(({ tombstone }) => escapeBytesForTerminal(tombstone.key));
  if (missingKeys.length > 0) {
    const shownKeys = truncateText(missingKeys.join(', '), MAX_SHOWN_KEYS_LENGTH);
    warn(
      `Topic ${topic} has no value for ${missingKeys.length} of the keys, so they get no tombstone: ${shownKeys}; ${formatShellCommand('blumfeld', 'consume', topic, '--json')} shows the exact keys, and ${SKIP_SEARCH_ADVICE}`,
    );
  }

  return searches.flatMap(({ tombstone, partitions }) =>
    [...partitions].map((partition) => ({ ...tombstone, partition })),
  );
}

async function visitKeys(
  client: KafkaClient,
  name: string,
  visit: (key: Buffer, partition: number) => void,
): Promise<void> {
  // `fetchTopic` refuses a name with `*`, which `readTopicRange` would take for a pattern.
  const topic = await fetchTopic(client, name);
  const chunks = readTopicRange(client, [topic.name], {
    partitions: [],
    startPosition: 'earliest',
    isFollowing: false,
    // Read uncommitted records, too. With READ_COMMITTED, an open transaction would hide its own
    // keys, and all later ones.
    isolationLevel: READ_UNCOMMITTED,
  });
  const noticeTimer = client.clock.after(LONG_SEARCH_MS, () =>
    warn(`Still searching topic ${name} for the keys; ${SKIP_SEARCH_ADVICE}`),
  );

  try {
    for await (const records of chunks) {
      for (const { record, partition } of records) {
        // Skip tombstones, so that one from an earlier attempt does not make a misspelt key look
        // present.
        if (record.key !== null && record.value !== null) visit(record.key, partition);
      }
    }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    throw new Failure(
      `No tombstone was written, because the search for the keys failed: ${error.message}\n${SKIP_SEARCH_ADVICE}`,
      exitCodeOf(error.kind),
    );
  } finally {
    noticeTimer.cancel();
  }
}
