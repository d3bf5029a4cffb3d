/**
 * The formats that the user has chosen for a topic. The page's URL contains them with their schema
 * files, and this browser remembers them.
 */
import { signal } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  type DataFormat,
  stringifyDataFormat,
  parseDataFormat,
} from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { buildTopicStorageKey, loadStoredMap, updateStoredMap } from '../stored-map.ts';
import { packSchemaFiles, unpackSchemaFiles } from './linked-schema.ts';

export interface ChosenFormat {
  /**
   * Undefined if the user has chosen no format, if the format cannot be parsed, or if its schema
   * file is missing.
   */
  readonly format?: DataFormat;
  /** Set instead of `format` if the URL names a schema file that this browser does not have. */
  readonly formatWithMissingSchema?: DataFormat;
  /** The error message, if the format in the URL cannot be parsed. */
  readonly problem?: string;
}

/**
 * The map has two kinds of entries. `key` and `value` map to the format that was last chosen for
 * them, without its files. The part and the name of a file map to the last format that used it.
 */
const loadStoredFormats = (storageKey: string): ReadonlyMap<string, DataFormat> =>
  loadStoredMap(storageKey);

const toFileEntryKey = (part: RecordPart, file: string): string => `${part} ${file}`;

/**
 * Counts the choices, so that the format is resolved again after each one. The URL alone may stay
 * the same, because a file may have new content under the same name.
 */
const selectionVersion = signal(0);

export function useChosenFormat(topic: string, part: RecordPart): ChosenFormat {
  const storageKey = buildTopicStorageKey('formats', topic);
  const { query } = currentLocation.value;
  const formatFromUrl = query[`${part}Format`];
  const schemaFromUrl = query[`${part}Schema`];

  const formatFromStorage = useMemo(() => {
    const format = loadStoredFormats(storageKey).get(part);
    return format && stringifyDataFormat(format);
  }, [storageKey, selectionVersion.value]);

  // A link with such a filter has all its formats. One from this browser would change its matches.
  const isSearch = ['key', 'exactKey', 'value', 'where'].some((name) => name in query);
  const formatText = formatFromUrl ?? (isSearch ? undefined : formatFromStorage);

  const chosenFormat = useMemo(
    () => resolveChosenFormat(storageKey, part, formatText, schemaFromUrl),
    [storageKey, formatText, schemaFromUrl, selectionVersion.value],
  );

  useLayoutEffect(() => {
    const { format } = chosenFormat;
    if (format !== undefined) writeFormatToAddress(part, format);
  }, [chosenFormat, formatFromUrl]);

  return chosenFormat;
}

function resolveChosenFormat(
  storageKey: string,
  part: RecordPart,
  formatText: string | undefined,
  schemaFromUrl: string | undefined,
): ChosenFormat {
  if (formatText === undefined) return {};

  try {
    const format = parseDataFormat(formatText);
    if (format.file === undefined) return { format };

    const linkedFiles = schemaFromUrl === undefined ? undefined : unpackSchemaFiles(schemaFromUrl);
    const files =
      linkedFiles?.file === format.file
        ? linkedFiles
        : loadStoredFormats(storageKey).get(toFileEntryKey(part, format.file));
    return files?.schema === undefined
      ? { formatWithMissingSchema: format }
      : { format: { ...format, schema: files.schema, references: files.references } };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
}

function writeFormatToAddress(part: RecordPart, format: DataFormat | undefined): void {
  updateQueryParams({
    [`${part}Format`]: format && stringifyDataFormat(format),
    [`${part}Schema`]: format && packSchemaFiles(format),
  });
}

/**
 * Stores the format of the topic's keys or values in this browser and in the URL. An undefined
 * `format` returns to detection from the bytes. Throws if the browser cannot store a schema file.
 */
export function saveChosenFormat(
  topic: string,
  part: RecordPart,
  format: DataFormat | undefined,
): void {
  try {
    updateStoredMap<string, DataFormat>(buildTopicStorageKey('formats', topic), (storedFormats) => {
      if (format === undefined) storedFormats.delete(part);
      else storedFormats.set(part, { ...format, schema: undefined, references: undefined });
      if (format?.file !== undefined) storedFormats.set(toFileEntryKey(part, format.file), format);
    });
  } catch (error) {
    // A format without a file works without storage, because the address contains all of it.
    if (format?.file !== undefined) {
      throw new Error(`This browser has no room for ${format.file}. Clear the data of this site`, {
        cause: error,
      });
    }
  }

  selectionVersion.value++;
  writeFormatToAddress(part, format);
}
