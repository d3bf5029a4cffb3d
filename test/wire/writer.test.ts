import { expect } from 'chai';
import { Reader } from '../../src/wire/reader.ts';
import { type Bytes, Writer } from '../../src/wire/writer.ts';
import { fromHex } from '../support/wire-bytes.ts';

function writerAfter(write: (writer: Writer) => void): Writer {
  const writer = new Writer();
  write(writer);
  return writer;
}

describe('a writer', () => {
  it('passes on buffers from 2 KiB on and file ranges, and makes no empty chunks', () => {
    const large = Buffer.alloc(2048);
    const range = { length: 7, hold: () => undefined } as unknown as Bytes;
    const sizesOf = (value: Bytes) =>
      writerAfter((writer) => writer.bytes(value))
        .chunks()
        .map(({ length }) => length);

    expect([large.subarray(1), large, [large, large], range].map(sizesOf)).to.deep.equal([
      [2051],
      [4, 2048],
      [4, 2048, 2048],
      [4, 7],
    ]);
    expect(writerAfter((writer) => writer.raw(large)).concat()).to.equal(large);
    expect(new Writer().chunks()).to.deep.equal([]);
    expect(new Writer().concat()).to.have.length(0);
  });

  it('writes several buffers as one field', () => {
    expect(writerAfter((writer) => writer.bytes([fromHex('aabb'), fromHex('cc')])).concat()).to.deep.equal(
      fromHex('00000003 aabbcc'),
    );
  });

  it('refuses a number that may have been rounded', () => {
    expect(() => new Writer().int64(2 ** 53)).to.throw(RangeError, 'not a safe integer');
  });

  it('writes compact strings of up to 32767 bytes', () => {
    for (const text of ['\x7f', 'a\x80', ...[32, 33, 127, 32_767].map((length) => 'a'.repeat(length))])
      expect(new Reader(writerAfter((writer) => writer.compactString(text)).concat()).compactString()).to.equal(text);
    expect(() => new Writer().compactString('a'.repeat(32_768))).to.throw(RangeError);
  });

  it('puts the size before a tagged field, for each length of that size', () => {
    for (const size of [0x7f, 0x80, 0x3fff, 0x4000, 0x1f_ffff, 0x20_0000]) {
      const data = Buffer.alloc(size, 'abc');
      const writer = new Writer(size + 8);
      const begin = writer.beginTag(3);
      for (let start = 0; start < size; start += 2000) writer.raw(data.subarray(start, start + 2000));
      writer.endTag(begin);

      const reader = new Reader(writer.concat());
      expect([reader.uvarint(), reader.uvarint()]).to.deep.equal([3, size]);
      expect(reader.buffer.subarray(reader.position).equals(data)).to.equal(true);
    }
  });

  it('refuses a tagged field whose data it has passed on', () => {
    const writer = new Writer();
    const begin = writer.beginTag(0);
    writer.raw(Buffer.alloc(2048));
    expect(() => writer.endTag(begin)).to.throw('passed-on view');
  });

  it('writes only the unknown tags between two known ones', () => {
    const tags = [0, 1, 2, 3, 4].map((tag) => ({ tag, data: fromHex('aa') }));
    expect(writerAfter((writer) => writer.unknownTags(tags, 1, 3)).concat()).to.deep.equal(fromHex('02 01 aa'));
  });
});
