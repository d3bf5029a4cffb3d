/**
 * `--detach`: runs the same command again in a process of its own, whose output goes to a log in the
 * data directory. This process follows that log and the state file until the broker is ready.
 */
import { isFileManagerFile } from '../../basics/file-manager-files.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { formatVersionLine } from '../../library/version.ts';
import { createIgnoredDirectory, GITIGNORE_FILE } from '../../log/directories/ignored-directory.ts';
import { createLogger } from '../../server/logger.ts';
import { StorageFailure } from '../../world/files.ts';
import { startBackgroundTask } from '../../world/node/node-background-task.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import {
  type DetachedProcess,
  limitStandardError,
  removeDirectoryIfEmpty,
  spawnDetached,
} from '../../world/node/node-detached.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { DETACHED_ARGS_VARIABLE } from '../client-commands.ts';
import { onShutdownSignals } from '../framework/signals.ts';
import { warn } from '../framework/warn.ts';
import { formatShownFlag, getDeclaration } from '../../library/description/description.ts';
import { formatReadyMessage, type ReadyMessageInfo } from '../start/ready-message.ts';
import { hasBrokerData } from './deletion.ts';
import { formatStopCommand } from './local-command.ts';
import {
  describeOtherOccupant,
  findFirstOccupant,
  getLaunchLockPath,
  getLogPath,
  hasLostDirectory,
  readState,
  waitForNextPoll,
} from './occupant.ts';
import {
  compareWithRunning,
  type DetachRequest,
  reportRunning,
  toRunningProcess,
} from './running-process.ts';
import type { ProcessState } from './state-file.ts';

/**
 * The environment variable that gives the new process the path of its log, and so tells it that it
 * is the detached one.
 */
const LOG_VARIABLE = 'BLUMFELD_DETACHED_LOG';
const MAX_LOG_BYTES = 5 * 1024 * 1024;
const STARTUP_TEXT = 'starts in the background';
/** This log line is not forwarded to the user, who gets the ready message instead. */
const READY_LOG_PATTERN = /^\S+ info the \w+ is ready on .*\n/m;
const STATE_CHECK_INTERVAL_MS = 2000;
const SLOW_WAIT_MS = 3000;

const files = new NodeFiles();

/**
 * Runs in both processes. In the user's process, starts the detached one unless a broker or cluster
 * already runs, and resolves to the exit code. In the detached process, resolves to the path of its
 * log.
 */
export async function detach(request: DetachRequest): Promise<number | string> {
  const logFile = process.env[LOG_VARIABLE];
  if (logFile !== undefined) {
    Reflect.deleteProperty(process.env, LOG_VARIABLE);
    limitStandardError(logFile, MAX_LOG_BYTES);
    const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
    log.info(`${formatVersionLine()} ${STARTUP_TEXT}`, { pid: process.pid });
    return logFile;
  }

  for (const { option, origin } of request.description.entries) {
    const conflict = getDeclaration(option).detachConflict;
    if (conflict !== undefined) {
      throw new Error(`--detach does not work with ${origin.name}: ${conflict}`);
    }
  }
  return startUnlessRunning(request);
}

/**
 * Calls `stop` once the state files of this process are gone, as after `rm -rf data`. Without them,
 * no command could find the detached process, and it would keep its ports.
 */
export function onStateLost(getDataDirs: () => readonly string[], stop: () => void): void {
  const isLost = (dataDir: string): boolean => hasLostDirectory(process.pid, dataDir);

  const cancel = startBackgroundTask({
    intervalMs: STATE_CHECK_INTERVAL_MS,
    onInterval: () => {
      const dataDirs = getDataDirs();
      if (dataDirs.length === 0 || !dataDirs.every(isLost)) return;

      warn(
        `${dataDirs.join(', ')} or its state file was removed or replaced, so this process stops`,
      );
      cancel();
      stop();
    },
    onExit: () => undefined,
  });
}

async function startUnlessRunning(request: DetachRequest): Promise<number> {
  const { dataDirs } = request;
  const clock = new NodeClock();
  let noteAtMs = clock.monotonic() + SLOW_WAIT_MS;

  for (;;) {
    const occupant = await findFirstOccupant(dataDirs);
    if (
      occupant !== undefined &&
      (occupant.state === undefined || occupant.localPid === undefined)
    ) {
      throw new Error(`${describeOtherOccupant(occupant)}; stop it, or name another --data-dir`);
    }

    const running = occupant && toRunningProcess(occupant);
    if (running !== undefined && request.loadProjectKafka === undefined) {
      compareWithRunning(request, running);
      return reportRunning(running);
    }
    if (occupant === undefined || running !== undefined) {
      const exitCode = await withLaunchLock(dataDirs, () => launchOrUpdate(request));
      if (exitCode !== undefined) return exitCode;
    }

    if (clock.monotonic() > noteAtMs) {
      warn(
        `waits for another process that is ${occupant?.state?.phase ?? 'starting'} in ${dataDirs.join(', ')}`,
      );
      noteAtMs = Number.POSITIVE_INFINITY;
    }
    await waitForNextPoll();
  }
}

