/** Each rule with a schema that keeps it and one that breaks it. Confluent's registry 8.5 gives the same messages. */
import { expect } from 'chai';
import { protobufFormat } from '../../../src/registry/formats/protobuf/protobuf.ts';

const NEW_READS_OLD = { reader: 'new', writer: 'old', policy: 'STRICT' } as const;

function differences(
  older: string,
  newer: string,
  references: readonly [older: string, newer: string] = ['', ''],
): readonly string[] {
  const [writer, reader] = [older, newer].map((text, index) =>
    protobufFormat.parse(
      /^(?:syntax|package)/.test(text) ? text : `syntax = "proto3"; ${text}`,
      new Map([['other.proto', references[index] ?? '']]),
    ),
  );
  return writer === undefined || reader === undefined ? [] : protobufFormat.findIncompatibilities(reader, writer, NEW_READS_OLD);
}

const COMPATIBLE: readonly [what: string, older: string, newer: string][] = [
  ['a new field', 'message A { int32 a = 1; }', 'message A { int32 a = 1; string b = 2; }'],
  ['a removed field', 'message A { int32 a = 1; string b = 2; }', 'message A { int32 a = 1; }'],
  ['another name of a field', 'message A { int32 a = 1; }', 'message A { int32 z = 1; }'],
  ['a new message', 'message A {}', 'message A {} message B {}'],
  ['another order of messages', 'message A {} message B {}', 'message B {} message A {}'],
  ['another integer type', 'message A { int32 a = 1; uint64 b = 2; }', 'message A { int64 a = 1; bool b = 2; }'],
  ['an enum instead of an integer', 'message A { int32 a = 1; }', 'message A { E a = 1; } enum E { X = 0; }'],
  ['bytes instead of a string', 'message A { string a = 1; }', 'message A { bytes a = 1; }'],
  ['a field that becomes the only one of a new oneof', 'message A { int32 a = 1; }', 'message A { oneof x { int32 a = 1; } }'],
  ['a oneof whose fields are all removed', 'message A { oneof x { int32 a = 1; int32 b = 2; } }', 'message A {}'],
  [
    'a field that leaves its oneof',
    'message A { oneof x { int32 a = 1; int32 b = 2; } }',
    'message A { int32 a = 1; oneof x { int32 b = 2; } }',
  ],
  ['a repeated string instead of one', 'message A { optional string a = 1; }', 'message A { repeated string a = 1; }'],
  [
    'a label that stays, comes or goes',
    'message A { repeated int32 a = 1; int32 b = 2; optional int32 c = 3; }',
    'message A { repeated int32 a = 1; optional int32 b = 2; int32 c = 3; }',
  ],
  [
    'a removed group',
    'syntax = "proto2"; message A { required group G = 1 {} }',
    'syntax = "proto2"; message A { message G {} }',
  ],
  [
    'a map instead of its entries',
    'message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int32 value = 2; } }',
    'message A { map<string, int32> m = 1; }',
  ],
  ['other constants of an enum', 'enum E { X = 0; Y = 1; }', 'enum E { Z = 0; }'],
  [
    'the entries of a map as a message',
    'message A { map<string, int32> m = 1; }',
    'message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int32 value = 2; } }',
  ],
];

const INCOMPATIBLE: readonly [older: string, newer: string, ...messages: string[]][] = [
  ['message A {}', 'package a; message A {}',
    `{errorType:"PACKAGE_CHANGED", description:"The package at '#/' in the new schema does not match the package in the old schema"}`],
  ['message A {} message B { message C {} }', 'message B {}',
    `{errorType:"MESSAGE_REMOVED", description:"The new schema is missing a MESSAGE type at path '#/A' in the old schema"}`,
    `{errorType:"MESSAGE_REMOVED", description:"The new schema is missing a MESSAGE type at path '#/B/C' in the old schema"}`],
  ['message A { int32 a = 1; }', 'message A { A a = 1; }',
    `{errorType:"FIELD_KIND_CHANGED", description:"The type of a field at path '#/A/1' in the new schema does not match the old schema"}`],
  ['message A { int32 a = 1; map<string, string> m = 2; }', 'message A { sint32 a = 1; map<string, int32> m = 2; }',
    `{errorType:"FIELD_SCALAR_KIND_CHANGED", description:"The kind of a SCALAR field at path '#/A/1' in the new schema does not match its kind in the old schema"}`,
    `{errorType:"FIELD_SCALAR_KIND_CHANGED", description:"The kind of a SCALAR field at path '#/A/2' in the new schema does not match its kind in the old schema"}`],
  ['message A { B a = 1; } message B {} message C {}', 'message A { C a = 1; } message B {} message C {}',
    `{errorType:"FIELD_NAMED_TYPE_CHANGED", description:"The type of a MESSAGE field at path '#/A/1' in the new schema does not match its type in the old schema"}`],
  ['message A { repeated int32 a = 1; }', 'message A { optional int32 a = 1; }',
    `{errorType:"FIELD_NUMERIC_LABEL_CHANGED", description:"The label for a NUMERIC field at path '#/A/1' in the new schema does not match its label in the old schema"}`],
  ['syntax = "proto2"; message A { required int32 a = 1; }', 'syntax = "proto2"; message A { required int32 b = 2; }',
    `{errorType:"REQUIRED_FIELD_REMOVED", description:"The new schema is missing a required field at path: '#/A/1' in the old schema"}`,
    `{errorType:"REQUIRED_FIELD_ADDED", description:"A required field  at path '#/A/2' in the new schema is missing in the old schema"}`],
  ['message A { oneof x { int32 a = 1; int32 b = 2; } }', 'message A { oneof x { int32 a = 1; } }',
    `{errorType:"ONEOF_FIELD_REMOVED", description:"The new schema is missing a oneof field at path '#/A/x/2' in the old schema"}`],
  ['message A { int32 a = 1; int32 b = 2; }', 'message A { oneof x { int32 a = 1; int32 b = 2; } }',
    `{errorType:"MULTIPLE_FIELDS_MOVED_TO_ONEOF", description:"Multiple fields in the oneof at path '#/A/x' in the new schema are outside a oneof in the old schema"}`],
  ['message A { int32 a = 1; oneof x { int32 b = 2; } }', 'message A { oneof x { int32 a = 1; int32 b = 2; } }',
    `{errorType:"FIELD_MOVED_TO_EXISTING_ONEOF", description:"A field in the oneof at path '#/A/x' in the new schema is outside an existing oneof in the old schema"}`],
]; // biome-ignore format: a table reads better in rows

