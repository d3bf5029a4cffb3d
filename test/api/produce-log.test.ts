/** The log lines of Produce. The response to a damaged batch has no message, so only the log can name the damage. */
import { randomBytes } from 'node:crypto';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { CRC_POSITION, BATCH_HEADER_BYTES, RecordBatch } from '../../src/wire/record-batch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { handlersOf } from '../support/handlers.ts';
import { ask } from '../support/one-question.ts';

const GZIP = 1;
const ATTRIBUTES_AT = 21;
const COUNT_AT = 57;

function damaged(valueBytes: number, damage: (batch: Buffer) => void): Buffer {
  const records = [{ key: null, value: randomBytes(valueBytes), timestamp: Date.now() }];
  const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, codec: GZIP });
  damage(batch);
  batch.writeUInt32BE(new RecordBatch(batch).computeCrc(), CRC_POSITION);
  return batch;
}

describe('Produce of a damaged batch with a valid checksum', function () {
  this.timeout(60_000);
  const lines: string[] = [];
  let broker: Broker;
  before(async () => {
    const note = (sentence: string): void => void lines.push(sentence);
    const ignore = (): void => undefined;
    broker = await Broker.start({
      port: 0,
      topics: { orders: 1 },
      log: { error: note, warn: note, info: ignore, debug: ignore },
    });
  });
  after(() => broker.stop());

  const noGzip = (batch: Buffer): void => void batch.writeUInt16BE(0, BATCH_HEADER_BYTES);
  const noCodec = (batch: Buffer): void => void batch.writeInt16BE(7, ATTRIBUTES_AT);
  const tooFew = (batch: Buffer): void => {
    batch.writeInt32BE(2, COUNT_AT);
    batch.writeInt32BE(1, ATTRIBUTES_AT + 2);
  };
  const { UNKNOWN_SERVER_ERROR, INVALID_RECORD } = ErrorCode;
  const cases = [
    ['a small batch that is no gzip', 9, 10, noGzip, UNKNOWN_SERVER_ERROR, /Failed to decompress/],
    ['a large batch that is no gzip', 9, 900_000, noGzip, UNKNOWN_SERVER_ERROR, /Failed to decompress/],
    ['an unknown codec', 9, 10, noCodec, UNKNOWN_SERVER_ERROR, /compression type 7/],
    ['an unknown codec before version 7', 6, 10, noCodec, UNKNOWN_SERVER_ERROR, /compression type 7/],
    ['a missing record', 9, 10, tooFew, INVALID_RECORD, /record/],
  ] as const;
  for (const [what, version, valueBytes, damage, error, reason] of cases) {
    it(`logs the partition and the reason for ${what}`, async () => {
      const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: damaged(valueBytes, damage) }] }];
      const request = { acks: 1, timeoutMs: 30_000, topicData };
      const port = Number(broker.bootstrapServers.split(':').at(-1));
      lines.length = 0;
      // Only a real connection passes batches to the worker thread.
      const answers = [
        await handlersOf(broker)('produce', version, request),
        await ask(port, '127.0.0.1', 'produce', version, request),
      ];
      expect(answers.map(({ responses }) => responses[0]?.partitionResponses[0]?.errorCode)).to.deep.equal([error, error]);
      const reasons = lines.flatMap((line) => /^refused records of client .*? for orders-0: (.*)/.exec(line)?.[1] ?? []);
      expect(reasons).to.have.length(2);
      for (const one of reasons) expect(one).to.match(reason);
    });
  }
});