/** Resolves to undefined if another process has taken the directory meanwhile. */
async function launchOrUpdate(request: DetachRequest): Promise<number | undefined> {
  const { dataDirs, description, loadProjectKafka } = request;
  const occupant = await findFirstOccupant(dataDirs);
  if (description.project === undefined || loadProjectKafka === undefined) {
    return occupant === undefined ? launch(request) : undefined;
  }

  const edits = await import('../project/edits/running-project.ts');
  const running = occupant
    ? toRunningProcess(occupant)
    : await edits.findFormerProcess(request, description.project);
  if (occupant !== undefined && running === undefined) return undefined;

  const kafka = await loadProjectKafka();
  if (running !== undefined) {
    const differences = compareWithRunning(request, running);
    if (differences.length === 0) {
      return reportRunning(running, () => edits.applyEdits(kafka, running));
    }
    await edits.stopForRestart(request, kafka, running, differences);
  }

  // The process has named the edit that has failed, and runs without it.
  return (await launch(request)) || Number(edits.hasUnappliedEdits(kafka));
}

function printReadyMessage(message: ReadyMessageInfo, { logFile, dataDirs }: ProcessState): void {
  const { isTTY } = process.stdout;
  const stopText = isTTY ? `To stop it: ${formatStopCommand(dataDirs[0] ?? '')}\n` : '';
  process.stdout.write(`${formatReadyMessage({ ...message, logFile }, isTTY)}${stopText}`);
}

/**
 * Resolves to the exit code of `task`, or to undefined if another command is starting a process in
 * the directory.
 */
async function withLaunchLock(
  [dataDir = '']: readonly string[],
  task: () => Promise<number | undefined>,
): Promise<number | undefined> {
  const lockPath = getLaunchLockPath(dataDir);
  let isNew = false;
  let unlock: (() => void) | undefined;

  try {
    isNew = files.stat(dataDir) === undefined;
    createIgnoredDirectory(files, dataDir);
    unlock = await files.lock(lockPath);
  } catch (error) {
    // Another `--detach` has just removed the directory. The caller tries again.
    const isRace = error instanceof StorageFailure && error.code === 'ENOENT' && !isNew;
    if (isRace && files.stat(lockPath) === undefined) return undefined;
    throw new Error(
      `the data directory ${dataDir} cannot be used: ${getErrorMessage(error)}; name another one with --data-dir`,
      { cause: error },
    );
  }
  if (unlock === undefined) return undefined;

  let exitCode: number | undefined = 1;
  try {
    exitCode = await task();
    return exitCode;
  } finally {
    const hasLeftNoData = (exitCode ?? 0) !== 0 && !hasBrokerData(dataDir);
    if (hasLeftNoData) files.remove(getLogPath(dataDir));
    files.remove(lockPath);
    unlock();

    if (hasLeftNoData && isNew) {
      removeDirectoryIfEmpty(dataDir, (name) => name === GITIGNORE_FILE || isFileManagerFile(name));
    }
  }
}

async function launch({ kind, dataDirs, description }: DetachRequest): Promise<number> {
  const [dataDir = ''] = dataDirs;
  const logFile = getLogPath(dataDir);

  // Every user can list the arguments of a process, but not its environment. So the arguments only
  // describe the process, and it takes the real ones from a variable.
  const args = process.argv.slice(2);
  const flags = description.entries.filter(({ origin }) => origin.kind === 'flag');
  const child = spawnDetached(
    [...args.slice(0, 1), ...flags.map(formatShownFlag)],
    { ...process.env, [LOG_VARIABLE]: logFile, [DETACHED_ARGS_VARIABLE]: JSON.stringify(args) },
    logFile,
    MAX_LOG_BYTES,
  );
  // Ctrl-C cancels the start, as in the foreground.
  onShutdownSignals(() => child.terminate());
  const forwardLog = createLogForwarder(child);

  for (;;) {
    const { exitStatus } = child;
    const state = readState(dataDir);
    forwardLog(exitStatus !== undefined);

    if (exitStatus !== undefined) {
      if (typeof exitStatus === 'number' && exitStatus !== 0) return exitStatus;
      warn(
        `the ${kind} ${exitStatus === 0 ? 'was stopped' : `ended with ${exitStatus}`} before it was ready`,
      );
      return 1;
    }
    if (
      state?.ready?.message !== undefined &&
      state.phase === 'ready' &&
      state.owner.pid === child.pid
    ) {
      printReadyMessage(state.ready.message, state);
      return 0;
    }
    await waitForNextPoll();
  }
}

/**
 * Copies the child's log to stderr. Skips everything up to the startup line, because that has only
 * warnings about the flags, which this process has printed already.
 */
function createLogForwarder(child: DetachedProcess): (hasEnded: boolean) => void {
  const startupPattern = new RegExp(`^[^]*? ${STARTUP_TEXT} .*\n`);
  let earlyText: string | undefined = '';

  return (hasEnded) => {
    const text = `${earlyText ?? ''}${child.readNewOutput()}`.replace(READY_LOG_PATTERN, '');
    if (earlyText === undefined) return void process.stderr.write(text);

    earlyText = hasEnded || startupPattern.test(text) ? undefined : text;
    if (earlyText === undefined) process.stderr.write(text.replace(startupPattern, ''));
  };
}
