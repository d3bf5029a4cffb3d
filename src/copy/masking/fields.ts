/**
 * Finds the fields to mask in keys, values and headers, by the names that the user wrote:
 * `value.customer.email`.
 */
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
  parseJson,
  printJson,
} from '../../basics/json-text.ts';
import {
  type RecordPart,
  getSchemaIdHeaderName,
  parseSchemaIdHeader,
} from '../../registry/records/schema-id.ts';
import { tryDecodeUtf8 } from '../../registry/records/utf8.ts';
import { parseEnvelopeSchema, resemblesConnectEnvelope } from './connect-schema.ts';
import { buildEnvelopeShape } from './connect-shapes.ts';
import type { ValueMasker } from './masks.ts';
import { ANY_SHAPE, OPEN_SHAPE, type ValueShape } from './value-shape.ts';

const MASKABLE_PARTS = ['key', 'value', 'header'] as const;
type MaskablePart = (typeof MASKABLE_PARTS)[number];

/** A `--mask` or a `--mask-all-except` of the user. */
export interface MaskedField {
  readonly pathText: string;
  readonly part: MaskablePart;
  readonly pathSegments: readonly string[];
  /**
   * True for `--mask-all-except`: this field stays readable, and all fields without such a flag are
   * masked.
   */
  readonly staysReadable: boolean;
}

/** Parses a path such as `value.customer.email`. Throws an Error if it names no field. */
export function parseMaskedField(flag: 'mask' | 'mask-all-except', text: string): MaskedField {
  const [partName, ...pathSegments] = text.split('.');
  const part = MASKABLE_PARTS.find((candidate) => candidate === partName);
  if (
    part === undefined ||
    pathSegments.includes('') ||
    (part === 'header' && pathSegments.length === 0)
  ) {
    throw new Error(
      `--${flag} ${text} names no field; write value.FIELD, key.FIELD, header.NAME, or value or key for all of it`,
    );
  }

  return { pathText: text, part, pathSegments, staysReadable: flag === 'mask-all-except' };
}

/**
 * Advice for a field that was not found: if the part is a Kafka Connect envelope, the path has to
 * begin with `payload`. Empty if it does, if it begins with `schema`, or for other parts.
 */
export function adviseEnvelopePath(
  { part, pathSegments }: MaskedField,
  envelopeParts: ReadonlySet<string>,
): string {
  if (!envelopeParts.has(part) || /^(?:payload|schema)$/i.test(pathSegments[0] ?? 'payload')) {
    return '';
  }
  return `; for Kafka Connect's JSON, write ${part}.payload.${pathSegments.join('.')}`;
}

/** Whether anything within the part has to be masked. */
export function hasMasks(fields: readonly MaskedField[], part: MaskablePart): boolean {
  const partFields = fields.filter((field) => field.part === part);
  if (partFields.some(({ staysReadable }) => !staysReadable)) return true;

  const masksByDefault = fields.some(({ staysReadable }) => staysReadable);
  return masksByDefault && !partFields.some(({ pathSegments }) => pathSegments.length === 0);
}

/**
 * A value that cannot be masked, because its fields cannot be read, or because the mask does not
 * match the schema.
 */
export class Unmaskable extends Error {}

/** Texts in lower case, by their path. */
class TextsByPath extends Map<string, Set<string>> {
  add(path: string, text: string): void {
    if (text === '') return;

    const texts = this.get(path) ?? new Set<string>();
    texts.add(text.toLowerCase());
    this.set(path, texts);
  }
}

