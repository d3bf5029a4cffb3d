/**
 * The logs of one log directory: the current logs of its partitions, and future logs that will replace logs in other directories.
 *
 * Invariants: a partition has one Log, which is opened only once, even if several callers open it at the same time. The newest
 * batches of current logs are cached in memory; batches of future logs are not, since no client fetches from them. Source:
 * KIP-113.
 */
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Log } from './log.ts';
import type { Opening, OpenLog } from './log-opener.ts';
import { METADATA_DIRECTORY } from './metadata-topic.ts';
import { directoryName } from './partition-directory-name.ts';
import { TailMemory } from './tail-memory.ts';

export class DirectoryLogs {
  /** Future logs, at most one for each partition. */
  private readonly copies = new Map<string, Log>();
  private readonly noTailMemory = new TailMemory(0);
  private readonly current = new Map<string, Log>();
  private readonly opening = new Map<string, Promise<Log>>();
  private readonly openLog: OpenLog;
  private readonly tailMemory: TailMemory;

  constructor(openLog: OpenLog, tailMemory: TailMemory) {
    this.openLog = openLog;
    this.tailMemory = tailMemory;
  }

  /** Returns the open log if there is one. Rejects with StorageFailure. */
  open(o: Opening): Promise<Log> {
    const key = directoryName(o.topic, o.partition);
    const known = this.current.get(key);
    if (known !== undefined) return Promise.resolve(known);
    let opening = this.opening.get(key);
    if (opening === undefined) {
      opening = this.openLog(key, o, this.tailMemory)
        .then((log) => {
          this.current.set(key, log);
          return log;
        })
        .finally(() => this.opening.delete(key));
      this.opening.set(key, opening);
    }
    return opening;
  }

  /** Opens a future log in the directory `name`. Rejects with an Error if the partition already has another future log. */
  async openCopy(o: Opening, name: string): Promise<Log> {
    const log = await this.openLog(name, o, this.noTailMemory);
    const key = directoryName(log.topic, log.partition);
    const other = this.copies.get(key);
    if (other !== undefined) throw new Error(`Duplicate log directories found: ${log.directory}, ${other.directory}; remove one`);
    this.copies.set(key, log);
    return log;
  }

  adopt(copy: Log): void {
    this.release(copy);
    copy.keepTailIn(this.tailMemory);
    this.current.set(directoryName(copy.topic, copy.partition), copy);
  }

  release(log: Log): void {
    const key = directoryName(log.topic, log.partition);
    if (this.current.get(key) === log) this.current.delete(key);
    if (this.copies.get(key) === log) this.copies.delete(key);
  }

  get(topic: string, partition: number): Log | undefined {
    return this.current.get(directoryName(topic, partition));
  }

  future(topic: string, partition: number): Log | undefined {
    return this.copies.get(directoryName(topic, partition));
  }

  futures(): Iterable<Log> {
    return this.copies.values();
  }

  /** Like `get`, but waits for a log that is being opened. Rejects if it cannot be opened. */
  async opened(topic: string, partition: number): Promise<Log | undefined> {
    await this.opening.get(directoryName(topic, partition));
    return this.get(topic, partition);
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.opening.values());
  }

  /** The current logs, including the metadata log. */
  values(): Iterable<Log> {
    return this.current.values();
  }

  /** The current logs of partitions, without the metadata log. */
  *ofPartitions(): Iterable<Log> {
    for (const log of this.current.values()) if (log.topic !== CLUSTER_METADATA_TOPIC) yield log;
  }

  /** Current and future logs of partitions. The checkpoint files list no others. */
  *ofReplicas(): Iterable<Log> {
    yield* this.ofPartitions();
    yield* this.copies.values();
  }

  list(): Log[] {
    return [...this.current.values(), ...this.copies.values()];
  }

  get replicaCount(): number {
    const metadata = this.current.has(METADATA_DIRECTORY) ? 1 : 0;
    return this.current.size + this.opening.size + this.copies.size - metadata;
  }
}
