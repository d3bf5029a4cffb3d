/**
 * Finds out which process uses a data directory. The directory's lock shows whether it is in use,
 * and the state file describes the process. Nothing here keeps a lock, because a broker that starts
 * at that moment would fail.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { sleep } from '../../basics/sleep.ts';
import {
  DETACHED_LOG_FILE,
  LAUNCH_LOCK_FILE,
  NODE_FOLDER_PATTERN,
} from '../../broker/storage/directory-entries.ts';
import { LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { StorageFailure } from '../../world/files.ts';
import { isProcessRunning } from '../../world/node/node-claimant.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isLocalProcess, probeLockFile } from '../../world/node/node-lock-probe.ts';
import { getStatePath, type ProcessState } from './state-file.ts';

const POLL_INTERVAL_MS = 20;
/**
 * How many times to poll for a phase after `starting`. A process writes its state file only just
 * after it has got the lock, and again just after its ready line.
 */
const MAX_STATE_POLLS = 50;

export const getLogPath = (dataDir: string): string => `${dataDir}/${DETACHED_LOG_FILE}`;
/**
 * `--detach` holds this lock until its broker is ready, so that two concurrent commands start only
 * one broker.
 */
export const getLaunchLockPath = (dataDir: string): string => `${dataDir}/${LAUNCH_LOCK_FILE}`;

export interface Occupant {
  readonly dataDir: string;
  /** Undefined if the lock's holder has written no state file, or this user may not read it. */
  readonly state: ProcessState | undefined;
  /**
   * The id of the process. Undefined if it is unknown, or if the process runs in another container
   * or on another machine.
   */
  readonly localPid: number | undefined;
}

export const waitForNextPoll = (): Promise<void> => sleep(new NodeClock(), POLL_INTERVAL_MS);

/**
 * Reads the last complete state from the directory's state file. Returns undefined for a file that
 * is missing, unreadable, unfinished, or copied from another directory.
 */
export function readState(dataDir: string): ProcessState | undefined {
  const stored = readStoredState(dataDir);
  return stored?.isCopy === false ? stored.state : undefined;
}

function readStoredState(dataDir: string) {
  const files = new NodeFiles();
  try {
    // The text after the last line break is still being written.
    const lines = files.readFile(getStatePath(dataDir)).toString().split('\n').slice(0, -1);
    const line = lines.findLast((text) => text.startsWith('{')) ?? '';
    const state: Partial<ProcessState> | undefined = tryParseJsonObjectOrArray(line);
    if (state === undefined || !((state.owner?.pid ?? 0) > 0)) return undefined;

    const isCopy = state.directoryInode !== files.stat(dataDir)?.inode;
    return { state: state as ProcessState, isCopy };
  } catch (error) {
    if (error instanceof StorageFailure) return undefined;
    throw error;
  }
}

/**
 * Whether the directory of this process was removed, or replaced by a copy or another broker's. A
 * state file that cannot be read at the moment proves nothing.
 */
export function hasLostDirectory(pid: number, dataDir: string): boolean {
  const stored = readStoredState(dataDir);
  if (stored !== undefined) return stored.isCopy || stored.state.owner.pid !== pid;
  return tryOrUndefined(() => new NodeFiles().stat(getStatePath(dataDir)) === undefined) === true;
}

/**
 * Returns the state of a process that still runs, although a copy of its directory has replaced the
 * original. Only Linux identifies such a process beyond doubt, by `startedAt`.
 */
export function findDisplacedState(dataDir: string): ProcessState | undefined {
  const { state, isCopy } = readStoredState(dataDir) ?? {};
  if (state === undefined || !isCopy || !state.dataDirs.includes(dataDir)) return undefined;

  const { owner } = state;
  const isIdentified = owner.startedAt !== null && isLocalProcess(owner);
  return isIdentified && isProcessRunning(owner.pid, owner.startedAt) ? state : undefined;
}

export async function findOccupant(dataDir: string): Promise<Occupant | undefined> {
  for (let pollCount = 0; ; pollCount++) {
    const occupant = await probeDirectory(dataDir);
    const isSettled =
      occupant === undefined || (occupant.state?.phase ?? 'starting') !== 'starting';
    if (isSettled || pollCount === MAX_STATE_POLLS) return occupant;
    await waitForNextPoll();
  }
}

async function probeDirectory(dataDir: string): Promise<Occupant | undefined> {
  const { isHeld, claim } = await probeLockFile(`${dataDir}/${LOCK_FILE}`);
  const state = readState(dataDir);

  if (state !== undefined) {
    const { pid, startedAt } = state.owner;
    const isLocal = isLocalProcess(state.owner);
    const isAlive = isLocal && isProcessRunning(pid, startedAt);
    const isClaimant = claim?.pid === pid && claim.startedAt === startedAt;

    // If the lock is held, the state must be that of the holder. If not, a live process may still
    // own the directory: a broker has no lock while a test restarts it, and no file lock in a
    // temporary directory. Then only `startedAt` is trusted, with which Linux identifies a process
    // beyond doubt.
    const isOwner = isHeld ? isClaimant || claim === undefined : startedAt !== null;
    if (isAlive && isOwner) return { dataDir, state, localPid: pid };
    if (isHeld && isClaimant && !isLocal) return { dataDir, state, localPid: undefined };
  }
  if (!isHeld) return undefined;

  // Check that the process named in the lock file is alive. If Apache Kafka holds the lock, the
  // file may still name a killed Blumfeld.
  const isClaimantAlive =
    claim?.pid !== undefined &&
    isLocalProcess(claim) &&
    isProcessRunning(claim.pid, claim.startedAt ?? null);
  return { dataDir, state: undefined, localPid: isClaimantAlive ? claim.pid : undefined };
}

/**
 * Lists the folders of a cluster's nodes. The brokers' folders sort first, so that brokers are
 * stopped while the controllers that they need still run.
 */
export function listNodeFolders(dataDir: string): string[] {
  const files = new NodeFiles();
  if (files.stat(dataDir)?.directory !== true) return [];

  return files
    .list(dataDir)
    .filter(({ name, directory }) => directory && NODE_FOLDER_PATTERN.test(name))
    .map(({ name }) => `${dataDir}/${name}`)
    .toSorted();
}

/**
 * Also looks in the folders of a cluster's nodes, because they may outlive the cluster's process.
 */
export async function findFirstOccupant(
  dataDirs: readonly string[],
): Promise<Occupant | undefined> {
  for (const dataDir of [...dataDirs, ...dataDirs.flatMap(listNodeFolders)]) {
    const occupant = await findOccupant(dataDir);
    if (occupant !== undefined) return occupant;
  }
  return undefined;
}

export async function isLaunching(dataDirs: readonly string[]): Promise<boolean> {
  for (const dataDir of dataDirs) {
    if ((await probeLockFile(getLaunchLockPath(dataDir))).isHeld) return true;
  }
  return false;
}

/** Describes an occupant that `blumfeld stop` cannot stop. */
export function describeOtherOccupant({ dataDir, state, localPid }: Occupant): string {
  if (state !== undefined) {
    return `${dataDir} is in use by a ${state.kind} in another container or on another machine`;
  }

  if (findDisplacedState(dataDir) !== undefined) {
    return `${dataDir} was replaced by a copy while process ${localPid} used it, and that process still runs`;
  }

  return localPid === undefined
    ? `${dataDir} is in use by another program, such as Apache Kafka or a broker in a container`
    : `${dataDir} is in use by process ${localPid}: an earlier release of Blumfeld, a program with its library, or another user's broker`;
}
