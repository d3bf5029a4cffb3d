/**
 * Carries out the event `second-instance`: starts a second process of a service, lets it share the
 * work, and then lets the newer and the older process each leave once.
 */
import type { GroupMemberDescription } from '../../admin/group-kinds.ts';
import type { FollowUpStep } from './follow-up.ts';
import type { SecondInstanceState } from './observed.ts';
import type { RunResult } from '../running/run.ts';
import { listMembers } from './stale-sessions.ts';
import { extractFailureLines } from '../reporting/test-output.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';
import { UNTIL_COMMITTED, waitUntilCaughtUp, waitUntilRebalanced } from '../running/waiting.ts';

const POLL_INTERVAL_MS = 100;
/**
 * The longest time for which a write is held while the second process joins its group. After it,
 * clients would soon send the write again.
 */
const MAX_WRITE_HOLD_MS = 15_000;
/**
 * How long the second process has to stay alive after it got partitions. Some frameworks first join
 * their group, and then fail to open their port.
 */
const LIVENESS_WAIT_MS = 1500;
/** The time that the second process gets to join, in multiples of `stuckTimeoutMs`. */
const JOIN_TIMEOUT_FACTOR = 2;
/**
 * How often the second process is started at most. Even a correct one may exit once because of the
 * rebalance.
 */
const MAX_STARTS = 2;

export async function startSecondInstance(
  trial: ApplicationTrialRun,
  releaseHeldRequest: () => void,
): Promise<void> {
  const initialMembers = await trial.listGroupMembers();
  for (let startCount = 0; startCount < MAX_STARTS; startCount++) {
    const secondInstance = trial.launchSecondInstance(
      initialMembers.map(({ memberId }) => memberId),
    );
    await waitForSecondInstance(trial, secondInstance, initialMembers, releaseHeldRequest);
    releaseHeldRequest();
    if (secondInstance.exitCode === undefined) break;

    // Expels the members, or the group would wait for the session of the process that has exited.
    const members = await trial.listGroupMembers();
    if (members.length > initialMembers.length) await trial.expelAllMembers();
  }

  trial.traffic.markActivity();
}

const isSharing = ({ observations: { secondInstance } }: ApplicationTrialRun): boolean =>
  secondInstance?.step === 'sharing' && secondInstance.exitCode === undefined;

const createLeavingStep =
  (endProcess: (trial: ApplicationTrialRun) => Promise<void>): FollowUpStep =>
  async (trial, baselineStats) => {
    if (!baselineStats.hasMembers || !isSharing(trial)) return true;

    // Waits for commits, because only they show that no partition has stalled. The next rebalance
    // would hide a stall.
    const waitCondition = baselineStats.subscriptions.length > 0 ? UNTIL_COMMITTED : undefined;
    if (!(await waitUntilCaughtUp(trial, trial.setup, baselineStats, waitCondition))) return false;

    if (isSharing(trial)) await endProcess(trial);
    await waitUntilRebalanced(trial, baselineStats);
    return true;
  };

/**
 * The first step kills the second process, so that its partitions return to the older one. The
 * second step starts a new process and ends the older one.
 */
export const LEAVING_STEPS: readonly FollowUpStep[] = [
  createLeavingStep(async (trial) => {
    await trial.killSecondInstance();
    await expelMembersOf('newer', trial);
  }),
  createLeavingStep(async (trial) => {
    await startSecondInstance(trial, () => undefined);
    if (!isSharing(trial)) return;

    await trial.handOverToSecondInstance();
    await expelMembersOf('older', trial);
  }),
];

/**
 * Removes the group members of one process, because the group would wait for the sessions of killed
 * and of static members.
 */
function expelMembersOf(instance: 'older' | 'newer', trial: ApplicationTrialRun): Promise<void> {
  const { olderMemberIds = [] } = trial.observations.secondInstance ?? {};
  return trial.retryWhileRefused(async () => {
    for (const member of await listMembers(trial)) {
      const owner = olderMemberIds.includes(member.memberId) ? 'older' : 'newer';
      if (owner === instance) await member.end();
    }
  });
}

async function waitForSecondInstance(
  trial: ApplicationTrialRun,
  secondInstance: SecondInstanceState,
  initialMembers: readonly GroupMemberDescription[],
  releaseHeldRequest: () => void,
): Promise<void> {
  const { clock, reportProgress, stuckTimeoutMs } = trial.setup;
  const initialFetcherCount = countFetchingConnections(trial);
  const startedMs = clock.monotonic();
  reportProgress('waiting until the second process gets partitions');

  const joinTimeoutMs = JOIN_TIMEOUT_FACTOR * stuckTimeoutMs;
  while (secondInstance.exitCode === undefined && clock.monotonic() - startedMs < joinTimeoutMs) {
    await trial.sleep(POLL_INTERVAL_MS);
    const members = await trial.listGroupMembers();
    const hasJoined =
      initialMembers.length === 0
        ? countFetchingConnections(trial) > initialFetcherCount
        : members.length > initialMembers.length;

    if (hasJoined || clock.monotonic() - startedMs > MAX_WRITE_HOLD_MS) releaseHeldRequest();
    if (!hasJoined) continue;

    secondInstance.step = isWorkShared(initialMembers, members) ? 'sharing' : 'joined';
    if (secondInstance.step === 'sharing') return trial.sleep(LIVENESS_WAIT_MS);
  }

  secondInstance.outputTail = trial.secondInstanceOutput;
}

/**
 * Counts the connections that fetch input. A second process without a group can be noticed only by
 * its connection.
 */
function countFetchingConnections(trial: ApplicationTrialRun): number {
  const fetches = trial.traffic.requests.filter(
    ({ api, topics }) => api === 'Fetch' && topics.some((topic) => trial.isInputTopic(topic)),
  );
  return new Set(fetches.map(({ connectionId }) => connectionId)).size;
}

/**
 * Whether a new member has got partitions. Also true if no earlier member has a partition to spare,
 * because the new one may then stay idle.
 */
function isWorkShared(
  initialMembers: readonly GroupMemberDescription[],
  members: readonly GroupMemberDescription[],
): boolean {
  const countAssignedMembers = (groupMembers: readonly GroupMemberDescription[]): number =>
    groupMembers.filter(({ assignment }) =>
      assignment.some(({ partitions }) => partitions.length > 0),
    ).length;
  const canSparePartition = ({ assignment }: GroupMemberDescription): boolean =>
    assignment.some(({ partitions }) => partitions.length > 1);

  return (
    countAssignedMembers(members) > countAssignedMembers(initialMembers) ||
    !initialMembers.some(canSparePartition)
  );
}

export function verifySecondInstanceSharedWork({
  observations: { secondInstance },
}: RunResult): true | string {
  if (secondInstance === undefined) return 'no second process was started';

  const { step, exitCode, outputTail = '' } = secondInstance;
  if (step === 'sharing' && exitCode === undefined) return true;

  const missingStepText = step === 'joined' ? 'has got no partition' : 'has not joined the group';
  const problem = exitCode === undefined ? missingStepText : `ended with exit code ${exitCode}`;
  const lines = extractFailureLines(outputTail);
  const advice =
    'If each process needs its own port or directory, take them from BLUMFELD_INSTANCE_PORT and BLUMFELD_INSTANCE_DIR, ' +
    "as in sh -c 'PORT=$BLUMFELD_INSTANCE_PORT exec COMMAND'";

  const outputHeading = lines.length === 0 ? '' : '. It printed:';
  return [`the second process ${problem}. ${advice}${outputHeading}`, ...lines].join('\n    ');
}
