/** What the masks have done to one record, and why a record cannot be copied. */
import { appendToMultiMap, getOrAdd } from '../../basics/map-entries.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { MaskedField } from './masked-field.ts';

/**
 * A record that is left out, because its fields cannot be read, or because the mask does not match
 * the schema.
 */
export class Unmaskable extends Error {}

/** A reason to end the copy, because the other records of the topic would be wrong, too. */
export class UnsafeCopy extends Error {}

/** Texts in lower case, by their path. */
export class TextsByPath extends Map<string, Set<string>> {
  add(path: string, text: string): void {
    if (text !== '') getOrAdd(this, path, () => new Set()).add(text.toLowerCase());
  }
}

/** The same with repeated texts. V8 enters each member of a set into its table of strings. */
class TextListsByPath extends Map<string, string[]> {
  add(path: string, text: string): void {
    if (text !== '') appendToMultiMap(this, path, text.toLowerCase());
  }
}

export class MaskingFindings {
  /** The fields of the flags that the record has. */
  readonly matchedFields = new Set<MaskedField>();
  /** Those of them in which a value was replaced. */
  readonly replacedFields = new Set<MaskedField>();
  /** The original values of the fields that a `--mask` names. */
  readonly namedTexts = new TextsByPath();
  /** The original values within such fields. */
  readonly coveredTexts = new TextsByPath();
  /** The original values that are masked because no `--mask-all-except` keeps them. */
  readonly otherMaskedTexts = new TextListsByPath();
  /** The values that stay readable, and the names that do although they may be data. */
  readonly readableTexts = new TextsByPath();
  /** The paths of all readable values, also of booleans. */
  readonly readablePaths = new Set<string>();
  /** The copy's key, value and headers, as the masks have seen them. */
  readonly seenTexts: string[] = [];
  /** The places that were masked because they may reveal a masked field, with its path. */
  readonly maskedPathByRepeatPath = new Map<string, string>();
  /** The unusual names of the outermost members that no schema describes, by their part. */
  readonly namesByPart = new Map<string, Set<string>>();
  /** The paths of those that stay readable although their values are masked. */
  readonly pathsWithKeptNames = new Set<string>();
  /** The paths within which names were masked that are spelt like those of fields. */
  readonly pathsWithMaskedNames = new Set<string>();
  /** In a sample: the masked texts and numbers that could be symbols, each with its field. */
  readonly plainValues: (readonly [field: string, text: string])[] = [];
  /** The paths at which a value got the mask of another one, because there are so few. */
  readonly pathsWithOneMask = new Set<string>();
  /** The paths of the masked symbols of enums and constants. */
  readonly symbolPaths = new Set<string>();
  /**
   * The parts (`key`, `value`) that are envelopes of Kafka Connect: JSON with `schema` and
   * `payload`.
   */
  readonly envelopeParts = new Set<string>();
  /** The names that stay readable in the schemas of these envelopes. */
  readonly schemaNames = new TextsByPath();
  /** What the user has to know about these envelopes, above all what stays readable. */
  readonly envelopeNotes = new Set<string>();
  isKeyMasked = false;
}

export const partOf = (path: string): string => path.split('.', 1).join();

/** Formats a `--mask` for the path, or for its map if it leads through the key of one. */
export const formatMaskFlag = (path: string): string =>
  formatShellCommand('--mask', path.replace(/\.\*(?:\..*)?$/s, ''));

/** Leaves out the paths that lead through a map, because its exception would show all of it. */
export const listExceptionFlags = (paths: readonly string[]): string[] =>
  paths
    .filter((path) => !path.split('.').includes('*'))
    .map((path) => formatShellCommand('--mask-all-except', path));

export function describeLeak(maskedPath: string, path: string): string {
  const leak = `the masked ${maskedPath} is still readable in`;
  return path === 'header.*'
    ? `${leak} the name of a header; use --mask-all-except, which masks such names`
    : `${leak} ${path}; add ${formatMaskFlag(path)}`;
}
