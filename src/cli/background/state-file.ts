/**
 * The file in a data directory that describes the process which uses it. Each change adds a line of
 * JSON, and the last one counts. The file outlives a killed process, so readers also check the
 * directory's lock and the process (`occupant.ts`).
 */
import { dirname } from 'node:path';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import { STATE_FILE } from '../../broker/storage/directory-entries.ts';
import { formatVersionLine } from '../../library/version.ts';
import { createLogger } from '../../server/logger.ts';
import type { SecurityProtocolName } from '../../wire/security-protocol.ts';
import { appendToExistingFile } from '../../world/node/node-append.ts';
import { describeCurrentProcess } from '../../world/node/node-claimant.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { observeLocks } from '../../world/node/node-lock.ts';
import { getTemporaryFilePath } from '../../world/node/node-temporary.ts';
import { warn } from '../framework/warn.ts';
import type { ReadyMessageInfo } from '../start/ready-message.ts';
import { buildBrokerNote } from './broker-note.ts';
import type { OptionSummary } from './option-summary.ts';
import { describeProgramFiles, type ProgramFiles } from './program-files.ts';

export const getStatePath = (dataDir: string): string => `${dataDir}/${STATE_FILE}`;

/** Lines that `blumfeld stop` adds to the state file of another process. */
export const STOP_LINE = 'stop\n';
export const DISCARD_LINE = 'discard\n';

export function hasRequestLine(dataDir: string, line: string): boolean {
  const text = tryOrUndefined(() => new NodeFiles().readFile(getStatePath(dataDir)).toString());
  return text?.includes(`\n${line}`) === true;
}

/** This file has the `PortNote` of the Blumfeld that has opened the port last. */
export const getPortNotePath = (port: number | string): string =>
  getTemporaryFilePath(`blumfeld-port-${port}`);

export type PortNote = Pick<ProcessState, 'kind' | 'owner' | 'dataDirs' | 'logFile'>;

export interface ClusterNode {
  readonly id: number;
  /** The name of its folder. */
  readonly name: string;
  readonly address: string;
  /** The arguments with which `blumfeld start` starts this node again. */
  readonly startArgs: readonly string[];
}

export interface ReadyState extends OptionSummary {
  readonly addresses: {
    readonly bootstrapServers: string;
    readonly containerBootstrapServers?: string | undefined;
    /**
     * The URL of the control API and the console. It includes the access token, unless the user has
     * set that.
     */
    readonly controlUrl: string | undefined;
    readonly schemaRegistryUrl: string | undefined;
  };
  /** What the command prints when it is ready. Release 1.6 has not stored it. */
  readonly message?: ReadyMessageInfo;
  /** How a client on this machine connects. Release 1.6 has not stored it. */
  readonly connection?: {
    readonly bootstrapServers: string;
    readonly securityProtocol: SecurityProtocolName;
    readonly caFile: string | undefined;
  };
  readonly nodes?: readonly ClusterNode[];
}

/**
 * One line of the state file. Other releases of Blumfeld read it, too, so add fields but change
 * none.
 */
export interface ProcessState {
  readonly kind: 'broker' | 'cluster';
  readonly phase: 'starting' | 'ready' | 'stopping';
  readonly owner: ReturnType<typeof describeCurrentProcess>;
  readonly dataDirs: readonly string[];
  /**
   * The inode of the data directory. A copy of the directory has the same state file, but another
   * inode.
   */
  readonly directoryInode?: number | undefined;
  /** The log of a detached process. Undefined for a process in the foreground. */
  readonly logFile?: string | undefined;
  readonly version?: string;
  readonly programFiles?: ProgramFiles;
  readonly startTimeMs?: number;
  readonly ready?: ReadyState;
}

/** Keeps the state of this process in each of its data directories. */
export class StateRecorder {
  readonly #files = new NodeFiles();
  /**
   * The identity of each file that this process has created. It shows whether the file at that path
   * is still this process's own.
   */
  readonly #identityByPath = new Map<string, string | undefined>();
  #state: ProcessState;

  constructor(kind: ProcessState['kind'], logFile: string | undefined) {
    const owner = describeCurrentProcess();
    this.#state = { kind, phase: 'starting', owner, dataDirs: [], logFile };
    process.once('exit', (exitCode) => {
      const wasReady = this.#state.ready !== undefined;
      if (wasReady) {
        this.#log(exitCode === 0 ? 'has stopped cleanly' : `has failed with exit code ${exitCode}`);
      }

      // After a failure, keep the state files. They tell `stop` and `status` that the shutdown was
      // not clean.
      this.#removeFiles(wasReady && exitCode !== 0 ? this.dataDirs.map(getStatePath) : []);
    });
  }

  get dataDirs(): readonly string[] {
    return this.#state.dataDirs;
  }

