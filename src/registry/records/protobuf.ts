/**
 * Converts records with a Protobuf schema. The indexes before the data identify the message type in
 * the schema.
 */
import protobuf from 'protobufjs/light.js';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Declarations, ProtoMessage, ProtoFile } from '../formats/protobuf/file.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import type { RecordCodec, WholeSchema } from './codec.ts';
import { formatAlternatives, parseRecordJson } from './mismatch.ts';
import { buildProtobufExample } from './protobuf-example.ts';
import { messageFromJson } from './protobuf-from-json.ts';
import { ProtobufPrinter } from './protobuf-to-json.ts';
import { ProtobufTypes } from './protobuf-types.ts';
import { listMessageNames } from './record-names.ts';

export function createProtobufCodec({ schema, references }: WholeSchema): RecordCodec {
  const file = parseProtoFile(schema);
  const types = new ProtobufTypes(file, references);
  return {
    decode(data, { isReadable = false } = {}) {
      const { indexes, position } = readMessageIndexes(data);
      const type = types.getMessageType(resolveMessageName(file, indexes));
      return new ProtobufPrinter(types, isReadable).printEncoded(type, data.subarray(position), '');
    },
    encode(text, message) {
      const indexes = message === undefined ? [0] : findMessageIndexes(file, message);
      const type = types.getMessageType(resolveMessageName(file, indexes));
      const content = messageFromJson(types, type, parseRecordJson(text), '');
      const isFirstMessage = indexes.length === 1 && indexes[0] === 0;
      const writer = protobuf.Writer.create();
      for (const number of isFirstMessage ? indexes : [indexes.length, ...indexes]) {
        writer.sint32(number);
      }
      return Uint8Array.from(type.encode(content, writer).finish());
    },
    buildExample: (message) =>
      JSON.stringify(
        buildProtobufExample(
          types.getMessageType(
            resolveMessageName(
              file,
              message === undefined ? [0] : findMessageIndexes(file, message),
            ),
          ),
        ),
      ),
    jsonNames: () => types.listJsonNames(),
    messages: {
      names: listMessageNames(file),
      readName: (data) =>
        resolveMessageName(file, readMessageIndexes(data).indexes).replace(/^\./, ''),
    },
  };
}

/**
 * For data without indexes, as Protobuf's own libraries write it. `name` may be left out if the
 * file has a single message.
 */
export function createProtobufMessageCodec(
  { schema, references }: WholeSchema,
  name: string | undefined,
): RecordCodec {
  const file = parseProtoFile(schema);
  if (file.messages.length === 0) throw new Error('the schema has no message');
  if (name === undefined && file.messages.length > 1) {
    throw new Error(
      `the schema has several messages; choose ${formatAlternatives(file.messages.map((message) => message.name))}, as in FILE.proto#MESSAGE`,
    );
  }
  const types = loadTypes(file, references);
  const type = types.getMessageType(
    resolveMessageName(file, name === undefined ? [0] : findMessageIndexes(file, name)),
  );
  return {
    decode: (data, { isReadable = false } = {}) =>
      new ProtobufPrinter(types, isReadable).printEncoded(type, data, ''),
    encode: (text) =>
      Uint8Array.from(
        type.encode(messageFromJson(types, type, parseRecordJson(text), '')).finish(),
      ),
    buildExample: () => JSON.stringify(buildProtobufExample(type)),
    jsonNames: () => types.listJsonNames(),
  };
}

/**
 * An import may be missing if the messages use none of its types, as with files that only declare
 * options.
 */
function loadTypes(file: ProtoFile, references: WholeSchema['references']): ProtobufTypes {
  try {
    return new ProtobufTypes(file, references);
  } catch (error) {
    const imports = [file, ...references.map(({ schema }) => parseProtoFile(schema))].flatMap(
      listImports,
    );
    const missingImports = imports.filter((path) => !references.some(({ name }) => name === path));
    if (missingImports.length === 0) throw error;
    throw new Error(
      `${getErrorMessage(error)}; these imports were not found: ${[...new Set(missingImports)].join(', ')}`,
      {
        cause: error,
      },
    );
  }
}

/** The well-known types are built in. */
const listImports = (file: ProtoFile): readonly string[] =>
  [...file.imports, ...file.publicImports].filter((path) => !path.startsWith('google/protobuf/'));

export function parseProtoOutline(schema: string): {
  messages: readonly string[];
  imports: readonly string[];
} {
  const file = parseProtoFile(schema);
  return { messages: listMessageNames(file), imports: listImports(file) };
}

function resolveMessageName(file: ProtoFile, indexes: readonly number[]): string {
  let parent: Declarations = file;
  const names = indexes.map((index) => {
    const message = parent.messages[index];
    if (message === undefined) throw new Error(`the schema has no message ${indexes.join('.')}`);
    parent = message;
    return message.name;
  });
  return [file.package ?? '', ...names].join('.');
}

/** `name`: with or without the package. */
function findMessageIndexes(file: ProtoFile, name: string): readonly number[] {
  const prefix = file.package === undefined ? '' : `${file.package}.`;
  let messages: readonly ProtoMessage[] = file.messages;
  return (name.startsWith(prefix) ? name.slice(prefix.length) : name).split('.').map((part) => {
    const index = messages.findIndex((message) => message.name === part);
    if (index < 0) {
      throw new Error(
        `the schema has no message ${name}; choose ${formatAlternatives(listMessageNames(file))}`,
      );
    }
    messages = messages[index]?.messages ?? [];
    return index;
  });
}

/**
 * Reads the number of indexes and the indexes, which are zigzag varints. A single zero means the
 * first message.
 */
function readMessageIndexes(bytes: Uint8Array): {
  readonly indexes: readonly number[];
  readonly position: number;
} {
  const reader = protobuf.Reader.create(bytes);
  const count = reader.sint32();
  if (count < 0 || count > bytes.length) {
    throw new Error(`${count} is not a valid number of message indexes`);
  }
  const indexes = Array.from({ length: count }, () => reader.sint32());
  return { indexes: count === 0 ? [0] : indexes, position: reader.pos };
}
