/**
 * Masks a key, a value or a header. It reads a hidden value only to note its texts for the check of
 * the finished record: what it writes in that place comes from the shape alone.
 */
import {
  isArray,
  isObject,
  type Json,
  type JsonObject,
  parseJson,
  printJson,
} from '../../basics/json-text.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { tryDecodeUtf8 } from '../../registry/records/utf8.ts';
import { findEnvelope, maskEnvelopeSchema } from './connect-envelope.ts';
import { Unmaskable } from './errors.ts';
import type { Place } from './places.ts';
import type { Pseudonyms } from './pseudonyms.ts';
import {
  type Scalar,
  type ShapeVariant,
  TEXT_SHAPE,
  textOf,
  UNTYPED_SHAPE,
  type ValueShape,
} from './value-shape.ts';

export type PlacedText = readonly [text: string, place: Place];

/** What the masks have met in one record. */
export class MaskingFindings {
  /** The places that a flag names. */
  readonly namedPlaces = new Set<Place>();
  /** The members and headers that are left out because no flag names them. */
  readonly leftOutPaths: string[] = [];
  readonly readableTexts: PlacedText[] = [];
  /** The originals of what a flag hides, and of all pseudonyms. */
  readonly hiddenTexts: PlacedText[] = [];
  /** The key and the value, if they are envelopes of Kafka Connect. */
  readonly envelopeParts = new Set<string>();
}

interface VariantResult {
  readonly masked: Json;
  readonly visibleCount: number;
}

