/**
 * Checks the logs of all replicas after every step:
 * - The offsets of a log are in order, and a single broker shows no record that it had to sync and has not.
 * - Each leader epoch has at most one leader, whose high watermark never decreases.
 * - All replicas have the same batches below the high watermark, at the same offsets, and these batches never change.
 * - The leader of the newest epoch has all of these batches.
 * - An intact replica never loses one of them.
 */
import { checkLogInvariants } from '../../src/log/invariants.ts';
import type { Log } from '../../src/log/log.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { demand } from './violation.ts';
import { type Checker, Observer, type Replica, type Step } from './checker.ts';

interface Committed {
  /** The committed batches by base offset. `is` identifies the content of a batch. */
  readonly batches: Map<number, { readonly lastOffset: number; readonly is: string }>;
  /** The leader's node id in each leader epoch. */
  readonly leaders: Map<number, number>;
  newestEpoch: number;
  /** True if another replica has committed batches since the newest leader was last checked. */
  isInDoubt: boolean;
  /** Some replica may have deleted or compacted the records before this offset. */
  startOffset: number;
  /** The highest log start offset of a leader that has followers. */
  deletedTo: number;
}

interface Seen {
  /** A move to another directory replaces it. */
  readonly log: Log;
  readonly highWatermark: number;
  /** -1 for a follower. */
  readonly leaderEpoch: number;
  /** The place in the log up to which this replica has been compared. */
  readonly compared: Place;
  /** The replica has had all committed batches below this offset. */
  readonly heldTo: number;
  readonly known: Committed;
}

interface Place {
  readonly offset: number;
  readonly path: string;
  readonly position: number;
}

const BEGINNING: Place = { offset: 0, path: '', position: 0 };

export class ReplicaChecker extends Observer implements Checker {
  /** By topic id and index. */
  private readonly committed = new Map<string, Committed>();
  private seen = new WeakMap<Partition, Seen>();

  afterStep({ replicas }: Step): void {
    for (const replica of replicas) {
      if (replica.node.state === 'up') this.checkOffsets(replica);
      this.follow(replica);
    }
  }

  thoroughly(): void {
    for (const { broker, state, isFailing } of this.world.nodes) {
      const directories = state === 'up' && !isFailing ? broker?.services.logDirectories : undefined;
      for (const directory of directories ?? [])
        for (const log of directory.listLogs())
          checkLogInvariants(log, this.committed.get(`${log.topicId}-${log.partition}`)?.deletedTo);
    }
  }

  /** Forgets what was committed. */
  onLoss(): void {
    this.committed.clear();
    this.seen = new WeakMap();
  }

  atEnd(): void {
    // After a restore, `afterStep` may not have seen the log start offsets yet.
    for (const replica of this.world.replicas()) this.follow(replica);
    for (const replica of this.world.replicas()) this.look(replica);
  }

  /** Describes the first committed batch that the replica lacks. */
  missingIn(partition: Partition, belowOffset = Infinity): string | undefined {
    const { batches, startOffset } = this.knownOf(partition);
    const has = new Map([...batchesIn(partition.log, BEGINNING, startOffset)].map(({ baseOffset, is }) => [baseOffset, is]));
    const missing = [...batches].find(
      ([baseOffset, { lastOffset, is }]) => lastOffset >= startOffset && lastOffset < belowOffset && has.get(baseOffset) !== is,
    );
    return missing && `the committed batch at ${missing[0]} to ${missing[1].lastOffset} (${missing[1].is})`;
  }

  private checkOffsets(replica: Replica): void {
    const { log } = replica.partition;
    const { logStartOffset, lastStableOffset, highWatermark, writtenOffset, logEndOffset, recoveryPoint } = log;
    const isOrdered = logStartOffset <= lastStableOffset && lastStableOffset <= highWatermark && highWatermark <= writtenOffset;
    const offsets = () => ({ logStartOffset, lastStableOffset, highWatermark, writtenOffset, logEndOffset, recoveryPoint });
    demand(
      (isOrdered && writtenOffset <= logEndOffset && recoveryPoint <= logEndOffset) || replica.partition.truncating !== undefined,
      () => `${placeOf(replica)}: the offsets are not in order: ${JSON.stringify(offsets())}`,
    );
    const before = this.seen.get(replica.partition)?.highWatermark ?? highWatermark;
    demand(
      !replica.partition.isLeader || log.config.flushMessages !== 1 || highWatermark <= Math.max(recoveryPoint, before),
      () => `${placeOf(replica)}: offsets up to ${highWatermark} are shown, and synced up to ${recoveryPoint}`,
    );
  }

