/**
 * Copies data between threads. A structured clone alone would lose Buffers, the fields of errors
 * and properties that are not enumerable, and its objects would not be those of a runner's sandbox.
 */
import { Buffer } from 'node:buffer';
import { types } from 'node:util';

type Primitive = undefined | null | boolean | number | bigint | string;

type EncodedField<Reference> = readonly [
  name: string,
  value: Encoded<Reference>,
  isEnumerable: boolean,
];

/**
 * A value in the form in which it is sent. A `Reference` stands for an object that is not copied,
 * but stays in its thread.
 */
export type Encoded<Reference> =
  | Primitive
  | { readonly kind: 'reference'; readonly reference: Reference }
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  | { readonly kind: 'date'; readonly timeMs: number }
  | { readonly kind: 'regexp'; readonly source: string; readonly flags: string }
  | { readonly kind: 'array' | 'set' | 'map'; readonly items: readonly Encoded<Reference>[] }
  | { readonly kind: 'object' | 'dictionary'; readonly fields: readonly EncodedField<Reference>[] }
  | {
      readonly kind: 'error';
      readonly name: string;
      readonly fields: readonly EncodedField<Reference>[];
    };

/**
 * Encodes an object in a special way, such as by a reference. Returns undefined for an object whose
 * fields are to be copied.
 */
export type ObjectEncoder<Reference> = (object: object, isCircular: boolean) => Encoded<Reference>;

const errorClassByName = new Map<string, new () => Error>(
  [Error, RangeError, ReferenceError, SyntaxError, TypeError, URIError].map((errorClass) => [
    errorClass.name,
    errorClass,
  ]),
);

export const isObjectOrFunction = (value: unknown): value is object =>
  typeof value === 'function' || (typeof value === 'object' && value !== null);

/**
 * Whether the object is an instance of a class, and not a plain object. Also works for an object of
 * another realm, such as a test runner's sandbox.
 */
export function isClassInstance(object: object): boolean {
  const prototype = Reflect.getPrototypeOf(object);
  return prototype !== null && Reflect.getPrototypeOf(prototype) !== null;
}

export const toReference = <Reference>(reference: Reference): Encoded<Reference> => ({
  kind: 'reference',
  reference,
});

/**
 * Encodes a value for another thread. Arrays, bytes, dates, regular expressions, sets and maps are
 * copied. For all other objects and functions, and for circular ones, `encodeObject` decides.
 */
export function encodeValue<Reference>(
  rootValue: unknown,
  encodeObject: ObjectEncoder<Reference>,
): Encoded<Reference> {
  const ancestors = new Set<object>();

  function encode(value: unknown): Encoded<Reference> {
    if (typeof value === 'symbol') return String(value);
    if (!isObjectOrFunction(value)) return value as Primitive;
    if (ancestors.has(value)) return encodeObject(value, true);

    ancestors.add(value);
    const encodedValue = encodeBuiltIn(value) ?? encodeObject(value, false) ?? encodeFields(value);
    ancestors.delete(value);
    return encodedValue;
  }

  function encodeBuiltIn(value: object): Encoded<Reference> {
    if (Array.isArray(value)) return { kind: 'array', items: Array.from(value, encode) };
    // Copy the bytes, because cloning a view would also clone the whole ArrayBuffer behind it.
    if (types.isUint8Array(value)) return { kind: 'bytes', bytes: new Uint8Array(value) };
    if (types.isDate(value)) return { kind: 'date', timeMs: value.getTime() };
    if (types.isRegExp(value)) return { kind: 'regexp', source: value.source, flags: value.flags };
    if (types.isSet(value)) {
      return { kind: 'set', items: Array.from(value, encode) };
    }
    if (types.isMap(value)) {
      return { kind: 'map', items: Array.from(value, encode) };
    }
    return undefined;
  }

  function encodeFields(value: object): Encoded<Reference> {
    const fields = Object.getOwnPropertyNames(value).map(
      (name): EncodedField<Reference> => [
        name,
        encode(Reflect.get(value, name)),
        Object.prototype.propertyIsEnumerable.call(value, name),
      ],
    );

    if (isErrorObject(value)) {
      // `message` is added explicitly, because it is no own property of a DOMException.
      return {
        kind: 'error',
        name: value.name,
        fields: [['message', value.message, false], ...fields],
      };
    }
    return { kind: Reflect.getPrototypeOf(value) === null ? 'dictionary' : 'object', fields };
  }

  return encode(rootValue);
}

/**
 * Whether the value is a real Error or DOMException. Unlike `isError`, this is false for plain data
 * that merely has the fields of an error, such as a decoded Kafka record.
 */
export const isErrorObject = (value: unknown): value is Error =>
  ['[object Error]', '[object DOMException]'].includes(Object.prototype.toString.call(value));

export function decodeValue<Reference>(
  rootValue: Encoded<Reference>,
  resolveReference: (reference: Reference) => unknown,
): unknown {
  function decode(value: Encoded<Reference>): unknown {
    if (typeof value !== 'object' || value === null) return value;

    switch (value.kind) {
      case 'reference':
        return resolveReference(value.reference);
      case 'bytes':
        return Buffer.from(value.bytes.buffer, value.bytes.byteOffset, value.bytes.length);
      case 'date':
        return new Date(value.timeMs);
      case 'regexp':
        return new RegExp(value.source, value.flags);
      case 'array':
        return Array.from(value.items, decode);
      case 'set':
        return new Set(value.items.map(decode));
      case 'map':
        return new Map(value.items.map(decode) as [unknown, unknown][]);
      case 'object':
        return defineFields({}, value.fields);
      case 'dictionary':
        return defineFields(Object.create(null) as object, value.fields);
      case 'error':
        return defineFields(createNamedError(value.name), value.fields);
    }
  }

  function defineFields(object: object, fields: readonly EncodedField<Reference>[]): object {
    for (const [name, value, enumerable] of fields) {
      Object.defineProperty(object, name, {
        value: decode(value),
        enumerable,
        writable: true,
        configurable: true,
      });
    }
    return object;
  }

  return decode(rootValue);
}

/**
 * Creates an error of a class with this name, and defines that class if necessary. The package
 * exports no error classes, so users cannot tell it from the original class.
 */
function createNamedError(name: string): Error {
  let errorClass = errorClassByName.get(name);
  if (errorClass === undefined) {
    const nameDescriptor = { value: name, writable: true };
    errorClass = Object.defineProperty(class extends Error {}, 'name', nameDescriptor);
    Object.defineProperty(errorClass.prototype, 'name', nameDescriptor);
    errorClassByName.set(name, errorClass);
  }
  return new errorClass();
}