/** Starts the text of bytes that are not UTF-8. No valid text has half of a surrogate pair. */
const BINARY_MARKER = '\ud800';
const FIELDS_START_PATTERN = /^\s*(?:[[{]|"\s*[[{])/;
const JSON_START_PATTERN = /^\s*["[{]/;

export const decodeAnyBytes = (bytes: Buffer): string =>
  tryDecodeUtf8(bytes) ?? BINARY_MARKER + bytes.toString('latin1');

export class PartMasker {
  /**
   * Counts the places at which the masks have acted. Comparing the result with the source would
   * tell whether a hidden value was equal to its constant.
   */
  changeCount = 0;
  #visibleCount = 0;
  /** Without these, nested choices would be tried exponentially often. */
  #resultsByVariants: Map<readonly ShapeVariant[], Map<Json, VariantResult>> | undefined;
  readonly #pseudonyms: Pseudonyms;
  readonly #findings: MaskingFindings;

  constructor(pseudonyms: Pseudonyms, findings: MaskingFindings) {
    this.#pseudonyms = pseudonyms;
    this.#findings = findings;
  }

  /** Masks the JSON of a whole key or value. Throws Unmaskable. */
  maskRoot(json: Json, shape: ValueShape, place: Place): Json {
    const envelope = shape === UNTYPED_SHAPE && place.isRoot ? findEnvelope(json) : undefined;
    if (envelope === undefined) return this.#maskRequired(json, shape, place);

    const schemaPlace = place.getChild('schema');
    const payloadPlace = place.getChild('payload');
    this.#findings.envelopeParts.add(place.path);
    this.#noteNamedPlace(place);
    if (schemaPlace.action === 'keep') this.#noteNamedPlace(schemaPlace);
    if (place.action === 'hide') this.changeCount++;

    // A field counts as found only if the payload has it, so the defaults have their own findings.
    const defaultsMasker = new PartMasker(this.#pseudonyms, new MaskingFindings());
    const schema = maskEnvelopeSchema(envelope.schema, payloadPlace, {
      keepsDocumentation: schemaPlace.action === 'keep',
      maskDefault: (...args) => defaultsMasker.#maskRequired(...args),
      onChange: () => this.changeCount++,
    });

    // Sinks take a payload of null for a tombstone.
    const payload =
      envelope.payload === null
        ? null
        : this.#maskRequired(envelope.payload, envelope.schema.shape, payloadPlace);
    return new Map(Object.entries({ schema, payload }));
  }

  /** Masks bytes without a schema. Returns them as they are if the masks have not acted. */
  maskBytes(bytes: Buffer, place: Place): Buffer {
    const text = decodeAnyBytes(bytes);
    const changeCountBefore = this.changeCount;

    // Keys such as `1e3` and `1000` differ, so only a hidden value is read as a JSON number.
    const isHiddenValue = place.isRoot && place.action === 'hide';
    const mayBeJson = place.isRoot || place.action === 'keep' || place.fieldsBelow.length > 0;
    const json =
      isHiddenValue || (mayBeJson && JSON_START_PATTERN.test(text))
        ? this.tryParseJson(text, place)
        : undefined;

    const hasFields = json !== undefined && FIELDS_START_PATTERN.test(text);
    if (place.isRoot && !hasFields) refuseIfFieldsAreNamed(place);

    const maskedText =
      json === undefined
        ? textOf(this.#maskRequired(text, TEXT_SHAPE, place) as Scalar)
        : printJson(this.maskRoot(json, UNTYPED_SHAPE, place));
    return this.changeCount === changeCountBefore ? bytes : Buffer.from(maskedText);
  }

  /** Of a repeated member, the masks see only the last. So the text has to be printed again. */
  tryParseJson(text: string, place: Place): Json | undefined {
    let hasDuplicate = false;
    try {
      const json = parseJson(text, { onDuplicate: () => (hasDuplicate = true) });
      if (hasDuplicate && (place.action !== 'keep' || place.mayDifferWithin)) this.changeCount++;
      return json;
    } catch {
      return undefined;
    }
  }

  /** Returns the name and the value of a member whose name is data, or undefined to leave it out. */
  maskEntry<Value, Masked>(
    [name, value]: readonly [Json, Value],
    {
      nameShape = TEXT_SHAPE,
      isUntyped = true,
    }: { nameShape?: ValueShape | undefined; isUntyped?: boolean },
    parent: Place,
    maskValue: (value: Value, place: Place) => Masked,
  ): readonly [Json, Masked] | undefined {
    const nameText = typeof name === 'string' ? name : printJson(name);
    const place = parent.getChild(nameText);
    if (place.isNamed) return [name, maskValue(value, place)];

    if (parent.action === 'hide') {
      // Where a schema has a map, the names are certainly data.
      const isListed = isUntyped && parent.field === undefined && (parent.isRoot || parent.isNamed);
      if (isListed) this.#findings.leftOutPaths.push(place.path);
      return undefined;
    }

    // Messages show paths, so the path must not have a name that gets a pseudonym.
    const shownPlace = parent.action === 'keep' ? place : parent.getChild('*');
    return [this.#maskRequired(name, nameShape, parent), maskValue(value, shownPlace)];
  }

  #maskRequired(json: Json, shape: ValueShape, place: Place): Json {
    const masked = this.#maskValue(json, shape, place);
    if (masked === undefined) throw createNoMaskError('constant', place);
    return masked;
  }

  /** `json` is undefined for a declared field that the record lacks, and so is such a result. */
  #maskValue(json: Json | undefined, shape: ValueShape, place: Place): Json | undefined {
    if (json === undefined && (place.action !== 'hide' || place.leadsToVisibleField)) return json;

    this.#noteNamedPlace(place);
    if (place.action !== 'hide') return this.#maskWithin(json ?? null, shape, place);

    this.changeCount++;
    if (json === undefined) return shape.getConstant();

    // The summary lists the members of a root, so that is opened even if nothing of it is visible.
    if (place.mayDifferWithin || (place.isRoot && place.field === undefined)) {
      const visibleCountBefore = this.#visibleCount;
      const masked = this.#maskWithin(json, shape, place);
      const showsSomething =
        this.#visibleCount > visibleCountBefore ||
        place.leadsToVisibleField ||
        (shape.isUntyped === true && place.fieldsBelow.length > 0);
      if (masked !== undefined && showsSomething) return masked;
    }

    if (place.field !== undefined) this.#noteHiddenTexts(json, place);
    return (shape.isUntyped === true ? shape.select?.(json) : shape)?.getConstant();
  }

  /** Returns undefined for a hidden value that has no parts. */
  #maskWithin(json: Json, declaredShape: ValueShape, place: Place): Json | undefined {
    const shape = declaredShape.select?.(json) ?? declaredShape;
    if (!isArray(json) && !isObject(json)) return this.#maskScalar(json, shape, place);

    const variants = shape.listVariants?.(json);
    if (variants !== undefined) return this.#maskByVariants(json, variants, place);
    return isArray(json)
      ? this.#maskArray(json, shape, place)
      : this.#maskObject(json, shape, place);
  }

  #maskByVariants(json: Json, variants: readonly ShapeVariant[], place: Place): Json | undefined {
    if (variants.length <= 1) {
      return this.#maskWithin(json, variants[0]?.shape ?? UNTYPED_SHAPE, place);
    }

    this.#resultsByVariants ??= new Map();
    const resultByJson = this.#resultsByVariants.getOrInsertComputed(variants, () => new Map());
    const visibleCountBefore = this.#visibleCount;
    const result: VariantResult = resultByJson.getOrInsertComputed(json, () => ({
      masked: this.#tryVariants(json, variants, place),
      visibleCount: this.#visibleCount - visibleCountBefore,
    }));

    this.#visibleCount = visibleCountBefore + result.visibleCount;
    return result.masked;
  }

  /**
   * Takes the first choice for which the masked value is valid. The choice that the source fits
   * would tell something about its hidden values.
   */
  #tryVariants(json: Json, variants: readonly ShapeVariant[], place: Place): Json {
    const { leftOutPaths } = this.#findings;
    const leftOutCount = leftOutPaths.length;
    let firstOutcome: Json | Unmaskable = null;

    for (const variant of variants) {
      leftOutPaths.length = leftOutCount;
      try {
        const masked = this.#maskWithin(json, variant.shape, place) ?? null;
        if (variant.accepts(masked)) return masked;
        firstOutcome ??= masked;
      } catch (error) {
        if (!(error instanceof Unmaskable)) throw error;
        firstOutcome ??= error;
      }
    }

    // An outer choice or the encoder refuses an invalid result.
    if (firstOutcome instanceof Unmaskable) throw firstOutcome;
    return firstOutcome;
  }

  #maskObject(object: JsonObject, shape: ValueShape, place: Place): Json {
    const masked = new Map<string, Json>();
    const fields = shape.getFields?.();

    for (const [name, field] of fields ?? []) {
      const fieldPlace = place.getChild(name);
      const value = this.#maskValue(object.get(name), field.shape, fieldPlace);
      if (value !== undefined) masked.set(name, value);
      if (value === undefined && field.isRequired && object.has(name)) {
        throw createNoMaskError('constant', fieldPlace);
      }
    }

    for (const [name, value] of object) {
      if (fields?.has(name)) continue;

      const branch = shape.getBranch?.(name);
      const entry =
        branch === undefined
          ? this.#maskJsonEntry(name, value, shape, place)
          : ([name, this.#maskRequired(value, branch, place)] as const);
      if (entry !== undefined) masked.set(textOf(entry[0] as Scalar), entry[1]);
    }
    return masked;
  }

  #maskJsonEntry(name: Json, value: Json, shape: ValueShape, parent: Place) {
    const valueShape = shape.getEntryShape?.(typeof name === 'string' ? name : '') ?? UNTYPED_SHAPE;
    const entry = this.maskEntry(
      [name, value],
      { nameShape: shape.entryNameShape, isUntyped: valueShape.isUntyped === true },
      parent,
      (json, place) => this.#maskRequired(json, valueShape, place),
    );

    if (entry === undefined && parent.field !== undefined) this.#noteHiddenTexts(value, parent);
    return entry;
  }

  #maskArray(items: readonly Json[], shape: ValueShape, place: Place): Json {
    if (shape.hasPairs === true) {
      return items.flatMap((pair) => {
        if (!isArray(pair)) throw new Unmaskable(`${place.path} is no map, against its schema`);

        const entry = this.#maskJsonEntry(pair[0] ?? null, pair[1] ?? null, shape, place);
        return entry === undefined ? [] : [entry];
      });
    }

    const masked = items.map((item, index) =>
      this.#maskRequired(item, shape.getItemShape?.(index) ?? UNTYPED_SHAPE, place),
    );
    // Items may have differed only in what is hidden.
    return shape.hasUniqueItems === true
      ? [...new Map(masked.map((item) => [printJson(item), item])).values()]
      : masked;
  }

  #maskScalar(value: Scalar | null, shape: ValueShape, place: Place): Json | undefined {
    const opensText =
      place.fieldsBelow.length > 0 || (place.action === 'keep' && place.mayDifferWithin);
    if (typeof value === 'string' && opensText) {
      const masked = this.#maskJsonInText(value, shape, place);
      if (masked !== undefined) return masked;
    }
    if (place.action === 'hide') return undefined;

    this.#visibleCount++;
    if (value === null) return null;
    if (place.action === 'keep') {
      this.#findings.readableTexts.push([decodeScalar(value, shape), place]);
      return value;
    }
    if (shape.staysInPseudonyms === true && !place.isNamedByPath) return value;

    const pseudonym =
      shape.staysInPseudonyms === true ? undefined : shape.toPseudonym?.(value, this.#pseudonyms);
    if (pseudonym === undefined) throw createNoMaskError('pseudonym', place);

    this.changeCount++;
    this.#findings.hiddenTexts.push([decodeScalar(value, shape), place]);
    return pseudonym;
  }

  /** Returns undefined unless the string, or its bytes, hold JSON with fields. */
  #maskJsonInText(value: string, shape: ValueShape, place: Place): Json | undefined {
    const text = decodeScalar(value, shape);
    if (!FIELDS_START_PATTERN.test(text)) return undefined;

    const changeCountBefore = this.changeCount;
    const json = this.tryParseJson(text, place);
    if (json === undefined) {
      if (place.action !== 'keep' || !place.hasOwnMasks) return undefined;

      throw new Unmaskable(
        `${place.path} is broken JSON, which may have the field of a mask; add ${formatShellCommand('--mask', place.path)}`,
      );
    }

    const maskedText = printJson(this.#maskRequired(json, UNTYPED_SHAPE, place));
    if (this.changeCount === changeCountBefore) return value;
    return shape.encoding ? Buffer.from(maskedText).toString(shape.encoding) : maskedText;
  }

  #noteNamedPlace(place: Place): void {
    if (place.namingFields.length > 0) this.#findings.namedPlaces.add(place);
  }

  #noteHiddenTexts(json: Json, place: Place): void {
    if (isArray(json) || isObject(json)) {
      for (const child of json.values()) this.#noteHiddenTexts(child, place);
    } else if (json !== null) {
      this.#findings.hiddenTexts.push([textOf(json), place]);
    }
  }
}

const decodeScalar = (value: Scalar, { encoding }: ValueShape): string =>
  encoding !== undefined && typeof value === 'string'
    ? decodeAnyBytes(Buffer.from(value, encoding))
    : textOf(value);

/** Data that cannot be read may contain the field of a mask. */
export function refuseIfFieldsAreNamed({ path, action, hasOwnMasks }: Place, flag?: string): void {
  if (action !== 'keep' || !hasOwnMasks) return;

  throw new Unmaskable(
    flag === undefined
      ? `the ${path} has no fields, because it is neither JSON nor data with a schema; name its format with --${path}-format`
      : `the ${path} has no fields with ${flag}`,
  );
}

const createNoMaskError = (kind: 'constant' | 'pseudonym', { path }: Place): Unmaskable =>
  new Unmaskable(
    `Blumfeld has no ${kind} that is valid for ${path}; ${formatShellCommand('--mask-all-except', path)} in place of its mask leaves it readable`,
  );
