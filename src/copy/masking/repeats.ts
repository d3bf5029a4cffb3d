/**
 * Compares a masked record with its source: finds the masked values that are still readable in
 * other places of the record.
 */
import { unescape } from 'node:querystring';
import { type MaskingFindings, partOf, type TextsByPath } from './findings.ts';
import type { KnownPlaces } from './known-places.ts';
import { DATE_TIME_PATTERN } from './masks.ts';

/** From these numbers of letters and digits on, a value does not occur by chance. */
const MIN_UNIQUE_LENGTH = 7;
const MIN_UNIQUE_WORD_LENGTH = 10;
/** Without its punctuation, a shorter number occurs within timestamps and ids. */
const MIN_UNBOUNDED_DIGITS = 10;
/** A word such as a first name, and a code of letters and digits. */
const WORD_OR_CODE_PATTERN = /\p{L}{3}|[^\0-\x7f]{2}|^(?=.*\p{L}).{6}/u;

/** A masked value that is too short to tell a repeat from a coincidence in a single record. */
export interface ShortValue {
  readonly maskedPath: string;
  readonly text: string;
  /** The number of its letters and digits. */
  readonly length: number;
  readonly readablePaths: readonly string[];
}

export interface Repeats {
  /** The readable texts that contain a masked value, each with the path of that value. */
  readonly maskedPathByText: ReadonlyMap<string, string>;
  /** The readable places that may reveal a masked field as a whole, each with its path. */
  readonly maskedPathByPlace: ReadonlyMap<string, string>;
  readonly shortValues: readonly ShortValue[];
  /** Values that no `--mask` names, and that a field of `--mask-all-except` has, too. */
  readonly exceptedValues: readonly { readonly maskedPath: string; readonly path: string }[];
  /** The masked values that must not occur anywhere in the bytes of the copy. */
  readonly uniqueValues: readonly MaskedValue[];
}

interface MaskedValue {
  readonly maskedPath: string;
  readonly text: string;
  readonly normalizedText: string;
  readonly isNumber: boolean;
  /** Whether the value is long enough to identify somebody or something. */
  readonly isUnique: boolean;
}

interface SearchedText {
  readonly text: string;
  readonly normalizedText: string;
}

export function findRepeats(findings: MaskingFindings, knownPlaces: KnownPlaces): Repeats {
  const { namedTexts, coveredTexts, otherMaskedTexts, readableTexts, schemaNames } = findings;
  const places = listPlaces(readableTexts);
  const maskedPathByText = new Map(knownPlaces.findAddresses(findings));
  const maskedPathByPlace = new Map(knownPlaces.findMovedFields(findings));
  const shortValues: ShortValue[] = [];
  const exceptedValues: { maskedPath: string; path: string }[] = [];
  const uniqueValues: MaskedValue[] = [];

  const addCertainRepeats = (value: MaskedValue): void => {
    if (value.isUnique) uniqueValues.push(value);
    for (const { path, texts } of places.filter((place) => contains(place, value))) {
      knownPlaces.addRepeat(path, value.maskedPath);
      for (const text of texts) {
        if (contains(toSearchedText(text), value)) maskedPathByText.set(text, value.maskedPath);
      }
    }
  };
  const addShortValue = (value: MaskedValue, somePlaces: typeof places): void => {
    const { maskedPath, text, normalizedText } = value;
    const readablePaths = somePlaces
      .filter((place) => contains(place, value))
      .map(({ path }) => path);
    shortValues.push({ maskedPath, text, length: normalizedText.length, readablePaths });
  };

  const addLikelyRepeats = (value: MaskedValue): void => {
    const { maskedPath, text, normalizedText, isNumber } = value;
    const isCode = !isNumber && normalizedText.length > 1;
    for (const place of places) {
      // A coincidence in one key must not end the copy.
      if (partOf(place.path) === 'key') continue;

      if (isCode && place.texts.has(text)) knownPlaces.addRepeat(place.path, maskedPath);
      if (knownPlaces.hasRepeated(place.path, maskedPath) && contains(place, value)) {
        maskedPathByPlace.set(place.path, maskedPath);
      }
    }
  };

  const namedValues = listValues(namedTexts);
  const schemaPlaces = listPlaces(schemaNames);
  for (const value of [...namedValues, ...listValues(coveredTexts)]) {
    // The names of a schema are the same in each record, so one match with them says little.
    const fixedPlaces = namedTexts.has(value.maskedPath) ? schemaPlaces : [];
    if (value.isUnique || WORD_OR_CODE_PATTERN.test(value.normalizedText)) {
      addCertainRepeats(value);
      if (fixedPlaces.length > 0) addShortValue(value, fixedPlaces);
    } else {
      addLikelyRepeats(value);
      // Every record has each single character somewhere.
      if (value.normalizedText.length > 1) addShortValue(value, places);
    }
  }

  // `--mask-all-except` also masks each state, unit and date, which other texts contain by chance.
  for (const value of listValues(otherMaskedTexts, MIN_UNIQUE_LENGTH)) {
    if (!value.isUnique || DATE_TIME_PATTERN.test(value.text.toUpperCase())) continue;

    const equalPlace = places.find(({ texts }) => texts.has(value.text));
    if (equalPlace === undefined) addCertainRepeats(value);
    else exceptedValues.push({ maskedPath: value.maskedPath, path: equalPlace.path });
  }

  return { maskedPathByText, maskedPathByPlace, shortValues, exceptedValues, uniqueValues };
}