describe('Protobuf schemas are compatible after', () => {
  for (const [what, older, newer] of COMPATIBLE)
    it(what, () => {
      expect(differences(older, newer)).to.deep.equal([]);
    });
});

describe('Protobuf schemas are incompatible because of', () => {
  for (const [older, newer, ...messages] of INCOMPATIBLE)
    it([...new Set(messages.map((message) => /"(\w+)"/.exec(message)?.[1]))].join(' and '), () => {
      expect(differences(older, newer)).to.deep.equal(messages);
    });

  const B = (type: string): string => `message B { ${type} a = 1; }`;
  const USES_B = 'message A { B b = 1; }';
  const IMPORTS_B = `import "other.proto"; ${USES_B}`;
  const CHANGES: readonly [what: string, older: string, newer: string, ...differences: string[]][] = [
    [
      'another type in a oneof',
      'message A { oneof x { int32 a = 1; } }',
      'message A { oneof x { string a = 1; } }',
      'FIELD_SCALAR_KIND_CHANGED #/A/x/1',
    ],
    [
      'a oneof with only new fields',
      'message A { oneof x { int32 a = 1; } }',
      'message A { oneof x { int32 b = 2; } }',
      'ONEOF_FIELD_REMOVED #/A/x/1',
    ],
    [
      'a oneof of which only a part stays',
      'message A { oneof x { int32 a = 1; int32 b = 2; } }',
      'message A { int32 a = 1; }',
      'ONEOF_FIELD_REMOVED #/A/x/2',
    ],
    ['a changed message, which is reported once', USES_B + B('int32'), USES_B + B('string'), 'FIELD_SCALAR_KIND_CHANGED #/B/1'],
    [
      'a message that changes as it leaves a reference',
      IMPORTS_B,
      USES_B + B('string'),
      'FIELD_SCALAR_KIND_CHANGED #/B/1',
      'FIELD_NAMED_TYPE_CHANGED #/A/1',
    ],
    [
      'a message that changes as it moves to a reference',
      USES_B + B('string'),
      IMPORTS_B,
      'FIELD_SCALAR_KIND_CHANGED #/B/1',
      'FIELD_NAMED_TYPE_CHANGED #/A/1',
      'MESSAGE_REMOVED #/B',
    ],
  ];
  for (const [what, older, newer, ...expected] of CHANGES)
    it(what, () => {
      const reference = `syntax = "proto3"; ${B('int32')}`;
      const found = differences(older, newer, [reference, reference]);
      expect(found.map((message) => /"(\w+)".*path '(\S+)'/.exec(message)?.slice(1).join(' '))).to.deep.equal(expected);
    });

  it('a referenced message that replaces one of the same name', () => {
    const reference = `syntax = "proto3"; package other; ${B('string')}`;
    const using = (type: string): string => `import "other.proto"; ${B('int32')} message C { ${type} b = 1; }`;
    expect(differences(using('B'), using('other.B'), [reference, reference]).join()).to.contain('FIELD_NAMED_TYPE_CHANGED');
  });

  it('another name of a type that an imported schema lacks', () => {
    const parse = (type: string) =>
      protobufFormat.parse(`syntax = "proto3"; message A { ${type} a = 1; }`, new Map(), { isRegistered: true });
    const count = (older: string, newer: string) =>
      protobufFormat.findIncompatibilities(parse(newer), parse(older), NEW_READS_OLD).length;
    expect([count('Missing', 'Missing'), count('Missing', 'A'), count('A', 'Missing')]).to.deep.equal([0, 1, 1]);
  });

  it('a change in a referenced schema, which is reported where it is used', () => {
    const text = 'import "other.proto"; message A { other.B b = 1; }';
    const other = (type: string): string => `syntax = "proto3"; package other; message B { ${type} a = 1; B next = 2; }`;
    const found = differences(text, text, [other('int32'), other('string')]);
    expect(found.map((one) => /"(\w+)".*path '(\S+)'/.exec(one)?.slice(1))).to.deep.equal([
      ['FIELD_SCALAR_KIND_CHANGED', '#/B/1'],
      ['FIELD_NAMED_TYPE_CHANGED', '#/A/1'],
    ]);
    expect(differences(text, text, [other('int32'), other('int64')])).to.deep.equal([]);
  });
});

it('Protobuf schemas with many recursive references are compared quickly', () => {
  const all = Array.from({ length: 40 }, (_, index) => index);
  const other = (type: string): string =>
    `syntax = "proto3"; package other; ${all.map((at) => `message M${at} { ${type} a = 100; ${all.map((to) => `M${to} m${to} = ${to + 1};`).join(' ')} }`).join('\n')}`;
  const text = 'import "other.proto"; message A { other.M0 m = 1; }';
  expect(differences(text, text, [other('int32'), other('int64')])).to.deep.equal([]);
  expect(differences(text, text, [other('int32'), other('string')]).length).to.equal(1000);
});
