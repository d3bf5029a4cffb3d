/**
 * Expressions that select messages by their decoded fields, such as
 * `value.total > 100 && headers.source == "web"`. They can only read the message: there are no
 * calls, loops or assignments.
 *
 *     expression: comparisons with `&&`, `||`, `!` and parentheses
 *     comparison: a field or literal, alone or followed by `==`, `!=`, `<`, `<=`, `>`, `>=` or `contains` and another one
 *     field:      `key`, `value`, `headers`, `partition`, `offset` or `timestamp`, and members: `.total`, `[0]`, `["a b"]`
 *
 * A comparison of an array, or of a path through an array, is true if it is true for any item. `!=`
 * is true if no item is equal. Times in ISO 8601 are compared as times. Beside a number, a time is
 * the number that its schema stores, or else its Unix milliseconds.
 */
import { compareStrings } from '../../basics/compare-texts.ts';
import {
  compareExactNumbers,
  type ExactNumber,
  isExactNumber,
  parseExactNumber,
  toExactNumber,
} from './exact-numbers.ts';
import {
  resolveFieldPath,
  type FieldPath,
  type MessageFields,
  flattenArrays,
  FIELD_NAME_PATTERN,
  FIELD_ROOTS,
  ArrayItemValues,
} from './field-paths.ts';
import { parseTimeNs, parseUnixMs } from './times.ts';

/** An error in an expression. Its message is written for the user who typed the expression. */
export class InvalidExpression extends Error {}

type Evaluator = (fields: MessageFields) => unknown;

interface Token {
  readonly kind: 'name' | 'text' | 'number' | 'punctuation' | 'end';
  readonly text: string;
  readonly position: number;
}

const LITERALS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['true', true],
  ['false', false],
  ['null', null],
]);

const MAX_EXPRESSION_LENGTH = 4000;
const MAX_NESTING_DEPTH = 100;
/**
 * Limits the items of each field when two fields are compared, because the work is the product of
 * their sizes.
 */
const MAX_COMPARED_ITEMS = 1000;

const TOKEN_PATTERN = new RegExp(
  String.raw`\s*(?:(?<name>${FIELD_NAME_PATTERN.source})|(?<number>-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)|(?<text>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|(?<punctuation>===?|!==?|<=|>=|&&|\|\||[<>!().[\]]))`,
  'uy',
);

interface Expression {
  readonly matches: (fields: MessageFields) => boolean;
  /** The fields that the expression names. */
  readonly paths: readonly FieldPath[];
}

export function compileExpression(source: string): Expression {
  if (source.length > MAX_EXPRESSION_LENGTH) {
    throw new InvalidExpression(`an expression has at most ${MAX_EXPRESSION_LENGTH} characters`);
  }

  const parser = new Parser(tokenize(source));
  const evaluate = parser.parseOr();
  parser.expectEnd();
  return { matches: (fields) => isTruthy(evaluate(fields)), paths: parser.paths };
}

function tokenize(source: string): readonly Token[] {
  const tokens: Token[] = [];
  const end = source.trimEnd().length;

  TOKEN_PATTERN.lastIndex = 0;
  while (TOKEN_PATTERN.lastIndex < end) {
    const startIndex = TOKEN_PATTERN.lastIndex;
    const match = TOKEN_PATTERN.exec(source);
    if (match?.groups === undefined) {
      const whitespaceLength = /^\s*/.exec(source.slice(startIndex))?.[0].length ?? 0;
      const position = startIndex + whitespaceLength;
      const character = JSON.stringify(source.charAt(position));
      const hint = buildSyntaxHint(source, position);
      throw new InvalidExpression(
        `${character} at character ${position + 1} is not valid here${hint}`,
      );
    }

    const [kind = 'end', text = ''] =
      Object.entries(match.groups).find(([, groupText]) => groupText !== undefined) ?? [];
    tokens.push({
      kind: kind as Token['kind'],
      text,
      position: TOKEN_PATTERN.lastIndex - text.length,
    });
  }

  return [...tokens, { kind: 'end', text: '', position: source.length }];
}

function buildSyntaxHint(source: string, position: number): string {
  const symbol = source.charAt(position);
  if (symbol === '=') return '; compare with ==';
  if (symbol === '&' || symbol === '|') return `; write ${symbol}${symbol}`;
  return symbol === '"' || symbol === "'" ? '; the closing quotation mark is missing' : '';
}

