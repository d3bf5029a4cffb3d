/** What `--detach` does beside the running broker or cluster of a project. */
import { basename } from 'node:path';
import { getErrorMessage } from '../../../basics/thrown.ts';
import { PortInUseError } from '../../../config/port-in-use-error.ts';
import { findOrigin, type Project } from '../../../library/description/description.ts';
import { NodeNetwork } from '../../../world/node/node-network.ts';
import { isPortInUse } from '../../../world/port-failures.ts';
import { formatStopCommand } from '../../background/local-command.ts';
import { listBrokersOfProject } from '../../background/noted-brokers.ts';
import { findOccupant, readState } from '../../background/occupant.ts';
import {
  type DetachRequest,
  type RunningProcess,
  toRunningProcess,
} from '../../background/running-process.ts';
import { listDefaultDataDirs } from '../../background/selection.ts';
import { stopOccupant } from '../../background/stop.ts';
import { explainUsedPort, listPorts } from '../../background/used-port.ts';
import { warn } from '../../framework/warn.ts';
import { listEditedKeys, readApplied } from './applied.ts';
import { requestEdits } from './edit-request.ts';
import { type ProjectKafka, tryDescription } from './project-start.ts';

/**
 * Finds the process that the file described before an edit of `dataDir` or `brokers`, which has
 * another directory. Without this, a second one would start beside it.
 */
export async function findFormerProcess(
  { kind, dataDirs, description }: DetachRequest,
  { file }: Project,
): Promise<RunningProcess | undefined> {
  const defaultDirs = await listDefaultDataDirs(file);
  const hasOwnDir = findOrigin(description, 'dataDir')?.kind === 'flag';
  if (hasOwnDir && !defaultDirs.some((path) => dataDirs.includes(path))) return undefined;

  const notedDirs = listBrokersOfProject(file)
    .filter(
      ({ isTemporary, ready }) =>
        !isTemporary && ready.givenLabels?.includes('--data-dir') === false,
    )
    .map(({ dataDir }) => dataDir);
  // With another TMPDIR, no note leads to the process.
  const dirsOfOtherKind = defaultDirs.filter((path) => (readState(path)?.kind ?? kind) !== kind);

  for (const dataDir of [...notedDirs, ...dirsOfOtherKind]) {
    const occupant = await findOccupant(dataDir);
    const running = occupant && toRunningProcess(occupant);
    if (running !== undefined) return running;
  }
  return undefined;
}

export function hasUnappliedEdits({ dataDir, declared }: ProjectKafka): boolean {
  const applied = dataDir === undefined ? undefined : readApplied(dataDir);
  return applied !== undefined && listEditedKeys(applied.statements, declared).length > 0;
}

async function refuseBeforeTouching(
  { state }: RunningProcess,
  check: () => Promise<void>,
): Promise<void> {
  try {
    await check();
  } catch (error) {
    throw new Error(`${getErrorMessage(error)}\nThe running ${state.kind} is unchanged`, {
      cause: error,
    });
  }
}

/** Has the process apply the edits of topics and schemas, while its clients stay connected. */
export async function applyEdits(kafka: ProjectKafka, running: RunningProcess): Promise<void> {
  const { dataDir, state } = running;
  const { statements = {} } = readApplied(dataDir) ?? {};
  if (listEditedKeys(statements, kafka.declared).length > 0) {
    await refuseBeforeTouching(running, () => tryDescription(kafka));
  }

  // Even without an edit, a topic may be missing that the user has deleted to get it afresh.
  await requestEdits(kafka.dataDir ?? dataDir, state.owner.pid, kafka.declared);
}

async function checkPorts({ ports }: ProjectKafka, { ready }: RunningProcess): Promise<void> {
  const releasedPorts = listPorts(ready);
  for (const [port, purpose] of ports) {
    if (port === 0 || releasedPorts.has(port)) continue;
    try {
      const socket = await new NodeNetwork().listen('localhost', port, (one) => one.destroy());
      await socket.close();
    } catch (error) {
      throw isPortInUse(error) ? new PortInUseError(port, purpose) : error;
    }
  }
}

/** Stops the process, once it is certain that another one can take its place. */
export async function stopForRestart(
  { kind, dataDirs, description }: DetachRequest,
  kafka: ProjectKafka,
  running: RunningProcess,
  differences: readonly string[],
): Promise<void> {
  const { dataDir, state } = running;
  const fileName = basename(description.project?.file ?? '');

  await refuseBeforeTouching(running, async () => {
    if (state.kind !== kind && dataDirs.includes(dataDir)) {
      throw new Error(
        `${dataDir} holds the data of a ${state.kind}, but ${fileName} describes a ${kind}; write another dataDir, or delete the data: ${formatStopCommand(dataDir)} --delete`,
      );
    }

    kafka.checkDataDir();
    await checkPorts(kafka, running).catch(async (error: unknown) => {
      throw await explainUsedPort(error, {}, description);
    });
    await tryDescription(kafka);
  });

  warn(`restarts the ${state.kind}, because these differ: ${differences.join(', ')}`);
  await stopOccupant({ dataDir, state, localPid: state.owner.pid }, false);
  if (!dataDirs.includes(dataDir)) warn(`the records so far stay in ${dataDir}`);
}
