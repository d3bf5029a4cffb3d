/**
 * Checks the promises of the laboratory:
 * - The files of a snapshot never change.
 * - A restore gives exactly the topics and records that the brokers had during the snapshot, and a reset gives no records.
 * - No record and no commit from before a reset or restore appears after it, unless the snapshot has it.
 */
import { crc32c } from '../../src/wire/crc32c.ts';
import type { DispatchMiddleware } from '../../src/api/dispatching.ts';
import type { BrokerServices } from '../../src/api/context.ts';
import type { TopicToCreate } from '../../src/broker/settings/environment.ts';
import { decodeRequestBody } from '../../src/lab/decoding.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import type { Partition } from '../../src/partition/partition.ts';
import type { OffsetCommitRequest } from '../../src/wire/generated/offset-commit.ts';
import type { ProduceRequest } from '../../src/wire/generated/produce.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import type { Checker, Observed } from './checker.ts';
import { FakeFiles, SHARED } from './fake-files.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { batchesBetween } from './transaction-log.ts';
import { demand } from './violation.ts';

interface SavedLog {
  /** Each batch has one record, always with the same key. Markers are left out, since they come while clients are held. */
  readonly batches: readonly { readonly offset: number; readonly is: string; readonly isTransactional: boolean }[];
  /** The records from this offset on were not committed, so the snapshot may lack them. */
  readonly certainTo: number;
}

export interface Saved {
  readonly topics: string;
  /** By the name of the partition. */
  readonly logs: ReadonlyMap<string, SavedLog>;
  /** The batches and commits that may appear after a restore. */
  readonly visible: ReadonlySet<string>;
  readonly powerCuts: number;
}

export const nameOfBatch = ({ crc }: { readonly crc: number }): string => `the batch with checksum ${crc}`;
export const nameOfCommit = (offset: bigint): string => `the commit of offset ${offset}`;

const topicsIn = (image: MetadataImage | undefined): string =>
  [...(image?.topicsByName.values() ?? [])]
    .flatMap(({ name, partitions }) => (name.startsWith('__') ? [] : `${name} with ${partitions.size} partitions`))
    .sort()
    .join(', ');

const ledBy = (brokers: readonly BrokerServices[]): Partition[] =>
  brokers.flatMap(({ partitions }) =>
    [...partitions.listCreated()].filter((one) => one.isLeader && !one.isInternal && !one.unavailabilityError),
  );

function contentOf({ log }: Partition): SavedLog {
  const batches = [...batchesBetween(log, log.logStartOffset, Infinity)].filter((one) => one.count > 0 && !one.isControl);
  return {
    batches: batches.map((batch) => ({
      offset: batch.baseOffset,
      is: nameOfBatch(batch),
      isTransactional: batch.isTransactional,
    })),
    certainTo: log.highWatermark < log.logEndOffset ? log.highWatermark : Infinity,
  };
}

/** The names and checksums of all files below the folder. */
const filesIn = (files: FakeFiles, folder: string): string[] =>
  (files.stat(folder) === undefined ? [] : files.list(folder)).flatMap(({ name, directory }) =>
    directory
      ? filesIn(files, `${folder}/${name}`)
      : `${folder}/${name} with checksum ${crc32c(files.readFile(`${folder}/${name}`))}`,
  );

export class LaboratoryChecker implements Checker {
  readonly snapshots = new Map<string, Saved & { readonly files: readonly string[] }>();
  /** The disk on which a cluster keeps its snapshots. */
  readonly shared = new FakeFiles();
  readonly dataDir: string;
  /** True once retention may have deleted any record. */
  hasJumped = false;
  /** True from the first attempt to replace the topics until one has succeeded. */
  isReplacing = false;
  private replacements = 0;
  private powerCuts = 0;
  /** The batches and commits that a broker has begun to handle. */
  private readonly begun = new Set<string>();
  private former = new Set<string>();
  private readonly world: Observed;
  private readonly topicsOfStart: string;

  constructor(world: Observed, topics: readonly TopicToCreate[]) {
    this.topicsOfStart = topics.map(({ name, partitions }) => `${name} with ${partitions} partitions`).join(', ');
    this.world = world;
    this.dataDir = world.isSingle ? '/data' : `${SHARED}/cluster`;
    this.shared.makeDirectory(SHARED);
  }

  get files(): FakeFiles {
    return (this.world.isSingle && this.world.nodes[0]?.files) || this.shared;
  }

  onReady({ broker, lastEnd }: SimulatedNode): void {
    void broker?.laboratory.then(({ running }) => running.intercept(this.noteRequests));
    // The manual promises only that a snapshot survives a kill.
    if (lastEnd !== 'power cut' || !this.world.isSingle) return;
    this.powerCuts++;
    this.snapshots.clear();
  }

