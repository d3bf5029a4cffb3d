/**
 * Records the events of a simulation. It computes a hash, which must be the same whenever a seed is repeated, and keeps the last
 * lines as text.
 */
import { crc32 } from 'node:zlib';

const KEPT_LINES = 60;

export class Trace {
  private sum = 0;
  /** The last events. They are formatted only if they are printed. */
  private readonly lines: { readonly nowMs: number; readonly what: string }[] = [];
  private readonly everything: boolean;

  /** If `everything` is true, prints each line to standard error immediately. */
  constructor(everything = false) {
    this.everything = everything;
  }

  /** Adds an event to the hash. A label of the scheduler, such as `timer`, tells a reader nothing and is not shown. */
  record(nowMs: number, what: string): void {
    this.sum = crc32(what, (this.sum ^ Math.imul(nowMs * 8, 0x9e37_79b1)) >>> 0);
    if (what.startsWith('--- ')) this.log(nowMs, what);
  }

  /** Adds transferred bytes to the hash. */
  bytes(content: Buffer): void {
    this.sum = crc32(content, this.sum);
  }

  /** Records a line of text, which does not affect the hash. */
  log(nowMs: number, what: string): void {
    const line = { nowMs, what };
    if (this.everything) process.stderr.write(`${shown(line)}\n`);
    this.lines.push(line);
    if (this.lines.length > 10 * KEPT_LINES) this.lines.splice(0, 9 * KEPT_LINES);
  }

  get hash(): string {
    return this.sum.toString(16).padStart(8, '0');
  }

  get last(): string {
    return this.lines.slice(-KEPT_LINES).map(shown).join('\n');
  }
}

const shown = ({ nowMs, what }: { readonly nowMs: number; readonly what: string }): string =>
  `${nowMs.toFixed(1).padStart(10)} ${what}`;