  /** Reads a log only if its high watermark or its leader has changed. */
  private follow(replica: Replica): void {
    const { partition } = replica;
    const { log } = partition;
    const { highWatermark, logEndOffset } = log;
    const leaderEpoch = partition.isLeader ? partition.leaderEpoch : -1;
    const seen = this.seen.get(partition);
    const known = seen?.known ?? this.knownOf(partition);
    known.startOffset = Math.max(known.startOffset, partition.log.logStartOffset, firstUncompacted(partition.log));
    if (partition.isLeader && !this.world.isSingle) known.deletedTo = Math.max(known.deletedTo, partition.log.logStartOffset);
    demand(
      seen === undefined || logEndOffset >= seen.heldTo || known.startOffset >= seen.heldTo,
      () => `${placeOf(replica)} had the committed records up to ${seen?.heldTo}, and ends at ${logEndOffset}`,
    );
    const isInDoubt = known.isInDoubt && leaderEpoch === known.newestEpoch;
    const isSameRole = seen?.leaderEpoch === leaderEpoch && !isInDoubt;
    if (isSameRole && seen.highWatermark === highWatermark && seen.log === log) return;
    demand(
      !isSameRole || leaderEpoch < 0 || highWatermark >= seen.highWatermark,
      () => `${placeOf(replica)}: the high watermark falls from ${seen?.highWatermark} to ${highWatermark}`,
    );
    const isLonger = isSameRole && highWatermark > seen.highWatermark && seen.log === log;
    const { compared, heldTo } = isLonger ? this.compare(replica, seen.compared) : this.look(replica);
    this.seen.set(partition, { log, highWatermark, leaderEpoch, compared, heldTo: Math.max(heldTo, seen?.heldTo ?? 0), known });
  }

  /** Compares a replica with the known batches, beginning at its log start offset. */
  private look(replica: Replica): Pick<Seen, 'compared' | 'heldTo'> {
    const { node, partition } = replica;
    const known = this.knownOf(partition);
    const { leaderEpoch, isLeader } = partition;
    const result = this.compare(replica, BEGINNING);
    const skipped = this.missingIn(partition, Math.min(result.heldTo, partition.log.gapOffset ?? Infinity));
    demand(skipped === undefined, () => `${placeOf(replica)} has later records, and lacks ${skipped}`);
    if (!isLeader) return result;
    const other = known.leaders.getOrInsertComputed(leaderEpoch, () => node.id);
    demand(other === node.id, () => `${placeOf(replica)} leads at epoch ${leaderEpoch}, and so does node ${other}`);
    if (leaderEpoch < known.newestEpoch) return result;
    known.newestEpoch = leaderEpoch;
    known.isInDoubt = false;
    const missing = this.missingIn(partition);
    demand(missing === undefined, () => `${placeOf(replica)} leads at epoch ${leaderEpoch}, and has lost ${missing}`);
    return result;
  }

  /** Compares the committed batches after `from` with the same batches on other replicas. */
  private compare(replica: Replica, from: Place): Pick<Seen, 'compared' | 'heldTo'> {
    const { highWatermark, log, isLeader, leaderEpoch } = replica.partition;
    const known = this.knownOf(replica.partition);
    const result = { compared: from, heldTo: 0 };
    for (const { baseOffset, lastOffset, is, next } of batchesIn(log, from, known.startOffset)) {
      const there = known.batches.get(baseOffset);
      // A replica may not know yet that a batch is committed.
      if ((lastOffset >= highWatermark && there?.is !== is) || lastOffset >= (log.gapOffset ?? Infinity)) break;
      demand(
        there === undefined || there.is === is,
        () => `${placeOf(replica)}: committed at ${baseOffset} is ${is}, and was ${there?.is}`,
      );
      if (there === undefined) {
        known.batches.set(baseOffset, { lastOffset, is });
        known.isInDoubt ||= !isLeader || leaderEpoch < known.newestEpoch;
      }
      result.heldTo = lastOffset + 1;
      if (lastOffset < highWatermark) result.compared = next;
    }
    return result;
  }

  private knownOf({ topicId, index }: Partition): Committed {
    const fresh = (): Committed => ({
      batches: new Map(),
      leaders: new Map(),
      newestEpoch: -1,
      isInDoubt: false,
      startOffset: 0,
      deletedTo: 0,
    });
    return this.committed.getOrInsertComputed(`${topicId}-${index}`, fresh);
  }
}

const placeOf = ({ node, partition }: Replica): string => `${partition.name} on node ${node.id}`;

/** The cleaner may change all segments but the last one. */
const firstUncompacted = (log: Log): number =>
  !log.isDormant && log.config.cleanupPolicy.includes('compact') ? ([...log.segmentList()].at(-1)?.baseOffset ?? 0) : 0;

function* batchesIn(log: Log, from: Place, startOffset: number) {
  // A check must not activate the log.
  if (log.isDormant) return;

  for (const segment of log.segmentList()) {
    const { path } = segment;
    if (from.path !== '' && segment.baseOffset < from.offset && path !== from.path) continue;
    if (log.writtenOffset <= segment.baseOffset) return;
    const file = segment.handles.getFile(path);
    // The cleaner may have replaced the file.
    const start = path === from.path && segment.baseOffset >= startOffset ? from.position : 0;
    const bytes = Buffer.alloc(file.size() - start);
    file.read(bytes, start);
    let position = start;
    for (const batch of parseBatches(bytes)) {
      const { baseOffset, lastOffset } = batch;
      position += batch.sizeInBytes;
      if (lastOffset < startOffset) continue;
      if (baseOffset >= log.writtenOffset) return;
      const is = `epoch ${batch.partitionLeaderEpoch}, checksum ${batch.crc}`;
      yield { baseOffset, lastOffset, is, next: { offset: lastOffset + 1, path, position } };
    }
  }
}
