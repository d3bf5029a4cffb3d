/** Schemas that would take long, or would need much memory, get a quick answer. */
import { expect } from 'chai';
import { avroFormat } from '../../../src/registry/formats/avro/avro.ts';
import { InvalidSchema, type SchemaFormat } from '../../../src/registry/formats/format.ts';
import { jsonSchemaFormat } from '../../../src/registry/formats/json/json-schema.ts';
import { protobufFormat } from '../../../src/registry/formats/protobuf/protobuf.ts';
import { withinCpuTime } from '../../support/cpu-time.ts';
import { differencesOf, parsed } from './compared.ts';

const list = <T>(length: number, of: (index: number) => T): T[] => Array.from({ length }, (_, index) => of(index));
const members = (length: number, of: (index: number) => readonly [string, unknown]): object =>
  Object.fromEntries(list(length, of));
const record = (name: string, fields: readonly object[] = []): object => ({ type: 'record', name, fields });

const TOO_COMPLEX = 'Unexpected exception during compatibility check: the schemas are too complex to be compared';

/** The limit is far below the time of any algorithm that is not about linear. */
const quickly = (title: string, test: () => void): void => void it(title, withinCpuTime(20_000, test));

describe('The registry quickly compares', () => {
  const pairs: readonly (readonly [
    what: string,
    format: SchemaFormat,
    older: unknown,
    newer: unknown,
    difference: string | undefined,
  ])[] = [
    [
      'Avro unions of 3,000 records',
      avroFormat,
      list(3000, (i) => record(`r${i}`)),
      list(3001, (i) => record(`r${i}`)),
      undefined,
    ],
    [
      'Avro types with exponentially many paths to a difference',
      avroFormat,
      list(60, (i) =>
        record(
          `r${i}`,
          i === 0
            ? [{ name: 'a', type: 'string' }]
            : [
                { name: 'a', type: `r${i - 1}` },
                { name: 'b', type: `r${i - 1}` },
              ],
        ),
      ),
      list(60, (i) =>
        record(
          `r${i}`,
          i === 0
            ? [{ name: 'a', type: 'int' }]
            : [
                { name: 'a', type: `r${i - 1}` },
                { name: 'b', type: `r${i - 1}` },
              ],
        ),
      ),
      'MISSING_UNION_BRANCH /0',
    ],
    [
      '3,000 alternatives of JSON schemas',
      jsonSchemaFormat,
      { oneOf: list(3000, (i) => ({ const: i + 1 })) },
      { oneOf: list(3001, (i) => ({ const: i })) },
      undefined,
    ],
    [
      '3,000 other alternatives',
      jsonSchemaFormat,
      { oneOf: list(3000, (i) => ({ const: i })) },
      { oneOf: list(3000, (i) => ({ const: -i - 1 })) },
      TOO_COMPLEX,
    ],
    [
      'recursive alternatives',
      jsonSchemaFormat,
      ...(['string', 'string'].map((type) => ({
        $ref: '#/definitions/d0',
        definitions: members(30, (i) => [
          `d${i}`,
          { type: 'object', properties: { type: { type }, next: { oneOf: list(30, (j) => ({ $ref: `#/definitions/d${j}` })) } } },
        ]),
      })) as [object, object]),
      undefined,
    ],
    [
      'a chain of 3,000 references',
      jsonSchemaFormat,
      ...(list(2, () => ({
        $ref: '#/definitions/d0',
        definitions: members(3000, (i) => [`d${i}`, { not: { $ref: `#/definitions/d${(i + 1) % 3000}` } }]),
      })) as [object, object]),
      TOO_COMPLEX,
    ],
    [
      'a pattern that takes exponential time elsewhere',
      jsonSchemaFormat,
      { properties: { [`${'a'.repeat(60)}!`]: {} }, additionalProperties: false },
      { patternProperties: { '^(a+)+$': {} }, additionalProperties: false },
      `PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/${'a'.repeat(60)}!`,
    ],
  ];
  for (const [what, format, older, newer, difference] of pairs) {
    quickly(what, () => {
      expect(differencesOf(format, older, newer)[0]).to.equal(difference);
    });
  }

  quickly('and refuses deep schemas', () => {
    const chain = list(5000, (i) => record(`r${i}`, [{ name: 'a', type: `r${(i + 1) % 5000}` }]));
    expect(() => parsed(avroFormat, chain)).to.throw(InvalidSchema, 'more than 1000 levels deep');
    expect(() => parsed(jsonSchemaFormat, `${'{"not":'.repeat(100_000)}{}`)).to.throw(InvalidSchema, 'nesting depth (1001)');
  });

  quickly('and refuses long names of Protobuf types', () => {
    const dotted = (parts: number, part = 'a'): string => list(parts, () => part).join('.');
    const fields = list(400, (i) => `google.type.Date f${i} = ${i + 1};`).join('');
    const schema = (name: string, message = 'M'): string =>
      `syntax = "proto3"; package ${name}; import "google/type/date.proto"; message ${message} { ${fields} }`;
    const refusal = 'at most 100 parts and 1000 characters are allowed';
    expect(() => parsed(protobufFormat, schema(dotted(5000)))).to.throw(InvalidSchema, refusal);
    expect(() => parsed(protobufFormat, schema('a', dotted(5000)))).to.throw(InvalidSchema, refusal);
    expect(() => parsed(protobufFormat, schema(dotted(2, 'a'.repeat(5000))))).to.throw(InvalidSchema, refusal);
    const group = `message M { optional group ${dotted(5000, 'A')} = 1 { optional google.type.Date d = 1; } }`;
    expect(() => parsed(protobufFormat, group)).to.throw(InvalidSchema, refusal);
    const encoded = (number: number, ...parts: (string | Buffer)[]): Buffer => {
      const bytes = Buffer.concat(parts.map((part) => Buffer.from(part as string)));
      return Buffer.concat([Buffer.of(number * 8 + 2, 128 + (bytes.length % 128), bytes.length >> 7), bytes]);
    };
    // A required field with the number 1, whose type is a message.
    const numbers = Buffer.of(0x18, 1, 0x20, 2, 0x28, 11);
    const field = encoded(2, encoded(1, 'd'), numbers, encoded(6, 'google.type.Date'));
    const descriptor = Buffer.concat([encoded(2, dotted(5000)), encoded(4, encoded(1, 'M'), field)]);
    expect(() => parsed(protobufFormat, descriptor.toString('base64'))).to.throw(InvalidSchema, refusal);
    expect(parsed(protobufFormat, schema(dotted(99))).text).to.include(dotted(99));
  });

  quickly('and refuses long base URIs of JSON schemas', () => {
    const schema = (length: number): object => ({
      $id: `http://example.com/${'a'.repeat(length)}/`,
      definitions: members(20_000, (i) => [`d${i}`, { $id: `d${i}` }]),
    });
    expect(() => parsed(jsonSchemaFormat, schema(500_000))).to.throw(InvalidSchema, 'at most 2000 are allowed');
    const name = `${'a'.repeat(500_000)}/b`;
    const anchors = JSON.stringify({ definitions: members(20_000, (i) => [`d${i}`, { $anchor: `d${i}` }]) });
    expect(() => jsonSchemaFormat.parse(JSON.stringify({ $ref: name }), new Map([[name, anchors]]))).to.throw(
      InvalidSchema,
      'at most 2000 are allowed',
    );
    expect(parsed(jsonSchemaFormat, schema(1900)).text).to.include('d19999');
  });

  quickly('and refuses default values that contain themselves', () => {
    const schema = JSON.stringify(record('A', [{ name: 'a', type: 'A', default: {} }]));
    expect(() => avroFormat.parse(schema, new Map(), { isNew: true })).to.throw(InvalidSchema, 'Invalid default for field a');
  });
});