  /** Whether `stop --delete` is about to delete all data, so that saving it would only take time. */
  get isDataDiscarded(): boolean {
    const { dataDirs } = this;
    return dataDirs.length > 0 && dataDirs.every((path) => hasRequestLine(path, DISCARD_LINE));
  }

  /**
   * Runs `start`, and writes the state file into each data directory as soon as its lock is taken,
   * because only the lock's holder may write there.
   */
  async recordStartup<T>(start: () => Promise<T>, onlyDataDir?: string): Promise<T> {
    observeLocks((lockFile) => {
      const dataDir = dirname(lockFile);
      if (dataDir !== (onlyDataDir ?? dataDir)) return;
      this.#update({ dataDirs: [...new Set([...this.dataDirs, dataDir])] });
    });

    try {
      return await start();
    } finally {
      observeLocks(undefined);
    }
  }

  /**
   * Writes the phase `ready` to the state files. With `hasFixedPorts`, also writes a `PortNote` for
   * each port, because another start may ask for the same ports.
   */
  recordReady(ready: ReadyState, hasFixedPorts: boolean): void {
    if (this.#state.phase !== 'starting') return;

    const ports = hasFixedPorts ? ready.addresses.bootstrapServers.match(/\d+(?=,|$)/g) : null;
    const { kind, owner, dataDirs, logFile } = this.#state;
    const note: PortNote = { kind, owner, dataDirs, logFile };
    for (const port of ports ?? []) {
      this.#tryAddLine(getPortNotePath(port), `${JSON.stringify(note)}\n`);
    }

    const brokerNote = buildBrokerNote(dataDirs, ready);
    if (brokerNote !== undefined) this.#tryAddLine(brokerNote.path, brokerNote.line);

    this.#log(`is ready on ${ready.addresses.bootstrapServers}`);
    const clock = new NodeClock();
    const startTimeMs = clock.now() - clock.getProcessUptimeMs();
    const programFiles = describeProgramFiles();
    this.#update({
      phase: 'ready',
      version: formatVersionLine(),
      programFiles,
      startTimeMs,
      ready,
    });
  }

  /**
   * Logs only in a detached process. In the foreground, the ready line and the exit code give the
   * same information.
   */
  #log(predicate: string): void {
    if (this.#state.logFile === undefined) return;

    const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
    log.info(`the ${this.#state.kind} ${predicate}`);
  }

  recordStopping(): void {
    if (this.#state.phase !== 'stopping') this.#update({ phase: 'stopping' });
  }

  #update(change: Partial<ProcessState>): void {
    this.#state = { ...this.#state, ...change };

    for (const dataDir of this.dataDirs) {
      const path = getStatePath(dataDir);
      const directoryInode = tryOrUndefined(() => this.#files.stat(dataDir)?.inode);
      const line = `${JSON.stringify({ ...this.#state, directoryInode })}\n`;
      const problem = this.#tryAddLine(path, line);
      if (problem !== undefined && change.phase === 'ready') {
        warn(`blumfeld status and blumfeld stop cannot find this process: ${problem}`);
      }
    }
  }

  /**
   * Appends a line to the file, or creates the file on the first call for `path`. Returns an error
   * message instead of throwing, because a broker can run without these files.
   */
  #tryAddLine(path: string, line: string): string | undefined {
    try {
      if (this.#identityByPath.has(path)) {
        // Append only to the file that this process has created. After `rm -rf`, the path may
        // belong to another broker.
        if (this.#isOwn(path)) appendToExistingFile(path, line);
        return undefined;
      }

      // Remove an existing file first, because it would keep its permissions, and may be a link.
      this.#files.remove(path);
      this.#files.writeFile(path, line, 'owner');
      this.#identityByPath.set(path, this.#readIdentity(path));
      return undefined;
    } catch (error) {
      // During a shutdown, the file has to stay: without it, `stop` would take a failure for a
      // clean end.
      if (this.#state.phase !== 'stopping') tryOrUndefined(() => this.#files.remove(path));
      return getErrorMessage(error);
    }
  }

  #isOwn(path: string): boolean {
    const identity = this.#readIdentity(path);
    return identity !== undefined && identity === this.#identityByPath.get(path);
  }

  /** The file's first line, and the inode of its folder, in which a backup differs. */
  #readIdentity(path: string): string | undefined {
    return tryOrUndefined(() => {
      const [firstLine] = this.#files.readFile(path).toString().split('\n');
      return `${this.#files.stat(dirname(path))?.inode} ${firstLine}`;
    });
  }

  /**
   * Removes only files that are still this process's own. Its locks are already released, so the
   * next broker may have replaced them.
   */
  #removeFiles(keptPaths: readonly string[]): void {
    for (const path of this.#identityByPath.keys()) {
      if (!keptPaths.includes(path) && this.#isOwn(path)) {
        tryOrUndefined(() => this.#files.remove(path));
      }
    }
  }
}
