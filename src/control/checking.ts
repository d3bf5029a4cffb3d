/** Validates a request against the schemas of its operation, and describes the first error in a sentence. */
import { type TObject, type TProperties, type TSchema, Type } from 'typebox';
import { Convert, Errors } from 'typebox/value';
import { truncateText } from '../basics/shortened.ts';
import { Failure } from './failure.ts';

type Found = ReturnType<typeof Errors>[number];

const SHOWN_LENGTH = 60;

/** Makes all objects of the schema reject unknown properties. A misspelt option would otherwise be ignored silently. */
export function strict<T>(schema: T): T {
  if (Array.isArray(schema)) return schema.map(strict) as T;
  if (typeof schema !== 'object' || schema === null) return schema;
  const inner = Object.fromEntries(Object.entries(schema).map(([name, value]) => [name, strict(value)]));
  const isClosed = 'properties' in schema && 'type' in schema && !('additionalProperties' in schema);
  return (isClosed ? { ...inner, additionalProperties: false } : inner) as T;
}

/** Converts the strings in `given` to the types of the schemas. */
export function checkedParameters(schemas: TProperties, given: Readonly<Record<string, string>>): Record<string, unknown> {
  const schema: TObject = Type.Object(schemas);
  const converted = Convert(schema, { ...given });
  check(schema, converted, 'the request', 'parameter');
  return converted as Record<string, unknown>;
}

export function checkBody(schema: TSchema, given: unknown): void {
  check(schema, given, 'the body', 'property');
}

function check(schema: TSchema, value: unknown, whole: string, member: string): void {
  const errors = Errors(strict(schema), value);
  if (errors.length > 0) throw new Failure('invalid', sentenceOf(errors, schema, value, { whole, member }));
}

interface Words {
  readonly whole: string;
  readonly member: string;
}

/**
 * Chooses the error to describe. If a value matches no schema of a union, the errors of each schema come first, and the error of
 * the whole union comes last.
 */
function sentenceOf(errors: readonly Found[], schema: TSchema, value: unknown, { whole, member }: Words): string {
  const found = errors.find(({ keyword }) => keyword === 'additionalProperties') ?? errors.find(isWhole(errors)) ?? errors[0];
  if (found === undefined) return `${whole} is invalid`;
  const path = found.instancePath.split('/').slice(1);
  const where = path.length === 0 ? whole : path.join('.');
  if (found.keyword === 'additionalProperties') {
    const names = adviceFor(path.reduce(innerAt, schema as Inner));
    return `${where} has no ${member} ${JSON.stringify(found.params.additionalProperties[0])}; ${names}`;
  }
  if (found.keyword === 'required') return `${where} needs the ${member} ${found.params.requiredProperties.join(', ')}`;
  const allowed = allowedBy(errors, found);
  const rule = allowed.length > 0 ? `must be one of ${allowed.join(', ')}` : found.message;
  const given = at(value, path);
  return `${where} ${rule}, not ${path.length === 0 || isSecret(schema, path) ? kindOf(given) : shown(given)}`;
}

const isWhole =
  (errors: readonly Found[]) =>
  ({ keyword, instancePath }: Found): boolean =>
    keyword === 'anyOf' || !errors.some((other) => other.keyword === 'anyOf' && instancePath.startsWith(other.instancePath));

function allowedBy(errors: readonly Found[], found: Found): string[] {
  if (found.keyword === 'enum') return found.params.allowedValues.map(String);
  const alternatives = errors.filter(({ instancePath, keyword }) => instancePath === found.instancePath && keyword !== 'anyOf');
  const constants = alternatives.flatMap((one) => (one.keyword === 'const' ? [String(one.params.allowedValue)] : []));
  return constants.length === alternatives.length ? constants : [];
}

function at(value: unknown, path: readonly string[]): unknown {
  return path.reduce((inner, name) => (inner as Readonly<Record<string, unknown>>)[name], value);
}

interface Inner {
  readonly type?: string;
  readonly anyOf?: readonly Inner[];
  readonly properties?: Readonly<Record<string, Inner>>;
  readonly patternProperties?: Readonly<Record<string, Inner>>;
  readonly items?: Inner;
  readonly writeOnly?: boolean;
}

const innerAt = ({ properties, patternProperties, items }: Inner, name: string): Inner =>
  properties?.[name] ?? Object.values(patternProperties ?? {})[0] ?? items ?? {};

function adviceFor({ properties, anyOf = [] }: Inner): string {
  const namesIn = (members: object = {}): string => Object.keys(members).join(', ');
  const object = anyOf.find((one) => one.properties !== undefined);
  if (object !== undefined && anyOf.some(({ type }) => type === 'string'))
    return `write it as a string, or as an object with ${namesIn(object.properties)}`;
  return namesIn(properties) === '' ? 'it takes none' : `valid ones: ${namesIn(properties)}`;
}

/** Schemas mark secrets as `writeOnly`. Error messages never repeat them. */
function isSecret(schema: TSchema, path: readonly string[]): boolean {
  let inner: Inner = schema;
  return path.some((name) => (inner = innerAt(inner, name)).writeOnly === true);
}

function shown(value: unknown): string {
  if (typeof value === 'object' && value !== null) return kindOf(value);
  return truncateText(JSON.stringify(value) ?? 'nothing', SHOWN_LENGTH);
}

/** Names only the type of a value, because a body, list or object may contain a secret. */
function kindOf(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'null';
  if (typeof value === 'object') return Array.isArray(value) ? 'a list' : 'an object';
  return { string: 'a string', number: 'a number' }[typeof value as string] ?? 'true or false';
}
