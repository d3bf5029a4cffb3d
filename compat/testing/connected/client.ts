/** What the table knows about a client. README.md describes the lines that its program reads and prints. */
import { execFileSync } from 'node:child_process';

/** The group protocol, and `auto.offset.reset`. */
export const CLASSIC_ROLES = ['classic-earliest', 'classic-latest'] as const;
export const CONSUMER_ROLES = ['consumer-earliest', 'consumer-latest'] as const;
export const ROLES = [
  ...CLASSIC_ROLES,
  ...CONSUMER_ROLES,
  'share',
  'producer',
  'transactional',
  'schemas',
  'stream',
  'stream-store',
] as const;

export type Role = (typeof ROLES)[number];

export interface Client {
  readonly name: string;
  readonly roles: readonly Role[];
  /** Fetches and builds the program, and returns its command. */
  readonly command: () => string[];
}

export const printedBy = (script: string, ...words: string[]): string =>
  execFileSync(script, words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();
