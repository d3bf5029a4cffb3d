/** Converts records with a JSON schema, and validates them before they are written. */
import { Errors, Meta } from 'typebox/schema';
import { draftOf } from '../formats/json/documents.ts';
import { parseJson, printJson } from '../formats/json-text.ts';
import type { RecordCodec, WholeSchema } from './codec.ts';
import { forValidator, Numbers } from './json-drafts.ts';
import { jsonExample } from './json-example.ts';
import { memberPath, parseRecord, wrongAt } from './mismatch.ts';

const TEXT = new TextDecoder('utf-8', { fatal: true });
const UTF8 = new TextEncoder();
/** Relative references need a base address, which schemas without `$id` do not have. */
const BASE = 'https://schema/';

type Schema = Parameters<typeof Errors>[0];
type SchemaError = ReturnType<typeof Errors>[1][number];

const META_REFERENCE = /"\$ref"\s*:\s*"https?:\/\/json-schema\.org\//;

export function jsonCodec({ schema, references }: WholeSchema): RecordCodec {
  const numbers = new Numbers();
  const draft = draftOf(parseJson(schema)) ?? 7;
  const prepared = (text: string): Schema => forValidator(parseJson(text), draft, numbers) as Schema;
  const root = prepared(schema);
  const base = new URL(typeof root === 'object' && '$id' in root ? String(root.$id) : idOf(schema), BASE).href;
  const main = typeof root === 'object' ? { ...root, $id: base } : root;
  const needsMeta = [schema, ...references.map((one) => one.schema)].some((text) => META_REFERENCE.test(text));
  const meta = Object.entries(needsMeta ? Meta : {}).map(([name, one]) => ({
    name: name.replace('#', ''),
    schema: JSON.stringify(one),
  }));
  const byAddress = (read: (text: string) => Schema): Record<string, Schema> =>
    Object.fromEntries(
      [...meta, ...references].flatMap(({ name, schema: text }) => {
        const other = read(text);
        return [name, URL.canParse(name, base) ? new URL(name, base).href : name].map((address) => [address, other]);
      }),
    );
  const context = byAddress(prepared);
  return {
    decode: (data) => printJson(parseRecord(TEXT.decode(data))),
    encode(text) {
      const json = parseRecord(text);
      numbers.within(json, (plain) => {
        const [isValid, errors] = Errors(context, main, plain);
        if (!isValid) throw firstOf(errors, numbers);
      });
      return UTF8.encode(printJson(json));
    },
    example() {
      const written: unknown = JSON.parse(schema);
      const others = byAddress((text) => JSON.parse(text) as Schema);
      const resolve = (reference: string): unknown => {
        const [address = '', pointer = ''] = reference.split('#');
        const names = partsOf(decodeURIComponent(pointer));
        const start: unknown = address === '' ? written : (others[address] ?? others[new URL(address, base).href]);
        return names.reduce((within, name) => (within as Readonly<Record<string, unknown>> | undefined)?.[name], start);
      };
      return JSON.stringify(jsonExample(written, resolve));
    },
  };
}

/** Beside `$ref`, the validator gets no `$id`. The names of references are still relative to it. */
function idOf(schema: string): string {
  const { $id } = Object(JSON.parse(schema)) as { readonly $id?: unknown };
  return typeof $id === 'string' ? $id : '';
}

/** These errors only say that there are others. */
const SUMMARIES = new Set(['boolean', 'anyOf', 'oneOf', 'allOf', '$ref']);

/** Returns an error for one place. The types in `anyOf` have an error each. */
function firstOf(errors: readonly SchemaError[], numbers: Numbers): Error {
  const precise = errors.filter(({ keyword }) => !SUMMARIES.has(keyword));
  const [first = errors[0]] = precise;
  if (first === undefined) return new Error('does not match the schema');
  const path = pathOf(first.instancePath);
  if (first.keyword === 'required') return wrongAt(memberPath(path, first.params.requiredProperties[0] ?? ''), 'is missing');
  if (first.keyword === 'additionalProperties')
    return wrongAt(memberPath(path, String(first.params.additionalProperties[0])), 'is not in the schema');
  if (precise.length === 0) return wrongAt(path, 'is not allowed by the schema, or its $ref points to nothing');
  const alternatives = precise.filter(({ instancePath }) => instancePath === first.instancePath);
  return wrongAt(path, [...new Set(alternatives.map((error) => messageOf(error, numbers)))].join(', or '));
}

const messageOf = (error: SchemaError, numbers: Numbers): string =>
  error.keyword === 'enum'
    ? `must be one of ${error.params.allowedValues.map((one) => printJson(numbers.json(one))).join(', ')}`
    : error.message;

/** The names in a JSON pointer. */
const partsOf = (pointer: string): readonly string[] =>
  pointer
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));

/** Converts `/lines/2/total` to `lines[2].total`. */
const pathOf = (pointer: string): string =>
  partsOf(pointer)
    .map((part) => (/^\d+$/.test(part) ? `[${part}]` : `.${part}`))
    .join('')
    .replace(/^\./, '');
