import { expect } from 'chai';
import { avroFormat } from '../../../src/registry/formats/avro/avro.ts';
import { InvalidSchema } from '../../../src/registry/formats/format.ts';
import { createAvroCodec } from '../../../src/registry/records/avro.ts';

const schemaWith = (type: unknown, value: unknown): string =>
  JSON.stringify({ type: 'record', name: 'Node', fields: [{ name: 'next', type, default: value }] });

const encoded = (schema: string): number[] => [...createAvroCodec({ schemaType: 'AVRO', schema, references: [] }).encode('{}')];

describe('the default of a recursive Avro record', () => {
  const ENDLESS = {
    'a record': schemaWith('Node', {}),
    'a union with null': schemaWith(['null', 'Node'], {}),
    'a union with a map': schemaWith(['Node', { type: 'map', values: 'int' }], {}),
    'an array': schemaWith({ type: 'array', items: 'Node' }, [{}]),
  };

  for (const [name, schema] of Object.entries(ENDLESS))
    it(`is refused if it contains itself in ${name}`, () => {
      expect(() => avroFormat.parse(schema, new Map(), { isNew: true })).to.throw(InvalidSchema, 'contains itself');
      expect(() => encoded(schema)).to.throw('the schema is invalid: the default of next contains itself');
    });

  it('is written if it has an end', () => {
    const schema = schemaWith(['Node', 'null'], { next: { next: null } });
    expect(avroFormat.parse(schema, new Map(), { isNew: true }).text).to.include('"default"');
    expect(encoded(schema)).to.deep.equal([0, 0, 2]);
  });
});
