import { expect } from 'chai';
import type { TopicRecord } from '../../src/cli/client/record-format.ts';
import type { CopyRange } from '../../src/cli/copy/ranges.ts';
import { createReadAhead } from '../../src/cli/copy/read-ahead.ts';
import { runTrial, TRIAL_RECORD_COUNT } from '../../src/cli/copy/trial.ts';
import type { Topic } from '../../src/client/metadata.ts';
import { parseMaskedFields } from '../../src/copy/masking/masked-field.ts';
import { Pseudonyms } from '../../src/copy/masking/pseudonyms.ts';

const RECORD_BYTES = 100;

const createRange = (name: string, endOffset: number): CopyRange => ({
  topic: { name } as Topic,
  startOffsets: new Map([[0, 0]]),
  endOffsets: new Map([[0, endOffset]]),
});

/** Returns the records of each topic, and the topics of each read of the source, which yields their records in turns. */
async function readAll(ranges: readonly CopyRange[], maxBytes?: number) {
  const reads: string[] = [];
  async function* readRanges(someRanges: readonly CopyRange[]): AsyncGenerator<TopicRecord[], void> {
    reads.push(someRanges.map(({ topic }) => topic.name).join(''));
    for (let offset = 0; offset < 3; offset++) {
      for (const { topic, startOffsets } of someRanges) {
        const record = { offset, timestamp: 0, key: null, value: Buffer.alloc(RECORD_BYTES), headers: [] };
        yield offset < (startOffsets.get(0) ?? 0) ? [] : [{ topic: topic.name, partition: 0, record }];
      }
    }
  }

  const readRange = createReadAhead(ranges, readRanges, maxBytes);
  const records: string[] = [];
  for (const range of ranges) {
    const chunks = await Array.fromAsync(readRange(range));
    records.push(...chunks.flat().map(({ topic, record }) => `${topic}${record.offset}`));
  }
  return { reads, records: records.join(' ') };
}

describe('the read-ahead of blumfeld copy', () => {
  const records = 'a0 a1 a2 b0 b1 b2 c0 c1 c2';

  it('reads small topics together, and a large one by itself', async () => {
    const ranges = [createRange('a', 3), createRange('b', 3), createRange('c', 1_000_000)];
    expect(await readAll(ranges)).to.deep.equal({ reads: ['ab', 'c'], records });
  });

  it("is let go by a topic's trial before the next topic is read", async () => {
    const record = { offset: 0, timestamp: 0, key: null, value: Buffer.from('{"secret":"hidden"}'), headers: [] };
    const events: string[] = [];
    async function* readRange({ topic: { name } }: CopyRange): AsyncGenerator<TopicRecord[], void> {
      events.push(`open ${name}`);
      try {
        yield Array.from({ length: TRIAL_RECORD_COUNT }, () => ({ topic: name, partition: 0, record }));
      } finally {
        events.push(`close ${name}`);
      }
    }

    await runTrial([createRange('a', 1000), createRange('b', 1000)], readRange, {
      fields: parseMaskedFields({ mask: ['value.secret'] }),
      pseudonyms: new Pseudonyms(Buffer.from('key')),
      schemas: { unknownSchemaReason: '', findSchema: () => undefined },
    });
    expect(events).to.deep.equal(['open a', 'close a', 'open b', 'close b']);
  });

  it('continues each topic where it has stopped, if the records are too large to keep', async () => {
    const ranges = ['a', 'b', 'c'].map((name) => createRange(name, 3));
    for (const keptCount of [1, 4, 8]) {
      expect(await readAll(ranges, keptCount * RECORD_BYTES)).to.deep.equal({ reads: ['abc', 'a', 'b', 'c'], records });
    }
  });
});
