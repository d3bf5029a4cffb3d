/**
 * Structured log lines for operators: time, level, message, then fields as key=value. loggers.ts
 * applies the levels.
 */
import {
  escapeJsonControlCharacters,
  escapeControlCharacters,
} from '../basics/control-characters.ts';
import type { Clock } from '../world/clock.ts';
import { isError } from '../basics/thrown.ts';

export const LOG_LEVELS = ['error', 'warn', 'info', 'debug'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The structured fields of a log line, which are printed as key=value. */
export type Facts = Readonly<Record<string, unknown>>;

export interface Logger {
  error(message: string, fields?: Facts): void;
  warn(message: string, fields?: Facts): void;
  info(message: string, fields?: Facts): void;
  debug(message: string, fields?: Facts): void;
}

/**
 * Returns a logger that passes each formatted line to `write`. If `write` throws, only that line is
 * lost.
 */
export function createLogger(clock: Clock, write: (line: string) => void): Logger {
  const createLogMethod =
    (level: LogLevel) =>
    (message: string, fields: Facts = {}): void => {
      try {
        const timestamp = new Date(clock.now()).toISOString();
        write(`${timestamp} ${level} ${escapeControlCharacters(message)}${formatFields(fields)}\n`);
      } catch {
        // The error cannot be reported anywhere, for example if the disk is full.
      }
    };

  return {
    error: createLogMethod('error'),
    warn: createLogMethod('warn'),
    info: createLogMethod('info'),
    debug: createLogMethod('debug'),
  };
}

function formatFields(fields: Facts): string {
  return Object.entries(fields)
    .map(([key, value]) => ` ${key}=${escapeJsonControlCharacters(formatFieldValue(value))}`)
    .join('');
}

function formatFieldValue(value: unknown): string {
  if (isError(value)) return JSON.stringify(value.stack ?? value.message);

  const needsNoQuotes =
    typeof value === 'string' &&
    /^[^\s"=]+$/.test(value) &&
    escapeControlCharacters(value) === value;
  return needsNoQuotes ? value : (JSON.stringify(value) ?? 'undefined');
}
