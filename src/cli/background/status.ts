/** `blumfeld status`: says whether a broker or cluster runs in a data directory, and how to reach it. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { isController } from '../../library/cluster/cluster-settings.ts';
import { defineCommand } from '../framework/command.ts';
import { booleanFlag } from '../framework/flags.ts';
import { warn } from '../framework/warn.ts';
import { formatAddressLines, formatLabelledLines } from './address-lines.ts';
import {
  type DownNode,
  findNodeStatuses,
  formatDownNode,
  listDownNodes,
  type NodeStatus,
} from './cluster-nodes.ts';
import { formatStopCommand } from './local-command.ts';
import {
  describeOtherOccupant,
  findFirstOccupant,
  isLaunching,
  type Occupant,
  readState,
} from './occupant.ts';
import { areProgramFilesReplaced } from './program-files.ts';
import {
  createAmbiguityError,
  formatNothingRuns,
  type Selection,
  SELECTION_FLAGS,
  selectDataDirs,
} from './selection.ts';
import type { ProcessState, ReadyState } from './state-file.ts';

/** The exit code with which init scripts and pg_ctl report a stopped service. */
const NOTHING_RUNS_EXIT_CODE = 3;

/** The output of `--json`. */
interface Status extends Partial<ReadyState['addresses']> {
  readonly state:
    | ProcessState['phase']
    | 'degraded'
    | 'unavailable'
    | 'outdated'
    | 'stopped'
    | 'unknown';
  /** A sentence for people to read. Programs use `state`. */
  readonly message: string;
  readonly kind?: ProcessState['kind'];
  readonly dataDirs: readonly string[];
  readonly version?: string | undefined;
  readonly pid?: number | undefined;
  readonly logFile?: string | undefined;
  readonly projectFile?: string | undefined;
  readonly downNodes?: readonly DownNode[];
}

export const STATUS_COMMAND = defineCommand({
  usage: '[server.properties] [options]',
  description: 'shows the addresses of the broker or cluster that runs in a data directory',
  note: 'The exit code is 0 if clients can connect, 3 if nothing runs, and otherwise 1.',
  flags: {
    ...SELECTION_FLAGS,
    json: booleanFlag('prints one JSON object'),
    env: booleanFlag('prints the variables of `blumfeld run`, for a shell or an `.env` file', {
      notWith: ['json'],
    }),
  },
  async run(args) {
    const selection = await selectDataDirs(args);
    const statuses = await Promise.all(selection.candidates.map(findStatus));
    const [status = await describeStopped(selection), otherStatus] = statuses.filter(
      (candidate) => candidate !== undefined,
    );
    if (otherStatus !== undefined) throw createAmbiguityError(selection, 'are in use');

    const isServing = status.state === 'ready' || status.state === 'degraded';
    const ready = args.values.env && isServing && readState(status.dataDirs[0] ?? '')?.ready;
    if (ready) {
      const { formatVariables } = await import('../project/variables.ts');
      process.stdout.write(formatVariables(ready, selection.projectFile ?? status.projectFile));
    } else if (args.values.env) {
      // A shell would run what stands on the standard output.
      warn(status.message);
    } else {
      process.stdout.write(`${args.values.json ? JSON.stringify(status) : formatStatus(status)}\n`);
    }

    if (args.values.env ? ready : isServing) return 0;
    return status.state === 'stopped' ? NOTHING_RUNS_EXIT_CODE : 1;
  },
});

async function findStatus(dataDirs: readonly string[]): Promise<Status | undefined> {
  const wasLaunching = await isLaunching(dataDirs);
  const occupant = await findFirstOccupant(dataDirs);
  if (occupant !== undefined) return describeOccupant(occupant, dataDirs);
  return wasLaunching
    ? { state: 'starting', message: 'Blumfeld is starting', dataDirs }
    : undefined;
}

async function describeOccupant(occupant: Occupant, dataDirs: readonly string[]): Promise<Status> {
  const { dataDir, state, localPid: pid } = occupant;
  if (state === undefined) {
    return { state: 'unknown', message: describeOtherOccupant(occupant), dataDirs, pid };
  }
  if (!dataDirs.includes(dataDir)) {
    const stopCommand = formatStopCommand(dataDirs[0] ?? '');
    const message = `The cluster's process has ended, but ${dataDir} is still in use; stop its nodes with: ${stopCommand}`;
    return { state: 'unknown', message, kind: 'cluster', dataDirs, pid };
  }

  const { kind, phase, logFile } = state;
  const nodes = phase === 'ready' ? await findNodeStatuses(dataDir, state) : [];
  const downNodes = listDownNodes(nodes);
  const isOutdated =
    phase === 'ready' && pid !== undefined && areProgramFilesReplaced(state.programFiles);
  const nodesCondition = downNodes.length === 0 ? phase : rateIncompleteCluster(nodes);
  const condition = isOutdated ? 'outdated' : nodesCondition;
  const advice = isOutdated
    ? `: its program was replaced or removed since its start, so some requests fail. Start it again after: ${formatStopCommand(dataDir)}`
    : '';

  const localPlace = logFile === undefined ? 'in the foreground' : 'in the background';
  const place = pid === undefined ? 'in another container or on another machine' : localPlace;
  return {
    state: condition,
    message: `The ${kind} is ${condition}, ${place}${advice}`,
    kind,
    ...state.ready?.addresses,
    projectFile: state.ready?.message?.projectFile,
    dataDirs: state.dataDirs,
    version: state.version?.replace(/^blumfeld /, ''),
    pid,
    logFile,
    ...(nodes.length > 0 && { downNodes }),
  };
}

const rateIncompleteCluster = (nodes: readonly NodeStatus[]): Status['state'] =>
  nodes.some(({ id, state }) => !isController(id) && state === 'ready')
    ? 'degraded'
    : 'unavailable';

async function describeStopped(selection: Selection): Promise<Status> {
  const dataDirs = selection.candidates.flat();
  const lastState = dataDirs.map(readState).find((state) => state !== undefined);
  const ending =
    lastState === undefined ? '' : `. The last ${lastState.kind} ended without a clean shutdown`;

  const message = await formatNothingRuns(selection, ending);
  return { state: 'stopped', message, dataDirs, logFile: lastState?.logFile };
}

function formatStatus(status: Status): string {
  const lines = [
    ...formatLabelledLines({ 'Bootstrap servers': status.bootstrapServers }),
    ...formatAddressLines({ ...status, dataDirs: status.kind && status.dataDirs }),
    ...formatLabelledLines({ Version: status.version, Process: status.kind && status.pid }),
  ];
  const nodeLines = (status.downNodes ?? []).map(formatDownNode);
  return escapeMultilineText([status.message, ...nodeLines, ...lines].join('\n'));
}