/** What the masks have done to one record. */
export class MaskingFindings {
  readonly matchedFields = new Set<MaskedField>();
  /** The values before they were masked. */
  readonly maskedTexts = new TextsByPath();
  readonly readableTexts = new TextsByPath();
  /**
   * The names of JSON members and headers that stay readable although they could be data, by their
   * location.
   */
  readonly readableFieldNames = new TextsByPath();
  /**
   * The paths of masked fields in which the names of JSON members stay readable. The report warns
   * of them, because such names may be data, as the keys of a map are.
   */
  readonly pathsWithReadableNames = new Set<string>();
  /**
   * The parts (`key`, `value`) that are envelopes of Kafka Connect: JSON with `schema` and
   * `payload`.
   */
  readonly envelopeParts = new Set<string>();
  /** The names that stay readable in the schemas of these envelopes, in lower case. */
  readonly readableSchemaNames = new Set<string>();
  /** What the user has to know about these envelopes, above all what stays readable. */
  readonly envelopeNotes = new Set<string>();
  isKeyMasked = false;
}

/**
 * A flag's field, with the segments of its path that are still to be matched below the current
 * value.
 */
interface FieldSearch {
  readonly field: MaskedField;
  readonly pathSegments: readonly string[];
}

interface ValueLocation {
  readonly part: MaskablePart;
  readonly path: string;
  readonly searches: readonly FieldSearch[];
  /** The `--mask` that names this value or one that contains it. */
  readonly coveringMask: MaskedField | undefined;
  /**
   * Whether the value stays readable in the absence of a `coveringMask`. False if
   * `--mask-all-except` is used and does not keep it.
   */
  readonly staysReadable: boolean;
}

const isMasked = ({ coveringMask, staysReadable }: ValueLocation): boolean =>
  coveringMask !== undefined || !staysReadable;

/**
 * Without a schema, a member's name that matches counts as a field. Other names, such as addresses,
 * ids, numbers and names with spaces, count as data.
 */
