/**
 * Validates a request against the schemas of its operation, and describes the first error in a
 * sentence.
 */
import { type TObject, type TProperties, type TSchema, Type } from 'typebox';
import { Check, Convert, Errors } from 'typebox/value';
import { truncateText } from '../basics/shortened.ts';
import { Failure } from './failure.ts';

type SchemaError = ReturnType<typeof Errors>[number];

const MAX_DISPLAYED_VALUE_LENGTH = 60;

/**
 * Makes all objects of the schema reject unknown properties. A misspelt option would otherwise be
 * ignored silently.
 */
export function toStrictSchema<T>(schema: T): T {
  if (Array.isArray(schema)) return schema.map(toStrictSchema) as T;
  if (typeof schema !== 'object' || schema === null) return schema;

  const strictCopy = Object.fromEntries(
    Object.entries(schema).map(([name, value]) => [name, toStrictSchema(value)]),
  );
  const shouldRejectUnknown =
    'properties' in schema && 'type' in schema && !('additionalProperties' in schema);
  return (shouldRejectUnknown ? { ...strictCopy, additionalProperties: false } : strictCopy) as T;
}

/** Deriving these schemas for each request would cost as much as most operations. */
const strictSchemas = new WeakMap<TSchema, TSchema>();
const parameterSchemas = new WeakMap<TProperties, TObject>();

/** Converts the strings in `rawParameters` to the types of the schemas. */
export function parseParameters(
  schemas: TProperties,
  rawParameters: Readonly<Record<string, string>>,
): Record<string, unknown> {
  const schema = parameterSchemas.getOrInsertComputed(schemas, () => Type.Object(schemas));
  const convertedParameters = Convert(schema, { ...rawParameters });
  validateAgainstSchema(schema, convertedParameters, 'the request', 'parameter');
  return convertedParameters as Record<string, unknown>;
}

export function checkBody(schema: TSchema, body: unknown): void {
  validateAgainstSchema(schema, body, 'the body', 'property');
}

function validateAgainstSchema(
  schema: TSchema,
  value: unknown,
  rootLabel: string,
  memberLabel: string,
): void {
  const strictSchema = strictSchemas.getOrInsertComputed(schema, () => toStrictSchema(schema));
  if (Check(strictSchema, value)) return;

  const errors = Errors(strictSchema, value);
  const message = formatSchemaError(errors, schema, value, { rootLabel, memberLabel });
  throw new Failure('invalid', message);
}

interface ErrorLabels {
  readonly rootLabel: string;
  readonly memberLabel: string;
}

/**
 * Builds the message for one of `errors`. An unknown property is preferred. If a value matches no
 * schema of a union, TypeBox lists the errors of the alternatives before that of the union; those
 * are skipped, so that the message is about the whole union.
 */
function formatSchemaError(
  errors: readonly SchemaError[],
  schema: TSchema,
  value: unknown,
  { rootLabel, memberLabel }: ErrorLabels,
): string {
  const mainError =
    errors.find(({ keyword }) => keyword === 'additionalProperties') ??
    errors.find(createOutermostErrorFilter(errors)) ??
    errors[0];
  if (mainError === undefined) return `${rootLabel} is invalid`;

  const path = mainError.instancePath.split('/').slice(1);
  const location = path.length === 0 ? rootLabel : path.join('.');
  if (mainError.keyword === 'additionalProperties') {
    const advice = describeValidProperties(path.reduce(getChildSchema, schema as SchemaNode));
    const unknownName = JSON.stringify(mainError.params.additionalProperties[0]);
    return `${location} has no ${memberLabel} ${unknownName}; ${advice}`;
  }
  if (mainError.keyword === 'required') {
    const missingNames = mainError.params.requiredProperties.join(', ');
    return `${location} needs the ${memberLabel} ${missingNames}`;
  }

  const allowedValues = listAllowedValues(errors, mainError);
  const rule =
    allowedValues.length > 0 ? `must be one of ${allowedValues.join(', ')}` : mainError.message;

  const invalidValue = getValueAtPath(value, path);
  const mayContainSecret = path.length === 0 || isSecret(schema, path);
  const displayedValue = mayContainSecret ? describeType(invalidValue) : formatValue(invalidValue);
  return `${location} ${rule}, not ${displayedValue}`;
}

const createOutermostErrorFilter =
  (errors: readonly SchemaError[]) =>
  ({ keyword, instancePath }: SchemaError): boolean =>
    keyword === 'anyOf' ||
    !errors.some(
      (otherError) =>
        otherError.keyword === 'anyOf' && instancePath.startsWith(otherError.instancePath),
    );

function listAllowedValues(errors: readonly SchemaError[], mainError: SchemaError): string[] {
  if (mainError.keyword === 'enum') return mainError.params.allowedValues.map(String);

  const alternatives = errors.filter(
    ({ instancePath, keyword }) => instancePath === mainError.instancePath && keyword !== 'anyOf',
  );
  const constants = alternatives.flatMap((alternative) =>
    alternative.keyword === 'const' ? [String(alternative.params.allowedValue)] : [],
  );
  return constants.length === alternatives.length ? constants : [];
}

function getValueAtPath(value: unknown, path: readonly string[]): unknown {
  return path.reduce((parent, name) => (parent as Readonly<Record<string, unknown>>)[name], value);
}

interface SchemaNode {
  readonly type?: string;
  readonly anyOf?: readonly SchemaNode[];
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly patternProperties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
  readonly writeOnly?: boolean;
}

const getChildSchema = (
  { properties, patternProperties, items }: SchemaNode,
  name: string,
): SchemaNode => properties?.[name] ?? Object.values(patternProperties ?? {})[0] ?? items ?? {};

function describeValidProperties({ properties, anyOf = [] }: SchemaNode): string {
  const joinKeys = (members: object = {}): string => Object.keys(members).join(', ');
  const objectSchema = anyOf.find((alternative) => alternative.properties !== undefined);
  if (objectSchema !== undefined && anyOf.some(({ type }) => type === 'string')) {
    return `write it as a string, or as an object with ${joinKeys(objectSchema.properties)}`;
  }

  const validNames = joinKeys(properties);
  return validNames === '' ? 'it takes none' : `valid ones: ${validNames}`;
}

/**
 * Whether the schema marks the value at `path` as `writeOnly`, which means a secret. Error messages
 * give only the type of such a value.
 */
function isSecret(schema: TSchema, path: readonly string[]): boolean {
  let currentSchema: SchemaNode = schema;
  for (const name of path) {
    currentSchema = getChildSchema(currentSchema, name);
    if (currentSchema.writeOnly === true) return true;
  }
  return false;
}

function formatValue(value: unknown): string {
  if (typeof value === 'object' && value !== null) return describeType(value);
  return truncateText(JSON.stringify(value) ?? 'nothing', MAX_DISPLAYED_VALUE_LENGTH);
}

/** Names only the type of a value, because a body, list or object may contain a secret. */
function describeType(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'null';
  if (typeof value === 'object') return Array.isArray(value) ? 'a list' : 'an object';
  if (typeof value === 'string') return 'a string';
  if (typeof value === 'number') return 'a number';
  return 'true or false';
}
