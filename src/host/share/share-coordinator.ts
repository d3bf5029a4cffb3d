/**
 * The share coordinator of this broker: maps share partitions to partitions of
 * `__share_group_state`, and runs a share machine for each of these partitions that this broker
 * leads. `ShareStateClient` also reaches the share coordinators on other brokers.
 *
 * Source: Apache Kafka's ShareCoordinatorService; KIP-932.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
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
import { toCoordinatorError } from '../coordinator-result.ts';
import { Host } from '../host.ts';
import { createTopicLookup } from '../metadata/image-topics.ts';
import {
  type ShareStateResponse,
  type ShareStateOperation,
  type PartitionResponse,
  type PartitionRequest,
  BaseSharePersister,
  type ShareStateRequest,
} from './share-operations.ts';
import { readRecord, writeRecord } from './share-records.ts';
import { type ShareSettings, readShareSettings } from './share-settings.ts';

export interface ShareCoordinatorOptions {
  readonly clock: Clock;
  readonly settings: ConfigReader;
  readonly image: MetadataImage;
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /**
   * Called when state cannot be loaded. It stays unavailable until this broker leads its partition
   * again.
   */
  onLoadFailure?(partition: Partition, failure: unknown): void;
}

/** Runs the state machine of one partition: loads its log, and writes its records. */
type ShareHost = Host<ShareInput, ShareRecord, ShareReply, never, ShareEffect>;

/** Apache Kafka's messages for coordinator errors. */
const MESSAGE_BY_ERROR_CODE: ReadonlyMap<ErrorCode, string> = new Map([
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, RESPONSE_TEXTS.COORDINATOR_LOAD_IN_PROGRESS],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, RESPONSE_TEXTS.COORDINATOR_NOT_AVAILABLE],
  [ErrorCode.NOT_COORDINATOR, RESPONSE_TEXTS.NOT_COORDINATOR],
]);

const DEFAULT_ERROR_MESSAGE = RESPONSE_TEXTS.UNKNOWN_SERVER_ERROR;

export class ShareCoordinator extends BaseSharePersister {
  readonly #options: ShareCoordinatorOptions;
  readonly #settings: ShareSettings;
  /** `__share_group_state`, keyed by group, topic id and partition. */
  readonly topic: CoordinatedTopic<ShareHost>;

  constructor(options: ShareCoordinatorOptions) {
    super();
    this.#options = options;
    this.#settings = readShareSettings(options.settings);
    this.topic = new CoordinatedTopic({
      image: options.image,
      topic: this.#settings.topic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      openHost: (partition) => this.#openHost(partition),
    });
  }

  #openHost(partition: Partition): ShareHost {
    const { clock, image } = this.#options;
    const config = { ...this.#settings.machine, topics: createTopicLookup(image) };

    return new Host({
      clock,
      partition,
      createMachine: () => new ShareMachine(config),
      readRecord,
      writeRecord,
      codec: this.#settings.codec,
      writeTimeoutMs: this.#settings.writeTimeoutMs,
      runEffect: ({ offset }) => {
        partition.deleteRecordsBefore(offset);
      },
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
  }

  /** Deletes the state of topics that are no longer in the image. */
  onTopicsDeleted(): void {
    for (const host of this.topic.listPartitionHosts()) {
      assertNeverRejects(host.submit({ kind: 'topicsDeleted' }));
    }
  }

  stop(): void {
    this.topic.stop();
  }

  /**
   * As in Apache Kafka, there are no results if the request has no group id, or if a topic has no
   * partitions.
   */
  protected async execute<P extends PartitionRequest, R extends PartitionResponse>(
    operation: ShareStateOperation<P, R>,
    { groupId, topics }: ShareStateRequest<P>,
  ): Promise<ShareStateResponse<R>> {
    if (groupId === '' || topics.some(({ partitions }) => partitions.length === 0)) {
      return { results: [] };
    }

    const results = topics.map(async ({ topicId, partitions }) => {
      const partitionResults = partitions.map((partitionRequest) => {
        const key = { groupId, topicId, partition: partitionRequest.partition };
        return this.perform(operation, key, partitionRequest);
      });
      return { topicId, partitions: await Promise.all(partitionResults) };
    });
    return { results: await Promise.all(results) };
  }

  async perform<P extends PartitionRequest, R extends PartitionResponse>(
    operation: ShareStateOperation<P, R>,
    key: SharePartitionKey,
    partitionRequest: P,
  ): Promise<R> {
    const { partition } = key;
    const statePartitionIndex = this.topic.partitionOf(formatShareCoordinatorKey(key));
    const host = this.topic.getOrOpenHost(statePartitionIndex);
    const unavailableError = this.topic.isStopped
      ? ErrorCode.COORDINATOR_NOT_AVAILABLE
      : ErrorCode.NOT_COORDINATOR;
    const hostResult = (await host?.submit(operation.toMachineInput(key, partitionRequest))) ?? {
      ok: false,
      error: unavailableError,
    };

    if (!hostResult.ok) {
      const error = toCoordinatorError(hostResult.error);
      const reason = MESSAGE_BY_ERROR_CODE.get(error) ?? DEFAULT_ERROR_MESSAGE;
      const errorMessage = `Unable to ${operation.action}: ${reason}`;
      return operation.toPartitionResponse(
        { partition, errorCode: error, errorMessage },
        undefined,
      );
    }

    const { reply } = hostResult;
    if (reply.kind === 'refused') {
      return operation.toPartitionResponse(
        { partition, errorCode: reply.error, errorMessage: reply.message },
        undefined,
      );
    }
    return operation.toPartitionResponse(
      { partition, errorCode: ErrorCode.NONE, errorMessage: null },
      reply,
    );
  }
}
