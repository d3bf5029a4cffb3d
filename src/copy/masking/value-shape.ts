/** What the masks know of a value, in the same form for the schemas of all formats. */
import { isArray, isObject, type Json, JsonNumber } from '../../basics/json-text.ts';
import { once } from '../../basics/once.ts';
import { toUnscaledInteger } from '../../registry/formats/json/decimal.ts';
import { fitsInDouble } from '../../registry/records/numbers.ts';
import { type IntegerRange, type Pseudonyms, SHARED_RANGE } from './pseudonyms.ts';

export interface DeclaredField {
  readonly shape: ValueShape;
  /** A hidden field without a constant is left out, unless it is required. */
  readonly isRequired: boolean;
}

/** One of the choices that a JSON schema has for a value. */
export interface ShapeVariant {
  readonly shape: ValueShape;
  accepts(json: Json): boolean;
}

export interface ValueShape {
  /**
   * What a hidden value becomes. It takes no value, so that none can influence it. Undefined if the
   * value is left out, or if no valid constant is found.
   */
  getConstant(): Json | undefined;
  /** For a single value. Undefined if the type has no pseudonym for it. */
  toPseudonym?(value: Scalar, pseudonyms: Pseudonyms): Json | undefined;
  /** Set for what says how to read other values, and for the only value of a type. */
  readonly staysInPseudonyms?: boolean;
  /** Set for bytes of any length: how a string encodes them. */
  readonly encoding?: BytesEncoding;

  /** The shape by which a value is read that is not hidden as a whole. */
  select?(json: Json): ValueShape;
  /** Set if no schema describes the value. Its constant then is that of the selected shape. */
  readonly isUntyped?: boolean;
  listVariants?(json: Json): readonly ShapeVariant[];
  /** For an object whose only member names a type, as in a union of Avro. Paths skip that name. */
  getBranch?(name: string): ValueShape | undefined;

  getFields?(): ReadonlyMap<string, DeclaredField>;
  /** For the members that are no fields, as in a map. Their names are data. */
  getEntryShape?(name: string): ValueShape;
  readonly entryNameShape?: ValueShape;
  /** Set for a map that is written as a list of names with their values. */
  readonly hasPairs?: boolean;
  getItemShape?(index: number): ValueShape;
  readonly hasUniqueItems?: boolean;
}

export type Scalar = string | boolean | JsonNumber;
export type BytesEncoding = 'latin1' | 'base64';

export const ZERO = new JsonNumber('0');
export const EMPTY_OBJECT: Json = new Map();
export const DAY_MS = 86_400_000n;

export const textOf = (value: Scalar): string =>
  value instanceof JsonNumber ? value.text : String(value);

export const buildConstantShape = (constant: Json | undefined): ValueShape => ({
  getConstant: () => constant,
});

export const buildStructureShape = (constant: Json): ValueShape => ({
  getConstant: () => constant,
  staysInPseudonyms: true,
});

export const buildTextShape = (
  constant: string,
  fromDigits = (digits: string): string => digits,
): ValueShape => ({
  getConstant: () => constant,
  toPseudonym: (value, pseudonyms) => fromDigits(pseudonyms.toDigits(textOf(value))),
});

export const TEXT_SHAPE = buildTextShape('');

/** The digits of a pseudonym count microseconds. */
export const DATE_TIME_SHAPE = buildTextShape('1970-01-01T00:00:00Z', (digits) =>
  new Date(Number(digits.slice(0, -3))).toISOString().replace('Z', `${digits.slice(-3)}Z`),
);

export const UUID_SHAPE: ValueShape = {
  getConstant: () => '00000000-0000-0000-0000-000000000000',
  toPseudonym: (value, pseudonyms) =>
    pseudonyms
      .toHex(textOf(value).toLowerCase(), 15)
      .replace(/^(.{8})(.{4})(.{3})(.{3})/, '$1-$2-4$3-8$4-'),
};

