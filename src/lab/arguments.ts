/**
 * Checks the arguments of test functions. JavaScript has no compiler that reports a missing one.
 */
import { Refusal } from '../wire/refusal.ts';

type ArgumentType = 'string' | 'number' | 'object';

/** For each function: its example arguments, and the name and type of each required one. */
const SIGNATURES_BY_FUNCTION = {
  messages: ["'orders'", ['a topic', 'string']],
  tail: ["'orders'", ['a topic', 'string']],
  produce: ["'orders', 'one'", ['a topic', 'string']],
  createTopic: ["'orders', 3", ['a name', 'string']],
  snapshot: ["'seeded'", ['a name', 'string']],
  restore: ["'seeded'", ['the name of a snapshot', 'string']],
  explain: ["{ group: 'billing' }", ['a group, a topic or a transactionalId', 'object']],
  expel: ["'billing'", ['a group id', 'string']],
  rebalance: ["'billing'", ['a group id', 'string']],
  truncate: [
    "'orders', 0, 5",
    ['a topic', 'string'],
    ['a partition', 'number'],
    ['an offset', 'number'],
  ],
  partition: ["'orders', 0", ['a topic', 'string'], ['a partition', 'number']],
  moveLeader: [
    "'orders', 0, 2",
    ['a topic', 'string'],
    ['a partition', 'number'],
    ['a broker id', 'number'],
  ],
  moveCoordinator: [
    "{ group: 'billing' }, 2",
    ['a group or a transactionalId', 'object'],
    ['a broker id', 'number'],
  ],
} as const satisfies Record<string, readonly [string, ...(readonly [string, ArgumentType])[]]>;

export function checkArguments(
  functionName: keyof typeof SIGNATURES_BY_FUNCTION,
  ...args: readonly unknown[]
): void {
  const [example, ...requiredArguments] = SIGNATURES_BY_FUNCTION[functionName];

  for (const [index, [description, expectedType]] of requiredArguments.entries()) {
    const value = args[index];
    if (typeof value === expectedType && value !== null) continue;

    const actualValueSuffix = value === undefined ? '' : `, not ${formatArgument(value)}`;
    throw new Refusal(
      'invalid',
      `${functionName} needs ${description}${actualValueSuffix}; for example, ${functionName}(${example})`,
    );
  }
}

export function formatArgument(value: unknown): string {
  if (value instanceof Date) return 'a Date';
  if (typeof value === 'number') return String(value);
  return typeof value === 'function' ? 'a function' : JSON.stringify(value, replaceBigInts);
}

const replaceBigInts = (_key: string, value: unknown): unknown =>
  typeof value === 'bigint' ? `${value}n` : value;
