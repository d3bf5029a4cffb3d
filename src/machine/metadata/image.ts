/**
 * The cluster's metadata: the state that results from a replay of `__cluster_metadata-0`. Only
 * `apply` changes it, one record at a time, and the same records give the same image on every node.
 * All other code only reads the image. SPEC.md lists the invariants.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { AccessControlEntryRecord } from '../../wire/generated/records/access-control-entry-record.ts';
import type { ClientQuotaRecord } from '../../wire/generated/records/client-quota-record.ts';
import type { DelegationTokenRecord } from '../../wire/generated/records/delegation-token-record.ts';
import type { UserScramCredentialRecord } from '../../wire/generated/records/user-scram-credential-record.ts';
import type { MetadataRecord } from '../../wire/metadata-record.ts';
import {
  type BrokerImage,
  type ControllerImage,
  toBrokerImage,
  toControllerImage,
} from './broker-image.ts';
import type { ConfigResource, MetadataChanges } from './metadata-change.ts';
import {
  type MutableTopicImage,
  type PartitionImage,
  type TopicImage,
  applyPartitionChange,
  toPartitionImage,
} from './topic-image.ts';
import { formatPartitionName, unifyCollisionChars } from '../../wire/topic-name.ts';

/**
 * One quota entity with its limits, such as user alice's producer_byte_rate. A null name means the
 * default for that entity type.
 */
export interface ClientQuotaImage {
  readonly entity: readonly { readonly entityType: string; readonly entityName: string | null }[];
  readonly values: ReadonlyMap<string, number>;
}

/** Key of an entity in `clientQuotas`, independent of the order of its parts. */
export function buildQuotaKey(entity: ClientQuotaImage['entity']): string {
  const parts = entity.map(({ entityType, entityName }) => [entityType, entityName] as const);
  return JSON.stringify(parts.sort(([a], [b]) => (a < b ? -1 : 1)));
}

const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

type RecordValue<K extends MetadataRecord['kind']> = Extract<MetadataRecord, { kind: K }>['value'];

export class MetadataImage {
  readonly #topicsByName = new Map<string, MutableTopicImage>();
  readonly #topicsById = new Map<string, MutableTopicImage>();
  /** Topics whose name contains '.' or '_', by their name with '.' replaced by '_'. */
  readonly #topicsByNormalizedName = new Map<string, Set<string>>();
  readonly #brokers = new Map<number, BrokerImage>();
  readonly #controllers = new Map<number, ControllerImage>();
  readonly #configs = new Map<string, Map<string, string>>();
  readonly #features = new Map<string, number>();
  readonly #acls = new Map<string, AccessControlEntryRecord>();
  readonly #quotas = new Map<
    string,
    { entity: ClientQuotaImage['entity']; values: Map<string, number> }
  >();
  readonly #scramCredentials = new Map<string, UserScramCredentialRecord>();
  readonly #tokens = new Map<string, DelegationTokenRecord>();
  #configChangeCount = 0;
  #nextProducerId = 0;
  #partitionCount = 0;

  readonly topicsByName: ReadonlyMap<string, TopicImage> = this.#topicsByName;
  readonly topicsById: ReadonlyMap<string, TopicImage> = this.#topicsById;
  readonly brokers: ReadonlyMap<number, BrokerImage> = this.#brokers;
  readonly controllers: ReadonlyMap<number, ControllerImage> = this.#controllers;
  /**
   * Finalized levels by feature name, without features at level 0. Never contains `kraft.version`,
   * which is not in a metadata record.
   */
  readonly features: ReadonlyMap<string, number> = this.#features;
  readonly acls: ReadonlyMap<string, AccessControlEntryRecord> = this.#acls;
  /** Client quotas by `buildQuotaKey`. */
  readonly clientQuotas: ReadonlyMap<string, ClientQuotaImage> = this.#quotas;
  /** SCRAM credentials by `<mechanism> <user>`. */
  readonly scramCredentials: ReadonlyMap<string, UserScramCredentialRecord> =
    this.#scramCredentials;
  readonly delegationTokens: ReadonlyMap<string, DelegationTokenRecord> = this.#tokens;
  /** Offset of the last applied record; -1 before the first. The caller of `apply` sets it. */
  offset = -1;
  /** Leader epoch of the last applied record. The caller of `apply` sets it. */
  epoch = 0;

  get nextProducerId(): number {
    return this.#nextProducerId;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  scramCredential(user: string, mechanism: number): UserScramCredentialRecord | undefined {
    return this.#scramCredentials.get(`${mechanism} ${user}`);
  }

