/**
 * Compares this node's metadata log with a leader's, before the node takes anything from that
 * leader. Controllers that have lost their directories begin another history: a log with other
 * records at the same offsets and epochs. Only the bytes tell two histories apart.
 *
 * The comparison needs a batch that is known to be committed, but the high watermark is not stored.
 * A controller appends metadata only when its LeaderChange record is committed, so a batch of
 * metadata proves that commit. Every leader of that epoch or a later one has the same LeaderChange
 * batch, because Raft elects only leaders that have all committed records (Q4 in SPEC.md).
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import type { Address } from '../../machine/quorum/contract.ts';
import { getVoterResponseTimeoutMs } from '../../machine/quorum/empty-voter.ts';
import { selectListenerAddress, listOtherVoters } from '../../machine/quorum/request-channels.ts';
import type { EndOffsetAndEpoch } from '../../machine/quorum/messages.ts';
import { isVoter } from '../../machine/quorum/quorum.ts';
import { getCheckQuorumTimeoutMs, estimateRoundTripMs } from '../../machine/quorum/roles.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import { readValidBatches } from '../metadata/metadata-snapshot.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import type { QuorumRequestResult } from './quorum-requests.ts';
import type { ReplicatedLog } from './replicated-log.ts';

/**
 * The leader's metadata log has other records than this node's committed ones. The message names
 * that leader. This node has not accepted any of its records.
 */
export class OtherHistory extends Error {}

/** Fetches the batch after `logEnd` from the leader of `epoch`. */
type FetchBatch = (
  peerAddress: Address,
  epoch: number,
  logEnd: EndOffsetAndEpoch,
) => Promise<QuorumRequestResult>;

/** `leaderBehind`: the leader lacks committed records, as a former leader does until it resigns. */
type HistoryComparison = 'same' | 'diverged' | 'leaderBehind' | 'noResponse';

/**
 * A batch of this node's log that is compared with the leader's. All earlier records are committed.
 */
interface LogSample {
  readonly precedingEnd: EndOffsetAndEpoch;
  readonly batch: RecordBatch | undefined;
  readonly isCommitted: boolean;
}

const LOG_START: EndOffsetAndEpoch = { epoch: 0, endOffset: 0 };

export class LogHistoryCheck {
  readonly #driver: QuorumDriver;
  readonly #fetchBatch: FetchBatch;
  readonly #wakeMachine: () => void;
  /**
   * The leader whose log has matched this node's. It is checked again after a failed fetch or after
   * `untilMs`, because another process may by then have its address and epoch.
   */
  #trustedLeader:
    | { readonly address: string; readonly epoch: number; readonly untilMs: number }
    | undefined;
  /** The leaders that lack committed records, by address. One leader may have several addresses. */
  readonly #laggingLeaderByAddress = new Map<
    string,
    { readonly epoch: number; readonly sinceMs: number; readonly isOverdue: boolean }
  >();

  constructor(driver: QuorumDriver, fetchBatch: FetchBatch, wakeMachine: () => void) {
    this.#driver = driver;
    this.#fetchBatch = fetchBatch;
    this.#wakeMachine = wakeMachine;
  }

