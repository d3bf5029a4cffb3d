/**
 * Compares this node's metadata log with a leader's, before the node takes anything from that leader. Controllers that have lost
 * their directories begin another history with the same offsets and epochs, so only the bytes tell the two apart.
 *
 * The high watermark is not stored. But a controller appends only when its LeaderChange record is committed, so a batch of
 * metadata proves this commit. Every leader of that epoch or a later one has the same LeaderChange batch (Q4 in SPEC.md).
 */
import { hostAndPort } from '../../basics/host-and-port.ts';
import { METADATA_DIRECTORY } from '../../log/metadata-topic.ts';
import type { Address } from '../../machine/quorum/contract.ts';
import { getVoterResponseTimeoutMs } from '../../machine/quorum/empty-voter.ts';
import { selectListenerAddress, listOtherVoters } from '../../machine/quorum/lanes.ts';
import type { EpochEnd } from '../../machine/quorum/messages.ts';
import { isVoter } from '../../machine/quorum/quorum.ts';
import { getCheckQuorumTimeoutMs, estimateRoundTripMs } from '../../machine/quorum/roles.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import { soundBatches } from '../metadata/metadata-snapshot.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import type { Received } from './quorum-requests.ts';

/** The node has taken nothing from the leader that the message names. */
export class OtherHistory extends Error {}

/** Fetches the batch after `logEnd` from the leader of `epoch`. */
type FetchBatch = (from: Address, epoch: number, logEnd: EpochEnd) => Promise<Received>;

/** `behind`: the leader lacks committed records, as a former leader does until it resigns. */
type Verdict = 'same' | 'other' | 'behind' | 'unanswered';

/** A batch of this log. All records before it are committed. */
interface Sample {
  readonly before: EpochEnd;
  readonly batch: RecordBatch | undefined;
  readonly isCommitted: boolean;
}

const LOG_START: EpochEnd = { epoch: 0, endOffset: 0 };

export class HistoryCheck {
  readonly #driver: QuorumDriver;
  readonly #fetchBatch: FetchBatch;
  /** The leader that has this history. After a failed fetch or a pause, another process may have its address and epoch. */
  #trusted: { readonly address: string; readonly epoch: number; readonly untilMs: number } | undefined;
  /** By address. One leader may have several. */
  readonly #behind = new Map<string, { readonly epoch: number; readonly sinceMs: number; readonly isOverdue: boolean }>();

  constructor(driver: QuorumDriver, fetchBatch: FetchBatch) {
    this.#driver = driver;
    this.#fetchBatch = fetchBatch;
  }