const FIELD_NAME_PATTERN = /^[$@]?[A-Za-z_]+(?:[-_][A-Za-z]+)*\d?$/;
const JSON_START_PATTERN = /^\s*(?:\{\s*"|\[\s*[[{"]|"\s*[[{])/;

/** Masks the parts of one record. */
export class RecordMasker {
  readonly maskingFindings = new MaskingFindings();
  readonly #fields: readonly MaskedField[];
  readonly #valueMasker: ValueMasker;
  #maskedCount = 0;

  constructor(fields: readonly MaskedField[], valueMasker: ValueMasker) {
    this.#fields = fields;
    this.#valueMasker = valueMasker;
  }

  hasMasksForPart(part: MaskablePart): boolean {
    return hasMasks(this.#fields, part);
  }

  maskHeader(name: string, value: Buffer | null): Buffer | null {
    if (this.#fields.length === 0) return value;
    // Never mask a header that holds a schema id, or nobody could decode the record.
    if (value !== null && isSchemaIdHeader(name, value)) return value;

    this.maskingFindings.readableFieldNames.add('the names of headers', name);
    const location = this.#descendToMember(this.#createRootLocation('header'), name, name);
    return value === null ? null : this.#maskBytes(value, location);
  }

  /** Masks data without a schema. Throws Unmaskable. */
  maskSchemalessPart(part: RecordPart, bytes: Buffer): Buffer {
    if (this.#fields.length === 0) return bytes;

    const location = this.#createRootLocation(part);
    if (this.hasFieldMaskButNoFields(part, () => tryDecodeUtf8(bytes))) {
      throw new Unmaskable(
        `the ${part} has no fields, because it is neither JSON nor data with a schema; name its format with --${part}-format`,
      );
    }

    return this.#trackKeyMasking(part, () => this.#maskBytes(bytes, location));
  }

  /**
   * Whether a `--mask` names a field within the part, although its text is not JSON with fields.
   */
  hasFieldMaskButNoFields(part: RecordPart, getText: () => string | undefined): boolean {
    return (
      !isMasked(this.#createRootLocation(part)) &&
      this.hasMasksForPart(part) &&
      !hasFields(tryParseJson(getText()))
    );
  }

  /** Masks the JSON of data with a schema or a format. Throws Unmaskable. */
  maskJsonPart(part: RecordPart, json: string, shape: ValueShape): string {
    const maskedJson = this.#trackKeyMasking(part, () =>
      this.#maskJson(parseJson(json), this.#createRootLocation(part), shape),
    );
    return printJson(maskedJson);
  }

  #trackKeyMasking<T>(part: RecordPart, applyMask: () => T): T {
    const maskedCountBefore = this.#maskedCount;
    const maskedValue = applyMask();
    if (part === 'key') this.maskingFindings.isKeyMasked = this.#maskedCount > maskedCountBefore;
    return maskedValue;
  }

  #createRootLocation(part: MaskablePart): ValueLocation {
    const searches = this.#fields
      .filter((field) => field.part === part)
      .map((field) => ({ field, pathSegments: field.pathSegments }));

    return this.#applyMatchedFields({
      part,
      path: part,
      searches,
      coveringMask: undefined,
      staysReadable: !this.#fields.some(({ staysReadable }) => staysReadable),
    });
  }

  /**
   * Returns the location of a member. Its name may contain dots, and so match several segments of a
   * path. `displayName`: the name for messages.
   */
  #descendToMember(location: ValueLocation, name: string, displayName: string): ValueLocation {
    const searches = location.searches.flatMap(({ field, pathSegments }) =>
      pathSegments.flatMap((_name, i) =>
        isSameFieldName(pathSegments.slice(0, i + 1).join('.'), name)
          ? [{ field, pathSegments: pathSegments.slice(i + 1) }]
          : [],
      ),
    );

    return this.#applyMatchedFields({
      ...location,
      path: `${location.path}.${displayName}`,
      searches,
    });
  }

  #applyMatchedFields(location: ValueLocation): ValueLocation {
    const matchedFields = location.searches
      .filter(({ pathSegments }) => pathSegments.length === 0)
      .map(({ field }) => field);
    if (matchedFields.length === 0) return location;

    for (const field of matchedFields) this.maskingFindings.matchedFields.add(field);
    return {
      part: location.part,
      path: location.path,
      searches: location.searches.filter(({ pathSegments }) => pathSegments.length > 0),
      coveringMask:
        location.coveringMask ?? matchedFields.find(({ staysReadable }) => !staysReadable),
      staysReadable:
        location.staysReadable || matchedFields.some(({ staysReadable }) => staysReadable),
    };
  }

  /**
   * Records the texts as masked or readable for the report, and returns whether the value has to be
   * masked.
   */
  #traceAndShouldMask(location: ValueLocation, ...texts: string[]): boolean {
    const { maskedTexts, readableTexts } = this.maskingFindings;
    if (!isMasked(location)) {
      for (const text of texts) readableTexts.add(location.path, text);
      return false;
    }

    this.#maskedCount++;
    for (const text of texts) {
      maskedTexts.add(location.coveringMask?.pathText ?? location.path, text);
    }
    return true;
  }

  #maskBytes(bytes: Buffer, location: ValueLocation): Buffer {
    const text = tryDecodeUtf8(bytes);
    // Treat text with control characters as binary, because a binary number can be valid UTF-8 by
    // chance.
    const isBinary =
      text === undefined || (/(?![\t\n\r])\p{Cc}/u.test(text) && !hasFields(tryParseJson(text)));
    if (isBinary) {
      return this.#traceAndShouldMask(location, ...listPossibleDecodings(bytes))
        ? this.#valueMasker.maskBytes(bytes)
        : bytes;
    }

    const json = tryParseJson(text);
    const maskedCountBefore = this.#maskedCount;
    const isJson = typeof json === 'string' || hasFields(json);
    const maskedValue = isJson
      ? printJson(this.#maskJson(json ?? null, location, ANY_SHAPE))
      : this.#maskText(text, location);

    // Keep the original bytes unless masking has changed something. Printing JSON again would
    // remove its spaces, and a key with other bytes is another key.
    const isRewritten =
      this.#maskedCount > maskedCountBefore ||
      (isJson && location.searches.length > 0 && maskedValue !== printJson(json ?? null)) ||
      (isJson && hasUnreadMember(text, location));
    return isRewritten ? Buffer.from(maskedValue) : bytes;
  }

  #maskJson(json: Json, location: ValueLocation, shape: ValueShape): Json {
    if (json === null) return json;
    if (shape.selectShape !== undefined) {
      return this.#maskJson(json, location, shape.selectShape(json));
    }
    if (shape.defaultOf !== undefined) return this.#maskDefault(json, location, shape.defaultOf);
    if (shape.neededAs !== undefined && this.#traceAndShouldKeep(json, location, shape)) {
      return json;
    }
    if (
      shape.isMaskedOnlyByOwnPath === true &&
      !isSameFieldName(location.coveringMask?.pathText ?? '', location.path)
    ) {
      return json;
    }

    const mayHideMaskedField =
      shape.unaddressableDescription !== undefined &&
      !isMasked(location) &&
      location.searches.some(({ field }) => !field.staysReadable);
    if (mayHideMaskedField) {
      throw new Unmaskable(`${location.path} is ${shape.unaddressableDescription}`);
    }

    if (isArray(json)) {
      const { tupleShapes } = shape;
      const childLocation =
        tupleShapes === undefined ? location : { ...location, path: `${location.path}.*` };
      return json.map((item, index) =>
        this.#maskJson(
          item,
          childLocation,
          tupleShapes?.[index] ?? shape.getItemShape?.(index) ?? getUndescribedShape(shape),
        ),
      );
    }
    if (isObject(json)) {
      const mayBeEnvelope = shape === ANY_SHAPE && location.path === location.part;
      const objectShape = mayBeEnvelope ? this.#detectEnvelopeShape(json, location.part) : shape;
      return this.#maskObject(json, location, objectShape);
    }

    const traceAndShouldMask = (text: string): boolean =>
      this.#traceAndShouldMask(location, text === shape.textOfUnsetField ? '' : text);
    if (json instanceof JsonNumber) {
      return traceAndShouldMask(json.text)
        ? new JsonNumber(
            shape.maskNumber?.(json, this.#valueMasker) ?? this.#valueMasker.maskText(json.text),
          )
        : json;
    }
    // A masked boolean is always false. With only two values, a one-to-one mask would reveal the
    // original.
    if (typeof json === 'boolean') return this.#traceAndShouldMask(location) ? false : json;

    const { encoding } = shape;
    if (encoding !== undefined) {
      const bytes = Buffer.from(json, encoding);
      if (!isMasked(location) || location.searches.length > 0) {
        const maskedBytes = this.#maskBytes(bytes, location);
        // The mask of a text can have another length than the text. If the type has a fixed length,
        // mask the raw bytes instead.
        const fits = shape.hasFixedLength !== true || maskedBytes.length === bytes.length;
        return (fits ? maskedBytes : this.#valueMasker.maskBytes(bytes)).toString(encoding);
      }

      this.#traceAndShouldMask(location, ...listPossibleDecodings(bytes));
      return this.#valueMasker.maskBytes(bytes).toString(encoding);
    }

    if (shape.mask === undefined || JSON_START_PATTERN.test(json)) {
      return this.#maskText(json, location);
    }
    return traceAndShouldMask(json) ? shape.mask(json, this.#valueMasker) : json;
  }

  /** Masks a string. If it contains JSON, the fields within that JSON are masked. */
  #maskText(text: string, location: ValueLocation): string {
    const nestedJson = tryParseJson(text);
    if (nestedJson === undefined) {
      // Text that begins like JSON but does not parse may be cut off, and may contain the field of
      // a `--mask`. Mask all of it.
      let { coveringMask } = location;
      if (coveringMask === undefined && JSON_START_PATTERN.test(text)) {
        coveringMask = location.searches.find(({ field }) => !field.staysReadable)?.field;
      }
      return this.#traceAndShouldMask({ ...location, coveringMask }, text)
        ? this.#valueMasker.maskText(text)
        : text;
    }

    const maskedCountBefore = this.#maskedCount;
    const maskedValue = this.#maskJson(nestedJson, location, ANY_SHAPE);
    if (hasUnreadMember(text, location)) this.#maskedCount++;
    return this.#maskedCount > maskedCountBefore ? printJson(maskedValue) : text;
  }

  /**
   * For a key or value without a registry schema: returns the shape of a Kafka Connect envelope if
   * the object is one, and otherwise `ANY_SHAPE`.
   */
  #detectEnvelopeShape(object: JsonObject, part: MaskablePart): ValueShape {
    if (!resemblesConnectEnvelope(object)) return ANY_SHAPE;

    const schema = parseEnvelopeSchema(object);
    if (schema !== undefined) {
      this.maskingFindings.envelopeParts.add(part);
      return buildEnvelopeShape(schema);
    }

    if (this.hasMasksForPart(part)) {
      this.maskingFindings.envelopeNotes.add(
        `the ${part} has a schema and a payload, but not as Kafka Connect writes them, so both are masked as plain JSON`,
      );
    }
    return ANY_SHAPE;
  }

  /**
   * For a value that a Kafka Connect sink needs: returns whether it stays readable, and adds a note
   * for the report. It is masked only if a `--mask` names it.
   */
  #traceAndShouldKeep(json: Json, location: ValueLocation, { neededAs }: ValueShape): boolean {
    const { part, path } = location;
    const isNamedByMask = this.#fields.some(({ pathText, pathSegments, staysReadable }) => {
      if (staysReadable || pathSegments.length === 0) return false;
      if (neededAs === 'value') return isSameFieldName(pathText, path);
      return normalizeFieldName(`${path}.`).startsWith(normalizeFieldName(`${pathText}.`));
    });
    if (isNamedByMask) return false;

    const { readableSchemaNames, envelopeNotes } = this.maskingFindings;
    if (neededAs === 'name' && typeof json === 'string') {
      readableSchemaNames.add(json.toLowerCase());
    }
    if (!isMasked(location)) return true;

    const schemaContent = neededAs === 'symbols' ? 'symbols of enums' : 'types and names';
    envelopeNotes.add(
      neededAs === 'value'
        ? `${path} stays readable, because Kafka Connect needs it`
        : `the ${schemaContent} in ${part}.schema stay readable, because Kafka Connect needs them`,
    );
    return true;
  }

  /**
   * Masks a default value in an envelope's schema. Two sets of flags apply: those that name the
   * default itself, and those that name its field in the payload.
   */
  #maskDefault(
    json: Json,
    location: ValueLocation,
    { dataPath, shape }: NonNullable<ValueShape['defaultOf']>,
  ): Json {
    const { matchedFields, envelopeNotes } = this.maskingFindings;
    const unmatchedDataFields = this.#fields.filter(
      (field) =>
        !matchedFields.has(field) && !location.searches.some((search) => search.field === field),
    );
    const dataLocation = dataPath.reduce(
      (parent, name) => this.#descendToMember(parent, name, name),
      this.#createRootLocation(location.part),
    );

    const defaultLocation = {
      ...location,
      searches: [...location.searches, ...dataLocation.searches],
      coveringMask: location.coveringMask ?? dataLocation.coveringMask,
      staysReadable: location.staysReadable || dataLocation.staysReadable,
    };
    if (isMasked(dataLocation) && !isMasked(defaultLocation)) {
      envelopeNotes.add(
        `the defaults of masked fields stay readable, because --mask-all-except keeps them in ${location.part}.schema; a sink reads the copy without this exception`,
      );
    }
    const maskedDefault = this.#maskJson(json, defaultLocation, shape);

    // Undo the matches that only the default has caused. A field counts as found only if the
    // payload has it.
    for (const field of unmatchedDataFields) matchedFields.delete(field);
    return maskedDefault;
  }

  #maskObject(object: JsonObject, location: ValueLocation, shape: ValueShape): JsonObject {
    const maskedObject = new Map<string, Json>();
    for (const [name, value] of object) {
      const [kind, memberShape] = shape.describeMember?.(name, object) ?? [
        shape === ANY_SHAPE ? 'unknown' : 'key',
        getUndescribedShape(shape),
      ];
      const isMapKey = kind === 'key' || (kind === 'unknown' && !FIELD_NAME_PATTERN.test(name));
      const displayName = isMapKey && !this.#isNamedByUser(name) ? '*' : name;
      const childLocation =
        kind === 'branch' ? location : this.#descendToMember(location, name, displayName);

      const isOnKeptPath =
        location.coveringMask === undefined &&
        (childLocation.staysReadable ||
          childLocation.searches.some(({ field }) => field.staysReadable));
      const isNameMasked = isMapKey && !isOnKeptPath && this.#traceAndShouldMask(location, name);
      if (!isNameMasked && (isMapKey || kind === 'unknown')) {
        this.maskingFindings.readableFieldNames.add(`the names within ${location.path}`, name);
        if (isMasked(location) && !isOnKeptPath) {
          this.maskingFindings.pathsWithReadableNames.add(
            location.coveringMask?.pathText ?? location.path.split('.', 1).join(),
          );
        }
      }

      let outputName = isNameMasked ? this.#valueMasker.maskText(name) : name;
      // Keep the names distinct: short keys with letters beyond ASCII can have the same mask.
      while (maskedObject.has(outputName)) outputName += '_';
      maskedObject.set(outputName, this.#maskJson(value, childLocation, memberShape));
    }

    return maskedObject;
  }

  /**
   * Whether the name occurs in a flag. The user has then written it, so messages can show it
   * without leaking data.
   */
  #isNamedByUser(name: string): boolean {
    return this.#fields.some(({ pathSegments }) =>
      pathSegments.some((candidate) => isSameFieldName(candidate, name)),
    );
  }
}

