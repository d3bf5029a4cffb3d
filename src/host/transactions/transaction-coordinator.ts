/**
 * The transaction coordinator of this broker: maps transactional ids to partitions of
 * `__transaction_state`, and runs a transaction machine for each partition that this broker leads.
 * Carries out the machines' effects: writes markers, and replaces exhausted producer ids.
 *
 * Source: Apache Kafka's TransactionCoordinator and TransactionStateManager; KIP-98, KIP-360,
 * KIP-664, KIP-890, KIP-939.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type {
  TransactionFollowUp,
  TransactionDescription,
  TransactionEffect,
  TransactionFilter,
  TransactionInput,
  TransactionRecord,
  TransactionReply,
} from '../../machine/transaction/input.ts';
import {
  NO_PARTITIONS,
  type TopicPartitions,
  type Transaction,
} from '../../machine/transaction/transaction.ts';
import { TransactionMachine } from '../../machine/transaction/transaction-machine.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import { CoordinatedTopic, type InternalTopic } from '../coordinated-topic.ts';
import { Host } from '../host.ts';
import type { TransactionMarkers } from './transaction-markers.ts';
import { withStepObserver, type TransactionStepName } from './transaction-steps.ts';
import { readRecord, writeRecord } from './transaction-records.ts';
import type { ConfigReader } from '../../config/reader.ts';
import { type TransactionSettings, readTransactionSettings } from './transaction-settings.ts';
import {
  type CoordinatorResult,
  toCoordinatorError,
  toErrorResult,
} from '../coordinator-result.ts';

export interface TransactionCoordinatorOptions {
  readonly clock: Clock;
  readonly settings: ConfigReader;
  readonly image: MetadataImage;
  readonly markers: TransactionMarkers;
  nextProducerId(): Promise<number>;
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /**
   * Called when transactions cannot be loaded. They stay unavailable until this broker leads their
   * partition again.
   */
  onLoadFailure?(partition: Partition, failure: unknown): void;
  /**
   * Called when a partition refuses the marker because it has seen a newer coordinator or producer
   * epoch. The transaction then stays in PrepareCommit or PrepareAbort until its coordinator is
   * loaded again.
   */
  onFenced?(transactionalId: string, topic: string, index: number, error: ErrorCode): void;
  /** Called at each step of a transaction, so that tests can stop a broker in the middle of one. */
  onStep?: ((step: TransactionStepName) => void) | undefined;
}

// A host runs the state machine of one partition, and stores its records there.
type TransactionHost = Host<
  TransactionInput,
  TransactionRecord,
  TransactionReply,
  TransactionFollowUp,
  TransactionEffect
>;

type WriteMarkersEffect = Extract<TransactionEffect, { kind: 'writeMarkers' }>;

export type TransactionResult<K extends TransactionReply['kind']> = CoordinatorResult<
  TransactionReply,
  K
>;

export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

type ProducerIdentityResult = { readonly error: ErrorCode } & ProducerIdentity;

export interface InitProducerRequest {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly expectedProducer: ProducerIdentity | undefined;
}

export interface TransactionalProducer extends ProducerIdentity {
  readonly transactionalId: string;
}

const TRANSACTION_VERSION = 'transaction.version';
const UNCOMPRESSED = 0;

