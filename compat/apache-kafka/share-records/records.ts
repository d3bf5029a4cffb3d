/**
 * Reads all stored records of share groups from the logs of a broker. Replaces topic ids by names, so that the records can be
 * compared.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as wire from '../../../src/wire/coordinator-record.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { batchesIn, recordsIn, topicNames } from '../consumer-groups/records.ts';
import { plain, type Plain } from '../differential/plain.ts';

export interface ShownRecord {
  /** The type of a coordinator record, or `DeadLetter` for a record in a dead-letter queue. */
  readonly kind: string;
  readonly [field: string]: Plain;
}

/** Records in the order of the log, grouped by the partition that contains them or that they describe. */
export type Places = Readonly<Record<string, readonly ShownRecord[]>>;

const LOGS = [
  ['__consumer_offsets-0', wire.readGroupRecord, wire.writeGroupRecord],
  ['__share_group_state-0', wire.readShareRecord, wire.writeShareRecord],
] as const;

type Draft = wire.GroupRecordDraft & wire.ShareRecordDraft;

/** Returns the coordinator records by group id. */
export function coordinatorRecords(dataDir: string): ReadonlyMap<string, Places> {
  const names = topicNames(dataDir);
  const found = new Map<string, Record<string, ShownRecord[]>>();
  for (const [log, read, write] of LOGS) {
    for (const { key, value } of recordsIn(join(dataDir, log))) {
      const record = key === null ? undefined : read(key, value);
      if (key === null || record === undefined || !('groupId' in record.key)) continue;
      const version = value?.readInt16BE(0) ?? 0;
      const draft = { ...record, version } as Draft;
      // The decoded record must contain all fields, so encoding it again must return the same bytes.
      const again = write(draft);
      const isWhole = again.key.equals(key) && (value === null || again.value?.equals(value) === true);
      const { groupId } = record.key;
      const place = 'topicId' in record.key ? `${names.get(record.key.topicId)}-${record.key.partition}` : log;
      const places = found.get(groupId) ?? {};
      found.set(groupId, places);
      const about = named(plain(record.key), names);
      const says = named(plain(record.value), names);
      (places[place] ??= []).push({ kind: record.kind, version, isWhole, key: about, value: says });
    }
  }
  return found;
}

function named(value: Plain, names: ReadonlyMap<string, string>): Plain {
  if (typeof value === 'string') return names.get(value) ?? value;
  if (Array.isArray(value)) return value.map((one) => named(one, names));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, named(inner, names)]));
}

/** Returns the records in each partition of a dead-letter queue. Returns nothing if the topic does not exist. */
export function deadLetters(dataDir: string, queue: string): Places {
  const partitions = readdirSync(dataDir).filter((name) => name.replace(/-\d+$/, '') === queue);
  return Object.fromEntries(
    partitions.map((partition) => {
      const letters = [...batchesIn(join(dataDir, partition))].flatMap((batch) => {
        const { baseOffset, attributes, producerId } = batch;
        return decodeBatchRecords(batch).map(({ offset, timestamp, key, value, headers }) => {
          const texts = headers.map((header) => `${header.key}: ${String(header.value)}`);
          const fields = { offset, timestamp, key: plain(key), value: plain(value), headers: texts };
          return { kind: 'DeadLetter', baseOffset, attributes, producerId, ...fields };
        });
      });
      return [partition, letters];
    }),
  );
}
