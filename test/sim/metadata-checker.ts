/**
 * Checks the metadata logs of all running nodes after every step:
 * - Each epoch has at most one active controller.
 * - All nodes have the same bytes below their high watermarks, and these bytes never change.
 * - No image is ahead of its node's high watermark, and the only voter commits only what it has synced.
 */
import type { Metadata } from '../../src/host/metadata/controller.ts';
import { diffImages } from '../../src/machine/metadata/image-difference.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { parseBatches, type RecordBatch } from '../../src/wire/record-batch.ts';
import { demand } from './violation.ts';
import { type Checker, Observer, type Step } from './checker.ts';

const READ_BYTES = 1024 * 1024;

export class MetadataChecker extends Observer implements Checker {
  /** The committed batches by base offset. */
  readonly batches = new Map<number, RecordBatch>();
  /** The active controller of each epoch. */
  readonly leaders = new Map<number, number>();
  private readonly comparedTo = new WeakMap<Metadata, number>();

  afterStep({ nodes }: Step): void {
    for (const { broker, isFailing } of nodes) if (broker !== undefined && !isFailing) this.check(broker.services.controller);
  }

  private check(metadata: Metadata): void {
    const { nodeId, leaderEpoch, log, appliedOffset } = metadata;
    if (metadata.isClosed) return;
    if (metadata.isActive) {
      const other = this.leaders.get(leaderEpoch) ?? nodeId;
      demand(other === nodeId, () => `nodes ${other} and ${nodeId} are both the controller of epoch ${leaderEpoch}`);
      this.leaders.set(leaderEpoch, nodeId);
    }
    const { highWatermark } = log;
    demand(
      appliedOffset <= highWatermark,
      () => `node ${nodeId} has applied ${appliedOffset} of ${highWatermark} committed records`,
    );
    const from = Math.max(this.comparedTo.get(metadata) ?? 0, log.logStartOffset);
    if (from >= highWatermark) return;
    const isSynced = !this.world.isSingle || highWatermark <= log.recoveryPoint;
    demand(isSynced, () => `metadata up to ${highWatermark} is committed, and synced up to ${log.recoveryPoint}`);
    // Undefined for records from before a restart. `checkWhole` reads them.
    const read = log.readIncludingQueued(from, READ_BYTES);
    this.comparedTo.set(metadata, Math.min(read?.nextOffset ?? highWatermark, highWatermark));
    for (const batch of parseBatches(Buffer.concat(read?.chunks ?? [])))
      if (batch.lastOffset < highWatermark) this.compare(nodeId, batch);
  }

  async checkWhole({ nodeId, log }: Metadata): Promise<void> {
    const { highWatermark } = log;
    for await (const batch of log.readBatches()) if (batch.lastOffset < highWatermark) this.compare(nodeId, batch);
  }

  private compare(nodeId: number, batch: RecordBatch): void {
    const known = this.batches.get(batch.baseOffset) ?? batch;
    demand(known.bytes.equals(batch.bytes), () => `node ${nodeId} has committed another batch at offset ${batch.baseOffset}`);
    this.batches.set(batch.baseOffset, known);
  }
}

export function demandEqualImages(what: string, one: MetadataImage, other: MetadataImage): void {
  const kinds = diffImages(one, other).map(({ kind }) => kind);
  demand(kinds.length === 0, () => `${what} differ at offset ${one.offset}: ${kinds.join(', ')}`);
}
