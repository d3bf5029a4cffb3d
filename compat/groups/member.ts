/**
 * Runs one group member in a separate process. The member reads records, commits offsets and prints events until it receives the
 * command to stop.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../test/support/own-children.ts';

const END_PATIENCE_MS = 30_000;

/**
 * An event, which the member prints as a JSON object on its own line. Partitions are named TOPIC-INDEX. `ms` is the time at which
 * the line was printed.
 */
export type Line =
  | { readonly op: 'assigned' | 'revoked' | 'lost'; readonly partitions: readonly string[]; readonly ms: number }
  | { readonly op: 'read'; readonly partition: string; readonly offset: number; readonly value: string; readonly ms: number }
  | { readonly op: 'commit'; readonly offsets: Readonly<Record<string, number>>; readonly error?: string; readonly ms: number }
  | { readonly op: 'error'; readonly error: string; readonly ms: number }
  | { readonly op: 'end'; readonly ms: number };

/** Settings of the consumer. The programs read them from environment variables with these names. */
export interface MemberSettings {
  readonly BOOTSTRAP: string;
  readonly GROUP: string;
  /** The consumer config `group.protocol`. */
  readonly PROTOCOL: 'classic' | 'consumer';
  /** The topics, separated by commas. Alternatively, PATTERN contains a regular expression. */
  readonly TOPICS?: string;
  readonly PATTERN?: string;
  /** The consumer config `group.instance.id`. */
  readonly INSTANCE?: string;
  /** The consumer config `client.rack`. */
  readonly RACK?: string;
  /** The consumer config `group.remote.assignor`. */
  readonly ASSIGNOR?: string;
  /** If set, a transactional producer with this `transactional.id` commits the offsets. */
  readonly TRANSACTIONS?: string;
  /** The consumer config `isolation.level`. */
  readonly ISOLATION?: 'read_committed';
  /**
   * `pause`: the consumer pauses its partitions as soon as it gets them. `fail`: it cannot process records with the value
   * `poison`, and reads them again each time.
   */
  readonly BEHAVIOUR?: 'pause' | 'fail';
}

export class Member {
  readonly library: string;
  readonly name: string;
  readonly protocol: MemberSettings['PROTOCOL'];
  readonly lines: Line[] = [];
  readonly owned = new Set<string>();
  readonly #process: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;
  /** True after the member was suspended, until it learns that it has lost its partitions. */
  #isLate = false;

  /** Starts the member. The log of the client library is written to the file `log`. */
  constructor(library: string, name: string, command: readonly string[], settings: MemberSettings, log: string) {
    this.library = library;
    this.name = name;
    this.protocol = settings.PROTOCOL;
    const [program = '', ...args] = command;
    this.#process = endsWithThis(spawn(program, args, { env: { ...process.env, ...settings }, stdio: 'pipe' }));
    this.#process.stderr.pipe(createWriteStream(log));
    this.#process.stdin.on('error', () => undefined);
    this.#ended = once(this.#process, 'close');
    createInterface({ input: this.#process.stdout }).on('line', (text) => {
      if (text.startsWith('{')) this.#take(JSON.parse(text) as Line);
    });
  }

  get isRunning(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** How often the assignment has changed. Partitions that were revoked and then assigned again count as changes. */
  get changes(): number {
    return this.lines.filter(({ op }) => op === 'assigned' || op === 'revoked' || op === 'lost').length;
  }

  /** Makes the member leave the group. Resolves when the process has exited. */
  async leave(): Promise<void> {
    this.#process.stdin.end();
    const timer = setTimeout(() => this.#process.kill('SIGKILL'), END_PATIENCE_MS);
    await this.#ended;
    clearTimeout(timer);
    this.owned.clear();
    const { exitCode, signalCode } = this.#process;
    if (exitCode !== 0) throw new Error(`${this.name} ended with ${exitCode ?? signalCode}`);
  }

  /** Kills the member with SIGKILL. */
  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#ended;
    this.owned.clear();
  }

  /**
   * Suspends the process, as a sleeping laptop would. After it resumes, the member may read some records before it learns about
   * the rebalance. These records are ignored.
   */
  sleep(): void {
    this.#process.kill('SIGSTOP');
  }

  wake(): void {
    // Lines that the member printed before its sleep count, although they may arrive during it.
    this.#isLate = true;
    this.#process.kill('SIGCONT');
  }

  #take(line: Line): void {
    if (line.op === 'lost' || line.op === 'revoked') this.#isLate = false;
    if (this.#isLate && line.op === 'read') return;
    this.lines.push(line);
    if (line.op === 'assigned') for (const one of line.partitions) this.owned.add(one);
    if (line.op === 'revoked' || line.op === 'lost') for (const one of line.partitions) this.owned.delete(one);
  }
}