  private readonly noteRequests: DispatchMiddleware = (next) => (head, connection, isLate) => {
    if (head.servedApi.name === 'produce')
      for (const { partitionData } of (decodeRequestBody(head) as unknown as ProduceRequest).topicData)
        for (const batch of partitionData.flatMap(({ records }) => parseBatches(records as Buffer)))
          this.begun.add(nameOfBatch(batch));
    if (head.servedApi.name === 'offsetCommit')
      for (const { partitions } of (decodeRequestBody(head) as unknown as OffsetCommitRequest).topics)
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

  save(): Saved {
    const logs = this.reading(() => new Map(ledBy(this.services).map((partition) => [partition.name, contentOf(partition)])));
    const visible = new Set([...this.begun].filter((one) => !this.former.has(one)));
    return { topics: topicsIn(this.world.image), logs, visible, powerCuts: this.powerCuts };
  }

  /** An interrupted snapshot is either complete, or the previous one remains. */
  async keep(name: string, saved: Saved, isDone: boolean): Promise<void> {
    const files = await this.filesOf(name);
    const isNew = isDone || files.join() !== (this.snapshots.get(name)?.files ?? []).join();
    if (isNew && saved.powerCuts === this.powerCuts) this.snapshots.set(name, { ...saved, files });
  }

  async checkFiles(): Promise<void> {
    for (const [name, { files }] of this.snapshots) {
      const now = await this.filesOf(name);
      const changed = files.find((one) => !now.includes(one)) ?? now.find((one) => !files.includes(one));
      demand(changed === undefined || !this.snapshots.has(name), () => `snapshot ${name} has changed: ${changed}`);
    }
  }

  beginReplacing(): void {
    this.replacements++;
    this.isReplacing = true;
  }

  /** Describes what is wrong with the new topics. A reset has no snapshot. */
  replaced(saved: Saved | undefined): string | undefined {
    this.former = new Set([...this.begun].filter((one) => saved?.visible.has(one) !== true));
    return this.difference(saved, this.world.image, this.services);
  }

  difference(saved: Saved | undefined, image: MetadataImage | undefined, brokers: readonly BrokerServices[]): string | undefined {
    const topics = saved?.topics ?? this.topicsOfStart;
    if (topicsIn(image) !== topics) return `the topics are ${topicsIn(image)}, and should be ${topics}`;
    // A deferred topic is empty, and stays deferred unless it should have records.
    for (const { partitions } of brokers)
      for (const { topic } of partitions.listDeferredTopics())
        for (const index of topic.partitions.keys())
          if (saved?.logs.get(`${topic.name}-${index}`)?.batches.length) partitions.find(topic.name, index);
    for (const partition of ledBy(brokers)) {
      const { batches = [], certainTo = Infinity } = saved?.logs.get(partition.name) ?? {};
      const { logStartOffset, config } = partition.log;
      const isCompacted = config.cleanupPolicy.includes('compact');
      // The cleaner may have removed an overwritten record after the early copy of its log.
      const found = this.reading(() => contentOf(partition)).batches.filter(
        ({ offset, is }) => !(isCompacted && saved?.visible.has(is) === true && offset < (batches.at(-1)?.offset ?? 0)),
      );
      // A snapshot cannot wait for a verification by another broker, which is held, too. Such a batch may still arrive in time.
      const mayBeLate = ({ offset, is, isTransactional }: SavedLog['batches'][number]): boolean =>
        isTransactional && !this.world.isSingle && saved?.visible.has(is) === true && offset > (batches.at(-1)?.offset ?? -1);
      const foreign = found
        .filter((batch) => !mayBeLate(batch))
        .find(({ offset, is }) => offset < certainTo && !batches.some((one) => one.offset === offset && one.is === is));
      if (foreign !== undefined) return `${partition.name} has ${foreign.is} at ${foreign.offset}`;
      const missing = (isCompacted ? batches.slice(-1) : batches)
        .filter(({ offset }) => offset < certainTo && !(this.hasJumped && offset < logStartOffset))
        .find(({ offset }) => !found.some((one) => one.offset === offset));
      if (missing !== undefined) return `${partition.name} lacks ${missing.is} at ${missing.offset}`;
    }
    return undefined;
  }

  private get services(): BrokerServices[] {
    return this.world.brokers.flatMap(({ broker }) => broker?.services ?? []);
  }

  private async filesOf(name: string): Promise<string[]> {
    await this.world.until(() => !this.world.isSingle || this.services.length > 0);
    return this.reading(() => filesIn(this.files, `${this.dataDir}.snapshots/${name}`));
  }

  private reading<T>(read: () => T): T {
    this.world.isChecking = true;
    const result = read();
    this.world.isChecking = false;
    return result;
  }
}
