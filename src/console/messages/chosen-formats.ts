/**
 * The formats that the user has chosen for a topic. The address contains them, and this browser remembers them. An address only
 * names a schema's file: its content stays in the browser.
 */
import { signal } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import { type DataFormat, formatText, parseFormat } from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { choose, here } from '../here.ts';
import { base } from '../served-as.ts';
import { storedMap } from '../stored-map.ts';

export interface ChosenFormat {
  /** Undefined if the user has chosen none, or if it cannot be used. */
  readonly format?: DataFormat;
  /** The format of an address whose schema this browser does not have. */
  readonly withoutFile?: DataFormat;
  /** Why the address names no format. */
  readonly problem?: string;
}

const storedName = (topic: string): string => `blumfeld.formats${base}.${topic}`;
/** For each part, the last choice. For each file name, the last format with this file. */
const storedFor = (topic: string): ReadonlyMap<string, DataFormat> => storedMap(storedName(topic));

/** Changes with each choice, because a file may have new content under the same name. */
const choices = signal(0);

export function useChosenFormat(topic: string, part: RecordPart): ChosenFormat {
  const parameter = `${part}Format`;
  const linked = here.value.query[parameter];
  const remembered = useMemo(() => {
    const format = storedFor(topic).get(part);
    return format?.wrappers === undefined ? undefined : formatText(format);
  }, [topic, choices.value]);
  const text = linked ?? remembered;
  useLayoutEffect(() => {
    if (linked !== text) choose({ [parameter]: text });
  }, [linked, text]);
  return useMemo(() => chosenBy(topic, text), [topic, text, choices.value]);
}

function chosenBy(topic: string, text: string | undefined): ChosenFormat {
  if (text === undefined) return {};
  try {
    const format = parseFormat(text);
    if (format.file === undefined) return { format };
    const { schema, references } = storedFor(topic).get(format.file) ?? {};
    return schema === undefined ? { withoutFile: format } : { format: { ...format, schema, references } };
  } catch (error) {
    return { problem: getErrorMessage(error) };
  }
}

/** Without a format, the console detects it from the bytes. Throws if the browser has no room for a schema. */
export function chooseFormat(topic: string, part: RecordPart, format: DataFormat | undefined): void {
  const stored = new Map(storedFor(topic));
  if (format === undefined) stored.delete(part);
  else stored.set(part, { ...format, schema: undefined, references: undefined });
  if (format?.file !== undefined) stored.set(format.file, format);
  try {
    localStorage.setItem(storedName(topic), JSON.stringify([...stored]));
  } catch (error) {
    if (format?.file !== undefined)
      throw new Error(`This browser has no room for ${format.file}. Clear the data of this site`, { cause: error });
  }
  choices.value++;
  choose({ [`${part}Format`]: format && formatText(format) });
}
