import { expect } from 'chai';
import { bytesToBase64 } from '../../src/basics/browser-base64.ts';
import { detectFormat, formatHexDump } from '../../src/console/messages/format.ts';

const formatOf = (bytes: string | readonly number[]): string =>
  detectFormat(Buffer.from(bytes as string).toString('base64')).format;

describe('the bytes of a message', () => {
  it('have a format that is detected from their content', () => {
    expect(detectFormat(null).format).to.equal('null');
    expect(formatOf('')).to.equal('empty');
    expect(formatOf('{"id": 1}')).to.equal('json');
    expect(formatOf(' [1, 2]')).to.equal('json');
    expect(formatOf('{"id": 1')).to.equal('text');
    expect(formatOf('17')).to.equal('text');
    expect(formatOf('naïve\tlines\r\n')).to.equal('text');
    expect(formatOf([0xff, 0xfe, 1])).to.equal('binary');
    expect(formatOf([0x61, 0x07, 0x62])).to.equal('binary');
  });

  it('have the format `schema` if they begin with a schema id', () => {
    const { format, schema } = detectFormat(bytesToBase64(Uint8Array.of(0, 0, 0, 1, 2, 3)));
    expect({ format, schema }).to.deep.equal({ format: 'schema', schema: { id: 258, data: Uint8Array.of(3) } });
    expect(formatOf([0, 0, 0, 0, 0, 0, 0, 42])).to.equal('binary');
  });

  it('can have a schema with a large id, although other binary data begins like this', () => {
    const { format, schema } = detectFormat(bytesToBase64(Uint8Array.of(0, 0x7f, 0xff, 0xff, 0xff, 3)));
    expect({ format, id: schema?.id }).to.deep.equal({ format: 'binary', id: 2 ** 31 - 1 });
  });

  it('can have a schema that a header names by its id or GUID', () => {
    const guid = [0x6b, 0xa7, 0xb8, 0x10, 0x9d, 0xad, 0x11, 0xd1, 0x80, 0xb4, 0, 0xc0, 0x4f, 0xd4, 0x30, 0xc8];
    const schemaOf = (header: readonly number[]) =>
      detectFormat(bytesToBase64(Uint8Array.of(0x61)), bytesToBase64(Uint8Array.from(header))).schema;
    expect(schemaOf([1, ...guid])).to.deep.equal({ id: '6ba7b810-9dad-11d1-80b4-00c04fd430c8', data: Uint8Array.of(0x61) });
    // Protobuf's message indexes follow the GUID.
    expect(schemaOf([1, ...guid, 0])?.data).to.deep.equal(Uint8Array.of(0, 0x61));
    expect(schemaOf([0, 0, 0, 0, 7])).to.deep.equal({ id: 7, data: Uint8Array.of(0x61) });
  });

  it('are text with an incomplete last character only if they were truncated', () => {
    const base64 = Buffer.from('price: 5 €').subarray(0, -1).toString('base64');
    expect(detectFormat(base64, undefined, true)).to.include({ format: 'text', text: 'price: 5 ' });
    expect(formatOf([...Buffer.from('café', 'latin1')])).to.equal('binary');
  });

  it('can be empty, and still have a schema in a header', () => {
    expect(detectFormat('', bytesToBase64(Uint8Array.of(0, 0, 0, 0, 7, 0))).schema).to.deep.equal({
      id: 7,
      data: Uint8Array.of(0),
    });
  });

  it('are decoded from base64 without changes, even if they are long', () => {
    const bytes = Uint8Array.from({ length: 100_000 }, (_, index) => index % 251);
    expect(Buffer.from(detectFormat(bytesToBase64(bytes)).bytes).equals(bytes)).to.equal(true);
  });

  it('can be shown as a hex dump', () => {
    expect(formatHexDump(Buffer.from('Blumfeld\n<b>bowls'))).to.equal(
      '00000000  42 6c 75 6d 66 65 6c 64 0a 3c 62 3e 62 6f 77 6c  Blumfeld.<b>bowl\n' +
        '00000010  73                                               s',
    );
  });
});
