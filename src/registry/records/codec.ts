/**
 * Converts the data of records to and from JSON, in the form that Confluent's console tools use:
 * Avro's JSON encoding, but with decimals as numbers, and Protobuf's JSON format. `encode` returns
 * the same data for the text that `decode` returned.
 */
import type { SchemaType } from '../formats/format.ts';

/** A schema with everything that is needed to use it. */
export interface SchemaWithReferences {
  readonly schemaType: SchemaType;
  readonly schema: string;
  /**
   * All direct and indirect references, without duplicates. Each comes after the schemas that it
   * refers to.
   */
  readonly references: readonly { readonly name: string; readonly schema: string }[];
}

export interface EncodeOptions {
  /**
   * Uses Avro's JSON encoding as it is specified, in which all bytes have one character for each.
   * Values then keep their bytes, even those that their logical type forbids.
   */
  readonly ignoresLogicalTypes?: boolean;
}

export interface DecodeOptions extends EncodeOptions {
  /**
   * Decodes into a form for people: dates, times and decimals as text, and values of unions without
   * the names of their types. `encode` reads this form, too, but may choose another type of a union.
   */
  readonly isReadable?: boolean;
  /**
   * With `isReadable`, prints Avro's big-decimal, duration and fixed uuid in hex, which is their
   * form in the `decoded` of a test's messages.
   */
  readonly keepsLogicalBytes?: boolean;
  /** With `isReadable`, names the types of unions all the same. */
  readonly hasUnionNames?: boolean;
  /** With `isReadable`, leaves dates and times as the numbers that are stored. */
  readonly hasNumericTimes?: boolean;
}

/** Pairs of a field's name in a Protobuf schema and its name in JSON, where the two differ. */
export type FieldAndJsonNamePairs = readonly (readonly [string, string])[];

/**
 * An example leaves out parts after this number of fields, because types that contain each other
 * could have millions.
 */
export const MAX_EXAMPLE_FIELDS = 1000;

/**
 * Converts the data of a record. With a schema of a registry, the data is what follows the schema's
 * id. For Protobuf, it begins with the message indexes.
 */
export interface RecordCodec {
  /** Returns JSON in one line. Throws an Error if the data does not match the schema. */
  decode(data: Uint8Array, options?: DecodeOptions): string;
  /**
   * Encodes JSON as record data. Throws an Error that names the path of the wrong field, and what
   * is expected there. `messageName` is the full name of a Protobuf message; the default is the
   * first one of the schema. The result may share its `buffer` with other records.
   */
  encode(json: string, messageName?: string, options?: EncodeOptions): Uint8Array<ArrayBuffer>;
  /**
   * JSON with a value for each field, which people replace by their own. `encode` accepts most
   * examples.
   */
  buildExample(messageName?: string): string;
  /**
   * Lists the fields whose name in JSON differs from that in the schema. Only Protobuf codecs have
   * this method.
   */
  listJsonNames?(): FieldAndJsonNamePairs;
  /**
   * The message types of a Protobuf schema. `readName` returns the one that a record's message
   * indexes select. Other codecs lack this member.
   */
  readonly messages?: {
    /** The full names in the order of the schema. */
    readonly names: readonly string[];
    readName(data: Uint8Array): string;
  };
}
