/**
 * Creates this broker's coordinators, which depend on each other: transactions commit offsets of
 * groups.
 */
import type { EndTransactionMarker } from '../partition/transaction-end.ts';
import type { Partitions } from '../partition/partitions.ts';
import type { ErrorCode } from '../wire/generated/errors.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import type { ApiTypes } from '../wire/generated/apis.ts';
import { GroupCoordinator, type GroupCoordinatorOptions } from './groups/group-coordinator.ts';
import type { ConfigReader } from '../config/reader.ts';
import {
  TransactionCoordinator,
  type TransactionCoordinatorOptions,
} from './transactions/transaction-coordinator.ts';
import { TransactionMarkers } from './transactions/transaction-markers.ts';
import type { ShareStatePeer } from './share/share-operations.ts';
import {
  type VerificationCoordinator,
  TransactionVerifier,
} from './transactions/transaction-verifier.ts';

export interface CoordinatorsOptions
  extends GroupCoordinatorOptions,
    Omit<TransactionCoordinatorOptions, 'markers'> {
  /** The static configs, with which the broker was started. */
  readonly settings: ConfigReader;
  /** The current values, including dynamic configs. */
  readonly configs: ConfigReader;
  readonly partitions: Partitions;
  /** Set if transactions and their coordinators may be on other brokers. */
  readonly remoteBrokers?: RemoteBrokerClient | undefined;
  /** The current value of transaction.partition.verification.enable. */
  verifiesTransactions(): boolean;
}

/**
 * The APIs that this broker calls on other brokers, for the control interface, `explain`, resets
 * and the schema registry.
 */
export type RemoteBrokerApi =
  | 'consumerGroupDescribe'
  | 'describeGroups'
  | 'describeProducers'
  | 'describeTransactions'
  | 'fetch'
  | 'listTransactions'
  | 'offsetFetch'
  | 'shareGroupDescribe'
  | 'streamsGroupDescribe'
  | 'produce';

export interface RemoteBrokerClient {
  writeMarker(
    brokerId: number,
    topic: string,
    partitionIndex: number,
    marker: EndTransactionMarker,
  ): Promise<ErrorCode>;
  createVerificationCoordinator(localCoordinator: TransactionCoordinator): VerificationCoordinator;
  /** Resolves with undefined if the broker does not respond. */
  listOffsets(
    brokerId: number,
    request: ApiTypes['listOffsets']['requestDraft'],
  ): Promise<ApiTypes['listOffsets']['response'] | undefined>;
  /**
   * Sends a Produce request with records that this broker has created itself, such as dead letters.
   * Resolves with undefined if the other broker does not respond.
   */
  produce(
    brokerId: number,
    request: ApiTypes['produce']['requestDraft'],
  ): Promise<ApiTypes['produce']['response'] | undefined>;
  /**
   * Sends a request in the given version. Resolves with undefined if the broker does not respond.
   */
  request<N extends RemoteBrokerApi>(
    brokerId: number,
    name: N,
    request: ApiTypes[N]['requestDraft'],
    version: number,
  ): Promise<ApiTypes[N]['response'] | undefined>;
  getShareStatePeer(brokerId: number): ShareStatePeer;
}

export interface Coordinators {
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly transactionMarkers: TransactionMarkers;
  readonly transactionVerifier: TransactionVerifier;
}

export function startCoordinators(options: CoordinatorsOptions): Coordinators {
  const { clock, settings, image, partitions } = options;
  const groups = new GroupCoordinator(options);
  const transactionMarkers = new TransactionMarkers({
    clock,
    image,
    partitions,
    writeRemotely: options.remoteBrokers?.writeMarker.bind(options.remoteBrokers),
    writeOffsetsTopicMarker: (partitionIndex, marker) =>
      groups.completeTransaction(partitionIndex, marker),
  });
  const transactions = new TransactionCoordinator({ ...options, markers: transactionMarkers });

  partitions.addLeadershipListener(OFFSETS_TOPIC, groups.topic);
  partitions.addLeadershipListener(TRANSACTION_TOPIC, transactions.topic);

  const transactionVerifier = new TransactionVerifier({
    clock,
    settings,
    coordinator: options.remoteBrokers?.createVerificationCoordinator(transactions) ?? transactions,
    isEnabled: () => options.verifiesTransactions(),
  });
  return { groups, transactions, transactionMarkers, transactionVerifier };
}

export function stopCoordinators({
  groups,
  transactions,
}: Pick<Coordinators, 'groups' | 'transactions'>): void {
  transactions.stop();
  groups.stop();
}