  /**
   * Asks the other voters for their leader, and compares that leader's log with this node's. The
   * driver fails if the leader has another history. A voter calls this before it sends its first
   * election message, because a higher epoch in that message would make such a leader resign.
   */
  async verifyBeforeVoting(): Promise<void> {
    const driver = this.#driver;
    const { state, conditionWaiters } = driver;
    const addresses = listOtherVoters(state).flatMap(
      ({ endpoints }) => selectListenerAddress(state, endpoints) ?? [],
    );

    // The number of voters that know no leader or do not respond. It starts at 1, for this node.
    let leaderlessCount = 1;
    let pendingCount = addresses.length;
    const isMajorityLeaderless = (): boolean => 2 * leaderlessCount > addresses.length + 1;
    const isDone = (): boolean =>
      !driver.isAwaitingStart ||
      this.#trustedLeader !== undefined ||
      pendingCount === 0 ||
      isMajorityLeaderless();

    const probeVoter = async (address: Address): Promise<void> => {
      const result = await this.#fetchBatch(address, 0, LOG_START);
      const leader = result.kind === 'response' ? result.response.leader : undefined;
      if (leader === undefined || leader.id < 0 || leader.id === state.options.self.id) {
        leaderlessCount++;
      } else {
        while (!isDone() && (await this.#verifyLeader(address, leader.epoch)) === 'leaderBehind') {
          await conditionWaiters.waitUntil(isDone, estimateRoundTripMs(state));
        }
      }

      pendingCount--;
      conditionWaiters.recheckAll();
    };

    for (const address of addresses) {
      probeVoter(address).catch((error: unknown) => driver.fail(error));
    }

    do {
      await conditionWaiters.waitUntil(isDone, getVoterResponseTimeoutMs(state.options.timeouts));
    } while (!isDone() && this.#laggingLeaderByAddress.size > 0);
  }

  /**
   * Whether the result of a Fetch or FetchSnapshot may be passed to the quorum machine. A
   * successful response may be passed only if its leader's log has recently matched this node's.
   * Rejects with OtherHistory.
   */
  async shouldAcceptResult(
    peerAddress: Address,
    result: QuorumRequestResult,
    sentMs: number,
  ): Promise<boolean> {
    const response = result.kind === 'response' ? result.response : undefined;
    const address = formatHostAndPort(peerAddress);
    const trustedLeader =
      this.#trustedLeader?.address === address ? this.#trustedLeader : undefined;

    if (response?.errorCode !== ErrorCode.NONE) {
      if (trustedLeader !== undefined) this.#trustedLeader = undefined;
      // The leader's epoch is lower than this node's. Check its history, or this node could wait
      // for ever for a leader of its own epoch.
      if (response?.errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH && response.leader.id >= 0) {
        await this.#verifyLeader(peerAddress, response.leader.epoch);
      }
      return true;
    }

    const { epoch } = response.leader;
    if (trustedLeader?.epoch !== epoch || sentMs > trustedLeader.untilMs) {
      return (await this.#verifyLeader(peerAddress, epoch)) === 'same';
    }

    this.#trust(address, epoch, sentMs);
    return true;
  }

  #trust(address: string, epoch: number, sinceMs: number): void {
    this.#trustedLeader = {
      address,
      epoch,
      untilMs: sinceMs + this.#driver.state.options.timeouts.fetchTimeoutMs / 2,
    };
    this.#laggingLeaderByAddress.clear();
  }

  async #verifyLeader(leader: Address, epoch: number): Promise<HistoryComparison> {
    const address = formatHostAndPort(leader);
    const sinceMs = this.#driver.steadyClock.monotonic();
    const comparison = await this.#compare(leader, epoch);

    const hasOtherHistory =
      comparison === 'diverged' ||
      (comparison === 'leaderBehind' && this.#isPersistentlyBehind(address, epoch));
    // Following this leader could destroy the only copy of the cluster's real metadata.
    if (hasOtherHistory) throw new OtherHistory(formatDivergenceMessage(this.#driver, address));

    if (comparison === 'same') this.#trust(address, epoch, sinceMs);
    if (comparison === 'noResponse') this.#laggingLeaderByAddress.delete(address);
    return comparison;
  }

  /**
   * Whether the leader has lacked committed records for too long to be merely a former leader,
   * which resigns when it has no majority. The first overdue answer is tolerated, because a former
   * leader whose process was paused answers once more before it resigns.
   */
  #isPersistentlyBehind(address: string, epoch: number): boolean {
    const { state, steadyClock } = this.#driver;
    const nowMs = steadyClock.monotonic();
    const lagState = this.#laggingLeaderByAddress.get(address);
    const { sinceMs, isOverdue } =
      lagState?.epoch === epoch ? lagState : { sinceMs: nowMs, isOverdue: false };

    this.#laggingLeaderByAddress.set(address, {
      epoch,
      sinceMs,
      isOverdue: nowMs - sinceMs > 2 * getCheckQuorumTimeoutMs(state),
    });
    return isOverdue;
  }

