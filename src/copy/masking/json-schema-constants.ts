/** Finds the constant for a JSON schema: proposes small values, and lets the validator choose. */
import RandExp from 'randexp';
import { isArray, type Json, JsonNumber, printJson } from '../../basics/json-text.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import type { NumberSubstitutes } from '../../registry/records/json-drafts.ts';
import { compileSchemaPattern } from '../../registry/records/json-patterns.ts';
import {
  type Conjunction,
  listAlternatives,
  listDeclaredNames,
  listRequiredNames,
  listSymbols,
  listTypes,
  readKeyword,
  satisfies,
  selectContainedSchemas,
  selectItemSchemas,
  selectMemberSchemas,
} from '../../registry/records/json-subschemas.ts';
import {
  buildConstantShape,
  buildTextShape,
  DATE_SHAPE,
  DATE_TIME_SHAPE,
  UUID_SHAPE,
  type ValueShape,
} from './value-shape.ts';

const EMAIL_SHAPE = buildTextShape('masked@example.com', (digits) => `${digits}@example.com`);
const HOST_SHAPE = buildTextShape('example.com', (digits) => `${digits}.example.com`);
const URI_SHAPE = buildTextShape('https://example.com/', (text) => `https://example.com/${text}`);

export const SHAPE_BY_FORMAT = new Map<Json | undefined, ValueShape>([
  ['date-time', DATE_TIME_SHAPE],
  ['date', DATE_SHAPE],
  ['time', buildConstantShape('00:00:00Z')],
  ['duration', buildTextShape('PT0S', (digits) => `PT${digits}S`)],
  ['uuid', UUID_SHAPE],
  ['email', EMAIL_SHAPE],
  ['idn-email', EMAIL_SHAPE],
  ['hostname', HOST_SHAPE],
  ['idn-hostname', HOST_SHAPE],
  ['ipv4', buildConstantShape('0.0.0.0')],
  ['ipv6', buildTextShape('::', (digits) => digits.replaceAll(/..../g, ':$&').replace(':', '::'))],
  ['uri', URI_SHAPE],
  ['iri', URI_SHAPE],
  ['url', URI_SHAPE],
  ['relative-json-pointer', buildTextShape('0')],
]);

const ANY_TYPES = ['null', 'boolean', 'integer', 'string', 'array', 'object'];
/** Limits the proposals for one type, and the size of a constant. */
const MAX_PROPOSALS = 200;
const MAX_SIZE = 100_000;

interface Search {
  readonly substitutes: NumberSubstitutes;
  /** The subschemas of the values around this one. A value that needs one again would never end. */
  readonly enclosing: Conjunction;
}

export function findConstant(
  schemas: Conjunction,
  substitutes: NumberSubstitutes,
): Json | undefined {
  const [constant] = listValidValues(schemas, { substitutes, enclosing: [] });
  return constant;
}

function* listValidValues(schemas: Conjunction, search: Search): Generator<Json> {
  const { substitutes, enclosing } = search;
  const isEnclosing = schemas.some(({ keywords }) =>
    enclosing.some((s) => s.keywords === keywords),
  );
  const innerSearch = { substitutes, enclosing: [...enclosing, ...schemas] };
  const alternatives = listAlternatives(schemas);

  const allowsNull =
    !alternatives.flat().some(({ keywords }) => 'properties' in keywords) ||
    alternatives.some((alternative) => listTypes(alternative)?.includes('null'));
  if (allowsNull && satisfies(schemas, null, substitutes)) yield null;

  for (const alternative of alternatives) {
    for (const value of proposeValues(alternative, isEnclosing ? undefined : innerSearch)) {
      if (satisfies(schemas, value, substitutes)) yield value;
    }
  }
}

/** Without a `search`, proposes nothing that has members or items. */
function* proposeValues(schemas: Conjunction, search: Search | undefined): Generator<Json> {
  const symbols = listSymbols(schemas);
  if (symbols !== undefined) return yield* symbols;

  const hasNames = listDeclaredNames(schemas).length > 0;
  for (const type of listTypes(schemas) ?? (hasNames ? ['object', ...ANY_TYPES] : ANY_TYPES)) {
    if (type === 'null') yield null;
    if (type === 'boolean') yield* [false, true];
    if (type === 'integer' || type === 'number') yield* proposeNumbers(schemas);
    if (type === 'string') yield* proposeTexts(schemas);
    if (type === 'array') yield* search ? proposeArrays(schemas, search) : [[]];
    if (type === 'object') yield* search ? proposeObjects(schemas, search) : [new Map()];
  }

  yield* readKeyword(schemas, 'default');
  yield* readKeyword(schemas, 'examples').filter(isArray).flat();
}