export class TransactionCoordinator {
  readonly #options: TransactionCoordinatorOptions;
  readonly #settings: TransactionSettings;
  readonly #completionListenersById = new Map<string, Set<() => void>>();
  /**
   * Ids whose open transaction has lost records because a test has cleared the broker's data
   * (reset) or returned it to an earlier state (restore). The producer does not know this. It may
   * still write, but its transaction can only end with an abort.
   */
  readonly #interruptedIds = new Set<string>();
  /** `__transaction_state`, keyed by transactional id. */
  readonly topic: CoordinatedTopic<TransactionHost>;

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options;
    this.#settings = readTransactionSettings(options.settings);
    this.topic = new CoordinatedTopic({
      image: options.image,
      topic: this.#settings.topic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      openHost: (partition) => this.#openHost(partition),
    });
  }

  /** The finalized level of transaction.version. */
  get transactionVersion(): number {
    return this.#options.image.features.get(TRANSACTION_VERSION) ?? 0;
  }

  #openHost(partition: Partition): TransactionHost {
    const { clock, onStep } = this.#options;
    const getTransactionVersion = (): number => this.transactionVersion;
    const config = {
      ...this.#settings,
      get transactionVersion() {
        return getTransactionVersion();
      },
    };

    const cancelMarkersById = new Map<string, () => void>();
    const host: TransactionHost = new Host({
      clock,
      partition,
      createMachine: () => {
        const machine = new TransactionMachine(config);
        return onStep === undefined ? machine : withStepObserver(machine, onStep);
      },
      readRecord,
      writeRecord: (record) => writeRecord(record, getTransactionVersion()),
      codec: UNCOMPRESSED,
      writeTimeoutMs: this.#settings.requestTimeoutMs,
      runEffect: (effect) => {
        if (effect.kind === 'writeMarkers') {
          this.#writeMarkers(host, partition, effect, cancelMarkersById);
        } else if (effect.kind === 'completed') {
          cancelMarkersById.delete(effect.transactionalId);
          this.#notifyCompleted(effect.transactionalId);
        } else {
          assertNeverRejects(this.#abortTimedOut(host, effect.transactionalId));
        }
      },
      onMachineDiscarded: () => {
        for (const cancel of cancelMarkersById.values()) cancel();
        cancelMarkersById.clear();
      },
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
    return host;
  }

  #writeMarkers(
    host: TransactionHost,
    partition: Partition,
    effect: WriteMarkersEffect,
    cancelMarkersById: Map<string, () => void>,
  ): void {
    const {
      transactionalId,
      producerId,
      producerEpoch,
      committed,
      partitions,
      transactionVersion,
    } = effect;
    cancelMarkersById.get(transactionalId)?.();

    const marker = {
      producerId,
      producerEpoch,
      committed,
      transactionVersion,
      // The coordinator epoch fences former coordinators: a partition refuses a lower one than it
      // has seen. Otherwise a late marker could end the producer's next transaction.
      coordinatorEpoch: partition.leaderEpoch,
    };

    const cancel = this.#options.markers.writeAll({
      marker,
      partitions,
      // The flag `--worst-case` delays the markers on purpose, to expose races in clients.
      startAfter: partition.worstCaseDelays?.delayTransactionMarkers(transactionalId, partitions)
        ?.whenElapsed,
      onMarkersWritten: (markedPartitions) => {
        this.#options.onStep?.('marked');
        assertNeverRejects(
          host.submit({
            kind: 'marked',
            transactionalId,
            producerId,
            producerEpoch,
            partitions: markedPartitions,
          }),
        );
      },
      onFenced: (topic, index, error) =>
        this.#options.onFenced?.(transactionalId, topic, index, error),
    });
    cancelMarkersById.set(transactionalId, cancel);
  }

  /**
   * Calls `listener` when a transaction of this id completes. The returned function unsubscribes.
   */
  onCompleted(transactionalId: string, listener: () => void): () => void {
    const listeners = this.#completionListenersById.getOrInsertComputed(
      transactionalId,
      () => new Set(),
    );
    listeners.add(listener);

    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) this.#completionListenersById.delete(transactionalId);
    };
  }

  #notifyCompleted(transactionalId: string): void {
    for (const listener of [...(this.#completionListenersById.get(transactionalId) ?? [])]) {
      listener();
    }
  }

  async #abortTimedOut(host: TransactionHost, transactionalId: string): Promise<void> {
    let freshProducerId: number;
    try {
      freshProducerId = await this.#options.nextProducerId();
    } catch {
      // No producer id is available because the metadata log is closed, which is reported
      // elsewhere. The state machine retries the abort.
      return;
    }

    await host.submit({ kind: 'abortTimedOut', transactionalId, freshProducerId });
  }

  stop(): void {
    this.topic.stop();
  }

  /** Assigns a producer id and epoch to a transactional id, and fences its previous producer. */
  async initProducerId({
    transactionalId,
    timeoutMs,
    expectedProducer,
  }: InitProducerRequest): Promise<ProducerIdentityResult> {
    if (transactionalId === '') {
      return toProducerIdentityResult(toErrorResult(ErrorCode.INVALID_REQUEST));
    }

    const isTimeoutValid = timeoutMs > 0 && timeoutMs <= this.#settings.maxTimeoutMs;
    if (!isTimeoutValid) {
      return toProducerIdentityResult(toErrorResult(ErrorCode.INVALID_TRANSACTION_TIMEOUT));
    }

    const result = await this.#submitWithProducerId('init', transactionalId, (freshProducerId) => {
      return { kind: 'init', transactionalId, timeoutMs, expectedProducer, freshProducerId };
    });
    if (result.error === ErrorCode.NONE) this.#interruptedIds.delete(transactionalId);
    return toProducerIdentityResult(result);
  }

  /**
   * `clientTransactionVersion`: 2 for clients whose epoch is bumped by every transaction, otherwise
   * 0.
   */
  async addPartitions(
    producer: TransactionalProducer,
    partitions: TopicPartitions,
    clientTransactionVersion: number,
  ): Promise<ErrorCode> {
    const { transactionalId, producerId, producerEpoch } = producer;
    if (transactionalId === '') return ErrorCode.INVALID_REQUEST;

    const input = {
      kind: 'add',
      transactionalId,
      producerId,
      producerEpoch,
      partitions,
      clientTransactionVersion,
    } as const;
    const result = await this.#submit('add', transactionalId, input);
    return result.error;
  }

  /** Returns the partitions that are missing from the producer's transaction. */
  async verifyPartitions(
    producer: TransactionalProducer,
    partitions: TopicPartitions,
  ): Promise<TransactionResult<'verify'>> {
    if (producer.transactionalId === '') return toErrorResult(ErrorCode.INVALID_REQUEST);

    if (this.#interruptedIds.has(producer.transactionalId)) {
      await this.addPartitions(producer, partitions, 0);
    }

    return this.#submit('verify', producer.transactionalId, {
      kind: 'verify',
      ...producer,
      partitions,
    });
  }

  /**
   * Commits or aborts the transaction. Returns the producer id and epoch for the next one: with
   * transaction.version 2, every transaction bumps the epoch.
   */
  async endTransaction(
    producer: TransactionalProducer,
    isCommit: boolean,
    clientTransactionVersion: number,
  ): Promise<ProducerIdentityResult> {
    const { transactionalId, producerId, producerEpoch } = producer;
    if (transactionalId === '') {
      return toProducerIdentityResult(toErrorResult(ErrorCode.INVALID_REQUEST));
    }

    const isInterrupted = this.#interruptedIds.has(transactionalId);
    if (isInterrupted) await this.addPartitions(producer, NO_PARTITIONS, clientTransactionVersion);

    const result = await this.#submitWithProducerId('end', transactionalId, (freshProducerId) => {
      // An interrupted transaction is always aborted, because a commit would publish only a part of
      // its records.
      const shouldCommit = isCommit && !isInterrupted;
      return {
        kind: 'end',
        transactionalId,
        producerId,
        producerEpoch,
        committed: shouldCommit,
        clientTransactionVersion,
        freshProducerId,
      };
    });
    if (result.error !== ErrorCode.NONE || !isInterrupted) return toProducerIdentityResult(result);

    this.#interruptedIds.delete(transactionalId);
    if (!isCommit) return toProducerIdentityResult(result);

    // The client asked for a commit and got an abort. Return an error after which it aborts and
    // continues (KIP-890, KIP-360). Most other errors of EndTxn are fatal.
    const error =
      clientTransactionVersion === 0
        ? ErrorCode.UNKNOWN_PRODUCER_ID
        : ErrorCode.TRANSACTION_ABORTABLE;
    return toProducerIdentityResult(toErrorResult(error));
  }

  async describe(
    transactionalId: string,
  ): Promise<{ readonly error: ErrorCode; readonly description?: TransactionDescription }> {
    if (this.topic.isStopped) return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE };
    if (transactionalId === '') return { error: ErrorCode.INVALID_REQUEST };

    const result = await this.#submit('describe', transactionalId, {
      kind: 'describe',
      transactionalId,
    });
    return result.reply === undefined
      ? { error: result.error }
      : { error: result.error, description: result.reply.description };
  }

  /**
   * While any partition is loading, the result contains only the error
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  async list(filter: TransactionFilter): Promise<{
    readonly error: ErrorCode;
    readonly transactions: Extract<TransactionReply, { kind: 'list' }>['transactions'];
  }> {
    if (this.topic.isStopped) {
      return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE, transactions: [] };
    }

    const hosts = [...this.topic.listPartitionHosts()];
    const results = await Promise.all(
      hosts.map((host) => this.#submitTo('list', host, { kind: 'list', filter })),
    );
    if (results.some(({ error }) => error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)) {
      return { error: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, transactions: [] };
    }

    return {
      error: ErrorCode.NONE,
      transactions: results.flatMap(({ reply }) => reply?.transactions ?? []),
    };
  }

  /**
   * Deletes the transactional ids of all partitions, except those partitions for which `stays`
   * returns true. Use it only for partitions without followers.
   */
  clear(stays?: (index: number) => Promise<boolean>): Promise<void> {
    return this.topic.clear(stays);
  }

  /**
   * Whether the id's open transaction has lost records because a test has cleared or restored the
   * broker's data.
   */
  isInterrupted(transactionalId: string): boolean {
    return this.#interruptedIds.has(transactionalId);
  }

  /**
   * Lets a producer continue after a test has cleared or restored the broker's data. `transaction`
   * is the state that its id had before that. `isInterrupted` says whether its open transaction has
   * lost records.
   */
  async resume(
    transactionalId: string,
    transaction: Transaction,
    isInterrupted: boolean,
  ): Promise<ErrorCode> {
    if (isInterrupted) this.#interruptedIds.add(transactionalId);
    else this.#interruptedIds.delete(transactionalId);

    const result = await this.#submit('noted', transactionalId, {
      kind: 'resume',
      transactionalId,
      transaction,
    });
    return result.error;
  }

  /**
   * Submits the input without a new producer id first, and allocates an id only if the machine
   * needs one.
   */
  async #submitWithProducerId<K extends TransactionReply['kind']>(
    kind: K,
    transactionalId: string,
    buildInput: (freshProducerId: number | undefined) => TransactionInput,
  ): Promise<TransactionResult<K>> {
    const host = this.#getHostOrError(transactionalId);
    if (typeof host === 'number') return toErrorResult(host);

    const result = await this.#submitTo(kind, host, buildInput(undefined));
    if (result !== NEEDS_PRODUCER_ID) return result;

    const freshProducerId = await this.#options.nextProducerId();
    return this.#submitTo(kind, host, buildInput(freshProducerId));
  }

  async #submit<K extends TransactionReply['kind']>(
    kind: K,
    transactionalId: string,
    input: TransactionInput,
  ): Promise<TransactionResult<K>> {
    const host = this.#getHostOrError(transactionalId);
    return typeof host === 'number' ? toErrorResult(host) : this.#submitTo(kind, host, input);
  }

  #getHostOrError(transactionalId: string): TransactionHost | ErrorCode {
    if (this.topic.isStopped) return ErrorCode.COORDINATOR_NOT_AVAILABLE;

    const partitionIndex = this.topic.partitionOf(transactionalId);
    return this.topic.getOrOpenHost(partitionIndex) ?? ErrorCode.NOT_COORDINATOR;
  }

  async #submitTo<K extends TransactionReply['kind']>(
    kind: K,
    host: TransactionHost,
    input: TransactionInput,
  ): Promise<TransactionResult<K>> {
    const result = await host.submit(input);
    if (!result.ok) return toErrorResult(toCoordinatorError(result.error));

    const { reply } = result;
    if (reply.kind === 'needsProducerId') return NEEDS_PRODUCER_ID;
    if (reply.kind === 'refused') return toErrorResult(reply.error);
    if (reply.kind !== kind) {
      throw new Error(`the transaction machine answered ${input.kind} with ${reply.kind}`);
    }

    return { error: ErrorCode.NONE, reply: reply as Extract<TransactionReply, { kind: K }> };
  }
}

function toProducerIdentityResult({
  error,
  reply,
}: TransactionResult<'init' | 'end'>): ProducerIdentityResult {
  return { error, producerId: reply?.producerId ?? -1, producerEpoch: reply?.producerEpoch ?? -1 };
}

/**
 * The result when the machine asks for a new producer id. `#submitWithProducerId` recognizes it by
 * its identity, so the error code does not matter.
 */
const NEEDS_PRODUCER_ID = toErrorResult(ErrorCode.UNKNOWN_SERVER_ERROR);
