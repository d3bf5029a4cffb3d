/** Masks a whole record, and checks what only the whole record shows. */
import { printJson } from '../../basics/json-text.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { RecordCodec } from '../../registry/records/codec.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { Unmaskable, UnsafeCopy } from './errors.ts';
import { LargeMap } from '../../basics/large-map.ts';
import type { MaskablePart, MaskedField } from './masked-field.ts';
import {
  decodeAnyBytes,
  MaskingFindings,
  PartMasker,
  type PlacedText,
  refuseIfFieldsAreNamed,
} from './part-masker.ts';
import { Place } from './places.ts';
import type { Pseudonyms } from './pseudonyms.ts';
import { refuseRemainingValues } from './remaining-values.ts';
import type { ValueShape } from './value-shape.ts';

/** How a key or value with a schema or a format is read and written. */
export interface PartFormat {
  readonly codec: RecordCodec;
  readonly shape: ValueShape;
  readonly messageName?: string | undefined;
  /** The flag or the schema, for messages. */
  readonly name: string;
  /**
   * Whether the decoded JSON shows all that is in the bytes. Other formats can hide data that only
   * encoding them again removes: gzip's file name, or an earlier value of a Protobuf field.
   */
  readonly isPrintedInFull: boolean;
  /** Follows "the key" or "the value". */
  describeMismatch(): string;
}

/** A key or value, without the id of its schema. */
export interface PartData {
  readonly data: Buffer;
  readonly format?: PartFormat | undefined;
}

export interface MaskableHeader {
  readonly key: string;
  readonly value: Buffer | null;
  /** Set for the id of a schema, without which nobody could decode the record. */
  readonly staysAsItIs?: boolean;
}

export interface MaskedRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly MaskableHeader[];
  readonly findings: MaskingFindings;
  /** `excepted`: the key stays because it is equal to an excepted field. */
  readonly keyOutcome: 'unchanged' | 'masked' | 'excepted';
}

/** Masks the records of one topic. Earlier records can stop it, but never change a result. */
export class RecordMasker {
  readonly #pseudonyms: Pseudonyms;
  readonly #roots: Readonly<Record<MaskablePart | 'exceptedKey', Place>>;
  readonly #isExceptedByKey = new LargeMap<boolean>();