  async #compare(leader: Address, epoch: number): Promise<HistoryComparison> {
    const collectUpTo = (maxEpoch: number): Promise<readonly LogSample[]> =>
      collectSamples(this.#driver.log, (offset) => this.#readBatchAt(offset), maxEpoch);

    const newestSamples = await collectUpTo(Infinity);
    const isBehind = newestSamples.some(({ precedingEnd }) => precedingEnd.epoch > epoch);
    const samples = isBehind ? await collectUpTo(epoch) : newestSamples;
    // Fetch once even without a sample, because only a response shows that this address is a
    // leader.
    const samplesToCheck =
      isBehind && samples.length === 0
        ? [{ precedingEnd: LOG_START, batch: undefined, isCommitted: false }]
        : samples;

    for (const sample of samplesToCheck) {
      const result = await this.#fetchBatch(leader, epoch, sample.precedingEnd);
      const comparison = compareSample(sample, result);
      if (comparison === 'same') break;
      if (comparison !== undefined) return comparison;
    }

    return isBehind ? 'leaderBehind' : 'same';
  }

  async #readBatchAt(offset: number): Promise<RecordBatch | undefined> {
    const { log, isStopped, isAwaitingStart } = this.#driver;
    if (isStopped) return undefined;

    const recordsPromise = log.read(offset, 1, 'logEnd');
    // Wake the machine, which starts the timeout of a pending read only at its next step. An
    // observer takes no step while this check holds back the result of its fetch, so it would never
    // notice that the disk hangs.
    if (log.oldestPendingRead !== undefined && !isAwaitingStart) this.#wakeMachine();

    return parseBatches(await recordsPromise)[0];
  }
}

/**
 * Compares the sample with the leader's response to a Fetch at the same position. Returns undefined
 * if the response decides nothing, as when the leader only names its snapshot.
 */
function compareSample(
  { precedingEnd, batch, isCommitted }: LogSample,
  result: QuorumRequestResult,
): HistoryComparison | undefined {
  if (result.kind === 'failure' || result.response.errorCode !== ErrorCode.NONE) {
    return 'noResponse';
  }

  const { divergingEpoch, snapshot, leader } = result.response;
  if (divergingEpoch !== undefined) {
    return isCommitted || leader.epoch === precedingEnd.epoch ? 'diverged' : 'leaderBehind';
  }
  if (snapshot !== undefined || batch === undefined) return undefined;

  const [leaderBatch] = readValidBatches(result.bytes ?? Buffer.alloc(0));
  if (leaderBatch === undefined) {
    return isCommitted || leader.epoch === batch.partitionLeaderEpoch ? 'leaderBehind' : undefined;
  }

  if (leaderBatch.bytes.equals(batch.bytes)) return 'same';
  // A leader may replace an uncommitted batch, but only with one of another epoch.
  return isCommitted || leaderBatch.partitionLeaderEpoch === batch.partitionLeaderEpoch
    ? 'diverged'
    : undefined;
}

/**
 * Selects the batches to compare: the first two of the last epoch up to `maxEpoch` that has
 * metadata. The start of the log would not do, because a leader with a snapshot does not serve
 * offset 0. Without such an epoch, selects the batches on both sides of the snapshot's end.
 */
