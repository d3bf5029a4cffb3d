/**
 * Reads the records in `__consumer_offsets` by group, and makes them comparable: ids are replaced by names, timestamps are
 * removed, and records are sorted by key instead of hash order.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeOffsetsTopicRecord } from '../../../src/host/groups/group-records.ts';
import { decodeAssignment } from '../../../src/wire/consumer-protocol.ts';
import type { GroupRecord } from '../../../src/machine/group/record.ts';
import { readMetadataRecord } from '../../../src/wire/metadata-record.ts';
import type { RecordBatch } from '../../../src/wire/record-batch.ts';
import { type KafkaRecord, decodeBatchRecords } from '../../../src/wire/record.ts';
import { plain, type Plain } from '../differential/plain.ts';
import { fetchedBatches } from '../../../test/support/fetched-batches.ts';

export function* batchesIn(partition: string): Iterable<RecordBatch> {
  for (const name of readdirSync(partition).filter((each) => each.endsWith('.log'))) {
    const bytes = readFileSync(join(partition, name));
    for (const batch of fetchedBatches(bytes)) if (!batch.isControl) yield batch;
  }
}

export function* recordsIn(partition: string): Iterable<KafkaRecord> {
  for (const batch of batchesIn(partition)) yield* decodeBatchRecords(batch);
}

export function topicNames(dataDir: string): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const { value } of recordsIn(join(dataDir, '__cluster_metadata-0'))) {
    const record = value === null ? undefined : readMetadataRecord(value);
    if (record?.kind === 'TopicRecord') names.set(record.value.topicId, record.value.name);
  }
  return names;
}

/** For these fields, only the presence of a value is compared. They contain timestamps, or values that depend on ids. */
const PRESENCE = new Set([
  'commitTimestamp',
  'currentStateTimestamp',
  'assignmentTimestamp',
  'timestamp',
  'version',
  'metadataHash',
  // If several classic members remain, Apache Kafka selects the one that is first in a hash table.
  'leader',
]);
const DRAWN = /^(?:.+-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[\w-]{22})$/;

class Names {
  private readonly topics: ReadonlyMap<string, string>;
  private readonly members = new Map<string, string>();

  constructor(topics: ReadonlyMap<string, string>) {
    this.topics = topics;
  }

  private nameOf(text: string): string {
    const topic = this.topics.get(text);
    if (topic !== undefined) return topic;
    if (!DRAWN.test(text)) return text;
    const known = this.members.get(text) ?? `member ${this.members.size}`;
    this.members.set(text, known);
    return known;
  }

  named(value: Plain, field = ''): Plain {
    if (PRESENCE.has(field)) return [null, 0, '0', '-1'].includes(value as string) ? value : '<some>';
    if (typeof value === 'string') return field === 'assignment' ? readableAssignment(value) : this.nameOf(value);
    if (Array.isArray(value)) return value.map((one) => this.named(one));
    if (value === null || typeof value !== 'object') return value;
    const entries = Object.entries(value).map(([name, inner]) => [name, this.named(inner, name)] as const);
    return withEpochs(Object.fromEntries(entries));
  }
}

/** Merges the lists of partitions and of their epochs. */
function withEpochs(struct: { readonly [name: string]: Plain }): Plain {
  const { partitions, assignmentEpochs, ...rest } = struct;
  if (!Array.isArray(partitions)) return struct;
  const epochs = Array.isArray(assignmentEpochs) ? assignmentEpochs : [];
  return { ...rest, partitions: partitions.map((index, at) => `${String(index)} since ${String(epochs[at] ?? 'always')}`) };
}

function readableAssignment(hex: string): Plain {
  const read = decodeAssignment(Buffer.from(hex.slice(2), 'hex'));
  return read === null ? hex : plain(read);
}

function sorted(value: Plain): Plain {
  if (Array.isArray(value)) return value.map(sorted).toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, sorted(inner)]));
}

interface Group {
  readonly names: Names;
  readonly runs: { readonly kind: string; readonly lines: string[] }[];
  readonly expressions: Set<string>;
}

const groupOf = ({ key }: GroupRecord): string => ('groupId' in key ? key.groupId : key.group);

/**
 * Returns the records of each group as lines of text. Adjacent records of the same type are sorted. The topics that match regular
 * expressions come last, because the broker resolves expressions in the background.
 */
export function groupRecordsOf(dataDir: string): ReadonlyMap<string, readonly string[]> {
  const topics = topicNames(dataDir);
  const groups = new Map<string, Group>();
  for (const partition of readdirSync(dataDir).filter((name) => name.startsWith('__consumer_offsets-'))) {
    for (const { key, value } of recordsIn(join(dataDir, partition))) {
      const record = key === null ? undefined : decodeOffsetsTopicRecord(key, value);
      if (record === undefined) continue;
      const groupId = groupOf(record);
      const group = groups.get(groupId) ?? { names: new Names(topics), runs: [], expressions: new Set() };
      groups.set(groupId, group);
      const kind = `${record.kind}${record.value === null ? ' gone' : ''}`;
      const shown = sorted(group.names.named(plain({ key: record.key, value: record.value })));
      if (record.kind === 'ConsumerGroupRegularExpression') {
        group.expressions.add(`${kind} ${JSON.stringify(shown)}`);
        continue;
      }
      const last = group.runs.at(-1);
      if (last?.kind === kind) last.lines.push(JSON.stringify(shown));
      else group.runs.push({ kind, lines: [JSON.stringify(shown)] });
    }
  }
  const linesOf = ({ runs, expressions }: Group): string[] => [
    ...runs.flatMap((run) => run.lines.toSorted().map((line) => `${run.kind} ${line}`)),
    ...[...expressions].toSorted(),
  ];
  return new Map([...groups].map(([groupId, group]) => [groupId, linesOf(group)]));
}
