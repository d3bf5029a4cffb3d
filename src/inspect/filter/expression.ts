/**
 * Expressions that select messages by their decoded fields, such as `value.total > 100 && headers.source == "web"`. They can only
 * read the message: there are no calls, loops or assignments.
 *
 *     expression: comparisons with `&&`, `||`, `!` and parentheses
 *     comparison: a field or literal, alone or followed by `==`, `!=`, `<`, `<=`, `>`, `>=` or `contains` and another one
 *     field:      `key`, `value`, `headers`, `partition`, `offset` or `timestamp`, and members: `.total`, `[0]`, `["a b"]`
 *
 * A comparison of an array, or of a path through an array, is true if it is true for any item. `!=` is true if no item is equal.
 */
import { fieldAt, type FieldPath, type Fields, itemsOf, NAME, ROOTS, Several } from './field-paths.ts';

/** The message describes the error and its position, for people to read. */
export class InvalidExpression extends Error {}

type Evaluate = (fields: Fields) => unknown;

interface Token {
  readonly kind: 'name' | 'text' | 'number' | 'sign' | 'end';
  readonly text: string;
  readonly at: number;
}

const LITERALS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['true', true],
  ['false', false],
  ['null', null],
]);
const MOST_LENGTH = 4000;
const MOST_NESTED = 100;
/** A comparison of two fields takes the product of their sizes. */
const MOST_COMPARED_ITEMS = 1000;
const TOKEN = new RegExp(
  String.raw`\s*(?:(?<name>${NAME.source})|(?<number>-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)|(?<text>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|(?<sign>===?|!==?|<=|>=|&&|\|\||[<>!().[\]]))`,
  'uy',
);

interface Expression {
  readonly matches: (fields: Fields) => boolean;
  /** The fields that it names. */
  readonly paths: readonly FieldPath[];
}

export function expression(source: string): Expression {
  if (source.length > MOST_LENGTH) throw new InvalidExpression(`an expression has at most ${MOST_LENGTH} characters`);
  const parser = new Parser(tokensOf(source));
  const evaluate = parser.either();
  parser.end();
  return { matches: (fields) => isTrue(evaluate(fields)), paths: parser.paths };
}

function tokensOf(source: string): readonly Token[] {
  const tokens: Token[] = [];
  const end = source.trimEnd().length;
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < end) {
    const from = TOKEN.lastIndex;
    const found = TOKEN.exec(source);
    if (found?.groups === undefined) {
      const at = from + (/^\s*/.exec(source.slice(from))?.[0].length ?? 0);
      throw new InvalidExpression(
        `${JSON.stringify(source.charAt(at))} at character ${at + 1} is not valid here${hintFor(source, at)}`,
      );
    }
    const [kind = 'end', text = ''] = Object.entries(found.groups).find(([, each]) => each !== undefined) ?? [];
    tokens.push({ kind: kind as Token['kind'], text, at: TOKEN.lastIndex - text.length });
  }
  return [...tokens, { kind: 'end', text: '', at: source.length }];
}

function hintFor(source: string, at: number): string {
  const sign = source.charAt(at);
  if (sign === '=') return '; compare with ==';
  if (sign === '&' || sign === '|') return `; write ${sign}${sign}`;
  return sign === '"' || sign === "'" ? '; the closing quotation mark is missing' : '';
}

class Parser {
  readonly paths: FieldPath[] = [];
  readonly #tokens: readonly Token[];
  #index = 0;
  /** Number of open parentheses. */
  #open = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  either(): Evaluate {
    const [first, ...others] = this.#joined('||', () => this.#both());
    if (others.length === 0) return first;
    return (fields) => isTrue(first(fields)) || others.some((one) => isTrue(one(fields)));
  }

  end(): void {
    if (this.#next.kind !== 'end') this.#refuse('&& or ||');
  }

  #both(): Evaluate {
    const [first, ...others] = this.#joined('&&', () => this.#negated());
    if (others.length === 0) return first;
    return (fields) => isTrue(first(fields)) && others.every((one) => isTrue(one(fields)));
  }

  #joined(sign: string, part: () => Evaluate): [Evaluate, ...Evaluate[]] {
    const parts: [Evaluate, ...Evaluate[]] = [part()];
    while (this.#takes(sign)) parts.push(part());
    return parts;
  }

  #negated(): Evaluate {
    if (!this.#takes('!')) return this.#comparison();
    const inner = this.#negated();
    return (fields) => !isTrue(inner(fields));
  }

  #comparison(): Evaluate {
    const pathsBefore = this.paths.length;
    const left = this.#operand();
    const { text, kind } = this.#next;
    const compare = kind === 'text' ? undefined : COMPARISONS.get(text);
    if (compare === undefined) return left;
    this.#index++;
    const right = this.#operand();
    if (this.paths.length - pathsBefore < 2) return (fields) => compare(left(fields), right(fields));
    return (fields) => compare(limited(left(fields)), limited(right(fields)));
  }

  #operand(): Evaluate {
    const { kind, text, at } = this.#next;
    if (this.#takes('(')) {
      if (++this.#open > MOST_NESTED) throw new InvalidExpression(`an expression has at most ${MOST_NESTED} nested parentheses`);
      const inner = this.either();
      if (!this.#takes(')')) this.#refuse(')');
      this.#open--;
      return inner;
    }
    if (kind === 'end' || kind === 'sign') this.#refuse('a field or a value');
    this.#index++;
    if (kind === 'text') return constant(unquoted(text));
    if (kind === 'number') return constant(numberOf(text));
    if (LITERALS.has(text)) return constant(LITERALS.get(text));
    const root = ROOTS.find((one) => one === text);
    if (root === undefined)
      throw new InvalidExpression(
        `there is no ${text} at character ${at + 1}; a field begins with ${ROOTS.join(', ')}, as in value.${text}, and a text has quotation marks`,
      );
    return this.#members(root);
  }

  #members(root: FieldPath['root']): Evaluate {
    const names: string[] = [];
    const path = { root, names };
    this.paths.push(path);
    for (;;) {
      const isIndex = this.#takes('[');
      if (!isIndex && !this.#takes('.')) return (fields) => fieldAt(fields, path);
      const { kind, text } = this.#next;
      if (kind !== 'name' && !(isIndex && (kind === 'text' || kind === 'number'))) this.#refuse('the name of a field');
      this.#index++;
      if (isIndex && !this.#takes(']')) this.#refuse(']');
      names.push(kind === 'text' ? unquoted(text) : text);
    }
  }

  get #next(): Token {
    return this.#tokens[this.#index] ?? { kind: 'end', text: '', at: 0 };
  }

  #takes(sign: string): boolean {
    const { kind, text } = this.#next;
    if (kind !== 'sign' || text !== sign) return false;
    this.#index++;
    return true;
  }

  #refuse(wanted: string): never {
    const { kind, text, at } = this.#next;
    throw new InvalidExpression(
      kind === 'end'
        ? `${wanted} is missing at the end`
        : `${text} at character ${at + 1} is not valid there; expected ${wanted}`,
    );
  }
}

