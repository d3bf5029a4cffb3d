/**
 * Checks the promises of the laboratory:
 * - The files of a snapshot never change.
 * - A restore gives exactly the topics and records that the brokers had during the snapshot, and a reset gives no records.
 * - No record and no commit from before a reset or restore appears after it, unless the snapshot has it.
 */
import { crc32c } from '../../src/wire/crc32c.ts';
import type { Layer } from '../../src/api/dispatching.ts';
import type { Services } from '../../src/api/context.ts';
import { requestOf } from '../../src/lab/decoding.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import type { Partition } from '../../src/partition/partition.ts';
import type { OffsetCommitRequest } from '../../src/wire/generated/offset-commit.ts';
import type { ProduceRequest } from '../../src/wire/generated/produce.ts';
import { batchesOf } from '../../src/wire/record-batch.ts';
import type { Checker } from './checker.ts';
import type { FakeFiles } from './fake-files.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { batchesBetween } from './transaction-log.ts';
import { demand } from './violation.ts';

interface SavedLog {
  /** Each batch has one record, and all records have the same key. */
  readonly batches: readonly { readonly offset: number; readonly is: string }[];
  /** The records from this offset on were not committed, so the snapshot may lack them. */
  readonly certainTo: number;
}

export interface Saved {
  readonly topics: string;
  /** By the name of the partition. */
  readonly logs: ReadonlyMap<string, SavedLog>;
  /** The batches and commits that may appear after a restore. */
  readonly visible: ReadonlySet<string>;
}

export const nameOfBatch = ({ crc }: { readonly crc: number }): string => `the batch with checksum ${crc}`;
export const nameOfCommit = (offset: bigint): string => `the commit of offset ${offset}`;

const topicsIn = ({ topicsByName }: MetadataImage): string =>
  [...topicsByName.values()]
    .flatMap(({ name, partitions }) => (name.startsWith('__') ? [] : `${name} with ${partitions.size} partitions`))
    .sort()
    .join(', ');

const ledBy = (brokers: readonly Services[]): Partition[] =>
  brokers.flatMap(({ partitions }) => [...partitions.all()].filter((one) => one.isLeader && !one.isInternal && !one.failure));

function contentOf({ log }: Partition): SavedLog {
  const batches = [...batchesBetween(log, log.logStartOffset, Infinity)].filter(({ count }) => count > 0);
  return {
    batches: batches.map((batch) => ({ offset: batch.baseOffset, is: nameOfBatch(batch) })),
    certainTo: log.highWatermark < log.logEndOffset ? log.highWatermark : Infinity,
  };
}

/** The names and checksums of all files below the folder. */
export const filesIn = (files: FakeFiles, folder: string): string[] =>
  (files.stat(folder) === undefined ? [] : files.list(folder)).flatMap(({ name, directory }) =>
    directory
      ? filesIn(files, `${folder}/${name}`)
      : `${folder}/${name} with checksum ${crc32c(files.readFile(`${folder}/${name}`))}`,
  );

export class LaboratoryChecker implements Checker {
  /** The complete snapshots by name. */
  readonly snapshots = new Map<string, Saved & { readonly files: readonly string[] }>();
  /** True once retention may have deleted any record. */
  hasJumped = false;
  powerCuts = 0;
  /** Counts the attempts to replace the topics. */
  replacements = 0;
  /** True from the first attempt to replace the topics until one has succeeded. */
  isReplacing = false;
  /** The batches and commits that a broker has begun to handle. */
  private readonly begun = new Set<string>();
  private former = new Set<string>();
  private readonly isSingle: boolean;

  constructor(isSingle: boolean) {
    this.isSingle = isSingle;
  }

  /** A snapshot is not synced, so the manual promises nothing for it after a power cut. */
  onReady({ broker, lastEnd }: SimulatedNode): void {
    void broker?.laboratory.then(({ running }) => running.intercept(this.noteRequests));
    if (lastEnd !== 'power cut' || !this.isSingle) return;
    this.powerCuts++;
    this.snapshots.clear();
  }

  private readonly noteRequests: Layer = (next) => (head, connection, isLate) => {
    if (head.served.name === 'produce')
      for (const { partitionData } of (requestOf(head) as unknown as ProduceRequest).topicData)
        for (const batch of partitionData.flatMap(({ records }) => batchesOf(records as Buffer)))
          this.begun.add(nameOfBatch(batch));
    if (head.served.name === 'offsetCommit')
      for (const { partitions } of (requestOf(head) as unknown as OffsetCommitRequest).topics)
        for (const { committedOffset } of partitions) this.begun.add(nameOfCommit(committedOffset));
    return next(head, connection, isLate);
  };

  /** Call it before a request. The returned function checks the batches or commits in the response. */
  watch(): (seen: readonly string[]) => void {
    const { replacements, isReplacing } = this;
    return (seen) => {
      if (isReplacing || replacements !== this.replacements) return;
      for (const one of seen) demand(!this.former.has(one), () => `${one} is from before the last reset or restore`);
    };
  }

  /** The brokers must hold their clients. */
  save(image: MetadataImage, brokers: readonly Services[]): Saved {
    return {
      topics: topicsIn(image),
      logs: new Map(ledBy(brokers).map((partition) => [partition.name, contentOf(partition)])),
      visible: new Set([...this.begun].filter((one) => !this.former.has(one))),
    };
  }

  /** Called when the topics are replaced, while the brokers still hold their clients. A reset has no snapshot. */
  replaced(saved: Saved | undefined): void {
    this.former = new Set([...this.begun].filter((one) => saved?.visible.has(one) !== true));
  }

  compare(image: MetadataImage, brokers: readonly Services[], { topics, logs }: Pick<Saved, 'topics' | 'logs'>): void {
    demand(topicsIn(image) === topics, () => `the topics are ${topicsIn(image)}, and should be ${topics}`);
    for (const partition of ledBy(brokers)) {
      const { batches = [], certainTo = Infinity } = logs.get(partition.name) ?? {};
      const { logStartOffset, config } = partition.log;
      const found = contentOf(partition).batches.filter(({ offset }) => offset < certainTo);
      const foreign = found.find(({ offset, is }) => !batches.some((one) => one.offset === offset && one.is === is));
      demand(foreign === undefined, () => `${partition.name} has ${foreign?.is} at ${foreign?.offset}, and should not`);
      const owed = (config.cleanupPolicy.includes('compact') ? batches.slice(-1) : batches).filter(
        ({ offset }) => offset < certainTo && !(this.hasJumped && offset < logStartOffset),
      );
      const missing = owed.find(({ offset }) => !found.some((one) => one.offset === offset));
      demand(missing === undefined, () => `${partition.name} lacks ${missing?.is} at ${missing?.offset}`);
    }
  }

  checkFiles(files: FakeFiles, folderOf: (name: string) => string): void {
    for (const [name, { files: before }] of this.snapshots) {
      const now = filesIn(files, folderOf(name));
      const changed = before.find((one) => !now.includes(one)) ?? now.find((one) => !before.includes(one));
      demand(changed === undefined, () => `snapshot ${name} has changed: ${changed}`);
    }
  }
}
