/**
 * A controller and its metadata image without a log: decisions are applied at once. By default, the only broker has id 1, and is
 * registered and unfenced.
 */
import {
  type ControllerOperation,
  type ControllerOperations,
  runControllerOperation,
} from '../../../src/machine/metadata/controller.ts';
import { EffectiveBrokerConfigs } from '../../../src/config/effective-values.ts';
import type { ControllerContext } from '../../../src/machine/metadata/decision.ts';
import { BrokerSessions } from '../../../src/machine/metadata/broker-sessions.ts';
import { SUPPORTED_FEATURES } from '../../../src/machine/metadata/features.ts';
import { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { type MetadataChange, MetadataChanges } from '../../../src/machine/metadata/metadata-change.ts';
import { buildPartitionRecord } from '../../../src/machine/metadata/record-versions.ts';
import type { PartitionImage } from '../../../src/machine/metadata/topic-image.ts';
import { type MetadataRecordDraft, readMetadataRecord, writeMetadataRecord } from '../../../src/wire/metadata-record.ts';
import { decodeUuid } from '../../../src/wire/uuid.ts';
import { violations } from './invariants.ts';

const NONE: ReadonlyMap<string, string> = new Map();

export class BrokerProperties extends EffectiveBrokerConfigs {
  constructor(set: Readonly<Record<string, string>> = {}) {
    const properties = new Map(Object.entries(set));
    super(() => ({ perBroker: NONE, clusterDefault: NONE, properties }));
  }
}

export class Cluster {
  readonly image = new MetadataImage();
  readonly properties: BrokerProperties;
  nextOffset = 0;
  elapsedMs = 0;
  readonly sessions = new BrokerSessions(9000);
  kraftVersion = 1;
  otherVoterIds: readonly number[] = [];
  /** Whether the quota allows the next operation to create or delete this many partitions. */
  mayChangePartitions: (partitions: number) => boolean = () => true;
  /** The source of random numbers. */
  below: (bound: number) => number = () => 0;
  /** Replaces parts of the input of the next operations. */
  surroundings: Partial<ControllerContext> = {};
  #uuids = 0;
  /** Changes and records of the last operation. */
  changes: readonly MetadataChange[] = [];
  records: readonly MetadataRecordDraft[] = [];

  constructor(
    o: {
      readonly properties?: Readonly<Record<string, string>>;
      readonly elr?: boolean;
      readonly brokers?: readonly number[];
    } = {},
  ) {
    this.properties = new BrokerProperties(o.properties);
    const levels: [string, number][] = [['metadata.version', 33]];
    if (o.elr !== false) levels.push(['eligible.leader.replicas.version', 1]);
    this.apply(levels.map(([name, featureLevel]) => ({ kind: 'FeatureLevelRecord', value: { name, featureLevel } })));
    for (const brokerId of o.brokers ?? [1]) {
      this.register(brokerId, -1);
      this.perform('unfenceBroker', { brokerId });
    }
  }

  register(
    brokerId: number,
    previousBrokerEpoch: number,
    logDirs = [decodeUuid(Buffer.alloc(16, 200 + brokerId))],
    rack: string | null = null,
  ): number {
    return this.perform('registerBroker', {
      brokerId,
      incarnationId: this.uuid(),
      endpoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
      features: SUPPORTED_FEATURES,
      rack,
      logDirs,
      previousBrokerEpoch,
    }).brokerEpoch;
  }

  perform<K extends ControllerOperation>(
    operation: K,
    request: ControllerOperations[K]['request'],
  ): ControllerOperations[K]['reply'] {
    const { records, reply } = runControllerOperation(operation, request, this.around());
    this.apply(records);
    const broken = violations(this.image, this.changes);
    if (broken.length > 0) throw new Error(`after ${operation}: ${broken.join('; ')}`);
    return reply;
  }

  around(): ControllerContext {
    return {
      image: this.image,
      brokerConfigs: this.properties,
      nodeId: 1,
      otherVoterIds: this.otherVoterIds,
      kraftVersion: this.kraftVersion,
      nowMs: 0,
      monotonicMs: this.elapsedMs,
      sessions: this.sessions,
      nextOffset: this.nextOffset,
      generateUuid: () => this.uuid(),
      randomIntBelow: (bound) => this.below(bound),
      tryConsumeMutationQuota: (partitions) => this.mayChangePartitions(partitions),
      ...this.surroundings,
    };
  }

  /** Applies records after encoding and decoding them, as from a log. */
  apply(records: readonly MetadataRecordDraft[]): void {
    const changes = new MetadataChanges();
    for (const draft of records) this.image.apply(readMetadataRecord(writeMetadataRecord(draft, 0)), changes);
    this.nextOffset += records.length;
    this.records = records;
    this.changes = changes.list;
  }

  finalize(name: string, featureLevel: number): this {
    this.apply([{ kind: 'FeatureLevelRecord', value: { name, featureLevel } }]);
    return this;
  }

  /** Puts partition 0 of a topic into a state that would take many operations to reach. */
  setPartition(topicName: string, state: Partial<PartitionImage>): void {
    const topic = this.image.topicsByName.get(topicName);
    const partition = topic?.partitions.get(0);
    if (topic === undefined || partition === undefined) throw new Error(`there is no topic ${topicName}`);
    this.apply([buildPartitionRecord(topic.id, { ...partition, ...state }, 2)]);
  }

  uuid(): string {
    const bytes = Buffer.alloc(16, 7);
    bytes.writeUInt32BE(++this.#uuids, 12);
    return decodeUuid(bytes);
  }

  /** Creates a topic. Returns the error code and message. */
  create(
    name: string,
    o: {
      partitions?: number;
      replicationFactor?: number;
      assignments?: Record<number, number[]>;
      configs?: Record<string, string | null>;
    } = {},
  ): readonly [number, string | null] {
    const assignments = Object.entries(o.assignments ?? {}).map(([index, brokerIds]) => ({
      partitionIndex: Number(index),
      brokerIds,
    }));
    const manual = assignments.length > 0;
    const [reply] = this.perform('createTopics', {
      timeoutMs: 0,
      validateOnly: false,
      topics: [
        {
          name,
          numPartitions: o.partitions ?? (manual ? -1 : 1),
          replicationFactor: o.replicationFactor ?? -1,
          assignments,
          configs: Object.entries(o.configs ?? {}).map(([config, value]) => ({ name: config, value })),
        },
      ],
    });
    return [reply?.errorCode ?? -1, reply?.errorMessage ?? null];
  }

  /** Alters the configs of one resource. Returns the error code and message. */
  alter(
    resourceType: number,
    resourceName: string,
    configs: readonly (readonly [name: string, operation: number, value: string | null])[],
    validateOnly = false,
  ): readonly [number, string | null] {
    const resources = [
      {
        resourceType,
        resourceName,
        configs: configs.map(([name, configOperation, value]) => ({ name, configOperation, value })),
      },
    ];
    const [reply] = this.perform('incrementalAlterConfigs', { validateOnly, resources });
    return [reply?.errorCode ?? -1, reply?.errorMessage ?? null];
  }
}