  partition(topicName: string, index: number): PartitionImage | undefined {
    return this.#topicsByName.get(topicName)?.partitions.get(index);
  }

  /** Configs set on this resource itself, without defaults. */
  configsOf(type: number, name: string): ReadonlyMap<string, string> {
    return this.#configs.get(`${type}:${name}`) ?? NO_CONFIGS;
  }

  get configChangeCount(): number {
    return this.#configChangeCount;
  }

  *listConfiguredResources(): Iterable<{
    readonly resource: ConfigResource;
    readonly configs: ReadonlyMap<string, string>;
  }> {
    for (const [key, configs] of this.#configs) {
      const colonIndex = key.indexOf(':');
      yield {
        resource: { type: Number(key.slice(0, colonIndex)), name: key.slice(colonIndex + 1) },
        configs,
      };
    }
  }

  /** The finalized level; 0 when the feature is not finalized. */
  featureLevel(name: string): number {
    return this.#features.get(name) ?? 0;
  }

  /** Existing topics whose name equals `name` when '.' and '_' count as the same character. */
  collidingTopics(name: string): ReadonlySet<string> | undefined {
    return this.#topicsByNormalizedName.get(unifyCollisionChars(name));
  }

  /** An equal image that changes independently of this one. */
  copy(): MetadataImage {
    const copy = new MetadataImage();
    for (const { name, id, partitions } of this.#topicsById.values()) {
      const topic: MutableTopicImage = { name, id, partitions: new Map(partitions) };
      copy.#topicsByName.set(name, topic);
      copy.#topicsById.set(id, topic);
    }
    for (const [key, names] of this.#topicsByNormalizedName) {
      copy.#topicsByNormalizedName.set(key, new Set(names));
    }

    for (const [key, configs] of this.#configs) copy.#configs.set(key, new Map(configs));
    for (const [key, { entity, values }] of this.#quotas) {
      copy.#quotas.set(key, { entity, values: new Map(values) });
    }

    copyEntries(this.#brokers, copy.#brokers);
    copyEntries(this.#controllers, copy.#controllers);
    copyEntries(this.#features, copy.#features);
    copyEntries(this.#acls, copy.#acls);
    copyEntries(this.#scramCredentials, copy.#scramCredentials);
    copyEntries(this.#tokens, copy.#tokens);

    copy.#nextProducerId = this.#nextProducerId;
    copy.#partitionCount = this.#partitionCount;
    copy.offset = this.offset;
    copy.epoch = this.epoch;
    return copy;
  }

  /**
   * Applies one record, and adds to `changes` what the record has changed. Throws if the record
   * contradicts the image, which means that the log is corrupt.
   */
  apply(record: MetadataRecord, changes: MetadataChanges): void {
    switch (record.kind) {
      case 'TopicRecord':
        return this.#createTopic(record.value.name, record.value.topicId, changes);
      case 'PartitionRecord':
        return this.#putPartition(record.value, changes);
      case 'PartitionChangeRecord':
        return this.#changePartition(record.value, changes);
      case 'RemoveTopicRecord':
        return this.#removeTopic(record.value.topicId, changes);
      case 'ClearElrRecord':
        return this.#clearElr(record.value.topicName, changes);
      case 'ConfigRecord':
        return this.#putConfig(record.value, changes);
      case 'RegisterBrokerRecord':
        return this.#putBroker(toBrokerImage(record.value), changes);
      case 'UnregisterBrokerRecord':
        this.#brokers.delete(record.value.brokerId);
        return changes.add({ kind: 'brokerChanged', brokerId: record.value.brokerId });
      case 'BrokerRegistrationChangeRecord':
        return this.#changeBroker(record.value, changes);
      case 'FenceBrokerRecord':
        return this.#putBroker(
          { ...this.#requireBroker(record.value.id, record.value.epoch), fenced: true },
          changes,
        );
      case 'UnfenceBrokerRecord':
        return this.#putBroker(
          { ...this.#requireBroker(record.value.id, record.value.epoch), fenced: false },
          changes,
        );
      case 'RegisterControllerRecord':
        this.#controllers.set(record.value.controllerId, toControllerImage(record.value));
        return changes.add({ kind: 'controllerChanged', controllerId: record.value.controllerId });
      case 'UnregisterControllerRecord':
        this.#controllers.delete(record.value.controllerId);
        return changes.add({ kind: 'controllerChanged', controllerId: record.value.controllerId });
      case 'FeatureLevelRecord':
        if (record.value.name === 'kraft.version') return;
        if (record.value.featureLevel === 0) this.#features.delete(record.value.name);
        else this.#features.set(record.value.name, record.value.featureLevel);
        return changes.add({ kind: 'featureChanged', name: record.value.name });
      case 'ProducerIdsRecord':
        this.#nextProducerId = Number(record.value.nextProducerId);
        return;
      case 'AccessControlEntryRecord':
        this.#acls.set(record.value.id, record.value);
        return changes.add({ kind: 'aclChanged', id: record.value.id });
      case 'RemoveAccessControlEntryRecord':
        if (!this.#acls.delete(record.value.id)) {
          throw createInconsistentLogError(`removes the unknown ACL ${record.value.id}`);
        }
        return changes.add({ kind: 'aclChanged', id: record.value.id });
      case 'ClientQuotaRecord':
        return this.#putQuota(record.value, changes);
      case 'UserScramCredentialRecord':
        this.#scramCredentials.set(`${record.value.mechanism} ${record.value.name}`, record.value);
        return changes.add({ kind: 'scramCredentialsChanged', user: record.value.name });
      case 'RemoveUserScramCredentialRecord':
        this.#scramCredentials.delete(`${record.value.mechanism} ${record.value.name}`);
        return changes.add({ kind: 'scramCredentialsChanged', user: record.value.name });
      case 'DelegationTokenRecord':
        this.#tokens.set(record.value.tokenId, record.value);
        return changes.add({ kind: 'delegationTokensChanged' });
      case 'RemoveDelegationTokenRecord':
        this.#tokens.delete(record.value.tokenId);
        return changes.add({ kind: 'delegationTokensChanged' });
      case 'NoOpRecord':
      case 'ZkMigrationStateRecord':
        return;
      case 'BeginTransactionRecord':
      case 'EndTransactionRecord':
      case 'AbortTransactionRecord':
        throw new Error(
          `${record.kind} reached the image: transactions are resolved by the replay`,
        );
    }
  }

  #createTopic(name: string, id: string, changes: MetadataChanges): void {
    if (this.#topicsByName.has(name) || this.#topicsById.has(id)) {
      throw createInconsistentLogError(`creates topic ${name} (${id}), which exists`);
    }

    const topic: MutableTopicImage = { name, id, partitions: new Map() };
    this.#topicsByName.set(name, topic);
    this.#topicsById.set(id, topic);

    if (hasCollisionCharacter(name)) {
      const key = unifyCollisionChars(name);
      const names = this.#topicsByNormalizedName.get(key) ?? new Set<string>();
      names.add(name);
      this.#topicsByNormalizedName.set(key, names);
    }

    changes.onTopicCreated(topic);
  }

  #removeTopic(id: string, changes: MetadataChanges): void {
    const topic = this.#requireTopic(id);
    this.#topicsByName.delete(topic.name);
    this.#topicsById.delete(id);
    // Configs are stored by name, so a new topic of this name would otherwise inherit them.
    this.#configs.delete(`${ConfigResourceType.TOPIC}:${topic.name}`);
    this.#partitionCount -= topic.partitions.size;

    if (hasCollisionCharacter(topic.name)) {
      const key = unifyCollisionChars(topic.name);
      const names = this.#topicsByNormalizedName.get(key);
      names?.delete(topic.name);
      if (names?.size === 0) this.#topicsByNormalizedName.delete(key);
    }

    changes.onTopicDeleted(topic);
  }

  #putPartition(record: RecordValue<'PartitionRecord'>, changes: MetadataChanges): void {
    const topic = this.#requireTopic(record.topicId);
    const partition = toPartitionImage(record);
    const previousPartition = topic.partitions.get(partition.index);
    topic.partitions.set(partition.index, partition);
    if (previousPartition !== undefined) {
      return changes.onPartitionChanged(topic, partition, previousPartition);
    }

    this.#partitionCount++;
    changes.onPartitionAdded(topic, partition);
  }

  #changePartition(record: RecordValue<'PartitionChangeRecord'>, changes: MetadataChanges): void {
    const topic = this.#requireTopic(record.topicId);
    const previousPartition = topic.partitions.get(record.partitionId);
    if (previousPartition === undefined) {
      const partitionName = formatPartitionName(topic.name, record.partitionId);
      throw createInconsistentLogError(`changes partition ${partitionName}, which does not exist`);
    }

    const partition = applyPartitionChange(previousPartition, record);
    topic.partitions.set(partition.index, partition);
    changes.onPartitionChanged(topic, partition, previousPartition);
  }

  /**
   * Empties the eligible leader replicas (ELR) of a topic's partitions. An empty name means all
   * topics.
   */
  #clearElr(topicName: string, changes: MetadataChanges): void {
    const namedTopic = this.#topicsByName.get(topicName);
    if (topicName !== '' && namedTopic === undefined) {
      throw createInconsistentLogError(
        `clears the eligible leaders of the unknown topic ${topicName}`,
      );
    }

    const topics = namedTopic === undefined ? this.#topicsByName.values() : [namedTopic];
    for (const topic of topics) {
      for (const partition of topic.partitions.values()) {
        if (partition.elr.length === 0 && partition.lastKnownElr.length === 0) continue;
        const clearedPartition = {
          ...partition,
          elr: [],
          lastKnownElr: [],
          partitionEpoch: partition.partitionEpoch + 1,
        };
        topic.partitions.set(partition.index, clearedPartition);
        changes.onPartitionChanged(topic, clearedPartition, partition);
      }
    }
  }

  #putConfig(record: RecordValue<'ConfigRecord'>, changes: MetadataChanges): void {
    const key = `${record.resourceType}:${record.resourceName}`;
    const configs = this.#configs.get(key) ?? new Map<string, string>();
    this.#configChangeCount++;
    if (record.value === null) configs.delete(record.name);
    else configs.set(record.name, record.value);

    if (configs.size === 0) this.#configs.delete(key);
    else this.#configs.set(key, configs);

    const topic =
      record.resourceType === ConfigResourceType.TOPIC
        ? this.#topicsByName.get(record.resourceName)
        : undefined;
    changes.onConfigChanged(
      { type: record.resourceType, name: record.resourceName },
      record.name,
      topic,
    );
  }

  #putBroker(broker: BrokerImage, changes: MetadataChanges): void {
    this.#brokers.set(broker.id, broker);
    changes.add({ kind: 'brokerChanged', brokerId: broker.id });
  }

