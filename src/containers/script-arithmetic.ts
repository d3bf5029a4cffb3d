/** A shell's arithmetic with decimal integers: `$((…))` and `((…))`. */
import { createUnsupportedError } from './failures.ts';

export interface Counters {
  read(name: string): string;
  write(name: string, value: string): void;
}

const NUMBER_PATTERN = /^(?:0|-?[1-9]\d{0,17})?$/;
const ASSIGNMENT_PATTERN = /^\s*([A-Za-z_]\w*)\s*([-+*/%]?)=(?!=)(.*)$/s;
const STEP_PATTERN = /^\s*(\+\+|--)?([A-Za-z_]\w*)(\+\+|--)?\s*$/;

/** The last group binds most tightly. */
const OPERATIONS: readonly Record<string, (left: bigint, right: bigint) => bigint | boolean>[] = [
  { '==': (a, b) => a === b, '!=': (a, b) => a !== b },
  { '<': (a, b) => a < b, '<=': (a, b) => a <= b, '>': (a, b) => a > b, '>=': (a, b) => a >= b },
  { '+': (a, b) => a + b, '-': (a, b) => a - b },
  { '*': (a, b) => a * b, '/': (a, b) => a / (b || refuse()), '%': (a, b) => a % (b || refuse()) },
];

function refuse(): never {
  throw createUnsupportedError('calculate more than + - * / % and comparisons of decimal integers');
}

const toNumber = (text: string): bigint =>
  NUMBER_PATTERN.test(text.trim()) ? BigInt(text) : refuse();

export function calculate(expression: string, counters: Counters): bigint {
  const [, target, operator, rest] = ASSIGNMENT_PATTERN.exec(expression) ?? [];
  if (target !== undefined) {
    const value = calculate(`${operator && target}${operator}(${rest})`, counters);
    counters.write(target, `${value}`);
    return value;
  }

  const [, before, name, after] = STEP_PATTERN.exec(expression) ?? [];
  const step = before ?? after;
  if (name !== undefined && step !== undefined) {
    const formerValue = toNumber(counters.read(name));
    const value = calculate(`${name}${step.charAt(0)}=1`, counters);
    return before === undefined ? formerValue : value;
  }

  const tokens: string[] = expression.match(/\w+|[<>=!]=|\+\+|--|\S/g) ?? [];
  const readOperand = (): bigint => {
    const token = tokens.shift() ?? refuse();
    if (token === '-') return -readOperand();
    if (token !== '(') return toNumber(/^[A-Za-z_]/.test(token) ? counters.read(token) : token);

    const value = readLevel(0);
    return tokens.shift() === ')' ? value : refuse();
  };
  const readLevel = (level: number): bigint => {
    const operations = OPERATIONS[level];
    if (operations === undefined) return readOperand();

    let value = readLevel(level + 1);
    while (Object.hasOwn(operations, tokens[0] ?? '')) {
      const operate = operations[tokens.shift() ?? ''] ?? refuse();
      value = BigInt.asIntN(64, BigInt(operate(value, readLevel(level + 1))));
    }
    return value;
  };

  const value = readLevel(0);
  return tokens.length === 0 ? value : refuse();
}
