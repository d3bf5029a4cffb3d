/**
 * Converts records with a Protobuf schema. The indexes before the data identify the message type in
 * the schema.
 */
import protobuf, { type Type } from 'protobufjs/light.js';
import { getOwnValue } from '../../basics/own-value.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Declarations, ProtoMessage, ProtoFile } from '../formats/protobuf/file.ts';
import { WELL_KNOWN_FILES } from '../formats/protobuf/known-files.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import { copyToPool } from './byte-output.ts';
import type { RecordCodec, SchemaWithReferences } from './codec.ts';
import { formatAlternatives, parseRecordJson } from './mismatch.ts';
import { buildProtobufExample } from './protobuf-example.ts';
import { readMessageIndexes } from './protobuf-framing.ts';
import { parseMessageJson } from './protobuf-from-json.ts';
import { ProtobufPrinter } from './protobuf-to-json.ts';
import { ProtobufTypes } from './protobuf-types.ts';
import { listMessageNames } from './record-names.ts';

export function createProtobufCodec({ schema, references }: SchemaWithReferences): RecordCodec {
  const file = parseFileWithMessages(schema, references);
  const types = new ProtobufTypes(file, references);
  const typeByIndexes = new Map<string, Type>();
  const getTypeAt = (indexes: readonly number[]): Type =>
    typeByIndexes.getOrInsertComputed(indexes.join(), () =>
      types.getMessageType(resolveMessageName(file, indexes)),
    );

  return {
    decode(data, { isReadable: isHumanReadable = false } = {}) {
      const { indexes, position } = readMessageIndexes(data);
      const type = getTypeAt(indexes);
      return new ProtobufPrinter(types, isHumanReadable).decodeToJson(
        type,
        data.subarray(position),
      );
    },

    encode(text, message) {
      const indexes = message === undefined ? [0] : findMessageIndexes(file, message);
      const type = getTypeAt(indexes);
      const content = parseMessageJson(types, type, parseRecordJson(text), '');

      const isFirstMessage = indexes.length === 1 && indexes[0] === 0;
      const writer = protobuf.Writer.create();
      const prefixNumbers = isFirstMessage ? indexes : [indexes.length, ...indexes];
      for (const number of prefixNumbers) writer.sint32(number);
      return copyToPool(type.encode(content, writer).finish(true));
    },

    buildExample(message) {
      const indexes = message === undefined ? [0] : findMessageIndexes(file, message);
      const type = getTypeAt(indexes);
      return JSON.stringify(buildProtobufExample(type));
    },

    listJsonNames: () => types.listJsonNames(),
    messages: {
      names: listMessageNames(file),
      readName: (data) =>
        resolveMessageName(file, readMessageIndexes(data).indexes).replace(/^\./, ''),
    },
  };
}

/**
 * Parses the file to which message indexes refer. In Confluent's serializers, a schema that has
 * nothing but one `import public` stands for the imported file.
 */
function parseFileWithMessages(
  schema: string,
  references: SchemaWithReferences['references'],
): ProtoFile {
  const file = parseProtoFile(schema);
  const { messages, enums, services, extends: extensions, imports, publicImports } = file;
  const [path, ...otherPaths] = publicImports;
  const isEmpty = [messages, enums, services, extensions, imports, otherPaths].every(
    (parts) => parts.length === 0,
  );
  if (!isEmpty || path === undefined) return file;

  const importedSchema =
    references.find(({ name }) => name === path)?.schema ?? getOwnValue(WELL_KNOWN_FILES, path);
  return importedSchema === undefined ? file : parseProtoFile(importedSchema);
}

/**
 * Parses the schema, and returns its message `name`. `name` may be undefined if the file has a
 * single top-level message.
 */
export function loadMessageType(
  { schema, references }: SchemaWithReferences,
  name: string | undefined,
): { readonly types: ProtobufTypes; readonly type: Type } {
  const file = parseFileWithMessages(schema, references);
  if (file.messages.length === 0) throw new Error('the schema has no message');
  if (name === undefined && file.messages.length > 1) {
    const choices = formatAlternatives(file.messages.map((message) => message.name));
    throw new Error(`the schema has several messages; choose ${choices}, as in FILE.proto#MESSAGE`);
  }

  const types = loadTypes(file, references);
  const indexes = name === undefined ? [0] : findMessageIndexes(file, name);
  return { types, type: types.getMessageType(resolveMessageName(file, indexes)) };
}

/**
 * Creates a codec for one message type. The data has no message indexes, as when Protobuf's own
 * libraries write it.
 */
export function createProtobufMessageCodec(
  schema: SchemaWithReferences,
  name: string | undefined,
): RecordCodec {
  const { types, type } = loadMessageType(schema, name);

  return {
    decode: (data, { isReadable: isHumanReadable = false } = {}) =>
      new ProtobufPrinter(types, isHumanReadable).decodeToJson(type, data),
    encode(text) {
      const content = parseMessageJson(types, type, parseRecordJson(text), '');
      return copyToPool(type.encode(content).finish(true));
    },
    buildExample: () => JSON.stringify(buildProtobufExample(type)),
    listJsonNames: () => types.listJsonNames(),
  };
}

/**
 * Loads the types of a file. Reports missing imports only if that fails: an import may be missing
 * if the messages use none of its types, as with files that only declare options.
 */
function loadTypes(file: ProtoFile, references: SchemaWithReferences['references']): ProtobufTypes {
  try {
    return new ProtobufTypes(file, references);
  } catch (error) {
    const referencedFiles = references.map(({ schema }) => parseProtoFile(schema));
    const imports = [file, ...referencedFiles].flatMap(listImports);
    const missingImports = imports.filter((path) => !references.some(({ name }) => name === path));
    if (missingImports.length === 0) throw error;

    const importList = [...new Set(missingImports)].join(', ');
    throw new Error(`${getErrorMessage(error)}; these imports were not found: ${importList}`, {
      cause: error,
    });
  }
}

/** The imports that the user has to supply. Those of `google/protobuf/` are built in. */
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

/**
 * Returns the index of the message at each level of nesting. `name` may have the package or not.
 */
function findMessageIndexes(file: ProtoFile, name: string): readonly number[] {
  const prefix = file.package === undefined ? '' : `${file.package}.`;
  const localName = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  let messages: readonly ProtoMessage[] = file.messages;

  return localName.split('.').map((part) => {
    const index = messages.findIndex((message) => message.name === part);
    if (index < 0) {
      const choices = formatAlternatives(listMessageNames(file));
      throw new Error(`the schema has no message ${name}; choose ${choices}`);
    }

    messages = messages[index]?.messages ?? [];
    return index;
  });
}
