/** Avro schemas: their canonical text, errors and compatibility, as Avro for Java and Confluent's registry define them. */
import { expect } from 'chai';
import { avroFormat } from '../../../src/registry/formats/avro/avro.ts';
import { ComparisonWorkLimitExceeded, InvalidSchema } from '../../../src/registry/formats/format.ts';
import { compareWithWorkLimit, differencesOf, parsed } from './compared.ts';

const record = (fields: unknown, more: object = {}): object => ({ type: 'record', name: 'Order', fields, ...more });
const field = (name: string, type: unknown, more: object = {}): object => ({ name, type, ...more });
const textOf = (schema: unknown): string => parsed(avroFormat, schema).text;

describe('Avro schemas', () => {
  describe('have a canonical text', () => {
    const texts: readonly (readonly [what: string, written: unknown, text: string])[] = [
      ['short names of primitive types', { type: 'string' }, '"string"'],
      ['attributes of primitive types', { logicalType: 'date', type: 'int' }, '{"type":"int","logicalType":"date"}'],
      [
        'the namespace once, and aliases last',
        record([field('a', { type: 'enum', name: 'E', namespace: 'shop', symbols: ['X'] })], {
          namespace: 'shop',
          aliases: ['Old'],
        }),
        '{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"a","type":{"type":"enum","name":"E","symbols":["X"]}}],"aliases":["Old"]}',
      ],
      [
        'full names split',
        { type: 'fixed', size: 2, name: 'a.b.F', doc: 'two bytes' },
        '{"type":"fixed","name":"F","namespace":"a.b","doc":"two bytes","size":2}',
      ],
      [
        'the attributes of fields in a fixed order',
        record([field('a', 'int', { custom: [1.0], order: 'ignore', aliases: ['b'], default: 1, doc: 'd' })]),
        '{"type":"record","name":"Order","fields":[{"name":"a","type":"int","doc":"d","default":1,"order":"ignore","aliases":["b"],"custom":[1]}]}',
      ],
      ['decimals as in Java', '{"type":"long","x":1.0,"y":1e10,"z":0.00001}', '{"type":"long","x":1.0,"y":1.0E10,"z":1.0E-5}'],
      ['no comments', '/* a */ ["null", // b\n "int"]', '["null","int"]'],
    ];
    for (const [what, written, text] of texts) {
      it(`with ${what}`, () => {
        expect(textOf(written)).to.equal(text);
        expect(textOf(text)).to.equal(text);
      });
    }
  });

  it('ignores the notation of attributes and default values when normalized', () => {
    const one = record([field('a', 'double', { default: 1, y: 1, x: { d: 1, c: 2 } })], { doc: '', aliases: ['C', 'B'] });
    const other = record([field('a', 'double', { x: { c: 2, d: 1 }, y: 1, default: 1.5 })], { aliases: ['B', 'C'] });
    const normalized = parsed(avroFormat, one).toNormalizedText();
    expect(normalized).to.equal(parsed(avroFormat, other).toNormalizedText().replace('1.5', '1.0'));
    expect(parsed(avroFormat, one).text).not.to.equal(normalized);
  });

  describe('refer to other schemas', () => {
    const address = '{"type":"record","name":"shop.Address","fields":[{"name":"city","type":"string"}]}';
    const order = '{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"to","type":"Address"}]}';
    const inlined = order.replace('"Address"', address.replace('shop.Address', 'Address'));

    it('by name, and are the same as schemas that contain the others', () => {
      const schema = avroFormat.parse(order, new Map([['shop.Address', address]]));
      expect(schema.text).to.equal(order);
      expect(schema.toFormat('resolved')).to.equal(inlined);
      expect(schema.toIdentityKey()).to.equal(parsed(avroFormat, inlined).toIdentityKey());
      expect(schema.toFormat('unknown')).to.equal(undefined);
    });

    it('of which none may be missing', () => {
      expect(() => parsed(avroFormat, order)).to.throw(InvalidSchema, 'Undefined schema: shop.Address');
    });
  });

  describe('are refused', () => {
    const refused: readonly (readonly [schema: unknown, message: string])[] = [
      ['{"type":"string"', 'Unexpected end-of-input: was expecting comma to separate Object entries at line: 1, column: 17'],
      ['strng', "Unrecognized token 'strng'"],
      ['"strng"', 'Undefined schema: strng'],
      [{ name: 'A' }, 'No type: {"name":"A"}'],
      [{ type: 'record', name: 'A' }, 'Record has no fields: {"type":"record","name":"A"}'],
      [record([field('a', 'int'), field('a', 'int')]), 'Duplicate field a in record Order'],
      [['int', ['null']], 'Nested union: ["int",["null"]]'],
      [['int', 'int'], 'Duplicate in union:int'],
      [{ type: 'enum', name: 'E', symbols: ['A'], default: 'B' }, 'The Enum Default: B is not in the enum symbol set: [A]'],
      ['['.repeat(2000), 'Document nesting depth (1001) exceeds the maximum allowed (1000)'],
    ];
    for (const [schema, message] of refused) {
      it(`with the message: ${message}`, () => {
        expect(() => parsed(avroFormat, schema)).to.throw(InvalidSchema, message);
      });
    }

    it('for wrong default values and names only if they are new', () => {
      const defaults = JSON.stringify(record([field('a', 'int', { default: 'one' })]));
      const names = JSON.stringify(record([], { namespace: 'dbserver-1.inventory' }));
      for (const old of [defaults, names])
        expect(avroFormat.parse(old, new Map()).text).to.equal(old.replace(/("fields":\[\]),("namespace":[^}]*)/, '$2,$1'));
      const parseNew = (text: string) => () => avroFormat.parse(text, new Map(), { isNew: true });
      expect(parseNew(defaults)).to.throw(InvalidSchema, 'Invalid default for field a: "one" not a "int"');
      expect(parseNew(names)).to.throw(InvalidSchema, 'Namespace part "dbserver-1" is invalid');
    });

    it("for a wrong name only with validateNewSchemas, as in Confluent's registry 8.3", () => {
      for (const [schema, message] of [
        [record([field('2nd-name', 'int')]), 'Illegal initial character: 2nd-name'],
        [record([field('a b', 'int')]), 'Illegal character in: a b'],
        [record([field('', 'int')]), 'Empty name'],
        [{ type: 'enum', name: 'E', symbols: ['a-b'] }, 'Illegal character in: a-b'],
        [{ type: 'fixed', name: 'a-b', size: 1 }, 'Illegal character in: a-b'],
      ] as const) {
        const text = JSON.stringify(schema);
        expect(avroFormat.parse(text, new Map()).text).to.equal(text);
        expect(() => avroFormat.parse(text, new Map(), { isNew: true })).to.throw(InvalidSchema, message);
      }
    });
  });

  describe('are compatible', () => {
    const e = (symbols: readonly string[], more: object = {}): object => ({ type: 'enum', name: 'E', symbols, ...more });
    const fixed = (size: number): object => ({ type: 'fixed', name: 'F', size });
    const manyFixed = (length: number) => Array.from({ length }, (_, index) => ({ ...fixed(1), name: `F${index}` }));
    const a = field('a', 'int');
    const rules: readonly (readonly [rule: string, older: unknown, newer: unknown, ...differences: string[]])[] = [
      ['if a field with a default value is added', record([a]), record([a, field('b', 'int', { default: 0 })])],
      [
        'unless a field without one is added',
        record([a]),
        record([a, field('b', 'int')]),
        'READER_FIELD_MISSING_DEFAULT_VALUE /fields/1',
      ],
      ['if a field is removed', record([a, field('b', 'int')]), record([a])],
      ['if a field is renamed with an alias', record([a]), record([field('b', 'int', { aliases: ['a'] })])],
      ['if numbers become wider', record([a]), record([field('a', 'double')])],
      ['unless numbers become narrower', record([field('a', 'long')]), record([a]), 'TYPE_MISMATCH /fields/0/type'],
      ['if bytes become a string', '"bytes"', '"string"'],
      ['if a type becomes optional', record([a]), record([field('a', ['null', 'int'])])],
      ['unless it becomes mandatory', record([field('a', ['null', 'int'])]), record([a]), 'TYPE_MISMATCH /fields/0/type/0'],
      ['unless a union loses a type', ['null', 'int', 'string'], ['null', 'int'], 'MISSING_UNION_BRANCH /2'],
      ['if the namespace changes', record([a], { namespace: 'a' }), record([a], { namespace: 'b' })],
      ['unless the name changes', record([a]), record([a], { name: 'Sale' }), 'NAME_MISMATCH /name'],
      ['if the name changes with an alias', record([a]), record([a], { name: 'Sale', aliases: ['Order'] })],
      ['if an enum gets a symbol', e(['A']), e(['A', 'B'])],
      ['unless an enum loses one', e(['A', 'C', 'B']), e(['A']), 'MISSING_ENUM_SYMBOLS /symbols'],
      ['if an enum loses one but has a default', e(['A', 'B']), e(['A'], { default: 'A' })],
      ['unless the size changes', fixed(2), fixed(3), 'FIXED_SIZE_MISMATCH /size'],
      ['unless items change', { type: 'array', items: 'string' }, { type: 'array', items: 'int' }, 'TYPE_MISMATCH /items'],
      ['unless values change', { type: 'map', values: 'string' }, { type: 'map', values: 'int' }, 'TYPE_MISMATCH /values'],
      ['if the size stays', fixed(2), fixed(2)],
      [
        'unless the alias names another type',
        record([a]),
        record([a], { name: 'Sale', aliases: ['Other'] }),
        'NAME_MISMATCH /name',
      ],
      [
        'unless a new enum has no default',
        record([]),
        record([field('a', e(['A']))]),
        'READER_FIELD_MISSING_DEFAULT_VALUE /fields/0',
      ],
      [
        'unless only the type of a new field has a default',
        record([]),
        record([field('a', e(['A'], { default: 'A' }))]),
        'TYPE_MISMATCH /fields/0/type',
      ],
      ['if a recursive record stays', record([field('next', ['null', 'Order'])]), record([field('next', ['null', 'Order'])])],
      ['if a large union has a wider type', '"int"', [...manyFixed(101), 'long']],
      ['if a large union has the named type', fixed(2), [...manyFixed(101), 'long', fixed(2)]],
      ['unless a large union lacks the type', fixed(2), manyFixed(101), 'MISSING_UNION_BRANCH /'],
      ['if a logical type changes', { type: 'int', logicalType: 'date' }, '"int"'],
    ];
    for (const [rule, older, newer, ...differences] of rules) {
      it(rule, () => {
        expect(differencesOf(avroFormat, older, newer)).to.deep.equal(differences);
      });
    }

    it('unless the kind of a type changes', () => {
      const types = [{ type: 'array', items: 'int' }, { type: 'map', values: 'int' }, record([]), e(['A']), fixed(1)];
      for (const older of types) {
        for (const newer of types) {
          expect(differencesOf(avroFormat, older, newer)).to.deep.equal(older === newer ? [] : ['TYPE_MISMATCH /']);
        }
      }
    });

    it('unless a field and its alias both exist', () => {
      const differences = differencesOf(
        avroFormat,
        record([a, field('b', 'int')]),
        record([field('b', 'int', { aliases: ['a'] })]),
      );
      expect(differences.join()).to.contain('matches multiple fields');
    });

    it('within the work limit, unless they have thousands of pairs to compare', () => {
      expect(compareWithWorkLimit(avroFormat, manyFixed(200))).to.deep.equal([]);
      expect(() => compareWithWorkLimit(avroFormat, manyFixed(100))).to.throw(ComparisonWorkLimitExceeded);
      expect(differencesOf(avroFormat, manyFixed(70), manyFixed(70))).to.deep.equal([]);
    });

    it('and the comparison ends after 1,000 differences', () => {
      const fields = Array.from({ length: 1000 }, (_, index) => field(`new${index}`, 'int'));
      const ambiguous = field('b', 'int', { aliases: ['a'] });
      expect(differencesOf(avroFormat, record([a, field('b', 'int')]), record([...fields, ambiguous]))).to.have.length(1000);
    });

    it('unless they nest too deeply', () => {
      const cycle = (length: number, index = 0): unknown =>
        index === length ? 'R0' : record([field('next', cycle(length, index + 1))], { name: `R${index}` });
      expect(differencesOf(avroFormat, cycle(23), cycle(24)).join()).to.contain('too complex');
    });

    it('and messages name both schemas', () => {
      const older = parsed(avroFormat, record([]));
      const newer = parsed(avroFormat, record([a]));
      expect(avroFormat.findIncompatibilities(newer, older, { reader: 'old', writer: 'new', policy: 'STRICT' })).to.deep.equal([
        "{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field 'a' at path '/fields/0' in the old schema has no default value and is missing in the new schema', additionalInfo:'a'}",
      ]);
    });
  });
});
