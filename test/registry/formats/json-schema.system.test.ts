/** JSON schemas: their canonical text, references, errors and compatibility, as Confluent's registry defines them. */
import { expect } from 'chai';
import { ComparisonWorkLimitExceeded, InvalidSchema, type ParsedSchema } from '../../../src/registry/formats/format.ts';
import { jsonSchemaFormat } from '../../../src/registry/formats/json/json-schema.ts';
import { compareWithWorkLimit, differencesOf, parsed } from './compared.ts';

const object = (properties: object, more: object = {}): object => ({ type: 'object', properties, ...more });
const closed = { additionalProperties: false };
const string = { type: 'string' };
const number = { type: 'number' };
const integer = { type: 'integer' };
const DRAFT_2020 = 'https://json-schema.org/draft/2020-12/schema';
const withDefault = { ...string, default: '' };
const required = { required: ['a'] };
const bytes = { 'connect.type': 'bytes' };
const tuple = (items: readonly unknown[], additionalItems: unknown = true): object => ({ type: 'array', items, additionalItems });
const additional = (additionalProperties: unknown, properties = {}): object => object(properties, { additionalProperties });
const unevaluated = (unevaluatedProperties: unknown, properties = {}): object =>
  object(properties, { $schema: DRAFT_2020, unevaluatedProperties });
const depending = (a: unknown): object => object({}, { dependencies: { a } });