/**
 * The shape of a child that its parent's shape does not describe. Without a schema,
 * `FIELD_NAME_PATTERN` decides which of its member names are data. Under a schema, all of them
 * count as data.
 */
const getUndescribedShape = (parentShape: ValueShape): ValueShape =>
  parentShape === ANY_SHAPE ? ANY_SHAPE : OPEN_SHAPE;

const isSchemaIdHeader = (name: string, value: Buffer): boolean =>
  (name === getSchemaIdHeaderName('key') || name === getSchemaIdHeaderName('value')) &&
  parseSchemaIdHeader(value, Buffer.alloc(0)) !== undefined;

/** Ignores case and underscores, because Protobuf's JSON writes `user_id` as `userId`. */
export const isSameFieldName = (a: string, b: string): boolean =>
  normalizeFieldName(a) === normalizeFieldName(b);

const normalizeFieldName = (name: string): string => name.replaceAll('_', '').toLowerCase();

/**
 * The readings of binary data that the report searches for leaks: as text, and as an Integer or
 * Long of Java's serializers.
 */
function listPossibleDecodings(bytes: Buffer): readonly string[] {
  if (bytes.length === 4) return [bytes.toString(), String(bytes.readInt32BE())];
  if (bytes.length === 8) return [bytes.toString(), String(bytes.readBigInt64BE())];
  return [bytes.toString()];
}

const hasFields = (json: Json | undefined): boolean =>
  isObject(json) || isArray(json) || (typeof json === 'string' && JSON_START_PATTERN.test(json));

/**
 * Whether JSON that masks apply to has a member twice. The masks see only the last one, so the text
 * must be printed again, which drops the earlier one.
 */
function hasUnreadMember(text: string, location: ValueLocation): boolean {
  if (!isMasked(location) && location.searches.length === 0) return false;

  let hasDuplicate = false;
  parseJson(text, {
    onDuplicate: () => {
      hasDuplicate = true;
    },
  });
  return hasDuplicate;
}

function tryParseJson(text: string | undefined): Json | undefined {
  try {
    return text === undefined || !/^\s*["[{]/.test(text) ? undefined : parseJson(text);
  } catch {
    return undefined;
  }
}
