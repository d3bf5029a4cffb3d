/** Compares the request of `--detach` with the broker or cluster that already runs. */
import { basename } from 'node:path';
import type { Description } from '../../library/description/description.ts';
import { formatVersionLine } from '../../library/version.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import type { ProjectKafka } from '../project/edits/project-start.ts';
import {
  formatRunningLine,
  type ReadyMessageInfo,
  type ReadyNode,
} from '../start/ready-message.ts';
import {
  findNodeStatuses,
  formatDownNode,
  listDownNodes,
  type NodeStatus,
} from './cluster-nodes.ts';
import { formatStopCommand } from './local-command.ts';
import { type Occupant, readState } from './occupant.ts';
import type { OptionSummary } from './option-summary.ts';
import { areProgramFilesReplaced } from './program-files.ts';
import type { ProcessState, ReadyState } from './state-file.ts';

export interface DetachRequest extends OptionSummary {
  readonly kind: ProcessState['kind'];
  /** The data directories of the broker or cluster. The log file is written to the first one. */
  readonly dataDirs: readonly string[];
  readonly description: Description;
  /** Undefined without `blumfeld.json`. */
  readonly loadProjectKafka: (() => Promise<ProjectKafka>) | undefined;
}

export interface RunningProcess {
  readonly dataDir: string;
  readonly state: ProcessState;
  readonly ready: ReadyState;
}

interface Difference {
  /** As in `OptionSummary.options`. */
  readonly label: string;
  readonly text: string;
}

const DEFAULT_CONTROL_PORT = '9080';

export const toRunningProcess = ({
  dataDir,
  state,
  localPid,
}: Occupant): RunningProcess | undefined =>
  state?.phase === 'ready' && state.ready !== undefined && localPid !== undefined
    ? { dataDir, state, ready: state.ready }
    : undefined;

/**
 * Returns the edits of `blumfeld.json` that need a restart. Throws for any other difference, since
 * a restart would drop what the user has typed, or end a process in somebody's terminal.
 */
export function compareWithRunning(request: DetachRequest, running: RunningProcess): string[] {
  const { dataDir, state, ready } = running;
  const { project } = request.description;
  const [requestedDir = ''] = request.dataDirs;
  const isNode = request.dataDirs.some((path) => dataDir.startsWith(`${path}/`));
  const createError = (reason: string, alternative = ''): Error =>
    new Error(
      `a ${state.kind} already runs in ${dataDir}${reason}; ${alternative}stop it first: ${formatStopCommand(isNode ? requestedDir : dataDir)}`,
    );

  const hasOtherKind = state.kind !== request.kind;
  if (ready.message === undefined || isNode || (hasOtherKind && project === undefined)) {
    throw createError('');
  }
  if (areProgramFilesReplaced(state.programFiles)) {
    throw createError(', but its program was replaced or removed since its start');
  }

  const differences = listDifferences(ready, request);
  const hasOtherDirs =
    state.dataDirs.length !== request.dataDirs.length ||
    request.dataDirs.some((path) => readState(path)?.owner.pid !== state.owner.pid);
  if (hasOtherDirs) {
    const name = project === undefined ? '--data-dir' : 'the data directory';
    differences.push({ label: '--data-dir', text: `${name} (running: ${state.dataDirs.join()})` });
  }

  // A broker and a cluster have other defaults, which would hide the cause.
  const texts = hasOtherKind
    ? [`brokers in ${basename(project?.file ?? '')}`]
    : differences.map(({ text }) => text);
  const givenLabels = [request.givenLabels, ready.givenLabels];
  const isEdit = ({ label }: Difference): boolean =>
    givenLabels.every((labels) => labels !== undefined && !labels.includes(label));
  if (texts.length > 0 && !(differences.every(isEdit) && state.logFile !== undefined)) {
    const lacksFlag = differences.some(({ label }) => ready.givenLabels?.includes(label));
    throw createError(
      `, but these differ: ${texts.join(', ')}`,
      lacksFlag ? 'repeat its flags, or ' : '',
    );
  }
  return texts;
}

/** Prints the one line for a process that suits the request, and resolves to the exit code. */
export async function reportRunning(
  { dataDir, state, ready }: RunningProcess,
  applyEdits?: () => Promise<void>,
): Promise<number> {
  const nodes = await findNodeStatuses(dataDir, state);
  const nodeLines = listDownNodes(nodes).map(formatDownNode);
  if (nodeLines.length > 0) {
    const problem = `a cluster already runs in ${dataDir}, but not all of its nodes do`;
    const advice = `To start all nodes again, stop it first: ${formatStopCommand(dataDir)}`;
    throw new Error([problem, ...nodeLines, advice].join('\n'));
  }

  // Only a process with these labels listens for edits. The request would end any other.
  if (ready.givenLabels !== undefined) await applyEdits?.();

  const versionText = state.version === formatVersionLine() ? '' : `, but with ${state.version}`;
  const message = updateMessage(ready.message as ReadyMessageInfo, state, nodes);
  const note = `already runs as process ${state.owner.pid}${versionText}`;
  process.stdout.write(formatRunningLine(message, note, process.stdout.isTTY));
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

function listDifferences(running: ReadyState, requested: OptionSummary): Difference[] {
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
      const values =
        runningText === requestedText
          ? 'another value'
          : `running: ${runningText}, now: ${requestedText}`;
      return { label, text: `${name} (${values})` };
    });
}
