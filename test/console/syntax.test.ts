import { expect } from 'chai';
import { tokenizeSchema } from '../../src/console/schemas/syntax.ts';

function colouredIn(schema: string, schemaType: string): string[] {
  const pieces = tokenizeSchema(schema, schemaType);
  expect(pieces.map(({ text }) => text).join('')).to.equal(schema);
  return pieces.flatMap(({ text, kind }) => (kind === undefined ? [] : [`${kind} ${text}`]));
}

describe('the colours of a schema', () => {
  it('tell the names in JSON from its values', () => {
    expect(colouredIn('{"doc": "a \\": 1", "default": [-1.5, null]}', 'AVRO')).to.deep.equal([
      'member "doc"',
      'string "a \\": 1"',
      'member "default"',
      'literal -1.5',
      'literal null',
    ]);
  });

  it('tell the keywords of Protobuf from comments, texts and fields', () => {
    expect(colouredIn('import "a//b"; message V2 { string message = 1; // enum\n}', 'PROTOBUF')).to.deep.equal([
      'member import',
      'string "a//b"',
      'member message',
      'type string',
      'literal 1',
      'dim // enum',
    ]);
  });
});
