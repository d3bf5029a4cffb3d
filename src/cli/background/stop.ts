/** `blumfeld stop`: shuts down the broker or cluster of a data directory, and may delete its data. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { isProcessRunning } from '../../world/node/node-claimant.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { defineCommand } from '../framework/command.ts';
import { booleanFlag } from '../framework/flags.ts';
import { warn } from '../framework/warn.ts';
import {
  deleteData,
  hasBrokerData,
  mayBeOfApacheKafka,
  refuseLinkedDirectories,
} from './deletion.ts';
import { removeNotesOfKilledBrokers } from './noted-brokers.ts';
import {
  describeOtherOccupant,
  findDisplacedState,
  findFirstOccupant,
  isLaunching,
  type Occupant,
  readState,
  waitForNextPoll,
} from './occupant.ts';
import {
  createAmbiguityError,
  formatNothingRuns,
  type Selection,
  SELECTION_FLAGS,
  selectDataDirs,
} from './selection.ts';
import type { ProcessState } from './state-file.ts';
import { announceDeletion, requestStop } from './stop-request.ts';

const SLOW_STOP_MS = 5000;
const STOP_TIMEOUT_MS = 60_000;
/**
 * How long to wait for the process to end after its state file is gone. Except on Linux, an ended
 * process seems to run until its parent has noticed the end.
 */
const MAX_EXIT_WAIT_MS = 2000;

const print = (line: string): void => void process.stdout.write(`${escapeMultilineText(line)}\n`);

export const STOP_COMMAND = defineCommand({
  usage: '[server.properties] [options]',
  description: 'stops the broker or cluster that runs in a data directory, and waits for its end',
  flags: {
    ...SELECTION_FLAGS,
    delete: booleanFlag("then deletes the data, but no files that are not a broker's"),
  },
  async run(args) {
    const selection = await selectDataDirs(args, args.values.delete);
    const dataDirs = await chooseCandidate(selection, args.values.delete);
    const unnamedDir =
      args.values.delete && !selection.isNamed && dataDirs.find(mayBeOfApacheKafka);
    if (unnamedDir) {
      throw new Error(
        `nothing shows that Blumfeld wrote ${unnamedDir}, and not Apache Kafka, so nothing was deleted; to delete it, name it with --data-dir`,
      );
    }

    if (args.values.delete) refuseLinkedDirectories(dataDirs);

    const stoppedStates = await stopOccupants(dataDirs, args.values.delete);
    removeNotesOfKilledBrokers();
    const hasDataToDelete = args.values.delete && dataDirs.some(hasBrokerData);
    if (stoppedStates.length === 0 && !hasDataToDelete) print(await formatNothingRuns(selection));
    if (!args.values.delete) return 0;

    for (const line of await deleteData(dataDirs)) print(line);
    const otherDirs = stoppedStates.flatMap((state) => state.dataDirs).filter(hasBrokerData);
    for (const path of otherDirs) warn(`${path} was not named, so it keeps its part of the data`);
    return 0;
  },
});

/**
 * Returns the data directories to act on: those that the user has named, or else the default
 * directory that is in use or, with `willDelete`, holds data. Empty if there is none.
 */
async function chooseCandidate(
  selection: Selection,
  willDelete: boolean,
): Promise<readonly string[]> {
  const matches: (readonly string[])[] = [];
  for (const dataDirs of selection.candidates) {
    const isMatch =
      selection.isNamed ||
      (willDelete && dataDirs.some(hasBrokerData)) ||
      dataDirs.some(findDisplacedState) ||
      (await isLaunching(dataDirs)) ||
      (await findFirstOccupant(dataDirs)) !== undefined;
    if (isMatch) matches.push(dataDirs);
  }

  if (matches.length < 2) return matches[0] ?? [];
  throw createAmbiguityError(selection, willDelete ? 'hold data' : 'are in use');
}

/** Returns the states of the processes that it has stopped. */
async function stopOccupants(
  dataDirs: readonly string[],
  willDelete: boolean,
): Promise<ProcessState[]> {
  const clock = new NodeClock();
  const deadlineMs = clock.monotonic() + STOP_TIMEOUT_MS;
  const stoppedStates: ProcessState[] = [];

  for (;;) {
    // Check the launch lock first, so that a broker that gets its own lock between the two checks
    // is not missed.
    const wasLaunching = await isLaunching(dataDirs);
    const occupant = findDisplacedOccupant(dataDirs) ?? (await findFirstOccupant(dataDirs));
    if (occupant !== undefined) {
      if (willDelete) for (const dataDir of dataDirs) announceDeletion(dataDir);
      const state = await stopOccupant(occupant, willDelete);
      print(`Stopped ${describeProcess(occupant.dataDir, state)}`);
      stoppedStates.push(state);
      continue;
    }

    if (!wasLaunching) return stoppedStates;
    if (clock.monotonic() > deadlineMs) {
      throw new Error(`a start with --detach hangs in ${dataDirs.join(', ')}; end that command`);
    }
    await waitForNextPoll();
  }
}

function findDisplacedOccupant(dataDirs: readonly string[]): Occupant | undefined {
  for (const dataDir of dataDirs) {
    const state = findDisplacedState(dataDir);
    if (state === undefined) continue;

    warn(`${dataDir} was replaced while its ${state.kind} ran, so it lacks the newer records`);
    return { dataDir, state, localPid: state.owner.pid };
  }
  return undefined;
}

const describeProcess = (dataDir: string, { kind, owner }: ProcessState): string =>
  `the ${kind} in ${dataDir} (process ${owner.pid})`;

/**
 * Asks the process to stop and waits for its end. Rejects unless the shutdown is clean, or the data
 * will be deleted. It never kills the process, because a slow shutdown may be saving data.
 */
export async function stopOccupant(occupant: Occupant, willDelete: boolean): Promise<ProcessState> {
  const { dataDir, state, localPid: pid } = occupant;
  if (state === undefined || pid === undefined) {
    throw new Error(`${describeOtherOccupant(occupant)}; stop it where it was started`);
  }

  const subject = describeProcess(dataDir, state);
  const logAdvice = `see ${state.logFile ?? 'its output'}`;
  const hasState = (): boolean => readState(dataDir)?.owner.pid === pid;
  const clock = new NodeClock();
  const startMs = clock.monotonic();
  let lastStateMs = startMs;

  // Do not signal a process that is already stopping, because a second signal ends it at once.
  if (state.phase !== 'stopping') requestStop(dataDir, pid);
  const slowTimer = clock.after(SLOW_STOP_MS, () => warn(`${subject} is still stopping`));
  try {
    while (isProcessRunning(pid, state.owner.startedAt)) {
      const nowMs = clock.monotonic();
      if (hasState() || state.owner.startedAt !== null) lastStateMs = nowMs;
      if (nowMs - lastStateMs > MAX_EXIT_WAIT_MS) break;

      if (nowMs - startMs > STOP_TIMEOUT_MS) {
        const killCommand = process.platform === 'win32' ? 'taskkill /f /pid' : 'kill -9';
        throw new Error(
          `${subject} has not stopped within ${STOP_TIMEOUT_MS / 1000} s; ${logAdvice}, and wait, or end it with: ${killCommand} ${pid}`,
        );
      }
      await waitForNextPoll();
    }
  } finally {
    slowTimer.cancel();
  }

  if (hasState() && !willDelete) {
    throw new Error(`${subject} has ended without a clean shutdown; ${logAdvice}`);
  }
  return state;
}
