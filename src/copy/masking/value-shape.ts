/** How the schemas of all formats describe a value to the masks. */
import type { Json, JsonNumber, JsonObject } from '../../basics/json-text.ts';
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
  getItemShape?(): ValueShape;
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
  /** The value says how to read other values, so only a mask with its own path changes it. */
  readonly isMaskedOnlyByOwnPath?: boolean;
  /**
   * The text that the decoder prints for a field that is not set. It is no data, so it cannot leak.
   */
  readonly textOfUnsetField?: string | undefined;
  /** What the value is, if paths cannot find the fields within it. */
  readonly unaddressableDescription?: string;
}

export const ANY_SHAPE: ValueShape = {};
export const BASE64_SHAPE: ValueShape = { encoding: 'base64' };
