/**
 * The formats that the user has chosen for a topic. The page's URL contains them, and this browser
 * remembers them. The URL only names a schema's file, whose content stays in the browser.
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
import { basePath } from '../served-as.ts';
import { loadStoredMap } from '../stored-map.ts';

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

const buildStorageKey = (topic: string): string => `blumfeld.formats${basePath}.${topic}`;

/**
 * The map has two kinds of entries. `key` and `value` map to the format that was last chosen for
 * them. The name of a schema file maps to the last format that used the file, with its content.
 */
const loadStoredFormats = (topic: string): ReadonlyMap<string, DataFormat> =>
  loadStoredMap(buildStorageKey(topic));

/**
 * Counts the choices, so that the format is resolved again after each one. The URL alone may stay
 * the same, because a file may have new content under the same name.
 */
const selectionVersion = signal(0);

export function useChosenFormat(topic: string, part: RecordPart): ChosenFormat {
  const queryParamName = `${part}Format`;
  const formatFromUrl = currentLocation.value.query[queryParamName];
  const formatFromStorage = useMemo(() => {
    const format = loadStoredFormats(topic).get(part);
    // Ignore a stored entry without `wrappers`, the list of encodings around the data. Every valid
    // format has this list, even if it is empty.
    return format?.wrappers === undefined ? undefined : stringifyDataFormat(format);
  }, [topic, selectionVersion.value]);
  const formatText = formatFromUrl ?? formatFromStorage;

  useLayoutEffect(() => {
    if (formatFromUrl !== formatText) updateQueryParams({ [queryParamName]: formatText });
  }, [formatFromUrl, formatText]);

  return useMemo(
    () => resolveChosenFormat(topic, formatText),
    [topic, formatText, selectionVersion.value],
  );
}

function resolveChosenFormat(topic: string, formatText: string | undefined): ChosenFormat {
  if (formatText === undefined) return {};

  try {
    const format = parseDataFormat(formatText);
    if (format.file === undefined) return { format };

    const { schema, references } = loadStoredFormats(topic).get(format.file) ?? {};
    return schema === undefined
      ? { formatWithMissingSchema: format }
      : { format: { ...format, schema, references } };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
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
  const storedFormats = new Map(loadStoredFormats(topic));
  if (format === undefined) storedFormats.delete(part);
  else storedFormats.set(part, { ...format, schema: undefined, references: undefined });
  if (format?.file !== undefined) storedFormats.set(format.file, format);

  try {
    localStorage.setItem(buildStorageKey(topic), JSON.stringify([...storedFormats]));
  } catch (error) {
    // A format without a file works without storage, because the address contains all of it.
    if (format?.file !== undefined) {
      throw new Error(`This browser has no room for ${format.file}. Clear the data of this site`, {
        cause: error,
      });
    }
  }

  selectionVersion.value++;
  updateQueryParams({ [`${part}Format`]: format && stringifyDataFormat(format) });
}
