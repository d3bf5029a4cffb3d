/** Pretty-prints schemas, and compares two of them line by line. */
import { diffArrays } from 'diff';
import type { SchemaReference } from './entities.ts';
import type { SchemaType } from './formats/format.ts';
import {
  isArray,
  isObject,
  type Json,
  parseJson,
  printJson,
  printString,
} from '../basics/json-text.ts';

/** Objects and arrays that fit into this length are on one line, such as most fields. */
const MAX_LINE_LENGTH = 100;
const INDENT = '  ';

/**
 * Indents an Avro or JSON schema, which the registry returns without line breaks. Protobuf schemas
 * already have them. If `comparedSchema` is given, members are put in its order, so that a diff is
 * not cluttered by a registry that sorts them.
 */
export function prettyPrintSchema(
  schemaType: SchemaType,
  schema: string,
  comparedSchema?: string,
): string {
  if (schemaType === 'PROTOBUF') return schema.trimEnd();

  try {
    const json = parseJson(schema, { allowsComments: true });
    const template = parseJson(comparedSchema ?? 'null', { allowsComments: true });
    return layOutJson(reorderToMatch(json, template), '', 0);
  } catch {
    // Shows text that does not parse as it is. Another registry may have accepted it.
    return schema;
  }
}

/**
 * Orders the members of each object as in `template`. Array items with a name, such as fields, are
 * matched with the template's item of the same name.
 */
function reorderToMatch(json: Json, template: Json | undefined): Json {
  if (isArray(json) && isArray(template)) {
    const nameOf = (item: Json): Json | undefined =>
      isObject(item) ? item.get('name') : undefined;
    const templateItemsByName = new Map(template.map((item) => [nameOf(item), item]));

    return json.map((item, index) => {
      const name = nameOf(item);
      const templateItem = name === undefined ? template[index] : templateItemsByName.get(name);
      return reorderToMatch(item, templateItem);
    });
  }

  if (!isObject(json) || !isObject(template)) return json;
  const sharedNames = [...template.keys()].filter((name) => json.has(name));
  const names = new Set([...sharedNames, ...json.keys()]);
  return new Map(
    [...names].map((name) => [name, reorderToMatch(json.get(name) ?? null, template.get(name))]),
  );
}

/** The members of an object or an array, each with the text that precedes its value. */
function listEntries(json: Json): readonly (readonly [label: string, value: Json])[] {
  if (isObject(json)) return [...json].map(([name, value]) => [`${printString(name)}: `, value]);
  if (isArray(json)) return json.map((value) => ['', value]);
  return [];
}

/**
 * Prints a value on one line if it fits, or else with one member per line. `usedColumns` is the
 * number of characters before the value on its line.
 */
function layOutJson(json: Json, indent: string, usedColumns: number): string {
  const entries = listEntries(json);
  if (entries.length === 0) return printJson(json);

  const innerIndent = indent + INDENT;
  const entryTexts = entries.map(
    ([label, value]) => label + layOutJson(value, innerIndent, innerIndent.length + label.length),
  );

  const line = isObject(json) ? `{ ${entryTexts.join(', ')} }` : `[${entryTexts.join(', ')}]`;
  // A list of objects gets one line per item, so that a new field of a small record adds one line
  // to the diff instead of changing the line of all fields.
  const isListOfObjects = isArray(json) && entries.some(([, value]) => isObject(value));
  const fitsOnOneLine =
    !isListOfObjects && usedColumns + line.length <= MAX_LINE_LENGTH && !line.includes('\n');
  if (fitsOnOneLine) return line;

  const body = entryTexts.map((entryText) => innerIndent + entryText).join(',\n');
  return isObject(json) ? `{\n${body}\n${indent}}` : `[\n${body}\n${indent}]`;
}

export interface DiffLine {
  readonly text: string;
  readonly change?: 'added' | 'removed';
}

export interface ComparedSchema {
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

/** Compares all that gives a schema its meaning: its type, its text and its references. */
export function diffSchemas(
  oldSchema: ComparedSchema,
  newSchema: ComparedSchema,
): readonly DiffLine[] {
  const print = ({ schemaType, schema, references }: ComparedSchema): string =>
    [
      ...(oldSchema.schemaType === newSchema.schemaType ? [] : [`type ${schemaType}`]),
      prettyPrintSchema(schemaType, schema, newSchema.schema),
      ...references
        .map(({ name, subject, version }) => `reference ${name}: ${subject}, version ${version}`)
        .toSorted(),
    ].join('\n');

  return diffLines(print(oldSchema), print(newSchema));
}

/**
 * The work of a diff grows with the square of its changed lines. Beyond this many, all old lines
 * are shown as removed, and all new ones as added.
 */
const MAX_CHANGED_LINES = 2000;

/**
 * Returns the lines of both texts in order. Trailing commas are ignored, so that adding a field
 * does not mark the previous last field as changed.
 */
export function diffLines(oldText: string, newText: string): readonly DiffLine[] {
  const oldLines = oldText.split('\n');
  const newLines = newText.split('\n');
  const runs = diffArrays(oldLines, newLines, {
    comparator: (oldLine, newLine) => withoutComma(oldLine) === withoutComma(newLine),
    maxEditLength: MAX_CHANGED_LINES,
  }) ?? [
    { value: oldLines, removed: true, added: false },
    { value: newLines, removed: false, added: true },
  ];

  return runs.flatMap(({ value, added, removed }) =>
    value.map((text): DiffLine => {
      if (added) return { text, change: 'added' };
      return removed ? { text, change: 'removed' } : { text };
    }),
  );
}

const withoutComma = (line: string): string => (line.endsWith(',') ? line.slice(0, -1) : line);
