import { expect } from 'chai';
import { validateRecords } from '../../../src/log/appending/record-validator.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { accepted, altered, options, produced, refused, withError } from './validator-fixture.ts';

describe('A record set', () => {
  const at = (baseOffset: number, partitionLeaderEpoch = 7): Buffer => produced({ baseOffset, partitionLeaderEpoch });

  it('is refused if its checksum, size, length, magic or codec is invalid', () => {
    const broken = produced();
    broken[70] = (broken[70] as number) ^ 1;
    withError(
      ErrorCode.CORRUPT_MESSAGE,
      new RegExp(`^The batch states the checksum ${new RecordBatch(broken).crc}, but its CRC-32C is \\d+`),
    )(refused(broken));
    const size = produced().length;
    withError(
      ErrorCode.MESSAGE_TOO_LARGE,
      `The record batch size in the append to orders-3 is ${size} bytes which exceeds the maximum configured value of ${size - 1}).`,
    )(refused(produced(), options({ maxMessageBytes: size - 1 })));
    expect(accepted(produced(), options({ maxMessageBytes: size })).batch.count).to.equal(3);
    const short = produced();
    short.writeInt32BE(13, 8);
    withError(ErrorCode.CORRUPT_MESSAGE, /Record size 13 is less than the minimum/)(refused(short));
    const unknown = produced();
    unknown[16] = 3;
    withError(ErrorCode.CORRUPT_MESSAGE, /Invalid magic found in record: 3/)(refused(unknown));
    withError(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      'The batch states the compression type 6, but only 0 to 4 exist',
    )(refused(altered(produced(), (b) => b.writeInt16BE(6, 21))));
  });

  it('is appended without a torn batch at its end', () => {
    const whole = produced();
    const result = accepted(Buffer.concat([whole, whole.subarray(0, 40)]));
    expect(result.records.length).to.equal(whole.length);
  });

  it('is refused if its offsets do not rise, or if it does not have the epoch of the quorum leader', () => {
    withError(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      /Out of order offsets found in append to orders-3/,
    )(refused(Buffer.concat([at(1003), at(1000)]), options({}, { origin: 'replication' })));
    withError(
      ErrorCode.INVALID_RECORD,
      /did not set the batch epoch correctly, expected 7 but the batch has 6/,
    )(refused(at(1000, 6), options({}, { origin: 'raft' })));
  });

  it('is truncated before the first batch of a later leader epoch, even if no batch remains', () => {
    const o = options({}, { origin: 'replication' });
    const first = at(1000);
    expect(accepted(Buffer.concat([first, at(1003, 8), at(1006)]), o).records.length).to.equal(first.length);
    const none = validateRecords(at(1000, 8), o);
    expect(none).to.deep.include({ ok: true, firstOffset: 1000, lastOffset: 999, maxTimestamp: -1 });
  });

  it('may exceed max.message.bytes if it is replicated', () => {
    expect(accepted(at(1000), options({ maxMessageBytes: 10 }, { origin: 'replication' })).lastOffset).to.equal(1002);
  });
});