const readNumbers = (schemas: Conjunction, ...names: string[]): JsonNumber[] =>
  names.flatMap((name) => readKeyword(schemas, name)).filter((json) => json instanceof JsonNumber);

const readMinimum = (schemas: Conjunction, name: string): number =>
  Math.min(MAX_SIZE, Math.max(0, ...readNumbers(schemas, name).map(({ text }) => Number(text))));

function* proposeNumbers(schemas: Conjunction): Generator<Json> {
  const limits = readNumbers(schemas, 'minimum', 'exclusiveMinimum', 'maximum', 'exclusiveMaximum');
  const starts = [0, ...limits.map(({ text }) => Number(text))].filter(Number.isFinite);
  const step = Number(readNumbers(schemas, 'multipleOf')[0]?.text) || 1;
  // Rounding removes the error of a product such as 3 * 0.1.
  const toJson = (value: number): Json => new JsonNumber(String(Number(value.toPrecision(15))));

  for (let distance = 0; distance < MAX_PROPOSALS; distance++) {
    for (const start of starts) {
      yield toJson((Math.ceil(start / step) + distance) * step);
      yield toJson((Math.floor(start / step) - distance) * step);
    }
  }
  yield* limits;
  for (const a of starts) for (const b of starts) yield toJson(a / 2 + b / 2);
}

function* proposeTexts(schemas: Conjunction): Generator<Json> {
  const minLength = readMinimum(schemas, 'minLength');
  for (const format of readKeyword(schemas, 'format')) {
    const constant = SHAPE_BY_FORMAT.get(format)?.getConstant();
    if (typeof constant === 'string') yield* [constant, constant.padStart(minLength, 'x')];
  }

  yield 'x'.repeat(minLength);
  for (const pattern of readKeyword(schemas, 'pattern')) yield* proposeMatches(pattern, minLength);
  for (let index = 0; index < MAX_PROPOSALS; index++) yield String(index).padStart(minLength, '0');
}

/** Begins with the shortest match. The others come from a generator with a fixed seed. */
function* proposeMatches(pattern: Json, minLength: number): Generator<string> {
  const regExp = typeof pattern === 'string' ? compileSchemaPattern(pattern) : undefined;
  // The library does not know each syntax. The schema's examples may still fit.
  const generator = tryOrUndefined(() => new RandExp(regExp?.source ?? ''));
  if (generator === undefined) return;

  generator.randInt = (min) => min;
  yield generator.gen();

  let state = 1;
  generator.randInt = (min, max) => {
    state = (state * 48_271) % 0x7fff_ffff;
    return min + (state % (max - min + 1));
  };
  for (let index = 0; index < MAX_PROPOSALS; index++) {
    generator.max = 1 + (index % 8) + minLength;
    yield generator.gen();
  }
}

function* proposeArrays(schemas: Conjunction, search: Search): Generator<Json> {
  const containedSchemas = selectContainedSchemas(schemas);
  const containedCount = Math.max(containedSchemas.length, readMinimum(schemas, 'minContains'));
  const length = Math.max(containedCount, readMinimum(schemas, 'minItems'));
  const isUnique = readKeyword(schemas, 'uniqueItems').includes(true);

  const items: Json[] = [];
  const usedTexts = new Set<string>();
  while (items.length < length) {
    const itemSchemas = [
      ...selectItemSchemas(schemas, items.length),
      ...(items.length < containedCount ? containedSchemas : []),
    ];
    const [item] = listValidValues(itemSchemas, search).filter(
      (value) => !isUnique || !usedTexts.has(printJson(value)),
    );
    if (item === undefined) return;

    items.push(item);
    usedTexts.add(printJson(item));
  }
  yield items;
}

/** Begins with the required members, and then adds one after another. */
function* proposeObjects(schemas: Conjunction, search: Search): Generator<Json> {
  const members = new Map<string, Json>();
  const tryAddMember = (name: string): boolean => {
    const [value] = listValidValues(selectMemberSchemas(schemas, name), search);
    if (value !== undefined) members.set(name, value);
    return value !== undefined;
  };

  if (!listRequiredNames(schemas).every(tryAddMember)) return;
  yield new Map(members);

  const freeNames = Array.from(
    { length: readMinimum(schemas, 'minProperties') },
    (_unused, index) => 'x'.repeat(index + 1),
  );
  for (const name of [...listDeclaredNames(schemas), ...freeNames]) {
    if (!members.has(name) && tryAddMember(name)) yield new Map(members);
  }
}
