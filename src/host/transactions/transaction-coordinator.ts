/**
 * The transaction coordinator of this broker: maps transactional ids to partitions of `__transaction_state`, and runs a
 * transaction machine for each partition that this broker leads. Carries out the machines' effects: writes markers, and replaces
 * exhausted producer ids.
 *
 * Source: Apache Kafka's TransactionCoordinator and TransactionStateManager; KIP-98, KIP-360, KIP-664, KIP-890, KIP-939.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import type {
  TransactionFollowUp,
  TransactionDescription,
  TransactionEffect,
  TransactionFilter,
  TransactionInput,
  TransactionRecord,
  TransactionReply,
} from '../../machine/transaction/input.ts';
import { NO_PARTITIONS, type TopicPartitions, type Transaction } from '../../machine/transaction/transaction.ts';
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
import { type TransactionSettings, transactionSettingsOf } from './transaction-settings.ts';
import { type CoordinatorAnswer, coordinatorErrorOf, failed } from '../coordinator-answer.ts';

export interface TransactionCoordinatorOptions {
  readonly clock: Clock;
  readonly settings: ConfigReader;
  readonly image: MetadataImage;
  readonly markers: TransactionMarkers;
  nextProducerId(): Promise<number>;
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /** Called when transactions cannot be loaded. They stay unavailable until this broker leads their partition again. */
  onLoadFailure?(partition: Partition, failure: unknown): void;
  /** Called when a partition fences the marker. The transaction then stays prepared until its coordinator is loaded again. */
  onFenced?(transactionalId: string, topic: string, index: number, error: ErrorCode): void;
  /** For tests that stop a broker in the middle of a transaction. */
  onStep?: ((step: TransactionStepName) => void) | undefined;
}

type TransactionHost = Host<TransactionInput, TransactionRecord, TransactionReply, TransactionFollowUp, TransactionEffect>;
type WriteMarkers = Extract<TransactionEffect, { kind: 'writeMarkers' }>;

export type Answer<K extends TransactionReply['kind']> = CoordinatorAnswer<TransactionReply, K>;

export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

type Identified = { readonly error: ErrorCode } & ProducerIdentity;

export interface InitRequest {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly expected: ProducerIdentity | undefined;
}

export interface TransactionClaim extends ProducerIdentity {
  readonly transactionalId: string;
}

const TRANSACTION_VERSION = 'transaction.version';
const UNCOMPRESSED = 0;