describe('JSON schemas', () => {
  it('lose only whitespace, and are sorted when normalized', () => {
    const schema = parsed(
      jsonSchemaFormat,
      '{ "type": "number",\n "minimum": 1.50, "multipleOf": 1e-9, "2": "é\\u001f", "1": true }',
    );
    expect(schema.text).to.equal('{"type":"number","minimum":1.50,"multipleOf":1E-9,"2":"é\\u001F","1":true}');
    expect(schema.toNormalizedText()).to.equal('{"1":true,"2":"é\\u001F","minimum":1.50,"multipleOf":1E-9,"type":"number"}');
  });

  describe('refer to other schemas', () => {
    const order = (reference: string, more: object = {}): string =>
      JSON.stringify({ ...more, ...object({ to: { $ref: reference } }) });
    const address = JSON.stringify(object({ city: string }, { definitions: { zip: integer } }));
    const found: readonly (readonly [what: string, schema: string, name: string])[] = [
      ['by name', order('address.json'), 'address.json'],
      ['by relative name', order('./address.json'), 'address.json'],
      ['by URI', order('http://example.com/address.json'), 'http://example.com/address.json'],
      [
        'relative to their id',
        order('address.json', { $id: 'http://example.com/order.json' }),
        'http://example.com/address.json',
      ],
      ['by pointer', order('address.json#/definitions/zip'), 'address.json'],
      ['by pointer to the other keyword for definitions', order('address.json#/$defs/zip'), 'address.json'],
    ];
    for (const [what, schema, name] of found) {
      it(what, () => {
        const withAddress = (text: string): ParsedSchema => jsonSchemaFormat.parse(schema, new Map([[name, text]]));
        const older = withAddress(address);
        const newer = withAddress(address.replace('"string"', '"null"').replace('"integer"', '"null"'));
        const as = { reader: 'new', writer: 'old', policy: 'STRICT' } as const;
        expect(jsonSchemaFormat.findIncompatibilities(older, older, as)).to.deep.equal([]);
        expect(jsonSchemaFormat.findIncompatibilities(newer, older, as)).to.have.length(1);
      });
    }
  });

  describe('are refused', () => {
    const refused: readonly (readonly [schema: unknown, message: string])[] = [
      ['[]', 'Invalid JSON schema: expected an object or boolean at the root, found ARRAY'],
      ['{"type":"object",}', "Unexpected character ('}' (code 125)): was expecting double-quote to start field name"],
      [object({ a: { type: 'strng' } }), '#/properties/a: unknown type: [strng]'],
      [object({ a: { minLength: 'one' } }), '#/properties/a/minLength: expected a number, found STRING'],
      [object({ a: { pattern: '(' } }), '#/properties/a: invalid pattern: ('],
      [{ $ref: '#/definitions/a' }, '$ref "#/definitions/a" points to nothing'],
      [{ $ref: 'a.json' }, 'No schema reference has the name "a.json" of $ref "a.json"'],
      [
        { $ref: 'https://schemas..invalid/a.json' },
        'Remote schema reference fetching over HTTP(S) is disabled: https://schemas..invalid/a.json',
      ],
    ];
    for (const [schema, message] of refused) {
      it(`with the message: ${message}`, () => {
        expect(() => parsed(jsonSchemaFormat, schema)).to.throw(InvalidSchema, message);
      });
    }
  });

  describe('are compatible', () => {
    const rules: readonly (readonly [rule: string, older: unknown, newer: unknown, ...differences: string[]])[] = [
      [
        'unless an open object gets a property',
        object({}),
        object({ a: string }),
        'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
      ],
      ['if that has the empty schema', object({}), object({ a: {} })],
      ['if an open object loses a property', object({ a: string }), object({})],
      ['if a closed object gets a property', object({}, closed), object({ a: string }, closed)],
      [
        'unless a closed object loses one',
        object({ a: string }, closed),
        object({}, closed),
        'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a',
      ],
      [
        'unless it gets a required one',
        object({}, closed),
        object({ a: string }, { ...closed, required: ['a'] }),
        'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL #/properties/a',
      ],
      [
        'if other properties fit',
        object({}, { additionalProperties: integer }),
        object({ a: number }, { additionalProperties: number }),
      ],
      [
        'unless patterns exclude it',
        object({ ab: string }),
        object({}, { patternProperties: { '^a': number } }),
        'TYPE_CHANGED #/properties/ab',
        'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/ab',
      ],
      [
        'unless a property becomes required',
        object({ a: string }),
        object({ a: string }, { required: ['a'] }),
        'REQUIRED_ATTRIBUTE_ADDED #/required/a',
      ],
      ['unless an object is closed', object({}), object({}, closed), 'ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties'],
      ['if integers become numbers', integer, number],
      ['unless numbers become integers', number, integer, 'TYPE_NARROWED #/'],
      ['unless the type changes', string, number, 'TYPE_CHANGED #/'],
      ['if limits are wider', { ...string, maxLength: 5 }, { ...string, maxLength: 6 }],
      [
        'unless limits are narrower',
        { ...number, minimum: 5, maximum: 9 },
        { ...number, minimum: 6, maximum: 8 },
        'MAXIMUM_DECREASED #/maximum',
        'MINIMUM_INCREASED #/minimum',
      ],
      ['if divisors divide', { ...number, multipleOf: 0.3 }, { ...number, multipleOf: 0.1 }],
      ['unless they do not', { ...number, multipleOf: 2 }, { ...number, multipleOf: 3 }, 'MULTIPLE_OF_CHANGED #/multipleOf'],
      ['unless a pattern is added', string, { ...string, pattern: 'a' }, 'PATTERN_ADDED #/pattern'],
      ['if values are added', { enum: ['a'] }, { enum: ['b', 'a'] }],
      ['unless values are removed', { enum: ['a', 'b'] }, { enum: ['a'] }, 'ENUM_ARRAY_NARROWED #/enum'],
      ['if alternatives are added', { oneOf: [string] }, { oneOf: [integer, string] }],
      ['if a schema becomes an alternative', string, { anyOf: [number, string] }],
      ['unless alternatives are removed', { oneOf: [string, number] }, { oneOf: [string] }, 'SUM_TYPE_NARROWED #/'],
      [
        'unless alternatives change',
        { oneOf: [string, number] },
        { oneOf: [string, { type: 'null' }] },
        'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/',
      ],
      ['unless conditions are added', { allOf: [string] }, { allOf: [string, { minLength: 1 }] }, 'PRODUCT_TYPE_EXTENDED #/'],
      ['unless exceptions are wider', { not: integer }, { not: number }, 'NOT_TYPE_EXTENDED #/not'],
      ['unless items change', { type: 'array', items: string }, { type: 'array', items: number }, 'TYPE_CHANGED #/items'],
      [
        'unless items must be unique',
        { type: 'array' },
        { type: 'array', uniqueItems: true },
        'UNIQUE_ITEMS_ADDED #/uniqueItems',
      ],
      [
        'unless a tuple gets an item',
        { $schema: DRAFT_2020, type: 'array', prefixItems: [string] },
        { $schema: DRAFT_2020, type: 'array', prefixItems: [string, string] },
        'ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1',
      ],
      ['if the new item may be anything', tuple([string]), tuple([string, {}])],
      ['if a closed tuple gets an item', tuple([string], false), tuple([string, string], false)],
      [
        'unless a new item excludes the other items',
        tuple([string], number),
        tuple([string, string], number),
        'TYPE_CHANGED #/items/1',
        'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/items/1',
      ],
      ['unless an item of a tuple changes', tuple([string]), tuple([number]), 'TYPE_CHANGED #/items/0'],
      ['if an open tuple loses an item', tuple([string, string]), tuple([string])],
      [
        'unless a closed tuple loses an item',
        tuple([string, string], false),
        tuple([string], false),
        'ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1',
      ],
      ['if that item was forbidden', tuple([string, false], false), tuple([string], false)],
      ['if the other items cover a lost item', tuple([string, integer], number), tuple([string], number)],
      ['unless items get a schema', { type: 'array' }, { type: 'array', items: string }, 'SCHEMA_ADDED'],
      ['if items stay unique', { type: 'array', uniqueItems: true }, { type: 'array', uniqueItems: true }],

      ['if a schema becomes the only condition', string, { allOf: [string] }],
      ['unless it becomes one of several', string, { allOf: [string, { minLength: 1 }] }, 'TYPE_CHANGED #/'],
      ['if the only alternative remains', { oneOf: [string] }, string],
      ['unless one of several remains', { oneOf: [string, number] }, string, 'TYPE_CHANGED #/'],
      ['if one of several conditions remains', { allOf: [string, { minLength: 1 }] }, string],
      ['if conditions become fewer and wider', { allOf: [integer, { enum: [1] }] }, { allOf: [number] }],
      ['if alternatives become more and wider', { oneOf: [integer] }, { oneOf: [string, number] }],
      ['if oneOf becomes anyOf', { oneOf: [string, number] }, { anyOf: [string, number] }],
      ['unless anyOf becomes oneOf', { anyOf: [string, number] }, { oneOf: [string, number] }, 'COMBINED_TYPE_CHANGED #/'],
      ['unless allOf becomes oneOf', { allOf: [integer, number] }, { oneOf: [integer, number] }, 'COMBINED_TYPE_CHANGED #/'],
      ['if a single schema changes its keyword', { oneOf: [string] }, { allOf: [string] }],
      ['if one condition becomes the only alternative', { allOf: [integer, number] }, { oneOf: [number] }],
      ['if the only condition becomes an alternative', { allOf: [string] }, { oneOf: [string, number] }],
      [
        'unless an alternative becomes the condition',
        { oneOf: [string, number] },
        { allOf: [string] },
        'COMBINED_TYPE_CHANGED #/',
      ],
      [
        'unless the only alternative gets a condition',
        { oneOf: [number] },
        { allOf: [number, integer] },
        'COMBINED_TYPE_CHANGED #/',
      ],
      [
        'unless alternatives are nested in one',
        { oneOf: [string, number] },
        { oneOf: [{ oneOf: [string, number] }] },
        'SUM_TYPE_NARROWED #/',
      ],
      ['unless values are replaced', { enum: ['a'] }, { enum: ['b'] }, 'ENUM_ARRAY_CHANGED #/enum'],
      ['unless a constant changes', { const: 'a' }, { const: 'b' }, 'ENUM_ARRAY_CHANGED #/const'],
      ['if everything becomes valid', string, {}],
      ['if nothing was valid', false, string],
      ['if a decimal of Kafka Connect becomes a number', { ...string, ...bytes }, { ...number, ...bytes }],

      ['if a property stays required', object({ a: string }, required), object({ a: string }, required)],
      ['if a property with a default becomes required', object({ a: string }), object({ a: withDefault }, required)],
      ['if a closed object gets such a property', object({}, closed), object({ a: withDefault }, { ...closed, ...required })],
      [
        'unless an open object gets it',
        object({}),
        object({ a: withDefault }, required),
        'REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
      ],
      [
        'unless an open object gets a required property',
        object({}),
        object({ a: string }, required),
        'REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a',
      ],
      ['if a closed object loses a forbidden property', object({ a: false }, closed), object({}, closed)],
      [
        'unless a new property excludes the other properties',
        additional(number),
        additional(number, { a: string }),
        'TYPE_CHANGED #/properties/a',
        'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a',
      ],
      [
        'if the matching pattern covers a lost property',
        object({ b: string }),
        object({}, { patternProperties: { '^a': number, '^b': string } }),
      ],
      [
        'unless a nested property changes',
        object({ a: object({ b: string }) }),
        object({ a: object({ b: number }) }),
        'TYPE_CHANGED #/properties/a/properties/b',
      ],
      ['if a closed object allows some properties', additional(false), additional(string)],
      [
        'unless an open one allows only some',
        additional(true),
        additional(string),
        'ADDITIONAL_PROPERTIES_NARROWED #/additionalProperties',
      ],

      ['unless a dependency is added', object({}), depending(['b']), 'DEPENDENCY_ARRAY_ADDED #/dependencies/a'],
      ['if a dependency shrinks', depending(['b', 'c']), depending(['b'])],
      ['unless it grows', depending(['b']), depending(['b', 'c']), 'DEPENDENCY_ARRAY_EXTENDED #/dependencies/a'],
      ['unless it changes', depending(['b']), depending(['c']), 'DEPENDENCY_ARRAY_CHANGED #/dependencies/a'],
      ['unless a dependent schema is added', object({}), depending(string), 'DEPENDENCY_SCHEMA_ADDED #/dependencies/a'],
      ['unless a dependent schema changes', depending(number), depending(string), 'TYPE_CHANGED #/dependencies/a'],

      ['if unevaluated properties stay forbidden', unevaluated(false), unevaluated(false, { a: string })],
      [
        'unless they become forbidden',
        unevaluated(string),
        unevaluated(false),
        'UNEVALUATED_PROPERTIES_REMOVED #/unevaluatedProperties',
      ],
      [
        'unless they get a schema',
        unevaluated(undefined),
        unevaluated(string),
        'UNEVALUATED_PROPERTIES_NARROWED #/unevaluatedProperties',
      ],
      [
        'unless they could be anything',
        unevaluated(true),
        unevaluated(string),
        'UNEVALUATED_PROPERTIES_NARROWED #/unevaluatedProperties',
      ],
      [
        'if an object with patterns gets a property',
        { ...unevaluated(true), patternProperties: { '^b': string } },
        unevaluated(true, { a: string }),
      ],
      [
        'unless only a huge pattern covers a lost property',
        object({ a: string }),
        object({}, { patternProperties: { [`a|${'b{1000}'.repeat(100)}`]: string } }),
        'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a',
      ],
      ['if they still may be anything', unevaluated(true, { a: string }), unevaluated(true)],
      ['if their schema covers a lost property', unevaluated(integer, { a: integer }), unevaluated(number)],
      [
        'unless a lost property becomes forbidden',
        unevaluated(false, { a: string }),
        unevaluated(false),
        'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a',
      ],
      [
        'if a closed object had none of them',
        { ...unevaluated(number), ...closed },
        { ...unevaluated(number, { a: string }), ...closed },
      ],
    ];
    for (const [rule, older, newer, ...differences] of rules) {
      it(rule, () => {
        expect(differencesOf(jsonSchemaFormat, older, newer)).to.deep.equal(differences);
      });
    }

    it('unless the kind of a schema changes', () => {
      const schemas = [
        { ...string, ...bytes },
        number,
        object({}),
        { type: 'array' },
        { allOf: [{ type: 'null' }] },
        { not: string },
        { enum: [1] },
        { const: 2 },
      ];
      for (const older of schemas) {
        for (const newer of schemas) {
          expect(differencesOf(jsonSchemaFormat, older, newer)).to.deep.equal(older === newer ? [] : ['TYPE_CHANGED #/']);
        }
      }
    });

    it('within the work limit, unless they have hundreds of different parts', () => {
      const wide = (part: object): object =>
        object(Object.fromEntries(Array.from({ length: 500 }, (_, index) => [`p${index}`, part])), { definitions: { string } });
      expect(compareWithWorkLimit(jsonSchemaFormat, wide({ $ref: '#/definitions/string' }))).to.deep.equal([]);
      expect(() => compareWithWorkLimit(jsonSchemaFormat, wide(string))).to.throw(ComparisonWorkLimitExceeded);
      expect(differencesOf(jsonSchemaFormat, wide(string), wide(string))).to.deep.equal([]);
    });

    const cycle = (length: number, $ref = '#'): object => (length === 0 ? { $ref } : object({ next: cycle(length - 1, $ref) }));

    it('and the comparison ends after 1,000 differences', () => {
      const properties = Object.fromEntries(Array.from({ length: 1000 }, (_, index) => [`p${index}`, string]));
      const older = tuple([object({}), cycle(23, '#/items/1')]);
      const newer = tuple([object(properties), cycle(24, '#/items/1')]);
      expect(differencesOf(jsonSchemaFormat, older, newer)).to.have.length(1000);
    });

    it('unless they nest too deeply', () => {
      expect(differencesOf(jsonSchemaFormat, cycle(23), cycle(24)).join()).to.contain('too complex');
    });

    it('with new properties of open objects under the policy LENIENT', () => {
      expect(differencesOf(jsonSchemaFormat, object({}), object({ a: string }), 'LENIENT')).to.deep.equal([]);
      expect(differencesOf(jsonSchemaFormat, object({ a: string }), object({ a: number }), 'LENIENT')).to.have.length(1);
    });

    it('only if recursive parts are', () => {
      const tree = (value: object): object => ({
        $ref: '#/definitions/node',
        definitions: { node: object({ value, next: { oneOf: [{ type: 'null' }, { $ref: '#/definitions/node' }] } }) },
      });
      expect(differencesOf(jsonSchemaFormat, tree(string), tree(string))).to.deep.equal([]);
      expect(differencesOf(jsonSchemaFormat, tree(string), tree(number))).to.have.members([
        'TYPE_CHANGED #/properties/value',
        'COMBINED_TYPE_SUBSCHEMAS_CHANGED #/properties/next',
      ]);
    });

    it('and messages name both schemas', () => {
      const older = parsed(jsonSchemaFormat, string);
      const newer = parsed(jsonSchemaFormat, { ...string, minLength: 1 });
      expect(
        jsonSchemaFormat.findIncompatibilities(newer, older, { reader: 'new', writer: 'old', policy: 'STRICT' }),
      ).to.deep.equal([
        `{errorType:"MIN_LENGTH_ADDED", description:"The keyword at path '#/minLength' in the new schema is not present in the old schema'}`,
      ]);
    });
  });
});
