/**
 * Compares the topics and their records with everything that clients were told: at the end, and whenever a single broker has
 * started.
 */
import type { Log } from '../../src/log/log.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import type { PartitionModel, SeenRecord } from './partition-model.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { batchesBetween } from './transaction-log.ts';
import { demand } from './violation.ts';
import { type Checker, Observer } from './checker.ts';

export class ModelChecker extends Observer implements Checker {
  onLoss(): void {
    this.world.model.mayHaveLost();
  }

  onReady({ broker, lastEnd, isFailing }: SimulatedNode): void {
    if (!this.world.isSingle || broker === undefined || isFailing) return;
    this.checkTopics(broker.services.image);
    this.checkLogs(lastEnd);
  }

  async atEnd(): Promise<void> {
    const { world } = this;
    const isCurrent = (): boolean => world.nodes.every(({ broker }) => broker?.services.image.offset === world.image?.offset);
    await world.within(10_000, () => 'the nodes do not agree on their metadata', isCurrent);
    for (const { broker } of world.nodes) if (broker !== undefined) this.checkTopics(broker.services.image);
    this.checkLogs('clean stop');
  }

  private checkLogs(lastEnd: SimulatedNode['lastEnd']): void {
    for (const { partition } of this.world.replicas()) {
      const topic = this.world.model.topics.get(partition.topic);
      const model = topic?.id === partition.topicId ? topic.partitions[partition.index] : undefined;
      if (model === undefined || !partition.isLeader) continue;
      model.restarted(lastEnd, partition.log.logEndOffset);
      checkLog(partition.log, model);
    }
  }

  private checkTopics(image: MetadataImage): void {
    const { topics, deletedIds } = this.world.model;
    for (const { name, id, partitionCount, partitionsAtMost, configs, uncertain } of topics.values()) {
      const found = image.topicsByName.get(name);
      demand(found?.id === id, () => `topic ${name} has the id ${found?.id}, and had ${id}`);
      const { size } = found.partitions;
      demand(
        size >= partitionCount && size <= partitionsAtMost,
        () => `topic ${name} has ${size} partitions, and was acknowledged with ${partitionCount}`,
      );
      for (const [config, value] of configs) {
        const now = image.configsOf(ConfigResourceType.TOPIC, name).get(config) ?? '';
        const isKnown = now === value || uncertain.get(config)?.has(now) === true;
        demand(isKnown, () => `topic ${name} has ${config}=${now}, and ${value} was acknowledged`);
      }
    }
    for (const id of deletedIds) demand(!image.topicsById.has(id), () => `topic ${image.topicsById.get(id)?.name} is back`);
  }
}

function checkLog(log: Log, model: PartitionModel): void {
  const { logStartOffset, writtenOffset, config } = log;
  demand(logStartOffset <= model.deletedTo, () => `${model.name} begins at ${logStartOffset}, deleted up to ${model.deletedTo}`);
  if (config.cleanupPolicy.includes('compact')) return;
  // Transaction markers contain no records for consumers.
  const records = [...batchesBetween(log, 0, writtenOffset)].flatMap((batch): readonly SeenRecord[] =>
    batch.isControl ? [{ offset: batch.baseOffset }] : decodeBatchRecords(batch),
  );
  model.seeAll(records, logStartOffset, writtenOffset);
}
