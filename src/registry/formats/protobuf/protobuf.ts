/** Schemas of Protocol Buffers. */
import { Buffer } from 'node:buffer';
import { DecodeError } from '../../../wire/decode-error.ts';
import { type ComparedAs, InvalidSchema, type ParsedSchema, type Referenced, type SchemaFormat } from '../format.ts';
import { incompatibilities } from './compatibility.ts';
import type { ProtoFile } from './file.ts';
import { decodeDescriptor } from './from-descriptor.ts';
import { knownTypes } from './known-types.ts';
import { normalizedFile } from './normalized.ts';
import { parseFile } from './parser.ts';
import { printFile } from './printer.ts';
import { Scope } from './scope.ts';
import { encodeDescriptor } from './to-descriptor.ts';
import { withoutExtensions } from './without-extensions.ts';

/** A base64 descriptor. The text of a `.proto` file always contains a space or a semicolon. */
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/;

class ProtobufSchema implements ParsedSchema {
  readonly text: string;
  readonly file: ProtoFile;
  readonly types: Scope;
  readonly #referenced: Referenced;

  constructor(text: string, referenced: Referenced) {
    this.file = BASE64.test(text) ? decoded(text, knownTypes()) : parseFile(text);
    this.text = printFile(this.file);
    this.#referenced = referenced;
    this.types = new Scope([...referenced].map(([name, text]) => parseReference(name, text)).concat(this.file), knownTypes());
  }

  normalized(): string {
    return printFile(normalizedFile(this.file, this.types));
  }

  identity(): string {
    return JSON.stringify([this.text, [...this.#referenced].toSorted(([a], [b]) => (a < b ? -1 : 1))]);
  }

  formatted(format: string): string | undefined {
    if (format === 'serialized') return encodeDescriptor(this.file, this.types).toString('base64');
    return format === 'ignore_extensions' ? printFile(withoutExtensions(this.file)) : undefined;
  }
}

function decoded(text: string, types: Scope): ProtoFile {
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
    return parseFile(text);
  } catch (error) {
    throw error instanceof InvalidSchema ? new InvalidSchema(`The reference ${name} is invalid: ${error.message}`) : error;
  }
}

export const protobuf: SchemaFormat = {
  type: 'PROTOBUF',
  parse(text, referenced, { isRegistered = false } = {}) {
    const schema = new ProtobufSchema(text, referenced);
    // Throws if a type does not exist.
    if (!isRegistered) schema.normalized();
    return schema;
  },
  incompatibilities: (reader: ParsedSchema, writer: ParsedSchema, as: ComparedAs) =>
    incompatibilities(reader as ProtobufSchema, writer as ProtobufSchema, as),
};
