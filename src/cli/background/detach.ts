/**
 * `--detach`: runs the same command again in a process of its own, whose output goes to a log in the
 * data directory. This process follows that log and the state file until the broker is ready.
 */
import { basename } from 'node:path';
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
import {
  type Description,
  formatShownFlag,
  getDeclaration,
} from '../../library/description/description.ts';
import { compareTopics } from '../project/topic-comparison.ts';
import {
  formatReadyMessage,
  type ReadyMessageInfo,
  type ReadyNode,
} from '../start/ready-message.ts';
import {
  findNodeStatuses,
  formatDownNode,
  listDownNodes,
  type NodeStatus,
} from './cluster-nodes.ts';
import { hasBrokerData } from './deletion.ts';
import { formatStopCommand } from './local-command.ts';
import {
  describeOtherOccupant,
  findFirstOccupant,
  findOccupant,
  getLaunchLockPath,
  getLogPath,
  hasLostDirectory,
  readState,
  waitForNextPoll,
} from './occupant.ts';
import type { OptionSummary } from './option-summary.ts';
import { areProgramFilesReplaced } from './program-files.ts';
import { listDefaultDataDirs } from './selection.ts';
import type { ProcessState, ReadyState } from './state-file.ts';

/**
 * The environment variable that gives the new process the path of its log, and so tells it that it
 * is the detached one.
 */
const LOG_VARIABLE = 'BLUMFELD_DETACHED_LOG';
const MAX_LOG_BYTES = 5 * 1024 * 1024;
const STARTUP_TEXT = 'starts in the background';
/** This log line is not forwarded to the user, who gets the ready message instead. */
const READY_LOG_PATTERN = /^\S+ info the \w+ is ready on .*\n/m;
const DEFAULT_CONTROL_PORT = '9080';
const STATE_CHECK_INTERVAL_MS = 2000;
const SLOW_WAIT_MS = 3000;

interface DetachRequest extends OptionSummary {
  readonly kind: ProcessState['kind'];
  /** The data directories of the broker or cluster. The log file is written to the first one. */
  readonly dataDirs: readonly string[];
  readonly description: Description;
}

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
  await refuseOtherKindOfProject(request);
  return startUnlessRunning(request);
}

