/** Parses the kinds of values that many flags and variables have. */
import { SettingsError } from './settings-error.ts';

/**
 * Converts the text of a flag to its value, or throws an Error whose message is one sentence.
 * `flag` is the name with its dashes.
 */
export type FlagParser<T> = (text: string, flag: string) => T;

/** Returns a parser for whole numbers from `min` to `max`. */
export function createIntegerParser(min = 1, max = Number.MAX_SAFE_INTEGER): FlagParser<number> {
  return (text, flag) => {
    const count = /^\d+$/.test(text) ? Number(text) : -1;
    if (count >= min && count <= max) return count;

    const range = max === Number.MAX_SAFE_INTEGER ? `${min} or more` : `${min} to ${max}`;
    const hint = /^\d+\D/.test(text) ? ', with digits only' : '';
    throw new Error(`${flag} ${text} is not valid; use ${range}${hint}`);
  };
}

export function createChoiceParser<Name extends string>(names: readonly Name[]): FlagParser<Name> {
  return (text, flag) => {
    const name = names.find((candidate) => candidate === text);
    if (name === undefined) throw new Error(`${flag} ${text} is not one of ${names.join(', ')}`);
    return name;
  };
}

export function parsePort(text: string, flag = '--port'): number {
  const port = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(port <= 65535)) throw new SettingsError(`${flag} ${text} is not a port; use 0 to 65535`);
  return port;
}

/** Validates the value of `--host`, and returns it without the brackets of an IPv6 address. */
export function parseHost(host: string): string {
  const unbracketedHost = host.replace(/^\[(.*)\]$/, '$1');
  const hasValidCharacters = /^[\w.%:-]+$/.test(unbracketedHost);
  const hasPort = /^[^:]*:\d+$/.test(unbracketedHost);
  if (hasValidCharacters && !hasPort) return unbracketedHost;

  throw new SettingsError(
    `--host ${host} is not an address; write a name or address of this machine, and set the port with --port`,
  );
}

/** For `--control-host`: returns the words that follow "has no effect", if a name is an address. */
export const findHostNameProblem = (names: string): string | undefined =>
  names.split(',').some((name) => /:\/\/|^[^:]+:\d+$/.test(name))
    ? 'with an address, which matches no request; write only the name, without a scheme or port'
    : undefined;