/**
 * Returns the path of a masked value that is in the bytes of a copy, but not in what the masks have
 * seen of it, such as the overwritten value of a field.
 */
export function findHiddenValue(
  { uniqueValues }: Repeats,
  { seenTexts }: MaskingFindings,
  parts: readonly (Buffer | null)[],
): string | undefined {
  const allBytes = parts.join('\n').toLowerCase();
  const hiddenValue = uniqueValues.find(
    ({ text }) =>
      allBytes.includes(text) && !seenTexts.some((seen) => seen.toLowerCase().includes(text)),
  );
  return hiddenValue?.maskedPath;
}

const listPlaces = (textsByPath: TextsByPath) =>
  [...textsByPath].map(([path, texts]) => ({
    path,
    texts,
    ...toSearchedText([...texts].join('\n')),
  }));

function toSearchedText(rawText: string): SearchedText {
  const text = rawText.includes('%') ? `${rawText}\n${unescape(rawText).toLowerCase()}` : rawText;
  return { text, normalizedText: normalizeSpelling(text) };
}

function listValues(
  textsByPath: ReadonlyMap<string, Iterable<string>>,
  minLength = 1,
): MaskedValue[] {
  const values: MaskedValue[] = [];
  for (const [path, texts] of textsByPath) {
    for (const text of texts) if (text.length >= minLength) values.push(describeValue(path, text));
  }
  return values.filter(({ normalizedText }) => normalizedText !== '');
}

function describeValue(maskedPath: string, text: string): MaskedValue {
  const normalizedText = normalizeSpelling(text);
  const isNumber = !/\p{L}/u.test(text);
  return {
    maskedPath,
    text,
    normalizedText,
    isNumber,
    isUnique: isUniqueValue(text, normalizedText),
  };
}

export const isUniqueValue = (text: string, normalizedText = normalizeSpelling(text)): boolean =>
  normalizedText.length >= (/^\p{L}+$/u.test(text) ? MIN_UNIQUE_WORD_LENGTH : MIN_UNIQUE_LENGTH);

/** A short value counts only as a whole word or number. */
function contains(place: SearchedText, value: MaskedValue): boolean {
  const { text, normalizedText, isNumber, isUnique } = value;
  if (normalizedText.length >= (isNumber ? MIN_UNBOUNDED_DIGITS : MIN_UNIQUE_LENGTH)) {
    return place.normalizedText.includes(normalizedText);
  }

  const continuation = isUnique ? /\d/ : /[a-z\d]/;
  for (let i = place.text.indexOf(text); i >= 0; i = place.text.indexOf(text, i + 1)) {
    const neighbours = `${place.text[i - 1] ?? ''}${place.text[i + text.length] ?? ''}`;
    if (!continuation.test(neighbours)) return true;
  }
  return false;
}

/** Removes what differs between two spellings of an address or a phone number. */
const normalizeSpelling = (text: string): string => text.replaceAll(/[^\p{L}\p{N}\n]+/gu, '');
