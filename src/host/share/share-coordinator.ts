/**
 * The share coordinator of this broker: maps share partitions to partitions of `__share_group_state`, and runs a share machine
 * for each of these partitions that this broker leads. `ShareStates` also reaches the share coordinators on other brokers.
 *
 * Source: Apache Kafka's ShareCoordinatorService; KIP-932.
 */
import type { ConfigReader } from '../../config/reader.ts';
import type { ShareEffect, ShareInput, ShareReply } from '../../machine/share/input.ts';
import { ShareMachine } from '../../machine/share/share-machine.ts';
import type { SharePartitionKey, ShareRecord } from '../../machine/share/share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { Clock } from '../../world/clock.ts';
import { CoordinatedTopic, type InternalTopic } from '../coordinated-topic.ts';
import { coordinatorErrorOf } from '../coordinator-answer.ts';
import { Host } from '../host.ts';
import { topicsOf } from '../metadata/image-topics.ts';
import {
  type Answered,
  type Operation,
  type PartitionAnswer,
  type PartitionRequest,
  Persister,
  type Requested,
} from './share-operations.ts';
import { readRecord, writeRecord } from './share-records.ts';
import { type ShareSettings, shareSettingsOf } from './share-settings.ts';

export interface ShareCoordinatorOptions {
  readonly clock: Clock;
  readonly settings: ConfigReader;
  readonly image: MetadataImage;
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /** Called when state cannot be loaded. It stays unavailable until this broker leads its partition again. */
  onLoadFailure?(partition: Partition, failure: unknown): void;
}

type ShareHost = Host<ShareInput, ShareRecord, ShareReply, never, ShareEffect>;

/** Apache Kafka's messages for coordinator errors. */
const MESSAGES: ReadonlyMap<ErrorCode, string> = new Map([
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, RESPONSE_TEXTS.COORDINATOR_LOAD_IN_PROGRESS],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, RESPONSE_TEXTS.COORDINATOR_NOT_AVAILABLE],
  [ErrorCode.NOT_COORDINATOR, RESPONSE_TEXTS.NOT_COORDINATOR],
]);
const OTHER_MESSAGE = RESPONSE_TEXTS.UNKNOWN_SERVER_ERROR;

export class ShareCoordinator extends Persister {
  readonly #options: ShareCoordinatorOptions;
  readonly #settings: ShareSettings;
  /** `__share_group_state`, keyed by group, topic id and partition. */
  readonly topic: CoordinatedTopic<ShareHost>;

  constructor(options: ShareCoordinatorOptions) {
    super();
    this.#options = options;
    this.#settings = shareSettingsOf(options.settings);
    this.topic = new CoordinatedTopic({
      image: options.image,
      topic: this.#settings.topic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      open: (partition) => this.#open(partition),
    });
  }

  #open(partition: Partition): ShareHost {
    const { clock, image } = this.#options;
    const config = { ...this.#settings.machine, topics: topicsOf(image) };
    return new Host({
      clock,
      partition,
      machine: () => new ShareMachine(config),
      readRecord,
      writeRecord,
      codec: this.#settings.codec,
      writeTimeoutMs: this.#settings.writeTimeoutMs,
      carryOut: ({ offset }) => void partition.deleteRecordsBefore(offset),
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
  }

  /** Deletes the state of topics that are no longer in the image. */
  onTopicsDeleted(): void {
    for (const host of this.topic.hosts()) void host.submit({ kind: 'topicsDeleted' });
  }

  stop(): void {
    this.topic.stop();
  }

  /** As in Apache Kafka, there are no results if the request has no group id, or if a topic has no partitions. */
  protected async answer<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    { groupId, topics }: Requested<P>,
  ): Promise<Answered<R>> {
    if (groupId === '' || topics.some(({ partitions }) => partitions.length === 0)) return { results: [] };
    const results = topics.map(async ({ topicId, partitions }) => ({
      topicId,
      partitions: await Promise.all(
        partitions.map((one) => this.perform(operation, { groupId, topicId, partition: one.partition }, one)),
      ),
    }));
    return { results: await Promise.all(results) };
  }

  async perform<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    key: SharePartitionKey,
    requested: P,
  ): Promise<R> {
    const { partition } = key;
    const host = this.topic.hostOf(this.topic.partitionOf(formatShareCoordinatorKey(key)));
    const unavailable = this.topic.isStopped ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NOT_COORDINATOR;
    const answer = (await host?.submit(operation.input(key, requested))) ?? { ok: false, error: unavailable };
    if (!answer.ok) {
      const error = coordinatorErrorOf(answer.error);
      const errorMessage = `Unable to ${operation.rpc.replace('state', 'share group state')}: ${MESSAGES.get(error) ?? OTHER_MESSAGE}`;
      return operation.result({ partition, errorCode: error, errorMessage }, undefined);
    }
    const { reply } = answer;
    if (reply.kind === 'refused')
      return operation.result({ partition, errorCode: reply.error, errorMessage: reply.message }, undefined);
    return operation.result({ partition, errorCode: ErrorCode.NONE, errorMessage: null }, reply);
  }
}
