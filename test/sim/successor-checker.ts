/**
 * Checks that nothing of a deleted topic appears in its successor of the same name, that compaction brings no deleted key back,
 * and that brokers release deleted topics.
 */
import type { Log } from '../../src/log/log.ts';
import type { FetchSessions } from '../../src/partition/fetch-sessions.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { type Checker, Observer, type Step } from './checker.ts';
import type { TopicModel } from './cluster-model.ts';
import { batchesBetween } from './transaction-log.ts';
import { demand } from './violation.ts';

export interface Write {
  readonly index: number;
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: string | null;
  readonly timestamp: number;
  /** Set when the record is acknowledged. */
  offset?: number;
}

/** One topic, from its creation to its deletion. */
export interface Life {
  readonly topic: TopicModel;
  /** Includes the unanswered writes to its predecessors, which may arrive late. */
  readonly writes: Write[];
}

export class SuccessorChecker extends Observer implements Checker {
  /** The newest topic of each name. */
  readonly lives = new Map<string, Life>();
  /** The fetch sessions of clients that have gone. */
  readonly abandoned: { readonly sessions: FetchSessions; readonly id: number }[] = [];
  private readonly metadataEnds = new WeakMap<Log, number>();

  /** The cleaner resets an offset beyond the end of a log, so an inherited one is visible only for a moment. */
  afterStep({ nodes }: Step): void {
    for (const { id, broker } of nodes) {
      if (broker === undefined) continue;
      const { controller, logDirectories } = broker.services;
      const { log: metadata } = controller;
      if (metadata.logStartOffset > (this.metadataEnds.get(metadata) ?? Infinity)) this.world.count('caught up by a snapshot');
      this.metadataEnds.set(metadata, metadata.logEndOffset);
      for (const { topic, writes } of this.lives.values()) {
        const directory = logDirectories.find((one) => one.get(topic.name, 0) !== undefined);
        const log = directory?.get(topic.name, 0);
        const cleaned = log?.topicId === topic.id ? (directory?.getCleanedOffset(log) ?? 0) : 0;
        if (cleaned > 0) this.world.count('compacted');
        demand(
          cleaned <= writes.length,
          () => `${topic.name}-0 on node ${id} is compacted to ${cleaned}, of ${writes.length} records`,
        );
      }
    }
  }

  thoroughly(): void {
    for (const life of this.lives.values()) this.check(life);
  }

  check(life: Life): void {
    const { name, id, partitions } = life.topic;
    for (const node of this.world.brokers) {
      const found = node.state === 'up' && !node.isFailing ? node.broker?.services.partitions : undefined;
      for (const [index, { deletedTo }] of partitions.entries()) {
        const partition = found?.findById(id, index);
        if (partition?.unavailabilityError !== 0 || partition.truncating !== undefined || partition.log.gapOffset !== undefined)
          continue;
        const place = `${name}-${index} on node ${node.id}`;
        const { log } = partition;
        demand(found?.find(name, index) === partition, () => `${place} is not found by its name`);
        demand(log.logStartOffset <= deletedTo, () => `${place} begins at ${log.logStartOffset}, deleted up to ${deletedTo}`);
        if (log.writtenOffset > 0)
          this.checkRecords(
            place,
            log,
            life.writes.filter((one) => one.index === index),
            partition.isLeader,
          );
      }
    }
  }

  private checkRecords(place: string, log: Log, writes: readonly Write[], isLeader: boolean): void {
    const latest = new Map<string, number>();
    for (const record of [...batchesBetween(log, 0, log.writtenOffset)].flatMap((batch) => decodeBatchRecords(batch))) {
      const key = String(record.key);
      const value = record.value?.toString() ?? null;
      const isSent = writes.some((one) => one.key === key && one.value === value && one.timestamp === record.timestamp);
      demand(isSent, () => `${place} has ${key}=${value} at ${record.offset}, which no client sent to this topic`);
      latest.set(key, record.offset);
    }
    if (!log.config.cleanupPolicy.includes('compact')) return;
    for (const { key, value, offset = Infinity } of writes) {
      if (offset >= log.highWatermark) continue;
      const isDeleted = writes.some((one) => one.key === key && one.value === null && (one.offset ?? Infinity) >= offset);
      // A follower that is behind copies the compacted log, and gets the newer record of a key only later.
      const awaitsSuccessor = !isLeader && writes.some((one) => one.key === key && (one.offset ?? -1) >= log.writtenOffset);
      if (awaitsSuccessor) continue;

      const found = latest.get(key);
      if (value === null && found === undefined) this.world.count('tombstone removed');
      demand(
        found === undefined ? isDeleted : found >= offset,
        () => `${place} had ${key}=${value} at ${offset}, and now at ${found}`,
      );
    }
  }

  /** Describes something that a broker still holds of a deleted topic. */
  held(): string | undefined {
    const { brokers, model } = this.world;
    for (const { id: nodeId, broker, files, logDirectories: paths } of brokers) {
      const { logDirectories = [], fetchSessions } = broker?.services ?? {};
      const log = logDirectories
        .flatMap((one) => [...one.listLogs(), ...one.listFutureLogs()])
        .find(({ topicId }) => model.deletedIds.has(topicId ?? ''));
      const folder =
        log?.directory ?? paths.flatMap((path) => files.list(path)).find(({ name }) => name.endsWith('-delete'))?.name;
      if (folder !== undefined) return `node ${nodeId} still has ${folder} of a deleted topic`;
      for (const { sessions, id } of this.abandoned)
        if (sessions === fetchSessions && sessions.partitionsOf(id).some(({ topicId }) => model.deletedIds.has(topicId)))
          return `fetch session ${id} on node ${nodeId} still holds a deleted topic`;
    }
    return undefined;
  }
}
