import { expect } from 'chai';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { RecordCursor, type RecordReadMode } from '../../src/wire/record-cursor.ts';
import { fromHex } from '../support/wire-bytes.ts';

/** The fields are the size, attributes, timestamp delta, offset delta, key, value and headers. */
function cursorAt(hex: string, reading: RecordReadMode = 'enforceDeclaredSize', maxBodyBytes?: number): RecordCursor {
  const cursor = new RecordCursor();
  cursor.open(fromHex(hex), 0, undefined, reading, maxBodyBytes);
  cursor.next();
  return cursor;
}

describe('a record cursor', () => {
  it('ignores the declared size when it skims, except for its limits', () => {
    for (const size of ['00', '0a', '0e'])
      expect(cursorAt(`${size} 00 00 00 01 01 00 ff`, 'ignoreDeclaredSize', 7)).to.include({ sizeInBytes: 7, isAtEnd: false });
    expect(() => cursorAt('10 00 00 00 01 01 00', 'ignoreDeclaredSize', 7)).to.throw(DecodeError, 'at most 7');
    expect(() => cursorAt('01 00 00 00 01 01 00', 'ignoreDeclaredSize')).to.throw(DecodeError, 'record of -1 bytes');
  });

  it('finds the last header with a key', () => {
    const cursor = cursorAt(
      '00 00 00 00 01 01 0c  0262 0231  0262 0232  0261 01  0263 00  046262 0233  00 0234',
      'ignoreDeclaredSize',
    );
    const values = ['a', 'b', 'c', 'bb', '', 'd'].map((key) => cursor.findHeaderValue(Buffer.from(key)));
    expect(values).to.deep.equal([null, Buffer.from('2'), Buffer.alloc(0), Buffer.from('3'), Buffer.from('4'), undefined]);
    expect(cursor.readHeaders().map(({ key, value }) => `${key}=${String(value)}`)).to.deep.equal([
      'b=1',
      'b=2',
      'a=null',
      'c=',
      'bb=3',
      '=4',
    ]);
  });

  for (const [hex, reason] of [
    ['0e 00 00 00 01 01 00', 'record of 7 bytes, 6 left'],
    ['0e 00 00 00 01 01 00 00', 'record of 7 bytes ends after 6'],
    ['0a 00 00 00 01 01 00', 'ends within a number'],
    ['0c 00 00 00 01 01 8000', 'ends within a number'],
    ['0c 00 00 00 06 616161', '3 bytes wanted, 2 left'],
    ['0c 00 00 00 01 01 01', '-1 record headers'],
    ['0c 00 00 00 01 01 02', '1 record headers, 0 bytes left'],
    ['10 00 00 00 01 01 02 01 01', 'header key of -1 bytes'],
    ['16 00 00 808080808000 01 01 00', 'varint longer than 5'],
    ['20 00 8080808080808080808000 00 01 01 00', 'varlong longer than 10'],
  ] as const)
    it(`refuses ${hex}: ${reason}`, () => expect(() => cursorAt(hex)).to.throw(DecodeError, reason));
});