/** A broker and a cluster have different default directories, so each would start beside the other. */
async function refuseOtherKindOfProject({
  kind,
  dataDirs,
  description,
}: DetachRequest): Promise<void> {
  const { project } = description;
  if (project === undefined) return;
  const defaultDirs = await listDefaultDataDirs(project.file);
  if (!defaultDirs.some((path) => dataDirs.includes(path))) return;

  for (const dataDir of defaultDirs.filter((path) => !dataDirs.includes(path))) {
    const state = readState(dataDir) && (await findOccupant(dataDir))?.state;
    if (state === undefined || state.kind === kind) continue;

    throw new Error(
      `a ${state.kind} already runs in ${dataDir}, but these differ: brokers in ${basename(project.file)}; stop it first: ${formatStopCommand(dataDir)}`,
    );
  }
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
    if (occupant === undefined) {
      const exitCode = await launchUnlessOtherDoes(request);
      if (exitCode !== undefined) return exitCode;
    } else if (occupant.state === undefined || occupant.localPid === undefined) {
      throw new Error(`${describeOtherOccupant(occupant)}; stop it, or name another --data-dir`);
    } else if (occupant.state.phase === 'ready') {
      return reportRunning(request, occupant.dataDir, occupant.state);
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

async function reportRunning(
  request: DetachRequest,
  dataDir: string,
  state: ProcessState,
): Promise<number> {
  const { kind, ready, version } = state;
  const [requestedDir = ''] = request.dataDirs;
  const isSelected = request.dataDirs.includes(dataDir);
  const advice = `stop it first: ${formatStopCommand(isSelected ? dataDir : requestedDir)}`;
  if (ready?.message === undefined || kind !== request.kind || !isSelected) {
    throw new Error(`a ${kind} already runs in ${dataDir}; ${advice}`);
  }

  if (areProgramFilesReplaced(state.programFiles)) {
    throw new Error(
      `a ${kind} already runs in ${dataDir}, but its program was replaced or removed since its start; ${advice}`,
    );
  }

  await compareTopics(request.description, dataDir, ready);

  const differences = listDifferences(ready, request);
  const hasOtherDirs =
    state.dataDirs.length !== request.dataDirs.length ||
    request.dataDirs.some((path) => readState(path)?.owner.pid !== state.owner.pid);
  if (hasOtherDirs) differences.push(`--data-dir (running: ${state.dataDirs.join()})`);
  if (differences.length > 0) {
    throw new Error(
      `a ${kind} already runs in ${dataDir}, but these differ: ${differences.join(', ')}; ${advice}`,
    );
  }

  const nodes = await findNodeStatuses(dataDir, state);
  const nodeLines = listDownNodes(nodes).map(formatDownNode);
  if (nodeLines.length > 0) {
    const problem = `a cluster already runs in ${dataDir}, but not all of its nodes do`;
    throw new Error([problem, ...nodeLines, `To start all nodes again, ${advice}`].join('\n'));
  }

  const versionText = version === formatVersionLine() ? '' : `, but with ${version}`;
  warn(`this ${kind} already runs, as process ${state.owner.pid}${versionText}`);
  printReadyMessage(updateMessage(ready.message, state, nodes), state);
  return 0;
}

/** Gives the message the present age of the process, and the present processes of its nodes. */
function updateMessage(
  message: ReadyMessageInfo,
  { startTimeMs = 0 }: ProcessState,
  nodes: readonly NodeStatus[],
): ReadyMessageInfo {
  const update = (node: ReadyNode): ReadyNode => nodes.find(({ id }) => id === node.id) ?? node;
  return {
    ...message,
    startupMs: Math.max(0, Math.round(new NodeClock().now() - startTimeMs)),
    brokers: message.brokers?.map(update),
    controllers: message.controllers?.map(update),
  };
}

function listDifferences(running: ReadyState, requested: OptionSummary): string[] {
  const format = (value: string | number | undefined): string =>
    typeof value === 'number' ? 'set' : (value ?? 'not set');

  // A process that was started without `--control`, or with 0, has chosen its own port. That is no
  // difference if it is the requested port.
  const controlPort = /:(\d+)\//.exec(running.addresses.controlUrl ?? '')?.[1];
  const hasControlPort = controlPort === (requested.options['--control'] ?? DEFAULT_CONTROL_PORT);

  return Object.keys({ ...running.options, ...requested.options })
    .filter((label) => running.options[label] !== requested.options[label])
    .filter((label) => label !== '--control' || !hasControlPort)
    .map((label) => {
      const [runningText, requestedText] = [running, requested].map(({ options }) =>
        format(options[label]),
      );
      const name = requested.variables?.[label] ?? running.variables?.[label] ?? label;
      return runningText === requestedText
        ? `${name} (another value)`
        : `${name} (running: ${runningText}, now: ${requestedText})`;
    });
}

function printReadyMessage(message: ReadyMessageInfo, { logFile, dataDirs }: ProcessState): void {
  const { isTTY } = process.stdout;
  const stopText = isTTY ? `To stop it: ${formatStopCommand(dataDirs[0] ?? '')}\n` : '';
  process.stdout.write(`${formatReadyMessage({ ...message, logFile }, isTTY)}${stopText}`);
}

/**
 * Starts the detached process under the launch lock, and resolves to the exit code. Resolves to
 * undefined if another command is starting a process in the directory, or has just done so.
 */
async function launchUnlessOtherDoes(request: DetachRequest): Promise<number | undefined> {
  const { dataDirs } = request;
  const [dataDir = ''] = dataDirs;
  const lockPath = getLaunchLockPath(dataDir);
  let isNew = false;
  let unlock: (() => void) | undefined;

  try {
    isNew = files.stat(dataDir) === undefined;
    createIgnoredDirectory(files, dataDir);
    unlock = await files.lock(lockPath);
  } catch (error) {
    // Another `--detach` has just removed the lock file. The caller tries again.
    const isRace = error instanceof StorageFailure && error.code === 'ENOENT' && !isNew;
    if (isRace && files.stat(lockPath) === undefined) return undefined;
    throw new Error(
      `the data directory ${dataDir} cannot be used: ${getErrorMessage(error)}; name another one with --data-dir`,
      { cause: error },
    );
  }
  if (unlock === undefined) return undefined;

  let exitCode: number | undefined;
  try {
    if ((await findFirstOccupant(dataDirs)) === undefined) {
      exitCode = await launch(request, dataDir);
    }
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

async function launch({ kind, description }: DetachRequest, dataDir: string): Promise<number> {
  const hadData = hasBrokerData(dataDir);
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
      if (hadData) await compareTopics(description, dataDir, state.ready);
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
