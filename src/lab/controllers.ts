/** Finds the active controller of a cluster on one machine. */
import { sleep } from '../basics/sleep.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';

interface Controller {
  readonly nodeId: number;
  /** `host:port` of the controller listener. */
  readonly address: string;
  /** Also true while the controller waits for a majority. */
  readonly isRunning: boolean;
}

export interface ControllerState extends Controller {
  readonly isActive: boolean;
}

export interface ControllerReport extends Controller {
  /** The epoch in which the controller takes itself for the active one; -1 if it does not. */
  readonly activeEpoch: number;
}

const POLL_INTERVAL_MS = 5;
const ELECTION_TIMEOUT_MS = 30_000;

export const isMajorityRunning = (controllers: readonly Pick<Controller, 'isRunning'>[]): boolean =>
  2 * controllers.filter(({ isRunning }) => isRunning).length > controllers.length;

/**
 * Marks as active only the controller with the highest epoch, and none if no majority runs. A
 * leader needs a moment to notice that it has lost its majority, or that it has a successor.
 */
export function toControllerStates(
  reports: readonly ControllerReport[],
): readonly ControllerState[] {
  const epoch = isMajorityRunning(reports)
    ? Math.max(0, ...reports.map(({ activeEpoch }) => activeEpoch))
    : undefined;
  return reports.map(({ activeEpoch, ...controller }) => ({
    ...controller,
    isActive: activeEpoch === epoch,
  }));
}

/**
 * Waits for an election that is in progress. Refuses at once if no majority runs. `clock`: the
 * machine's real time.
 */
export async function waitForActiveController(
  fetchStates: () => Promise<readonly ControllerState[]>,
  clock: Clock,
): Promise<ControllerState> {
  const deadline = clock.monotonic() + ELECTION_TIMEOUT_MS;
  for (;;) {
    const controllers = await fetchStates();
    const activeController = controllers.find(({ isActive }) => isActive);
    if (activeController !== undefined) return activeController;

    if (!isMajorityRunning(controllers)) {
      throw new Refusal('conflict', explainMissingMajority(controllers));
    }
    if (clock.monotonic() > deadline) {
      throw new Refusal(
        'conflict',
        `the controllers have elected no leader within ${ELECTION_TIMEOUT_MS} ms; their logs say why`,
      );
    }

    await sleep(clock, POLL_INTERVAL_MS);
  }
}

function explainMissingMajority(controllers: readonly ControllerState[]): string {
  if (controllers.length === 1) return 'the controller is not running; restart it first';

  const stoppedNodeIds = controllers.flatMap(({ nodeId, isRunning }) =>
    isRunning ? [] : [nodeId],
  );
  const majority = Math.floor(controllers.length / 2) + 1;
  const runningCount = controllers.length - stoppedNodeIds.length;
  const requiredRestartCount = majority - runningCount;
  return `no majority of the ${controllers.length} controllers runs, so none is active; restart ${requiredRestartCount} of the controllers ${stoppedNodeIds.join(', ')} first`;
}