class Parser {
  readonly paths: FieldPath[] = [];
  readonly #tokens: readonly Token[];
  #index = 0;
  /** Number of open parentheses. */
  #nestingDepth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  parseOr(): Evaluator {
    const [firstOperand, ...otherOperands] = this.#parseSeparated('||', () => this.#parseAnd());
    if (otherOperands.length === 0) return firstOperand;
    return (fields) =>
      isTruthy(firstOperand(fields)) || otherOperands.some((operand) => isTruthy(operand(fields)));
  }

  expectEnd(): void {
    if (this.#nextToken.kind !== 'end') this.#throwExpected('&& or ||');
  }

  #parseAnd(): Evaluator {
    const [firstOperand, ...otherOperands] = this.#parseSeparated('&&', () => this.#parseNot());
    if (otherOperands.length === 0) return firstOperand;
    return (fields) =>
      isTruthy(firstOperand(fields)) && otherOperands.every((operand) => isTruthy(operand(fields)));
  }

  #parseSeparated(symbol: string, parseOperand: () => Evaluator): [Evaluator, ...Evaluator[]] {
    const operands: [Evaluator, ...Evaluator[]] = [parseOperand()];
    while (this.#consumeIf(symbol)) operands.push(parseOperand());
    return operands;
  }

  #parseNot(): Evaluator {
    if (!this.#consumeIf('!')) return this.#parseComparison();
    const innerEvaluator = this.#parseNot();
    return (fields) => !isTruthy(innerEvaluator(fields));
  }

  #parseComparison(): Evaluator {
    const initialPathCount = this.paths.length;
    const isLeftNumber = this.#nextToken.kind === 'number';
    const leftOperand = this.#parseOperand();
    const { text, kind } = this.#nextToken;
    const compare = kind === 'text' ? undefined : COMPARISONS.get(text);
    if (compare === undefined) return leftOperand;

    this.#index++;
    const isRightNumber = this.#nextToken.kind === 'number';
    const rightOperand = this.#parseOperand();
    const isNumeric = text !== 'contains';
    const left = isNumeric && isRightNumber ? preferNumericTimes(leftOperand) : leftOperand;
    const right = isNumeric && isLeftNumber ? preferNumericTimes(rightOperand) : rightOperand;

    const pathCount = this.paths.length - initialPathCount;
    if (pathCount < 2) return (fields) => compare(left(fields), right(fields));
    return (fields) => compare(enforceItemLimit(left(fields)), enforceItemLimit(right(fields)));
  }

  #parseOperand(): Evaluator {
    const { kind, text, position } = this.#nextToken;
    if (this.#consumeIf('(')) {
      this.#nestingDepth++;
      if (this.#nestingDepth > MAX_NESTING_DEPTH) {
        throw new InvalidExpression(
          `an expression has at most ${MAX_NESTING_DEPTH} nested parentheses`,
        );
      }

      const innerEvaluator = this.parseOr();
      if (!this.#consumeIf(')')) this.#throwExpected(')');
      this.#nestingDepth--;
      return innerEvaluator;
    }

    if (kind === 'end' || kind === 'punctuation') this.#throwExpected('a field or a value');
    this.#index++;
    if (kind === 'text') return createConstant(unquote(text));
    if (kind === 'number') return createConstant(parseExactNumber(text));
    if (LITERALS.has(text)) return createConstant(LITERALS.get(text));

    const root = FIELD_ROOTS.find((rootName) => rootName === text);
    if (root === undefined) {
      throw new InvalidExpression(
        `there is no ${text} at character ${position + 1}; a field begins with ${FIELD_ROOTS.join(', ')}, as in value.${text}, and a text has quotation marks, as in "${text}"`,
      );
    }
    return this.#parseFieldPath(root);
  }

  #parseFieldPath(root: FieldPath['root']): Evaluator {
    const names: string[] = [];
    const path = { root, names };
    this.paths.push(path);

    for (;;) {
      const isBracketed = this.#consumeIf('[');
      if (!isBracketed && !this.#consumeIf('.')) return (fields) => resolveFieldPath(fields, path);

      const { kind, text } = this.#nextToken;
      const isMemberName =
        kind === 'name' || (isBracketed && (kind === 'text' || kind === 'number'));
      if (!isMemberName) this.#throwExpected('the name of a field');
      this.#index++;
      if (isBracketed && !this.#consumeIf(']')) this.#throwExpected(']');
      names.push(kind === 'text' ? unquote(text) : text);
    }
  }

  get #nextToken(): Token {
    return this.#tokens[this.#index] ?? { kind: 'end', text: '', position: 0 };
  }

  #consumeIf(symbol: string): boolean {
    const { kind, text } = this.#nextToken;
    if (kind !== 'punctuation' || text !== symbol) return false;
    this.#index++;
    return true;
  }

  #throwExpected(expectedToken: string): never {
    const { kind, text, position } = this.#nextToken;
    throw new InvalidExpression(
      kind === 'end'
        ? `${expectedToken} is missing at the end`
        : `${text} at character ${position + 1} is not valid there; expected ${expectedToken}`,
    );
  }
}

function createConstant(value: unknown): Evaluator {
  return () => value;
}

/** A number is the same in both forms, and spares the record a second decoding. */
const preferNumericTimes =
  (evaluate: Evaluator): Evaluator =>
  (fields) => {
    const value = evaluate(fields);
    if (isMissing(value) || toExactNumber(value) !== undefined) return value;
    return evaluate(fields.withNumericTimes ?? fields);
  };

const CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' };

function unquote(text: string): string {
  const content = text.slice(1, -1);
  return content.replaceAll(
    /\\(.)/gs,
    (_match, letter: string) => CHARACTER_BY_ESCAPE[letter] ?? letter,
  );
}

const isTruthy = (value: unknown): boolean =>
  value instanceof ArrayItemValues ? value.values.some(Boolean) : Boolean(value);

type Comparison = (left: unknown, right: unknown) => boolean;

const toValueList = (value: unknown): readonly unknown[] =>
  value instanceof ArrayItemValues ? value.values : [value];

const matchAnyValue =
  (compare: Comparison): Comparison =>
  (left, right) =>
    toValueList(left).some((value) =>
      toValueList(right).some((otherValue) => compare(value, otherValue)),
    );

/**
 * Extends a comparison to the items of arrays. A comparison with null uses the whole array, which
 * does not equal null even if an item does. `contains` does not use this function, because it
 * searches arrays itself.
 */
const matchAnyArrayItem = (compare: Comparison): Comparison =>
  matchAnyValue((left, right) => {
    const hasArray = Array.isArray(left) || Array.isArray(right);
    if (!hasArray || isMissing(left) || isMissing(right)) return compare(left, right);

    const rightItems = flattenArrays([right]);
    return flattenArrays([left]).some((item) =>
      rightItems.some((otherItem) => compare(item, otherItem)),
    );
  });

function enforceItemLimit(value: unknown): unknown {
  const count = Math.max(toValueList(value).length, flattenArrays(toValueList(value)).length);
  if (count <= MAX_COMPARED_ITEMS) return value;
  throw new InvalidExpression(
    `a field has ${count} items, and at most ${MAX_COMPARED_ITEMS} can be compared with another field; select one with an index`,
  );
}

const isAnyEqual = matchAnyArrayItem(areLooselyEqual);
const isNoneEqual: Comparison = (left, right) => !isAnyEqual(left, right);

const COMPARISONS: ReadonlyMap<string, Comparison> = new Map([
  ['==', isAnyEqual],
  ['===', isAnyEqual],
  ['!=', isNoneEqual],
  ['!==', isNoneEqual],
  ['<', matchAnyArrayItem((left, right) => compareOrdered(left, right) < 0)],
  ['<=', matchAnyArrayItem((left, right) => compareOrdered(left, right) <= 0)],
  ['>', matchAnyArrayItem((left, right) => compareOrdered(left, right) > 0)],
  ['>=', matchAnyArrayItem((left, right) => compareOrdered(left, right) >= 0)],
  ['contains', matchAnyValue(contains)],
]);

/**
 * Headers and keys are always text, so a text equals the number or boolean that it contains. A
 * missing field equals null.
 */
function areLooselyEqual(left: unknown, right: unknown): boolean {
  const times = parseBothAsTimes(left, right);
  if (times !== undefined) return times[0] === times[1];

  if (isExactNumber(left) || isExactNumber(right)) return compareOrdered(left, right) === 0;

  const hasBoolean = typeof left === 'boolean' || typeof right === 'boolean';
  return hasBoolean ? String(left) === String(right) : (left ?? null) === (right ?? null);
}

const isMissing = (value: unknown): boolean => value === undefined || value === null;

function parseBothAsTimes(left: unknown, right: unknown): [bigint, bigint] | undefined {
  const rightNs = parseTimeNs(right);
  if (rightNs === undefined) return undefined;

  const leftNs = parseTimeNs(left);
  return leftNs === undefined ? undefined : [leftNs, rightNs];
}

/** Negative if `left` is less, and 0 if both are equal. NaN if they have no order. */
function compareOrdered(left: unknown, right: unknown): number {
  const times = parseBothAsTimes(left, right);
  if (times !== undefined) return Number(times[0] - times[1]);

  // Two texts are no number and time: in `value.at > "2026"`, the second begins the first.
  const areTexts = typeof left === 'string' && typeof right === 'string';
  const toNumber = areTexts ? toExactNumber : toNumberOrUnixMs;
  const leftNumber = toNumber(left);
  const rightNumber = toNumber(right);
  if (leftNumber !== undefined && rightNumber !== undefined) {
    return compareExactNumbers(leftNumber, rightNumber);
  }
  return areTexts ? compareStrings(left, right) : Number.NaN;
}

const toNumberOrUnixMs = (value: unknown): ExactNumber | undefined =>
  toExactNumber(value) ?? parseUnixMs(value);

function contains(haystack: unknown, needle: unknown): boolean {
  if (Array.isArray(haystack)) return haystack.some((item) => areLooselyEqual(item, needle));
  if (isMissing(haystack) || isMissing(needle)) return false;
  return toText(haystack).toLowerCase().includes(toText(needle).toLowerCase());
}

const toText = (value: unknown): string =>
  typeof value === 'object' && !isExactNumber(value) ? JSON.stringify(value) : String(value);