export class TransactionCoordinator {
  readonly #options: TransactionCoordinatorOptions;
  readonly #settings: TransactionSettings;
  readonly #completions = new Map<string, Set<() => void>>();
  /**
   * Ids whose open transaction has lost records in a reset or a restore. The producer does not know this. It may still write, but
   * its transaction can only end with an abort.
   */
  readonly #interrupted = new Set<string>();
  /** `__transaction_state`, keyed by transactional id. */
  readonly topic: CoordinatedTopic<TransactionHost>;

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options;
    this.#settings = transactionSettingsOf(options.settings);
    this.topic = new CoordinatedTopic({
      image: options.image,
      topic: this.#settings.topic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      open: (partition) => this.#open(partition),
    });
  }

  /** The finalized level of transaction.version. */
  get transactionVersion(): number {
    return this.#options.image.features.get(TRANSACTION_VERSION) ?? 0;
  }

  #open(partition: Partition): TransactionHost {
    const { clock, onStep } = this.#options;
    const version = (): number => this.transactionVersion;
    const config = {
      ...this.#settings,
      get transactionVersion() {
        return version();
      },
    };
    const cancelMarkers = new Map<string, () => void>();
    const host: TransactionHost = new Host({
      clock,
      partition,
      machine: () => {
        const machine = new TransactionMachine(config);
        return onStep === undefined ? machine : withStepObserver(machine, onStep);
      },
      readRecord,
      writeRecord: (record) => writeRecord(record, version()),
      codec: UNCOMPRESSED,
      writeTimeoutMs: this.#settings.requestTimeoutMs,
      carryOut: (effect) => {
        if (effect.kind === 'writeMarkers') this.#writeMarkers(host, partition, effect, cancelMarkers);
        else if (effect.kind === 'completed') {
          cancelMarkers.delete(effect.transactionalId);
          this.#notifyCompleted(effect.transactionalId);
        } else void this.#abortTimedOut(host, effect.transactionalId);
      },
      onDropped: () => {
        for (const cancel of cancelMarkers.values()) cancel();
        cancelMarkers.clear();
      },
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
    return host;
  }

  #writeMarkers(host: TransactionHost, partition: Partition, effect: WriteMarkers, cancelMarkers: Map<string, () => void>): void {
    const { transactionalId, producerId, producerEpoch, committed, partitions, transactionVersion } = effect;
    cancelMarkers.get(transactionalId)?.();
    const end = { producerId, producerEpoch, committed, transactionVersion, coordinatorEpoch: partition.leaderEpoch };
    const cancel = this.#options.markers.writeAll({
      end,
      partitions,
      after: partition.worstCaseDelays?.delayTransactionMarkers(transactionalId, partitions)?.whenElapsed,
      onMarked: (marked) => {
        this.#options.onStep?.('marked');
        void host.submit({ kind: 'marked', transactionalId, producerId, producerEpoch, partitions: marked });
      },
      onFenced: (topic, index, error) => this.#options.onFenced?.(transactionalId, topic, index, error),
    });
    cancelMarkers.set(transactionalId, cancel);
  }

  /** Calls `run` when a transaction of this id completes. The returned function unsubscribes. */
  onCompleted(transactionalId: string, run: () => void): () => void {
    const waiting = getOrAdd(this.#completions, transactionalId, () => new Set()).add(run);
    return () => {
      waiting.delete(run);
      if (waiting.size === 0) this.#completions.delete(transactionalId);
    };
  }

  #notifyCompleted(transactionalId: string): void {
    for (const run of [...(this.#completions.get(transactionalId) ?? [])]) run();
  }

  async #abortTimedOut(host: TransactionHost, transactionalId: string): Promise<void> {
    let freshProducerId: number;
    try {
      freshProducerId = await this.#options.nextProducerId();
    } catch {
      // The metadata log is closed, which is reported elsewhere. The state machine retries the abort.
      return;
    }
    await host.submit({ kind: 'abortTimedOut', transactionalId, freshProducerId });
  }

  stop(): void {
    this.topic.stop();
  }

  /** Assigns a producer id and epoch to a transactional id, and fences its previous producer. */
  async initProducerId({ transactionalId, timeoutMs, expected }: InitRequest): Promise<Identified> {
    if (transactionalId === '') return identified(failed(ErrorCode.INVALID_REQUEST));
    const isValid = timeoutMs > 0 && timeoutMs <= this.#settings.maxTimeoutMs;
    if (!isValid) return identified(failed(ErrorCode.INVALID_TRANSACTION_TIMEOUT));
    const answer = await this.#submitWithProducerId('init', transactionalId, (freshProducerId) => {
      return { kind: 'init', transactionalId, timeoutMs, expectedProducer: expected, freshProducerId };
    });
    if (answer.error === ErrorCode.NONE) this.#interrupted.delete(transactionalId);
    return identified(answer);
  }

  /** `clientVersion`: 2 for clients whose epoch is bumped by every transaction, otherwise 0. */
  async addPartitions(claim: TransactionClaim, partitions: TopicPartitions, clientVersion: number): Promise<ErrorCode> {
    const { transactionalId, producerId, producerEpoch } = claim;
    if (transactionalId === '') return ErrorCode.INVALID_REQUEST;
    const input = { kind: 'add', transactionalId, producerId, producerEpoch, partitions, clientVersion } as const;
    const answer = await this.#submit('add', transactionalId, input);
    return answer.error;
  }

  /** Returns the partitions that are missing from the producer's transaction. */
  async verifyPartitions(claim: TransactionClaim, partitions: TopicPartitions): Promise<Answer<'verify'>> {
    if (claim.transactionalId === '') return failed(ErrorCode.INVALID_REQUEST);
    if (this.#interrupted.has(claim.transactionalId)) await this.addPartitions(claim, partitions, 0);
    return this.#submit('verify', claim.transactionalId, { kind: 'verify', ...claim, partitions });
  }

  /** Returns the identity for the next transaction. With transaction.version 2, every transaction bumps the epoch. */
  async endTransaction(claim: TransactionClaim, committed: boolean, clientVersion: number): Promise<Identified> {
    const { transactionalId, producerId, producerEpoch } = claim;
    if (transactionalId === '') return identified(failed(ErrorCode.INVALID_REQUEST));
    const isInterrupted = this.#interrupted.has(transactionalId);
    if (isInterrupted) await this.addPartitions(claim, NO_PARTITIONS, clientVersion);
    const answer = await this.#submitWithProducerId('end', transactionalId, (freshProducerId) => {
      const commits = committed && !isInterrupted;
      return { kind: 'end', transactionalId, producerId, producerEpoch, committed: commits, clientVersion, freshProducerId };
    });
    if (answer.error !== ErrorCode.NONE || !isInterrupted) return identified(answer);
    this.#interrupted.delete(transactionalId);
    if (!committed) return identified(answer);
    // After these errors, a client aborts and continues (KIP-890, KIP-360). Most other errors of EndTxn are fatal.
    return identified(failed(clientVersion === 0 ? ErrorCode.UNKNOWN_PRODUCER_ID : ErrorCode.TRANSACTION_ABORTABLE));
  }

  async describe(transactionalId: string): Promise<{ readonly error: ErrorCode; readonly description?: TransactionDescription }> {
    if (this.topic.isStopped) return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE };
    if (transactionalId === '') return { error: ErrorCode.INVALID_REQUEST };
    const answer = await this.#submit('describe', transactionalId, { kind: 'describe', transactionalId });
    return answer.reply === undefined ? { error: answer.error } : { error: answer.error, description: answer.reply.description };
  }

  /** While any partition is loading, the result contains only the error COORDINATOR_LOAD_IN_PROGRESS. */
  async list(filter: TransactionFilter): Promise<{
    readonly error: ErrorCode;
    readonly transactions: Extract<TransactionReply, { kind: 'list' }>['transactions'];
  }> {
    if (this.topic.isStopped) return { error: ErrorCode.COORDINATOR_NOT_AVAILABLE, transactions: [] };
    const hosts = [...this.topic.hosts()];
    const answers = await Promise.all(hosts.map((host) => this.#submitTo('list', host, { kind: 'list', filter })));
    if (answers.some(({ error }) => error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS))
      return { error: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, transactions: [] };
    return { error: ErrorCode.NONE, transactions: answers.flatMap(({ reply }) => reply?.transactions ?? []) };
  }

  /** Deletes all transactional ids. Only for partitions without followers. */
  clear(): Promise<void> {
    return this.topic.clear();
  }

  /** Whether the producer is still in a transaction that has lost records in a reset or a restore. */
  isInterrupted(transactionalId: string): boolean {
    return this.#interrupted.has(transactionalId);
  }

  /** Lets a producer continue after a reset or a restore. `transaction` is the state that its id had before. */
  async resume(transactionalId: string, transaction: Transaction, isInterrupted: boolean): Promise<ErrorCode> {
    if (isInterrupted) this.#interrupted.add(transactionalId);
    else this.#interrupted.delete(transactionalId);
    return (await this.#submit('noted', transactionalId, { kind: 'resume', transactionalId, transaction })).error;
  }

  /** Submits the input without a new producer id first, and allocates an id only if the machine needs one. */
  async #submitWithProducerId<K extends TransactionReply['kind']>(
    kind: K,
    transactionalId: string,
    inputWith: (freshProducerId: number | undefined) => TransactionInput,
  ): Promise<Answer<K>> {
    const host = this.#hostOf(transactionalId);
    if (typeof host === 'number') return failed(host);
    const answer = await this.#submitTo(kind, host, inputWith(undefined));
    if (answer !== NEEDS_PRODUCER_ID) return answer;
    return this.#submitTo(kind, host, inputWith(await this.#options.nextProducerId()));
  }

  async #submit<K extends TransactionReply['kind']>(
    kind: K,
    transactionalId: string,
    input: TransactionInput,
  ): Promise<Answer<K>> {
    const host = this.#hostOf(transactionalId);
    return typeof host === 'number' ? failed(host) : this.#submitTo(kind, host, input);
  }

  #hostOf(transactionalId: string): TransactionHost | ErrorCode {
    if (this.topic.isStopped) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return this.topic.hostOf(this.topic.partitionOf(transactionalId)) ?? ErrorCode.NOT_COORDINATOR;
  }

  async #submitTo<K extends TransactionReply['kind']>(
    kind: K,
    host: TransactionHost,
    input: TransactionInput,
  ): Promise<Answer<K>> {
    const answer = await host.submit(input);
    if (!answer.ok) return failed(coordinatorErrorOf(answer.error));
    const { reply } = answer;
    if (reply.kind === 'needsProducerId') return NEEDS_PRODUCER_ID;
    if (reply.kind === 'refused') return failed(reply.error);
    if (reply.kind !== kind) throw new Error(`the transaction machine answered ${input.kind} with ${reply.kind}`);
    return { error: ErrorCode.NONE, reply: reply as Extract<TransactionReply, { kind: K }> };
  }
}

function identified({ error, reply }: Answer<'init' | 'end'>): Identified {
  return { error, producerId: reply?.producerId ?? -1, producerEpoch: reply?.producerEpoch ?? -1 };
}

const NEEDS_PRODUCER_ID = failed(ErrorCode.UNKNOWN_SERVER_ERROR);