  /**
   * A voter calls this before its first message, whose epoch would depose the leader of another history. The driver fails if
   * there is such a leader.
   */
  async beforeVoting(): Promise<void> {
    const driver = this.#driver;
    const { state, conditions } = driver;
    const addresses = listOtherVoters(state).flatMap(({ endpoints }) => selectListenerAddress(state, endpoints) ?? []);
    let withoutLeader = 1;
    let pending = addresses.length;
    const isOver = (): boolean =>
      !driver.isNew || this.#trusted !== undefined || pending === 0 || 2 * withoutLeader > addresses.length + 1;
    const ask = async (address: Address): Promise<void> => {
      const received = await this.#fetchBatch(address, 0, LOG_START);
      const leader = received.kind === 'response' ? received.response.leader : undefined;
      if (leader === undefined || leader.id < 0 || leader.id === state.options.self.id) withoutLeader++;
      else
        while (!isOver() && (await this.#judge(address, leader.epoch)) === 'behind')
          await conditions.until(isOver, estimateRoundTripMs(state));
      pending--;
      conditions.check();
    };
    for (const address of addresses) ask(address).catch((error: unknown) => driver.fail(error));
    do await conditions.until(isOver, getVoterResponseTimeoutMs(state.options.timeouts));
    while (!isOver() && this.#behind.size > 0);
  }

  /** Whether the machine may see this outcome of a Fetch or FetchSnapshot. Rejects with OtherHistory. */
  async admits(from: Address, received: Received, sentMs: number): Promise<boolean> {
    const response = received.kind === 'response' ? received.response : undefined;
    const address = hostAndPort(from);
    const trusted = this.#trusted?.address === address ? this.#trusted : undefined;
    if (response?.errorCode !== ErrorCode.NONE) {
      if (trusted !== undefined) this.#trusted = undefined;
      // This node would wait for ever for a leader of its own epoch.
      if (response?.errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH && response.leader.id >= 0)
        await this.#judge(from, response.leader.epoch);
      return true;
    }
    const { epoch } = response.leader;
    if (trusted?.epoch !== epoch || sentMs > trusted.untilMs) return (await this.#judge(from, epoch)) === 'same';
    this.#trust(address, epoch, sentMs);
    return true;
  }

  #trust(address: string, epoch: number, sinceMs: number): void {
    this.#trusted = { address, epoch, untilMs: sinceMs + this.#driver.state.options.timeouts.fetchTimeoutMs / 2 };
    this.#behind.clear();
  }

  async #judge(leader: Address, epoch: number): Promise<Verdict> {
    const address = hostAndPort(leader);
    const sinceMs = this.#driver.steadyClock.monotonic();
    const verdict = await this.#compare(leader, epoch);
    if (verdict === 'other' || (verdict === 'behind' && this.#staysBehind(address, epoch)))
      throw new OtherHistory(explanation(this.#driver, address));
    if (verdict === 'same') this.#trust(address, epoch, sinceMs);
    if (verdict === 'unanswered') this.#behind.delete(address);
    return verdict;
  }

  /** A former leader resigns without a majority. If its process was paused, it answers once more before that. */
  #staysBehind(address: string, epoch: number): boolean {
    const { state, steadyClock } = this.#driver;
    const nowMs = steadyClock.monotonic();
    const known = this.#behind.get(address);
    const { sinceMs, isOverdue } = known?.epoch === epoch ? known : { sinceMs: nowMs, isOverdue: false };
    this.#behind.set(address, { epoch, sinceMs, isOverdue: nowMs - sinceMs > 2 * getCheckQuorumTimeoutMs(state) });
    return isOverdue;
  }

  async #compare(leader: Address, epoch: number): Promise<Verdict> {
    const newest = await samplesOf(this.#driver, Infinity);
    const isBehind = newest.some(({ before }) => before.epoch > epoch);
    const samples = isBehind ? await samplesOf(this.#driver, epoch) : newest;
    // Even without a sample, the answer has to show that this address leads.
    const asked = isBehind && samples.length === 0 ? [{ before: LOG_START, batch: undefined, isCommitted: false }] : samples;
    for (const sample of asked) {
      const verdict = verdictOn(sample, await this.#fetchBatch(leader, epoch, sample.before));
      if (verdict === 'same') break;
      if (verdict !== undefined) return verdict;
    }
    return isBehind ? 'behind' : 'same';
  }
}

/** Undefined if the answer shows nothing, as when the leader names its snapshot. */
function verdictOn({ before, batch, isCommitted }: Sample, received: Received): Verdict | undefined {
  if (received.kind === 'failure' || received.response.errorCode !== ErrorCode.NONE) return 'unanswered';
  const { divergingEpoch: diverging, snapshot, leader } = received.response;
  if (diverging !== undefined) return isCommitted || leader.epoch === before.epoch ? 'other' : 'behind';
  if (snapshot !== undefined || batch === undefined) return undefined;
  const [theirs] = soundBatches(received.bytes ?? Buffer.alloc(0));
  if (theirs === undefined) return isCommitted || leader.epoch === batch.partitionLeaderEpoch ? 'behind' : undefined;
  if (theirs.bytes.equals(batch.bytes)) return 'same';
  return isCommitted || theirs.partitionLeaderEpoch === batch.partitionLeaderEpoch ? 'other' : undefined;
}

/**
 * The first two batches of the last epoch up to `maxEpoch` that has metadata: a leader with a snapshot does not serve offset 0.
 * Without such an epoch, the batches on both sides of the snapshot's end.
 */
async function samplesOf(driver: QuorumDriver, maxEpoch: number): Promise<readonly Sample[]> {
  const { log } = driver;
  const { leaderEpochs } = log.log;
  const batchAt = async (offset: number): Promise<RecordBatch | undefined> =>
    driver.isStopped ? undefined : parseBatches(Buffer.concat([await log.read(offset, 1, 'logEnd')].flat()))[0];
  for (const { epoch, startOffset } of leaderEpochs.entries().toReversed()) {
    const before =
      startOffset === 0 ? LOG_START : { epoch: leaderEpochs.findEpochForOffset(startOffset - 1), endOffset: startOffset };
    // The log may begin in the middle of its first epoch.
    if (epoch > maxEpoch || before.epoch < 0) continue;
    const first = await batchAt(startOffset);
    const second = first && (await batchAt(first.lastOffset + 1));
    let last = second;
    while (last?.isControl === true && last.partitionLeaderEpoch === epoch) last = await batchAt(last.lastOffset + 1);
    if (second === undefined || last?.partitionLeaderEpoch !== epoch) continue;
    return [
      { before, batch: first, isCommitted: true },
      { before: { epoch, endOffset: second.baseOffset }, batch: second, isCommitted: false },
    ];
  }
  const { snapshot } = log;
  if (snapshot === undefined || snapshot.epoch > maxEpoch) return [];
  const after = { before: snapshot, batch: await batchAt(snapshot.endOffset), isCommitted: false };
  const batch = await batchAt(snapshot.endOffset - 1);
  return batch === undefined
    ? [after]
    : [after, { before: { ...snapshot, endOffset: batch.baseOffset }, batch, isCommitted: false }];
}

function explanation(driver: QuorumDriver, leader: string): string {
  const { directory } = driver.log.log;
  return (
    `${directory} has another history, not that of the controller at ${leader}, as when controllers have started without their data; ` +
    `this node has changed neither its metadata nor its partitions. ${restoring(driver)}. ` +
    `If the controller has the right history, give up this node's records instead: start it with empty data directories`
  );
}

/** Continues the message of a broker whose controllers have another cluster id. Empty if it has no metadata to give them. */
export function restoringAfterRefusal(driver: QuorumDriver, clusterId: string): string {
  if (driver.log.endOffset === 0 || isVoter(driver.state)) return '';
  return `. If the controllers have lost their data, first start them on empty directories with CLUSTER_ID=${clusterId}. ${restoring(driver)}`;
}

/** Tells the operator how to give this node's metadata to controllers that have lost theirs. */
export function restoring({ state, log }: QuorumDriver): string {
  const start = "To keep this node's topics: stop all nodes";
  const logged = log.voters?.voters ?? [];
  if (isVoter(state)) {
    const formatting =
      logged.length === 0 ? '' : ', format new ones with the cluster id and --initial-controllers of the lost ones';
    return `${start}, move the data directories of the other controllers away${formatting}, start this node, and then the others`;
  }
  // In log.dirs, the former id would make empty replicas look intact.
  const ids = logged.map(
    ({ id, directoryId }) =>
      `, set directory.id=${directoryId} in meta.properties of node ${id} ` +
      '(if it is also a broker, make this directory its metadata.log.dir, and give it an empty one as log.dirs)',
  );
  return (
    `${start}, replace ${METADATA_DIRECTORY} of each controller with a copy from the node that has the latest metadata ` +
    `(here: epoch ${log.lastEpoch}, offset ${log.endOffset})${ids.join('')}, and start all nodes`
  );
}
