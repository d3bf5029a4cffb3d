/** Converts records with a Protobuf schema. The indexes before the data identify the message type in the schema. */
import protobuf from 'protobufjs/light.js';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Declarations, Message, ProtoFile } from '../formats/protobuf/file.ts';
import { parseFile } from '../formats/protobuf/parser.ts';
import type { RecordCodec, WholeSchema } from './codec.ts';
import { anyOf, parseRecord } from './mismatch.ts';
import { protobufExample } from './protobuf-example.ts';
import { messageFromJson } from './protobuf-from-json.ts';
import { ProtobufPrinter } from './protobuf-to-json.ts';
import { ProtobufTypes } from './protobuf-types.ts';
import { messageNames } from './record-names.ts';

export function protobufCodec({ schema, references }: WholeSchema): RecordCodec {
  const file = parseFile(schema);
  const types = new ProtobufTypes(file, references);
  return {
    decode(data, { isReadable = false } = {}) {
      const { indexes, position } = indexesIn(data);
      const type = types.message(nameAt(file, indexes));
      return new ProtobufPrinter(types, isReadable).data(type, data.subarray(position), '');
    },
    encode(text, message) {
      const indexes = message === undefined ? [0] : indexesOf(file, message);
      const type = types.message(nameAt(file, indexes));
      const content = messageFromJson(types, type, parseRecord(text), '');
      const isFirst = indexes.length === 1 && indexes[0] === 0;
      const writer = protobuf.Writer.create();
      for (const number of isFirst ? indexes : [indexes.length, ...indexes]) writer.sint32(number);
      return Uint8Array.from(type.encode(content, writer).finish());
    },
    example: (message) =>
      JSON.stringify(protobufExample(types.message(nameAt(file, message === undefined ? [0] : indexesOf(file, message))))),
    jsonNames: () => types.jsonNames(),
    messages: {
      names: messageNames(file),
      nameIn: (data) => nameAt(file, indexesIn(data).indexes).replace(/^\./, ''),
    },
  };
}

/** For data without indexes, as Protobuf's own libraries write it. `name` may be left out if the file has a single message. */
export function messageCodec({ schema, references }: WholeSchema, name: string | undefined): RecordCodec {
  const file = parseFile(schema);
  if (file.messages.length === 0) throw new Error('the schema has no message');
  if (name === undefined && file.messages.length > 1)
    throw new Error(
      `the schema has several messages; choose ${anyOf(file.messages.map((message) => message.name))}, as in FILE.proto#MESSAGE`,
    );
  const types = typesOf(file, references);
  const type = types.message(nameAt(file, name === undefined ? [0] : indexesOf(file, name)));
  return {
    decode: (data, { isReadable = false } = {}) => new ProtobufPrinter(types, isReadable).data(type, data, ''),
    encode: (text) => Uint8Array.from(type.encode(messageFromJson(types, type, parseRecord(text), '')).finish()),
    example: () => JSON.stringify(protobufExample(type)),
    jsonNames: () => types.jsonNames(),
  };
}

/** An import may be missing if the messages use none of its types, as with files that only declare options. */
function typesOf(file: ProtoFile, references: WholeSchema['references']): ProtobufTypes {
  try {
    return new ProtobufTypes(file, references);
  } catch (error) {
    const imports = [file, ...references.map(({ schema }) => parseFile(schema))].flatMap(importsOf);
    const missing = imports.filter((path) => !references.some(({ name }) => name === path));
    if (missing.length === 0) throw error;
    throw new Error(`${getErrorMessage(error)}; these imports were not found: ${[...new Set(missing)].join(', ')}`, {
      cause: error,
    });
  }
}

/** The well-known types are built in. */
const importsOf = (file: ProtoFile): readonly string[] =>
  [...file.imports, ...file.publicImports].filter((path) => !path.startsWith('google/protobuf/'));

export function outlineOf(schema: string): { messages: readonly string[]; imports: readonly string[] } {
  const file = parseFile(schema);
  return { messages: messageNames(file), imports: importsOf(file) };
}

function nameAt(file: ProtoFile, indexes: readonly number[]): string {
  let within: Declarations = file;
  const names = indexes.map((index) => {
    const message = within.messages[index];
    if (message === undefined) throw new Error(`the schema has no message ${indexes.join('.')}`);
    within = message;
    return message.name;
  });
  return [file.package ?? '', ...names].join('.');
}

/** `name`: with or without the package. */
function indexesOf(file: ProtoFile, name: string): readonly number[] {
  const prefix = file.package === undefined ? '' : `${file.package}.`;
  let messages: readonly Message[] = file.messages;
  return (name.startsWith(prefix) ? name.slice(prefix.length) : name).split('.').map((part) => {
    const index = messages.findIndex((message) => message.name === part);
    if (index < 0) throw new Error(`the schema has no message ${name}; choose ${anyOf(messageNames(file))}`);
    messages = messages[index]?.messages ?? [];
    return index;
  });
}

/** Reads the number of indexes and the indexes, which are zigzag varints. A single zero means the first message. */
function indexesIn(bytes: Uint8Array): { readonly indexes: readonly number[]; readonly position: number } {
  const reader = protobuf.Reader.create(bytes);
  const count = reader.sint32();
  if (count < 0 || count > bytes.length) throw new Error(`${count} is not a valid number of message indexes`);
  const indexes = Array.from({ length: count }, () => reader.sint32());
  return { indexes: count === 0 ? [0] : indexes, position: reader.pos };
}
