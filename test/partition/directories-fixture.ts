/** The partitions of broker 1 in three log directories in memory, without the rest of a broker. */
import { DEFAULT_LOG_CONFIG } from '../../src/log/log-config.ts';
import { LogDirectory } from '../../src/log/directories/log-directory.ts';
import type { Log } from '../../src/log/log.ts';
import { MetadataChanges } from '../../src/machine/metadata/metadata-change.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { Partitions, type PartitionsOptions } from '../../src/partition/partitions.ts';
import { DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '../../src/wire/directory-id.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type MetadataRecordDraft, readMetadataRecord, writeMetadataRecord } from '../../src/wire/metadata-record.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { idOf, NODE_ID, partitionRecord, SmallBroker } from '../support/small-broker.ts';
import { batchAt, DISK_FAILURE } from './replica-fixture.ts';

const NAMES = ['a', 'b', 'c'];

/** A topic with one partition for each directory name. The name '' assigns no directory. */
export function topicRecords(name: string, directories: readonly string[], replicas = [NODE_ID]): MetadataRecordDraft[] {
  const partitions = directories.map((directory, index) => {
    const { kind, value } = partitionRecord(name, index, replicas, replicas[0]);
    const directoryId = directory === '' ? DIRECTORY_UNASSIGNED : idOf(directory);
    return { kind, value: { ...value, directories: replicas.map(() => directoryId) } } as MetadataRecordDraft;
  });
  return [{ kind: 'TopicRecord', value: { name, topicId: idOf(name) } }, ...partitions];
}

export const removalOf = (topic: string): MetadataRecordDraft => ({ kind: 'RemoveTopicRecord', value: { topicId: idOf(topic) } });

export function changeOf(
  fields: { leader?: number; isr?: number[]; replicas?: number[]; directories?: string[] },
  partitionId = 0,
): MetadataRecordDraft {
  return { kind: 'PartitionChangeRecord', value: { topicId: idOf('orders'), partitionId, ...fields } };
}

/** Appends a batch of one record for each leader epoch. */
export function appendEpochs(log: Log, epochs: readonly number[]): void {
  for (const leaderEpoch of epochs) log.append(batchAt(log.logEndOffset, leaderEpoch), { leaderEpoch, origin: 'replication' });
}

export class DirectoriesFixture {
  readonly broker = new SmallBroker();
  readonly directories: LogDirectory[] = [];
  readonly files = new FakeFiles();
  readonly partitions: Partitions;
  /** The names of the directories that the controller was asked to record. */
  readonly assigned: string[] = [];
  respondToAssignment = async (): Promise<ErrorCode | undefined> => ErrorCode.NONE;
  bytesPerSecond = Number.MAX_SAFE_INTEGER;
  config = DEFAULT_LOG_CONFIG;

  private constructor(options: Partial<PartitionsOptions>) {
    this.partitions = new Partitions({
      nodeId: NODE_ID,
      clock: this.broker.clock,
      directories: this.directories,
      logConfigOf: () => this.config,
      getMaxMoveBytesPerSecond: () => this.bytesPerSecond,
      assignReplicaToDirectory: ({ directoryId }) => {
        this.assigned.push(directoryId === DIRECTORY_LOST ? 'lost' : directoryId.charAt(0));
        return this.respondToAssignment();
      },
      ...options,
    });
  }

  static async open(options: Partial<PartitionsOptions> = {}): Promise<DirectoriesFixture> {
    const fixture = new DirectoriesFixture(options);
    const { clock, random } = fixture.broker;
    for (const name of NAMES) {
      const identity = { clusterId: idOf('cluster'), nodeId: NODE_ID, directoryId: idOf(name) };
      fixture.directories.push(await LogDirectory.open({ files: fixture.files, clock, random, path: `/${name}`, identity }));
    }
    return fixture;
  }

  directory(name: string): LogDirectory {
    return this.directories[NAMES.indexOf(name)] as LogDirectory;
  }

  partition(index = 0, topic = 'orders'): Partition {
    const partition = this.partitions.find(topic, index);
    if (partition === undefined) throw new Error(`there is no partition ${topic}-${index}`);
    return partition;
  }

  /** Runs all turns of the event loop that the work needs. */
  async complete<T>(work: Promise<T>): Promise<T> {
    const [result] = await Promise.all([work, this.broker.turn()]);
    return result;
  }

  /** Changes only the image. */
  record(records: readonly MetadataRecordDraft[]): MetadataChanges['list'] {
    const changes = new MetadataChanges();
    for (const record of records) {
      const version = record.kind.startsWith('Partition') ? 1 : 0;
      this.broker.image.apply(readMetadataRecord(writeMetadataRecord(record, version)), changes);
    }
    return changes.list;
  }

  apply(...records: MetadataRecordDraft[]): Promise<void> {
    return this.complete(this.partitions.apply(this.record(records)));
  }

  move(name: string, index = 0): Promise<ErrorCode> {
    return this.complete(this.partitions.alterLogDir('orders', index, `/${name}`));
  }

  fail(name: string): void {
    this.directory(name).failure = DISK_FAILURE;
    this.partitions.handleDirectoryFailure(this.directory(name));
  }

  /** The folders of the topic `orders`, such as `a/0 b/0-future`. */
  get folders(): string {
    const paths = NAMES.flatMap((directory) => this.files.list(`/${directory}`).map(({ name }) => `${directory}/${name}`));
    const folders = paths.filter((path) => path.includes('/orders-')).map((path) => path.replace(/orders-|\.\w+/g, ''));
    return folders.sort().join(' ');
  }
}
