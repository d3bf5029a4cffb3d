/** The records that real frameworks have written in `compat/run formats dead-letters`. The file has their bytes in Latin-1. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Message } from '../../src/console/messages/message.ts';
import type { Control } from './control.ts';
import { CHECKOUT } from './locations.ts';

type FailedRecord = Pick<Message, 'timestamp' | 'key' | 'value' | 'headers'>;

interface FixtureLine extends Omit<FailedRecord, 'headers'> {
  readonly topic: string;
  readonly headers: readonly (readonly [string, string])[];
}

export function readFailedRecords(topic: string): readonly FailedRecord[] {
  return readFileSync(join(CHECKOUT, 'test/fixtures/dead-letters.jsonl'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as FixtureLine)
    .filter((line) => line.topic === topic)
    .map(({ timestamp, key, value, headers }) => ({
      timestamp,
      key: key && btoa(key),
      value: value && btoa(value),
      headers: headers.map(([name, bytes]) => ({ key: name, value: btoa(bytes) })),
    }));
}

/** Creates a topic of the fixture, with all its records in one partition. */
export async function produceFailedRecords({ ask }: Pick<Control, 'ask'>, topic: string): Promise<void> {
  const toBytes = (base64: string | null) => base64 && { base64 };

  await ask('POST', 'topics', { name: topic });
  for (const { key, value, headers } of readFailedRecords(topic)) {
    await ask('POST', `topics/${topic}/messages`, {
      key: toBytes(key),
      value: toBytes(value),
      headers: headers.map((header) => ({ key: header.key, value: toBytes(header.value) })),
    });
  }
}
