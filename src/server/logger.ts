/** Structured log lines for operators: time, level, sentence, then facts as key=value. loggers.ts applies the levels. */
import type { Clock } from '../world/clock.ts';
import { isError } from '../basics/thrown.ts';

export const LOG_LEVELS = ['error', 'warn', 'info', 'debug'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export type Facts = Readonly<Record<string, unknown>>;

export interface Logger {
  error(sentence: string, facts?: Facts): void;
  warn(sentence: string, facts?: Facts): void;
  info(sentence: string, facts?: Facts): void;
  debug(sentence: string, facts?: Facts): void;
}

/** A failed write loses only its own line. */
export function createLogger(clock: Clock, write: (line: string) => void): Logger {
  const at =
    (level: LogLevel) =>
    (sentence: string, facts: Facts = {}): void => {
      try {
        write(`${new Date(clock.now()).toISOString()} ${level} ${inOneLine(sentence)}${shown(facts)}\n`);
      } catch {
        // The error cannot be reported anywhere, for example if the disk is full.
      }
    };
  return { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') };
}

/** A sentence may contain the text of a client, such as its id. */
const inOneLine = (sentence: string): string => sentence.replaceAll('\r', '\\r').replaceAll('\n', '\\n');

function shown(facts: Facts): string {
  return Object.entries(facts)
    .map(([key, value]) => ` ${key}=${fact(value)}`)
    .join('');
}

function fact(value: unknown): string {
  if (isError(value)) return JSON.stringify(value.stack ?? value.message);
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? 'undefined');
  return /^[^\s"=]+$/.test(text) ? text : typeof value === 'string' ? JSON.stringify(text) : text;
}