export const NUMBER_SHAPE: ValueShape = {
  getConstant: () => ZERO,
  toPseudonym(value, pseudonyms) {
    // `1.50` and `1.5` are one number.
    const hasSpellings = value instanceof JsonNumber && !value.isInteger && fitsInDouble(value);
    const text = hasSpellings ? String(Number(value.text)) : textOf(value);
    return new JsonNumber(pseudonyms.toDigits(text));
  },
};

/** The bits of the finite floats that are not negative. */
const FLOAT_BITS_LIMIT = 0x7f80_0000n;

export const FLOAT_SHAPE: ValueShape = {
  getConstant: () => ZERO,
  toPseudonym(value, pseudonyms) {
    const number = Number(textOf(value));
    const view = new DataView(new ArrayBuffer(4));
    view.setFloat32(0, Math.abs(number));

    const bits = BigInt(Math.sign(number || 1) * view.getUint32(0));
    const newBits = pseudonyms.permute(bits, [1n - FLOAT_BITS_LIMIT, FLOAT_BITS_LIMIT - 1n]);
    if (newBits === undefined) return undefined;

    view.setUint32(0, Math.abs(Number(newBits)));
    return new JsonNumber(String(Math.sign(Number(newBits)) * view.getFloat32(0)));
  },
};

export const signedRangeOf = (bits: number): IntegerRange => [
  -(2n ** BigInt(bits - 1)),
  2n ** BigInt(bits - 1) - 1n,
];

/** The years 1 to 9999, which Python and databases can read, in units since 1970. */
export const dateRangeOf = (unitsPerDay: bigint): IntegerRange => [
  -719_162n * unitsPerDay,
  2_932_897n * unitsPerDay - 1n,
];

function toIntegerPseudonym(
  value: bigint | undefined,
  range: IntegerRange,
  pseudonyms: Pseudonyms,
): bigint | undefined {
  if (value === undefined) return undefined;

  const isWide = range[0] <= SHARED_RANGE[0] && range[1] >= SHARED_RANGE[1];
  return isWide ? BigInt(pseudonyms.toDigits(String(value))) : pseudonyms.permute(value, range);
}

/** Also reads a number in a string, as Protobuf's JSON has them. */
const parseUnscaled = (value: Scalar, scale: number): bigint | undefined =>
  /^-?\d/.test(textOf(value)) && !Number.isNaN(Number(textOf(value)))
    ? toUnscaledInteger(new JsonNumber(textOf(value)), scale)
    : undefined;

export const buildIntegerShape = (range: IntegerRange, constant = ZERO): ValueShape => ({
  getConstant: () => constant,
  toPseudonym(value, pseudonyms) {
    const pseudonym = toIntegerPseudonym(parseUnscaled(value, 0), range, pseudonyms);
    return pseudonym === undefined ? undefined : new JsonNumber(String(pseudonym));
  },
});

export const DATE_SHAPE: ValueShape = {
  getConstant: () => '1970-01-01',
  toPseudonym(value, pseudonyms) {
    const day = Date.parse(textOf(value)) / Number(DAY_MS);
    if (!Number.isInteger(day)) return undefined;

    const newDay = pseudonyms.permute(BigInt(day), dateRangeOf(1n));
    if (newDay === undefined) return undefined;
    return new Date(Number(newDay * DAY_MS)).toISOString().slice(0, 'YYYY-MM-DD'.length);
  },
};

const isSameSymbol = (symbol: Json, value: Scalar): boolean =>
  symbol instanceof JsonNumber && value instanceof JsonNumber
    ? Number(symbol.text) === Number(value.text)
    : symbol === value;

export const buildEnumShape = (symbols: readonly Json[]): ValueShape => ({
  getConstant: () => symbols[0],
  staysInPseudonyms: symbols.length === 1,
  toPseudonym(value, pseudonyms) {
    const index = symbols.findIndex((symbol) => isSameSymbol(symbol, value));
    const newIndex = pseudonyms.permute(BigInt(index), [0n, BigInt(symbols.length - 1)]);
    return newIndex === undefined ? undefined : symbols[Number(newIndex)];
  },
});