  #changeBroker(
    record: RecordValue<'BrokerRegistrationChangeRecord'>,
    changes: MetadataChanges,
  ): void {
    const oldBroker = this.#requireBroker(record.brokerId, record.brokerEpoch);
    const broker: BrokerImage = {
      ...oldBroker,
      fenced: applyFlagChange(oldBroker.fenced, record.fenced),
      inControlledShutdown: applyFlagChange(
        oldBroker.inControlledShutdown,
        record.inControlledShutdown,
      ),
      logDirs: record.logDirs.length === 0 ? oldBroker.logDirs : record.logDirs,
      cordonedLogDirs: record.cordonedLogDirs ?? oldBroker.cordonedLogDirs,
    };
    this.#putBroker(broker, changes);
  }

  #putQuota(record: ClientQuotaRecord, changes: MetadataChanges): void {
    const entity = [...record.entity].sort((a, b) => (a.entityType < b.entityType ? -1 : 1));
    const key = buildQuotaKey(entity);
    const quota = this.#quotas.get(key) ?? { entity, values: new Map<string, number>() };

    if (record.remove) quota.values.delete(record.key);
    else quota.values.set(record.key, record.value);
    if (quota.values.size === 0) this.#quotas.delete(key);
    else this.#quotas.set(key, quota);

    changes.add({ kind: 'clientQuotasChanged' });
  }

  #requireTopic(id: string): MutableTopicImage {
    const topic = this.#topicsById.get(id);
    if (topic === undefined) {
      throw createInconsistentLogError(`names the topic id ${id}, which no topic has`);
    }
    return topic;
  }

  #requireBroker(id: number, epoch: bigint): BrokerImage {
    const broker = this.#brokers.get(id);
    if (broker === undefined) {
      throw createInconsistentLogError(`changes broker ${id}, which is not registered`);
    }
    if (BigInt(broker.epoch) !== epoch) {
      throw createInconsistentLogError(
        `changes broker ${id} at epoch ${epoch}, which is at epoch ${broker.epoch}`,
      );
    }

    return broker;
  }
}

/** In a BrokerRegistrationChangeRecord, 0 keeps a flag, 1 sets it, and -1 clears it. */
function applyFlagChange(wasSet: boolean, change: number): boolean {
  if (change === 0) return wasSet;
  return change === 1;
}

function copyEntries<K, V>(source: ReadonlyMap<K, V>, target: Map<K, V>): void {
  for (const [key, value] of source) target.set(key, value);
}

function createInconsistentLogError(description: string): Error {
  return new Error(`the metadata log contradicts itself: a record ${description}`);
}

function hasCollisionCharacter(name: string): boolean {
  return name.includes('.') || name.includes('_');
}