const constant =
  (value: unknown): Evaluate =>
  () =>
    value;

const unquoted = (text: string): string =>
  text.slice(1, -1).replaceAll(/\\(.)/gs, (_, letter: string) => ({ n: '\n', t: '\t', r: '\r' })[letter] ?? letter);

const isTrue = (value: unknown): boolean => (value instanceof Several ? value.values.some(Boolean) : Boolean(value));

type Amount = number | bigint;
type Compare = (one: unknown, other: unknown) => boolean;

const valuesIn = (value: unknown): readonly unknown[] => (value instanceof Several ? value.values : [value]);

const forAnyItem =
  (compare: Compare): Compare =>
  (one, other) =>
    valuesIn(one).some((value) => valuesIn(other).some((otherValue) => compare(value, otherValue)));

/** `contains` looks into arrays by itself, and an array does not equal null even if an item does. */
const withinArrays = (compare: Compare): Compare =>
  forAnyItem((one, other) => {
    if (!(Array.isArray(one) || Array.isArray(other)) || isMissing(one) || isMissing(other)) return compare(one, other);
    const others = itemsOf([other]);
    return itemsOf([one]).some((item) => others.some((otherItem) => compare(item, otherItem)));
  });

function limited(value: unknown): unknown {
  const count = Math.max(valuesIn(value).length, itemsOf(valuesIn(value)).length);
  if (count <= MOST_COMPARED_ITEMS) return value;
  throw new InvalidExpression(
    `a field has ${count} items, and at most ${MOST_COMPARED_ITEMS} can be compared with another field; select one with an index`,
  );
}

const anyEqual = withinArrays(equal);
const noneEqual: Compare = (one, other) => !anyEqual(one, other);

const COMPARISONS: ReadonlyMap<string, Compare> = new Map([
  ['==', anyEqual],
  ['===', anyEqual],
  ['!=', noneEqual],
  ['!==', noneEqual],
  ['<', withinArrays((one, other) => ordered(one, other, (a, b) => a < b))],
  ['<=', withinArrays((one, other) => ordered(one, other, (a, b) => a <= b))],
  ['>', withinArrays((one, other) => ordered(one, other, (a, b) => a > b))],
  ['>=', withinArrays((one, other) => ordered(one, other, (a, b) => a >= b))],
  ['contains', forAnyItem(contains)],
]);

/** Headers and keys are always text, so a text equals the number or boolean that it contains. A missing field equals null. */
function equal(one: unknown, other: unknown): boolean {
  if (typeof one === typeof other || isMissing(one) || isMissing(other)) return (one ?? null) === (other ?? null);
  if (typeof one === 'boolean' || typeof other === 'boolean') return String(one) === String(other);
  const [a, b] = [amountOf(one), amountOf(other)];
  return a !== undefined && b !== undefined && String(a) === String(b);
}

const isMissing = (value: unknown): boolean => value === undefined || value === null;

function ordered(one: unknown, other: unknown, compare: (a: Amount | string, b: Amount | string) => boolean): boolean {
  if (typeof one === 'string' && typeof other === 'string') return compare(one, other);
  const [a, b] = [amountOf(one), amountOf(other)];
  return a !== undefined && b !== undefined && compare(a, b);
}

function contains(whole: unknown, part: unknown): boolean {
  if (Array.isArray(whole)) return whole.some((one) => equal(one, part));
  if (isMissing(whole) || isMissing(part)) return false;
  return textOf(whole).toLowerCase().includes(textOf(part).toLowerCase());
}

const textOf = (value: unknown): string => (typeof value === 'object' ? jsonOf(value) : String(value));

const jsonOf = (value: unknown): string =>
  JSON.stringify(value, (_, inner: unknown) => (typeof inner === 'bigint' ? String(inner) : inner));

const NUMBER = /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

function amountOf(value: unknown): Amount | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  return typeof value === 'string' && NUMBER.test(value) ? numberOf(value) : undefined;
}

/** Integers beyond 2^53 keep all their digits. */
export function numberOf(text: string): Amount {
  const number = Number(text);
  return Number.isSafeInteger(number) || !/^-?\d+$/.test(text) ? number : BigInt(text);
}