  constructor(fields: readonly MaskedField[], pseudonyms: Pseudonyms) {
    this.#pseudonyms = pseudonyms;
    this.#roots = {
      key: Place.createRoot('key', fields),
      value: Place.createRoot('value', fields),
      header: Place.createRoot('header', fields),
      exceptedKey: Place.createRoot('key', fields, false),
    };
  }

  /** Throws Unmaskable if the record has to be left out, and UnsafeCopy if the copy has to end. */
  maskRecord(
    parts: Readonly<Record<RecordPart, PartData | null>>,
    sourceHeaders: readonly MaskableHeader[],
  ): MaskedRecord {
    const findings = new MaskingFindings();
    const value = parts.value && this.#maskPart(parts.value, this.#roots.value, findings);
    const headers = sourceHeaders.flatMap((header) => this.#maskHeader(header, findings) ?? []);
    const { key, keyOutcome } = this.#maskKey(parts.key, findings);

    refuseRemainingValues(findings);
    return { key, value, headers, findings, keyOutcome };
  }

  #maskHeader(header: MaskableHeader, findings: MaskingFindings): MaskableHeader | undefined {
    if (header.staysAsItIs === true) return header;

    const masker = new PartMasker(this.#pseudonyms, findings);
    const entry = masker.maskEntry(
      [header.key, header.value],
      {},
      this.#roots.header,
      (value, place) =>
        value === null && place.action !== 'hide'
          ? null
          : masker.maskBytes(value ?? Buffer.alloc(0), place),
    );
    return entry && { key: header.key, value: entry[1] };
  }

  #maskKey(
    part: PartData | null,
    findings: MaskingFindings,
  ): Pick<MaskedRecord, 'key' | 'keyOutcome'> {
    if (part === null) return { key: null, keyOutcome: 'unchanged' };

    const exceptedCount = findings.readableTexts.length;
    const hiddenCount = findings.hiddenTexts.length;
    const key = this.#maskPart(part, this.#roots.key, findings);
    const keyOutcome = key === part.data ? 'unchanged' : 'masked';

    const unnamedTexts = findings.hiddenTexts.slice(hiddenCount).filter(([, { field }]) => !field);
    if (unnamedTexts.length === 0) return { key, keyOutcome };

    // A pseudonym beside its original would give away that pseudonym in all other places, too.
    const isExcepted = areAllExcepted(unnamedTexts, findings.readableTexts.slice(0, exceptedCount));
    this.#requireOneForm(part.data, isExcepted);
    if (!isExcepted) return { key, keyOutcome };

    const exceptedKey = this.#maskPart(part, this.#roots.exceptedKey, findings);
    return { key: exceptedKey, keyOutcome: exceptedKey === part.data ? 'excepted' : 'masked' };
  }

  /** A tombstone has no field to which its key is equal, and would no longer delete its record. */
  #requireOneForm(key: Buffer, isExcepted: boolean): void {
    if (this.#isExceptedByKey.getOrAdd(key.toString('latin1'), isExcepted) === isExcepted) return;

    throw new UnsafeCopy(
      'the key is equal to an excepted field in only some of its records, as with a tombstone, and would become two keys; add --mask-all-except key if all keys may be read, or --pseudonym key if they are equal only by chance',
    );
  }

  /** Returns `data` itself if it stays, because a key with other bytes is another key. */
  #maskPart({ data, format }: PartData, place: Place, findings: MaskingFindings): Buffer {
    const masker = new PartMasker(this.#pseudonyms, findings);
    if (format === undefined) return masker.maskBytes(data, place);

    const { codec, shape, messageName, name, isPrintedInFull } = format;
    const text = tryDecode(codec, data);
    const json = text === undefined ? undefined : masker.tryParseJson(text, place);
    if (text === undefined || json === undefined) {
      if (place.action === 'keep' && !place.mayDifferWithin) return masker.maskBytes(data, place);
      throw new Unmaskable(`the ${place.path} ${format.describeMismatch()}`);
    }
    if (!/^"?\s*[[{]/.test(text)) refuseIfFieldsAreNamed(place, name);

    const masked = masker.maskRoot(json, shape, place);
    if (masker.changeCount === 0 && (isPrintedInFull || !place.hasOwnMasks)) {
      if (!isPrintedInFull) findings.readableTexts.push([decodeAnyBytes(data), place]);
      return data;
    }

    try {
      const { buffer, byteOffset, length } = codec.encode(
        printJson(masked),
        messageName,
        EXACT_FORM,
      );
      const bytes = Buffer.from(buffer, byteOffset, length);
      return masker.changeCount === 0 && bytes.equals(data) ? data : bytes;
    } catch (error) {
      throw new Unmaskable(
        `the masked ${place.path} does not fit ${name}: ${getErrorMessage(error)}; give that field another flag`,
        { cause: error },
      );
    }
  }
}

/** The name of a member counts as excepted if an excepted field has it, too. */
function areAllExcepted(texts: readonly PlacedText[], excepted: readonly PlacedText[]): boolean {
  const remainingTexts = new Set(texts.map(([text]) => text));
  for (const [text] of excepted) remainingTexts.delete(text);
  if (remainingTexts.size === texts.length) return false;

  for (const [, { name }] of excepted) remainingTexts.delete(name);
  return remainingTexts.size === 0;
}

/** A field without a mask keeps its bytes, even if its logical type forbids them. */
const EXACT_FORM = { ignoresLogicalTypes: true };

/** Drops the error, because it could contain values that have to be hidden. */
export const tryDecode = (codec: RecordCodec, data: Uint8Array): string | undefined =>
  tryOrUndefined(() => codec.decode(data, EXACT_FORM));