export const BOOLEAN_SHAPE = buildEnumShape([false, true]);

const readSigned = (bytes: Buffer): bigint =>
  BigInt.asIntN(bytes.length * 8, BigInt(`0x0${bytes.toString('hex')}`));

function writeSigned(value: bigint, byteCount: number): Buffer {
  const hex = BigInt.asUintN(byteCount * 8, value).toString(16);
  return Buffer.from(hex.padStart(byteCount * 2, '0'), 'hex');
}

/** The constant has a byte, because Java reads no number from empty bytes. */
export const buildBytesShape = (encoding: BytesEncoding): ValueShape => ({
  encoding,
  getConstant: () => Buffer.alloc(1).toString(encoding),
  toPseudonym(value, pseudonyms) {
    const text = Buffer.from(textOf(value), encoding).toString('latin1');
    return Buffer.from(pseudonyms.toHex(text, 16), 'hex').toString(encoding);
  },
});

export const buildFixedShape = (size: number): ValueShape => ({
  getConstant: () => '\0'.repeat(size),
  toPseudonym(value, pseudonyms) {
    if (size === 0) return value;

    const number = readSigned(Buffer.from(textOf(value), 'latin1'));
    const pseudonym = pseudonyms.permute(number, signedRangeOf(size * 8));
    return pseudonym === undefined ? undefined : writeSigned(pseudonym, size).toString('latin1');
  },
});

/** Reads a number or its bytes. Avro's writer takes a number, and Connect's converter base64. */
export function buildDecimalShape(
  precision: number,
  scale: number,
  encoding: BytesEncoding,
): ValueShape {
  const max = 10n ** BigInt(precision) - 1n;
  const toJson = (unscaled: bigint): Json =>
    encoding === 'latin1'
      ? new JsonNumber(`${unscaled}e${-scale}`)
      : writeSigned(unscaled, Math.floor(unscaled.toString(2).length / 8) + 1).toString(encoding);

  return {
    getConstant: () => toJson(0n),
    toPseudonym(value, pseudonyms) {
      const unscaled =
        typeof value === 'string'
          ? readSigned(Buffer.from(value, encoding))
          : parseUnscaled(value, scale);
      const pseudonym = toIntegerPseudonym(unscaled, [-max, max], pseudonyms);
      return pseudonym === undefined ? undefined : toJson(pseudonym);
    },
  };
}

/** The shape of values without a schema. `selectSpecial` knows the types that JSON lacks. */
export function buildUntypedShape(
  selectSpecial?: (json: Json, untypedShape: ValueShape) => ValueShape | undefined,
): ValueShape {
  const nullShape = buildConstantShape(null);
  const arrayShape: ValueShape = { getConstant: () => [], getItemShape: () => shape };
  const objectShape: ValueShape = { getConstant: () => EMPTY_OBJECT, getEntryShape: () => shape };

  const shape: ValueShape = {
    isUntyped: true,
    getConstant: () => null,
    select(json) {
      if (typeof json === 'string') return TEXT_SHAPE;
      if (json instanceof JsonNumber) return NUMBER_SHAPE;
      if (typeof json === 'boolean') return BOOLEAN_SHAPE;
      if (isArray(json)) return arrayShape;
      return isObject(json) ? (selectSpecial?.(json, shape) ?? objectShape) : nullShape;
    },
  };
  return shape;
}

export const UNTYPED_SHAPE = buildUntypedShape();

/** For a record, a message or a struct. Its fields are listed on first use, since it may be one. */
export function buildRecordShape(
  listFields: () => Iterable<readonly [string, DeclaredField]>,
): ValueShape {
  const getFields = once(() => new Map(listFields()));
  const getConstant = once(() => {
    const constants = [...getFields()].flatMap(([name, { shape }]) => {
      const constant = shape.getConstant();
      return constant === undefined ? [] : [[name, constant] as const];
    });
    return new Map(constants);
  });
  return { getFields, getConstant };
}

export const toRequiredField = (shape: ValueShape): DeclaredField => ({ shape, isRequired: true });
