/** How the schemas of all formats describe a value to the masks. */
import type { Json, JsonNumber, JsonObject } from '../../basics/json-text.ts';
import { NON_FINITE_NUMBER_NAMES } from '../../registry/records/numbers.ts';
import type { ValueMasker } from './masks.ts';

/**
 * The name of a member. `field`: a part of the schema. `key`: data, as in a map. `unknown`: no
 * schema tells. `branch`: the type of a union's value, which is no part of a path.
 */
type NameKind = 'field' | 'key' | 'unknown' | 'branch';

/** What a schema says about a value. */
export interface ValueShape {
  /** For a shape that depends on the value. */
  selectShape?(json: Json): ValueShape;
  describeMember?(name: string, object: JsonObject): readonly [NameKind, ValueShape];
  getItemShape?(index: number): ValueShape;
  /** For an array whose items have different meanings. */
  readonly tupleShapes?: readonly ValueShape[];
  /** The mask of a string, if that of any text would not match the type. */
  mask?(text: string, valueMasker: ValueMasker): Json;
  /** The same for a number. */
  maskNumber?(number: JsonNumber, valueMasker: ValueMasker): string;
  /** A sink of Kafka Connect needs it unmasked: a `value` of the payload, or a part of the schema. */
  readonly neededAs?: 'value' | 'type' | 'name' | 'symbols';
  /** For a default in a schema that the record contains: the field that it stands in for. */
  readonly defaultOf?: { readonly dataPath: readonly string[]; readonly shape: ValueShape };
  /** For bytes: how the string encodes them. */
  readonly encoding?: 'latin1' | 'base64';
  /** For bytes: whether the type allows only one length. */
  readonly hasFixedLength?: boolean;
  /** The value says how to read other values, so only a mask with its own path changes it. */
  readonly isMaskedOnlyByOwnPath?: boolean;
  /**
   * The text that the decoder prints for a field that is not set. It is no data, so it cannot leak.
   */
  readonly textOfUnsetField?: string | undefined;
  /** What the value is, if paths cannot find the fields within it. */
  readonly unaddressableDescription?: string;
}

/** For a value without a schema, whose names can only be guessed. */
export const ANY_SHAPE: ValueShape = {};
export const BASE64_SHAPE: ValueShape = { encoding: 'base64' };
export const FIXED_SHAPE: ValueShape = { isMaskedOnlyByOwnPath: true };

/** For a value that its schema leaves open: all names within it are data. */
export const OPEN_SHAPE: ValueShape = {
  describeMember: () => ['key', OPEN_SHAPE],
  getItemShape: () => OPEN_SHAPE,
};

const buildFloatShape = (round: (value: number) => number): ValueShape => ({
  mask: (text, valueMasker) =>
    NON_FINITE_NUMBER_NAMES.includes(text) ? text : valueMasker.maskText(text),
  maskNumber: ({ text }, valueMasker) =>
    valueMasker.maskNumberWithin(text, (mask) => Number.isFinite(round(Number(mask)))),
});

export const FLOAT_SHAPE = buildFloatShape(Math.fround);
export const DOUBLE_SHAPE = buildFloatShape((value) => value);

export type IntegerRange = readonly [min: bigint, max: bigint];

export const DAY_MS = 86_400_000n;

/** The years 1 to 9999, which databases store. */
export const dateRangeOf = (unitsPerDay: bigint): IntegerRange => [
  -719_162n * unitsPerDay,
  2_932_897n * unitsPerDay - 1n,
];

export const buildIntegerShape = ([min, max]: IntegerRange): ValueShape => ({
  maskNumber({ text, isInteger }, valueMasker) {
    if (!isInteger) return valueMasker.maskText(text);

    // The time 24:00 is valid, but all of its masks would be later.
    const digits = BigInt(text) === max + 1n ? String(max) : text;
    return valueMasker.maskNumberWithin(
      digits,
      (mask) => BigInt(mask) >= min && BigInt(mask) <= max,
    );
  },
});

export const buildEnumShape = (symbols: readonly string[]): ValueShape => ({
  mask: (text, valueMasker) =>
    symbols.includes(text) ? valueMasker.maskEnumSymbol(text, symbols) : valueMasker.maskText(text),
});
