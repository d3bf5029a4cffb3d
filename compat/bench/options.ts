/** The variables that select and size the loads of the benchmarks. README.md describes them. */
import type { Benched } from './brokers.ts';

const listOf = (name: string): string[] => (process.env[name] ?? '').split('|').filter((text) => text !== '');

function positive(name: string, otherwise: number): number {
  const text = process.env[name] ?? '';
  const value = text === '' ? otherwise : Number(text);
  if (!(value > 0)) throw new Error(`${name} is '${text}': set it to a positive number`);
  return value;
}

const only = listOf('ONLY');
const kinds = listOf('KINDS');

export const IS_QUICK = process.env['QUICK'] === '1';
/** True if all loads run with all brokers. */
export const IS_WHOLE = only.length === 0 && kinds.length === 0;
export const ROUND_COUNT = positive('ROUNDS', IS_QUICK ? 1 : 3);
export const ROUNDS: readonly number[] = Array.from({ length: ROUND_COUNT }, (_, index) => index + 1);
/** How long a load with a fixed duration is measured, after its warm-up. */
export const SECONDS = IS_QUICK ? 0.4 : 3;
/** No load begins after this time. */
export const LIMIT_MINUTES = positive('MINUTES', Number.POSITIVE_INFINITY);

/** Returns a number of records, bytes or topics for this run. */
export const scaled = (count: number): number => (IS_QUICK ? Math.ceil(count / 50) : count);

const matches = (texts: readonly string[], name: string): boolean =>
  texts.length === 0 || texts.some((text) => name.includes(text));

export const isSelected = (load: string, broker: Benched): boolean => matches(only, load) && matches(kinds, broker);

/** Reverses the order of the brokers in every second round. */
export const inTurn = <T>(round: number, brokers: readonly T[]): readonly T[] =>
  round % 2 === 1 ? brokers : brokers.toReversed();
