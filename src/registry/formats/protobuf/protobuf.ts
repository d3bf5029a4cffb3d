/** Protobuf schemas as Confluent's registry stores and compares them. */
import { Buffer } from 'node:buffer';
import { DecodeError } from '../../../wire/decode-error.ts';
import {
  type ComparisonOptions,
  InvalidSchema,
  type ParsedSchema,
  type ReferencedSchemas,
  type SchemaFormat,
} from '../format.ts';
import { findProtobufIncompatibilities } from './compatibility.ts';
import type { ProtoFile } from './file.ts';
import { decodeDescriptor } from './from-descriptor.ts';
import { getWellKnownTypes } from './known-types.ts';
import { normalizeProtoFile } from './normalized.ts';
import { parseProtoFile } from './parser.ts';
import { printProtoFile } from './printer.ts';
import { TypeScope } from './scope.ts';
import { encodeDescriptor } from './to-descriptor.ts';
import { validateProtoFile } from './validation.ts';
import { withoutExtensions } from './without-extensions.ts';

/**
 * Recognizes a base64 descriptor. The text of a `.proto` file never matches, because it always
 * contains a space or a semicolon.
 */
const BASE64_PATTERN = /^[A-Za-z\d+/]+={0,2}$/;

class ProtobufSchema implements ParsedSchema {
  readonly text: string;
  readonly file: ProtoFile;
  readonly types: TypeScope;
  readonly #referencedSchemas: ReferencedSchemas;

  constructor(text: string, referencedSchemas: ReferencedSchemas) {
    this.file = BASE64_PATTERN.test(text)
      ? decodeBase64Descriptor(text, getWellKnownTypes())
      : parseProtoFile(text);
    this.text = printProtoFile(this.file);
    this.#referencedSchemas = referencedSchemas;

    const referencedFiles = [...referencedSchemas].map(([name, text]) =>
      parseReference(name, text),
    );
    this.types = new TypeScope(referencedFiles.concat(this.file), getWellKnownTypes());
  }

  toNormalizedText(): string {
    return printProtoFile(normalizeProtoFile(this.file, this.types));
  }

  toIdentityKey(): string {
    const sortedReferences = [...this.#referencedSchemas].toSorted(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify([this.text, sortedReferences]);
  }

  toFormat(format: string): string | undefined {
    if (format === 'serialized') return encodeDescriptor(this.file, this.types).toString('base64');
    if (format === 'ignore_extensions') return printProtoFile(withoutExtensions(this.file));
    return undefined;
  }
}

function decodeBase64Descriptor(text: string, types: TypeScope): ProtoFile {
  try {
    return decodeDescriptor(Buffer.from(text, 'base64'), types);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new InvalidSchema(
      `Could not parse Protobuf - neither the text of a .proto file nor a base64 descriptor: ${error.message}`,
    );
  }
}

function parseReference(name: string, text: string): ProtoFile {
  try {
    return parseProtoFile(text);
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error;
    throw new InvalidSchema(`The reference ${name} is invalid: ${error.message}`);
  }
}

export const protobufFormat: SchemaFormat = {
  type: 'PROTOBUF',
  parse(text, referencedSchemas, { isNew = false, isRegistered = false } = {}) {
    const schema = new ProtobufSchema(text, referencedSchemas);
    // Normalizes only to validate the schema: `toNormalizedText` throws if a type does not exist.
    if (!isRegistered) schema.toNormalizedText();
    if (isNew && !isRegistered) validateProtoFile(schema.file);
    return schema;
  },
  findIncompatibilities: (reader: ParsedSchema, writer: ParsedSchema, options: ComparisonOptions) =>
    findProtobufIncompatibilities(reader as ProtobufSchema, writer as ProtobufSchema, options),
};
