/**
 * Generates the layout of each request as data: the order, types and versions of its fields. The codecs are faster without the
 * names of fields, so a second pass over this data finds the field of an unreadable request.
 */
import { file, load } from './files.ts';
import type { Api, Field, Side } from './schema.ts';
import { range } from './versions.ts';

const MAX_VERSION = 0x7fff;

function toVersions(text: string | undefined): [number, number] | undefined {
  if (text === undefined) return undefined;
  const { first, last } = range(text);
  return [first, Math.min(last, MAX_VERSION)];
}

function toLayouts(fields: readonly Field[], side: Side): object[] {
  return fields.map((field) => {
    const type = field.type.replace('[]', '');
    const structFields = field.fields ?? side.structs?.find(({ name }) => name === type)?.fields;
    return {
      name: field.name,
      type: structFields === undefined ? type : toLayouts(structFields, side),
      isArray: field.type.startsWith('[]') || undefined,
      versions: toVersions(field.versions),
      nullable: toVersions(field.nullable),
      flexible: toVersions(field.flexible),
      tagged: toVersions(field.tagged),
      tag: field.tag,
    };
  });
}

const toMessageLayout = (name: string, flexible: string | undefined, side: Side): string =>
  JSON.stringify({ name, flexible: toVersions(flexible ?? 'none'), fields: toLayouts(side.fields, side) });

export function generateRequestLayouts(apis: Api[]): void {
  const header = load<Side & { name: string }>('request-header.json');
  const rows = apis.flatMap(({ key, name, versions, flexible, request }) =>
    versions === 'none' || request === undefined ? [] : `  ${key}: ${toMessageLayout(name, flexible, request)},`,
  );

  file('request-layouts.ts', [
    'export type VersionRange = readonly [first: number, last: number];',
    '',
    '/** The properties mean what they do in protocol/README.md. */',
    'export interface FieldLayout {',
    '  readonly name: string;',
    '  /** A primitive type, or the fields of a struct. */',
    '  readonly type:',
    "    | 'bool' | 'int8' | 'int16' | 'uint16' | 'int32' | 'uint32' | 'int64' | 'float64' | 'uuid' | 'string' | 'bytes' | 'records'",
    '    | readonly FieldLayout[];',
    '  readonly isArray?: true;',
    '  readonly versions: VersionRange;',
    '  readonly nullable?: VersionRange;',
    '  readonly flexible?: VersionRange;',
    '  readonly tagged?: VersionRange;',
    '  readonly tag?: number;',
    '}',
    '',
    'export interface MessageLayout {',
    '  readonly name: string;',
    '  readonly flexible: VersionRange;',
    '  readonly fields: readonly FieldLayout[];',
    '}',
    '',
    `export const REQUEST_HEADER_LAYOUT: MessageLayout = ${toMessageLayout(header.name, header.flexible, header)};`,
    '',
    'export const REQUEST_LAYOUT_BY_KEY: Readonly<Record<number, MessageLayout>> = {',
    ...rows,
    '};',
    '',
  ]);
}
