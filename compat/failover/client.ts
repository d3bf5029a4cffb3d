/** Runs the program of one client. It writes to its own topic and reads from it until it receives the command to stop. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { endsWithThis } from '../../test/support/own-children.ts';
import { keepStream } from '../suite-logs.ts';
import { BrokerListWatch } from './broker-list-watch.ts';
import { isAcknowledged, type Line } from './history.ts';

const END_PATIENCE_MS = 150_000;
/** The lines of librdkafka from "error" to "debug". Each restart causes hundreds, so only the client's log has them. */
const ROUTINE_LOG_PATTERN = /^%[3-7]\|/;

/** Returns the command of each client in the output of `compat/failover/programs`. ONLY selects one client. */
export function commandsIn(programs: string): Map<string, readonly string[]> {
  const only = process.env['ONLY'];
  const commands = new Map<string, readonly string[]>();
  for (const line of programs.split('\n')) {
    const [name = '', ...command] = line.split(' ');
    if (only === undefined || name === only) commands.set(name, command);
  }
  return commands;
}

interface Work {
  /** Default: `write` and `read`. */
  readonly roles?: readonly ('write' | 'transact' | 'read')[];
  /** The number of partitions of the topic. */
  readonly partitions?: number;
}

export class Client {
  readonly name: string;
  /** The events that the client has printed. The test run adds its own events. */
  readonly lines: Line[] = [];
  /** Only librdkafka prints the lines that it looks for. */
  readonly brokerLists = new BrokerListWatch();
  readonly #process: ChildProcessByStdio<Writable, Readable, Readable>;
  readonly #ended: Promise<unknown>;

  /**
   * The topic and the group are named after the client. `inFlight` is the maximum number of pending requests of the client's
   * producer.
   */
  constructor(name: string, command: readonly string[], bootstrapServers: string, inFlight = 5, work: Work = {}) {
    const { roles = ['write', 'read'], partitions } = work;
    this.name = name;
    const [program = '', ...args] = command;
    const environment = {
      ...process.env,
      BOOTSTRAP: bootstrapServers,
      TOPIC: name,
      GROUP: name,
      IN_FLIGHT: String(inFlight),
      PARTITIONS: partitions?.toString(),
    };
    this.#process = endsWithThis(spawn(program, [...args, ...roles], { env: environment, stdio: 'pipe' }));
    keepStream(`${name}.jsonl`, this.#process.stdout);
    keepStream(`${name}.log`, this.#process.stderr);
    createInterface({ input: this.#process.stderr }).on('line', (text) => {
      this.brokerLists.take(text);
      if (!ROUTINE_LOG_PATTERN.test(text)) console.error(`${name}: ${text}`);
    });
    this.#process.stdin.on('error', () => undefined);
    this.#ended = once(this.#process, 'close');
    createInterface({ input: this.#process.stdout }).on('line', (text) => {
      if (text.startsWith('{')) this.lines.push(JSON.parse(text) as Line);
      else console.log(`${name}: ${text}`);
    });
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** Returns whether each partition has a record that was sent, acknowledged and read after this time. */
  wentOnSince(ms: number, partitions: number): boolean {
    const written = new Map<number, string>();
    const read = new Set<number>();
    for (const line of this.lines) {
      if (isAcknowledged(line) && line.sentMs > ms && !written.has(line.partition)) written.set(line.partition, line.value);
    }
    for (const line of this.lines) {
      if (line.op === 'read' && Number(line.value) >= Number(written.get(line.partition))) read.add(line.partition);
    }
    return read.size === partitions;
  }

  printErrors(): void {
    const errors = new Map<string, number>();
    for (const line of this.lines) {
      if (!('error' in line) || line.error === undefined) continue;
      const text = `${line.op === 'error' ? line.by : line.op}: ${line.error.replaceAll(/\d+/g, 'N')}`;
      errors.set(text, (errors.get(text) ?? 0) + 1);
    }
    for (const [text, count] of errors) console.log(`   ${count} x ${text.slice(0, 300)}`);
  }

  saveHistory(folder: string): void {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `${this.name}.jsonl`), this.lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  }

  /** Tells the producer to finish. The program prints an event when the producer has closed. */
  stopWriting(): void {
    this.#process.stdin.write('\n');
  }

  get hasWritten(): boolean {
    return !this.isRunning || this.lines.some((line) => line.op === 'end' && line.by === 'writer');
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }

  /**
   * Tells the program to exit. Returns undefined if it has closed its clients and exited without an error, and otherwise a
   * description of the problem.
   */
  async end(): Promise<string | undefined> {
    this.#process.stdin.end();
    const timer = setTimeout(() => this.kill(), END_PATIENCE_MS);
    await this.#ended;
    clearTimeout(timer);
    const { exitCode, signalCode } = this.#process;
    if (signalCode !== null) return `did not end within ${END_PATIENCE_MS / 1000} s`;
    return exitCode === 0 ? undefined : `ended with ${exitCode}`;
  }
}
