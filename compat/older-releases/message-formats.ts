/**
 * Sends message sets of magic 0 and 1 to an older release of Apache Kafka, and fetches its records in these formats. Compares the
 * results with Blumfeld's conversions.
 */
import { writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import { type Address, NoAnswer, PlainClient } from '../../test/support/plain-client.ts';
import { fetchedBoth, type FetchedRow, producedBoth, type ProducedRow } from '../../test/support/converted-records.ts';
import { ONLY_MARKERS } from '../apache-kafka/accepted-older.ts';
import { reasonToDiffer } from '../apache-kafka/accepted.ts';
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';
import { FetchedLog, LOGS, ZSTD_LOG } from './fetched.ts';
import { type ProducedCase, producedCases, TOPICS } from './produced.ts';

/** The name of this comparison in the list of accepted differences, and the client id. */
const SUITE = 'message-formats';
const MOST_GOLDEN_CHARACTERS = 3000;
const FETCH_BYTES = 50_000_000;

const CONFIG_NAMES = {
  compressionType: 'compression.type',
  messageTimestampType: 'message.timestamp.type',
  cleanupPolicy: 'cleanup.policy',
  maxMessageBytes: 'max.message.bytes',
} as const;

const clientOf = (to: Address): PlainClient => new PlainClient(to, undefined, APIS_WITH_ALL_VERSIONS);

async function fetch(client: PlainClient, version: number, topic: string, fetchOffset: number, partitionMaxBytes: number) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: BigInt(fetchOffset), partitionMaxBytes }] }];
  const request = { replicaId: -1, maxWaitMs: 100, minBytes: 0, ...(version >= 3 && { maxBytes: FETCH_BYTES }), topics };
  const { responses } = await client.call('fetch', request, version, SUITE);
  const { errorCode = -1, records = null } = responses[0]?.partitions[0] ?? {};
  return { error: errorCode, records: records ?? Buffer.alloc(0) };
}

async function createTopic(client: PlainClient, name: string, configs: object = {}): Promise<void> {
  const given = Object.entries(configs).map(([key, value]) => ({
    name: CONFIG_NAMES[key as keyof typeof CONFIG_NAMES] as string,
    value: String(value),
  }));
  // The records have old timestamps.
  given.push({ name: 'retention.ms', value: '-1' });
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: given }];
  const created = await client.call('createTopics', { topics, timeoutMs: 10_000, validateOnly: false }, 2, SUITE);
  const error = created.topics[0]?.errorCode;
  if (error !== 0) throw new Error(`${name}: CreateTopics returns error ${error}`);
  await until(`${name} has a leader`, async () => (await fetch(client, 4, name, 0, 1000)).error === 0);
}

async function produced(to: Address, release: string, { name, topic, version, sent }: ProducedCase): Promise<ProducedRow> {
  const client = clientOf(to);
  try {
    const topicData = [{ name: topic, partitionData: [{ index: 0, records: sent }] }];
    const { responses } = await client.call('produce', { acks: -1, timeoutMs: 10_000, topicData }, version, SUITE);
    const answer = responses[0]?.partitionResponses[0];
    const baseOffset = Number(answer?.baseOffset ?? -1);
    const stored = baseOffset < 0 ? Buffer.alloc(0) : (await fetch(client, 4, topic, baseOffset, 1_000_000)).records;
    const error = answer?.errorCode ?? -1;
    const bytes = { sent: sent.toString('hex'), stored: stored.toString('hex') };
    return { name, release, version, topic: TOPICS[topic], error, baseOffset, ...bytes };
  } finally {
    client.close();
  }
}

async function fetched(client: PlainClient, release: string, topic: string): Promise<FetchedRow[]> {
  const rows: FetchedRow[] = [];
  for (let fetchOffset = 0; ; fetchOffset++) {
    const whole = await fetch(client, 4, topic, fetchOffset, 1_000_000);
    const isEnd = whole.records.length === 0;
    for (const maxBytes of isEnd ? [1_000_000] : [1_000_000, whole.records.length - 20, 150]) {
      const { records } = await fetch(client, 4, topic, fetchOffset, maxBytes);
      for (const version of maxBytes === 1_000_000 ? [0, 1, 2, 3] : [3]) {
        const { error, records: received } = await fetch(client, version, topic, fetchOffset, maxBytes);
        const name = `${topic} from ${fetchOffset}, Fetch ${version}, ${maxBytes} bytes`;
        const bytes = { stored: records.toString('hex'), received: received.toString('hex') };
        rows.push({ name, release, version, error, fetchOffset, ...bytes });
      }
    }
    if (isEnd) return rows;
  }
}

/** Selects some small rows. */
function isGolden(row: ProducedRow | FetchedRow): boolean {
  const isSelected = 'sent' in row || (row.fetchOffset % 8 === 0 && row.version % 2 === 1);
  return isSelected && JSON.stringify(row).length < MOST_GOLDEN_CHARACTERS;
}

/** `release` is the one that runs at this address. Also writes some results to `file`, as golden data. */
export async function compareConversions(to: Address, release: string, checks: Checks, file?: string): Promise<void> {
  const golden: object[] = [];
  const compared = <T extends ProducedRow | FetchedRow>(row: T, both: (row: T) => { own: object; theirs: object }): void => {
    const { own, theirs } = both(row);
    // Records that the broker did not convert.
    if (
      'received' in row &&
      row.version < 4 &&
      row.received !== '' &&
      row.received === row.stored &&
      reasonToDiffer(SUITE, ONLY_MARKERS)
    )
      return;
    const fault = `Blumfeld     ${JSON.stringify(own)}\nApache Kafka ${JSON.stringify(theirs)}`;
    checks.check(row.name, isDeepStrictEqual(own, theirs) ? undefined : fault.slice(0, 3000));
    if (isGolden(row)) golden.push(row);
  };
  const client = clientOf(to);
  for (const [name, configs] of Object.entries(TOPICS)) await createTopic(client, name, configs);
  for (const one of producedCases()) {
    if (reasonToDiffer(SUITE, one.name) !== undefined) continue;
    try {
      compared(await produced(to, release, one), producedBoth);
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      checks.check(one.name, `no answer: ${error.message}`);
    }
  }
  const { apiKeys } = await client.call('apiVersions', {}, 0, SUITE);
  const serves = (api: ApiName, version: number): boolean =>
    apiKeys.some(({ apiKey, maxVersion }) => apiKey === APIS[api].key && maxVersion >= version);
  const takesZstd = serves('produce', 7);
  const convertsHeaders = serves('fetch', 6);
  for (const [name, write] of Object.entries(takesZstd ? { ...LOGS, zstd: ZSTD_LOG } : LOGS)) {
    const topic = `log-${name}`;
    await createTopic(client, topic);
    await write(new FetchedLog(client, topic, convertsHeaders));
    for (const row of await fetched(client, release, topic)) compared(row, fetchedBoth);
  }
  client.close();
  if (file !== undefined) writeFileSync(file, `${golden.map((row) => JSON.stringify(row)).join('\n')}\n`);
}