async function collectSamples(
  log: ReplicatedLog,
  readBatchAt: (offset: number) => Promise<RecordBatch | undefined>,
  maxEpoch: number,
): Promise<readonly LogSample[]> {
  const { leaderEpochs } = log.log;

  for (const { epoch, startOffset } of leaderEpochs.entries().toReversed()) {
    const precedingEnd =
      startOffset === 0
        ? LOG_START
        : { epoch: leaderEpochs.findEpochForOffset(startOffset - 1), endOffset: startOffset };
    // Skip an epoch whose preceding epoch is unknown: the log may begin in the middle of it.
    if (epoch > maxEpoch || precedingEnd.epoch < 0) continue;

    const firstBatch = await readBatchAt(startOffset);
    const secondBatch = firstBatch && (await readBatchAt(firstBatch.lastOffset + 1));
    let lastBatch = secondBatch;
    while (lastBatch?.isControl === true && lastBatch.partitionLeaderEpoch === epoch) {
      lastBatch = await readBatchAt(lastBatch.lastOffset + 1);
    }
    if (secondBatch === undefined || lastBatch?.partitionLeaderEpoch !== epoch) continue;

    return [
      { precedingEnd, batch: firstBatch, isCommitted: true },
      {
        precedingEnd: { epoch, endOffset: secondBatch.baseOffset },
        batch: secondBatch,
        isCommitted: false,
      },
    ];
  }

  const { snapshot } = log;
  if (snapshot === undefined || snapshot.epoch > maxEpoch) return [];

  const sampleAfterSnapshot = {
    precedingEnd: snapshot,
    batch: await readBatchAt(snapshot.endOffset),
    isCommitted: false,
  };
  const batch = await readBatchAt(snapshot.endOffset - 1);
  if (batch === undefined) return [sampleAfterSnapshot];

  const precedingEnd = { ...snapshot, endOffset: batch.baseOffset };
  return [sampleAfterSnapshot, { precedingEnd, batch, isCommitted: false }];
}

function formatDivergenceMessage(driver: QuorumDriver, leader: string): string {
  const { directory } = driver.log.log;
  return (
    `${directory} has another history, not that of the controller at ${leader}, as when controllers have started without their data; ` +
    `this node has changed neither its metadata nor its partitions. ${formatRestoreInstructions(driver)}. ` +
    `If the controller has the right history, give up this node's records instead: start it with empty data directories`
  );
}

/**
 * Returns advice on restoring the controllers from this node's metadata, to be appended to the
 * error about a different cluster id. Empty if this node is a voter or has no metadata.
 */
export function formatClusterIdMismatchHint(driver: QuorumDriver, clusterId: string): string {
  if (driver.log.endOffset === 0 || isVoter(driver.state)) return '';
  return `. If the controllers have lost their data, first start them on empty directories with CLUSTER_ID=${clusterId}. ${formatRestoreInstructions(driver)}`;
}

/** Tells the operator how to give this node's metadata to controllers that have lost theirs. */
export function formatRestoreInstructions({ state, log }: QuorumDriver): string {
  const introduction = "To keep this node's topics: stop all nodes";
  const loggedVoters = log.voters?.voters ?? [];

  if (isVoter(state)) {
    const formatStep =
      loggedVoters.length === 0
        ? ''
        : ', format new ones with the cluster id and --initial-controllers of the lost ones';
    return `${introduction}, move the data directories of the other controllers away${formatStep}, start this node, and then the others`;
  }

  // A restored controller needs its former directory id. On a node that is also a broker, that id
  // must not be used in log.dirs: the broker's replicas would count as intact although they are
  // empty.
  const directoryIdSteps = loggedVoters.map(
    ({ id, directoryId }) =>
      `, set directory.id=${directoryId} in meta.properties of node ${id} ` +
      '(if it is also a broker, make this directory its metadata.log.dir, and give it an empty one as log.dirs)',
  );
  return (
    `${introduction}, replace ${METADATA_DIRECTORY} of each controller with a copy from the node that has the latest metadata ` +
    `(here: epoch ${log.lastEpoch}, offset ${log.endOffset})${directoryIdSteps.join('')}, and start all nodes`
  );
}
