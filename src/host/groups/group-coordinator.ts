/**
 * The group coordinator of this broker: maps groups to partitions of `__consumer_offsets`, runs a
 * group machine for each partition that this broker leads, and maps errors to the errors of each
 * API.
 *
 * Source: KIP-98 and earlier for the mapping of groups to partitions; KIP-394, KIP-345, KIP-447 and
 * KIP-848 for the responses.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { forEachStepwise } from '../../basics/stepwise.ts';
import { internalSizes } from '../../config/internal-sizes.ts';
import { GroupMachine } from '../../machine/group/group-machine.ts';
import { encodeAssignmentJob } from '../../machine/group/assignor/job.ts';
import { EMPTY_GROUP_DESCRIPTION } from '../../machine/group/epochs/members.ts';
import type { GroupClient } from '../../machine/group/group-client.ts';
import type {
  ComputeAssignmentEffect,
  MemberEvictedEffect,
  GroupFollowUp,
  GroupEffect,
  GroupInput,
  GroupReply,
  PartitionOffset,
  ResolveRegexesEffect,
} from '../../machine/group/input.ts';
import type { TopicsChange } from '../../machine/machine.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { TopicLookup } from '../../machine/topics.ts';
import type { Partition } from '../../partition/partition.ts';
import type { Partitions } from '../../partition/partitions.ts';
import type { EndTransactionMarker } from '../../partition/transaction-end.ts';
import type { GroupRecord } from '../../wire/coordinator-record.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { Random } from '../../world/random.ts';
import type { Threads } from '../../world/threads.ts';
import { CoordinatedTopic, type InternalTopic } from '../coordinated-topic.ts';
import { readConsumerGroupConfig } from './consumer-settings.ts';
import { resolveRegexSubscriptions } from './regex-subscriptions.ts';
import { decodeOffsetsTopicRecord, encodeOffsetsTopicRecord } from './group-records.ts';
import { type GroupServices, describeGroupsOfType } from './group-services.ts';
import { GroupWorkerThread } from './group-thread.ts';
import { createTopicLookup } from '../metadata/image-topics.ts';
import { LazyGroupProtocols } from './lazy-group-protocols.ts';
import type { LatestOffsetDependencies } from './latest-offsets.ts';
import type { ShareGroups } from '../share/share-groups.ts';
import type { SharePersister } from '../share/share-persister.ts';
import type { StreamsGroups } from './streams-groups.ts';
import type { VerificationResult } from '../transactions/transaction-verifier.ts';
import type { ConfigReader } from '../../config/reader.ts';
import { type GroupSettings, readGroupSettings } from './group-settings.ts';
import { Host, type TransactionalWrite } from '../host.ts';
import {
  type CoordinatorResult,
  toCoordinatorError,
  toErrorResult,
} from '../coordinator-result.ts';
import { toTopicNameSet } from '../../machine/group/topic-names.ts';
import { sortLikeJavaComputeIfAbsent, hashTopicPartition } from '../../wire/java-hash.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import { isExpensiveRe2Pattern } from '../../wire/re2-pattern.ts';
import { randomUuid, randomCanonicalUuid } from '../../wire/uuid.ts';
import type { Behaviour } from '../../wire/generated/older/behaviour.ts';
import { yieldToEventLoopFairly, runInTimeSlices, ClockTimeSlicer } from '../../world/slices.ts';

export interface GroupCoordinatorOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: Pick<ConfigReader, 'int' | 'long'>;
  /** The current values, including dynamic configs. */
  readonly configs: Pick<ConfigReader, 'int' | 'long' | 'string' | 'list' | 'boolean'>;
  /**
   * How an older Kafka release behaves differently. Set only if the broker imitates such a release.
   */
  readonly olderReleaseBehaviour?: Behaviour | undefined;
  readonly image: MetadataImage;
  /** This broker's partitions. Share groups look up the latest offsets in them. */
  readonly partitions?: Pick<Partitions, 'nodeId' | 'find'> | undefined;
  readonly remoteBrokers?: Pick<LatestOffsetDependencies, 'listOffsets'> | undefined;
  /** The client of the share coordinators. Share groups need it. */
  shareState?(): Promise<SharePersister>;
  /**
   * Worker threads for long computations of consumer groups. If undefined, the event loop does all
   * the work.
   */
  readonly threads?: Threads | undefined;
  /**
   * Creates the topic if it does not exist. Resolves once the metadata image contains the topic or
   * the creation has failed.
   */
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /**
   * Called when groups cannot be loaded. They stay unavailable until this broker leads their
   * partition again.
   */
  onLoadFailure?(partition: Partition, failure: unknown): void;
  /** Called for each request of a disabled group protocol. */
  onDisabledGroupProtocol?(protocol: RefusedProtocol): void;
  /**
   * Called if an assignment that the worker thread has computed cannot be written to
   * `__consumer_offsets`.
   */
  onAssignmentNotStored?(assignment: UnstoredAssignment): void;
}

export interface UnstoredAssignment {
  readonly groupId: string;
  readonly memberCount: number;
  readonly partition: Partition;
  /**
   * The error of the write to `partition`, which is more specific than the one that clients get.
   */
  readonly error: ErrorCode;
}

/** A value of the clients' config `group.protocol`, or `share`. */
export type RefusedProtocol = 'consumer' | 'share' | 'streams';

const MAX_RECORDED_EVICTIONS = 200;
/** The error message for a regular expression that the worker thread could not compile. */
const REGEX_TOO_LARGE_MESSAGE = 'expression too large';

const NO_ERRORS: ReadonlyMap<string, ErrorCode> = new Map();

/**
 * Runs the state machine of one partition. A follow-up is work that waits until records are
 * committed, and an effect is work that the machine asks this coordinator to do.
 */
type GroupHost = Host<GroupInput, GroupRecord, GroupReply, GroupFollowUp, GroupEffect>;
type GroupResult<K extends GroupReply['kind']> = CoordinatorResult<GroupReply, K>;

export class GroupCoordinator {
  readonly #options: GroupCoordinatorOptions;
  readonly #settings: GroupSettings;
  readonly #topics: TopicLookup;
  readonly #thread: GroupWorkerThread;
  readonly #lazyProtocols: LazyGroupProtocols;
  /** `__consumer_offsets`, keyed by group id. */
  readonly topic: CoordinatedTopic<GroupHost>;
  /**
   * The members that were most recently removed for missing a deadline, of all groups, oldest
   * first. Kept only in memory.
   */
  readonly evicted: MemberEvictedEffect[] = [];

  readonly #submitter: Pick<GroupServices, 'submit' | 'submitPerPartition'> = {
    submit: (kind, groupId, input) => this.#submit(kind, this.topic.partitionOf(groupId), input),
    submitPerPartition: (kind, groupIds, buildInput) =>
      Promise.all(
        this.#groupByPartition(groupIds).map(async ([index, ids]) => {
          return { groupIds: ids, result: await this.#submit(kind, index, buildInput(ids)) };
        }),
      ),
  };

  constructor(options: GroupCoordinatorOptions) {
    this.#options = options;
    const { image, threads, clock } = options;
    this.#thread = new GroupWorkerThread(threads, clock);
    this.#settings = readGroupSettings(
      options.settings,
      readConsumerGroupConfig(options.configs, image, threads !== undefined),
      options.olderReleaseBehaviour,
    );
    this.#topics = createTopicLookup(image);

    this.#lazyProtocols = new LazyGroupProtocols({
      ...options,
      partitions: options.partitions ?? { nodeId: -1, find: () => undefined },
      listOffsets: options.remoteBrokers?.listOffsets?.bind(options.remoteBrokers),
      shareState: () =>
        options.shareState?.() ?? Promise.reject(new Error('no share coordinator is configured')),
      topics: this.#topics,
      ...this.#submitter,
    });

    this.topic = new CoordinatedTopic({
      image,
      topic: this.#settings.offsetsTopic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      openHost: (partition) => this.#openHost(partition),
    });
  }

  #openHost(partition: Partition): GroupHost {
    let machine: GroupMachine;
    const host: GroupHost = new Host({
      clock: this.#options.clock,
      partition,
      createMachine: () => {
        machine = new GroupMachine(
          this.#settings.machine,
          this.#topics,
          this.#lazyProtocols.protocols,
        );
        return machine;
      },
      beforeLoaded: () => this.#lazyProtocols.load(machine.protocolsToLoad),
      readRecord: decodeOffsetsTopicRecord,
      writeRecord: encodeOffsetsTopicRecord,
      codec: this.#settings.offsetsTopicCodec,
      writeTimeoutMs: this.#settings.offsetsCommitTimeoutMs,
      runEffect: (effect) => this.#runEffect(host, partition, effect),
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
    return host;
  }

  #runEffect(host: GroupHost, partition: Partition, effect: GroupEffect): void {
    switch (effect.kind) {
      case 'assign':
        return assertNeverRejects(this.#assign(host, partition, effect));
      case 'resolveExpressions':
        return assertNeverRejects(this.#resolveExpressions(host, effect));
      case 'evicted':
        this.evicted.push(effect);
        if (this.evicted.length > MAX_RECORDED_EVICTIONS) this.evicted.shift();
        return;
      default:
        return this.#lazyProtocols.runEffect(effect, (input) => host.submit(input));
    }
  }

  async #resolveExpressions(host: GroupHost, effect: ResolveRegexesEffect): Promise<void> {
    const { image, clock } = this.#options;
    const resolutionByExpression = await resolveRegexSubscriptions(
      effect,
      image,
      clock,
      this.#thread,
    );

    await host.submit({
      kind: 'expressionsResolved',
      groupId: effect.groupId,
      resolvedRegexes: resolutionByExpression,
    });
  }

  async #assign(
    host: GroupHost,
    partition: Partition,
    { groupId, group }: ComputeAssignmentEffect,
  ): Promise<void> {
    const job = await runInTimeSlices(
      encodeAssignmentJob(group, this.#topics),
      new ClockTimeSlicer(this.#options.clock, { mayItemsBeSlow: true }),
    );
    const changes = await this.#thread.run({ kind: 'assign', job });

    const outcome = changes && { job, changes };
    const result = await host.submit({ kind: 'assigned', groupId, group, outcome });
    if (result.ok) return;

    const memberCount = group.members.size;
    this.#options.onAssignmentNotStored?.({ groupId, memberCount, partition, error: result.error });
  }

  get assignors(): readonly string[] {
    return this.#settings.machine.consumer.assignors;
  }

  reportRefusedProtocol(protocol: RefusedProtocol): void {
    this.#options.onDisabledGroupProtocol?.(protocol);
  }

  /** The operations of share groups. Like those of streams groups, they load on first use. */
  share(): Promise<ShareGroups> {
    return this.#lazyProtocols.share();
  }

  streams(): Promise<StreamsGroups> {
    return this.#lazyProtocols.streams();
  }

  /**
   * Tells the machine of each partition about changed topics. With thousands of groups, this takes
   * several time slices. The caller must wait for the returned promise before it reports the next
   * change, or a new topic with the name of a deleted one could lose its offsets.
   */
  onTopicsChanged(change: TopicsChange): void | Promise<void> {
    const submissions = forEachStepwise([...this.topic.listPartitionHosts()], (host) =>
      assertNeverRejects(host.submit({ kind: 'topicsChanged', change })),
    );
    const timeSlicer = new ClockTimeSlicer(this.#options.clock, { mayItemsBeSlow: true });
    return runInTimeSlices(submissions, timeSlicer);
  }

  /**
   * Deletes empty groups without offsets now: all, or only this one. Otherwise, they are deleted by
   * the next regular check.
   */
  async expire(groupId?: string): Promise<void> {
    const hosts =
      groupId === undefined
        ? this.topic.listPartitionHosts()
        : [this.topic.getOrOpenHost(this.topic.partitionOf(groupId))];
    await Promise.all(
      [...hosts].flatMap((host) =>
        host === undefined ? [] : host.submit({ kind: 'expire', groupId }),
      ),
    );
  }

  /** Starts a rebalance although neither members nor topics have changed. */
  async rebalance(groupId: string): Promise<ErrorCode> {
    const index = this.topic.partitionOf(groupId);
    const { error } = await this.#submit('rebalance', index, { kind: 'rebalance', groupId });
    return error;
  }

  /** Commits the offsets that are above the committed ones, even while the group has members. */
  async advanceOffsets(groupId: string, offsets: readonly PartitionOffset[]): Promise<ErrorCode> {
    const index = this.topic.partitionOf(groupId);
    const input: GroupInput = { kind: 'advanceOffsets', groupId, offsets };
    const { error } = await this.#submit('advanceOffsets', index, input);
    return error;
  }

  /**
   * Extends the sessions of all members by `extensionMs`, so that they stay in their groups when
   * the clock is advanced by that time. `disconnectedMembers` get no extension.
   */
  extendMemberSessions(extensionMs: number, disconnectedMembers: ReadonlySet<string>): void {
    for (const host of this.topic.listPartitionHosts()) {
      assertNeverRejects(
        host.submit({
          kind: 'keepMembers',
          durationMs: extensionMs,
          disconnectedMemberIds: disconnectedMembers,
        }),
      );
    }
  }

  /** Deletes all groups and their offsets. Only for partitions without followers. */
  clear(): Promise<void> {
    this.evicted.length = 0;
    return this.topic.clear();
  }

  stop(): void {
    this.topic.stop();
    this.#thread.terminate();
  }

  async #submit<K extends GroupReply['kind']>(
    kind: K,
    index: number,
    input: GroupInput,
    mapError = toCoordinatorError,
    transaction?: TransactionalWrite,
  ): Promise<GroupResult<K>> {
    if (this.topic.isStopped) return toErrorResult(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const host = this.topic.getOrOpenHost(index);
    if (host === undefined) return toErrorResult(ErrorCode.NOT_COORDINATOR);

    const result = await host.submit(input, transaction);
    if (!result.ok) return toErrorResult(mapError(result.error));

    const { reply } = result;
    if (reply.kind === 'refused') return toErrorResult(reply.error as ErrorCode);
    if (reply.kind !== kind) {
      throw new Error(`the group machine answered ${input.kind} with ${reply.kind}`);
    }
    return { error: ErrorCode.NONE, reply: reply as Extract<GroupReply, { kind: K }> };
  }

  async joinGroup(
    request: Request<'joinGroup'>,
    client: GroupClient,
  ): Promise<Response<'joinGroup'>> {
    const buildErrorResponse = (errorCode: ErrorCode, memberId: string): Response<'joinGroup'> => {
      return {
        errorCode,
        memberId,
        generationId: -1,
        protocolType: null,
        protocolName: null,
        leader: '',
        members: [],
      };
    };

    if (request.groupId === '') {
      return buildErrorResponse(ErrorCode.INVALID_GROUP_ID, request.memberId);
    }

    const { groupMinSessionTimeoutMs, groupMaxSessionTimeoutMs } = this.#settings;
    const { sessionTimeoutMs } = request;
    if (
      sessionTimeoutMs < groupMinSessionTimeoutMs ||
      sessionTimeoutMs > groupMaxSessionTimeoutMs
    ) {
      return buildErrorResponse(ErrorCode.INVALID_SESSION_TIMEOUT, request.memberId);
    }

    const { random } = this.#options;
    const generatedIds = {
      newMemberIdSuffix: randomCanonicalUuid(random),
      newMemberUuid: randomUuid(random),
    };

    const result = await this.#submit('join', this.topic.partitionOf(request.groupId), {
      kind: 'join',
      request,
      client,
      ...generatedIds,
    });
    return result.reply?.response ?? buildErrorResponse(result.error, '');
  }

  async syncGroup(request: Request<'syncGroup'>): Promise<Response<'syncGroup'>> {
    const buildErrorResponse = (errorCode: ErrorCode): Response<'syncGroup'> => ({
      errorCode,
      assignment: Buffer.alloc(0),
    });
    if (request.groupId === '') return buildErrorResponse(ErrorCode.INVALID_GROUP_ID);

    const result = await this.#submit('sync', this.topic.partitionOf(request.groupId), {
      kind: 'sync',
      request,
    });
    if (result.reply !== undefined) return result.reply.response;

    // Classic consumers fail if SyncGroup reports a loading coordinator. Their rebalance is lost, so
    // they have to join again.
    const isLoading = result.error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return buildErrorResponse(isLoading ? ErrorCode.REBALANCE_IN_PROGRESS : result.error);
  }

  /**
   * Handles the heartbeat of a classic group. Returns NONE while the group is loading, as Kafka
   * does, so that members stay in their group.
   */
  async heartbeat(request: Request<'heartbeat'>): Promise<Response<'heartbeat'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID };

    const result = await this.#submit('heartbeat', this.topic.partitionOf(request.groupId), {
      kind: 'heartbeat',
      request,
    });
    if (result.reply !== undefined) return result.reply.response;

    return {
      errorCode:
        result.error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : result.error,
    };
  }

  async leaveGroup(request: Request<'leaveGroup'>): Promise<Response<'leaveGroup'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID };

    const result = await this.#submit('leave', this.topic.partitionOf(request.groupId), {
      kind: 'leave',
      request,
    });
    if (result.reply !== undefined) return result.reply.response;
    if (result.error !== ErrorCode.UNKNOWN_MEMBER_ID) return { errorCode: result.error };

    const members = request.members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      errorCode: result.error,
    }));
    return { errorCode: ErrorCode.NONE, members };
  }

  /** Handles ConsumerGroupHeartbeat. The caller must have validated the request. */
  async consumerHeartbeat(
    request: Request<'consumerGroupHeartbeat'>,
    client: GroupClient,
  ): Promise<Response<'consumerGroupHeartbeat'>> {
    // Generate an id only for a new member that sends none (version 0), because generating a random
    // id costs more than handling a heartbeat.
    const generatedUuid = request.memberId === '' ? randomUuid(this.#options.random) : '';

    const { subscribedTopicRegex: expression } = request;
    let clientWithRegexCheck = client;
    if (expression !== null && isExpensiveRe2Pattern(expression)) {
      // Null means that the expression is valid, undefined that the thread has failed.
      const checkResult = await this.#thread.run({ kind: 'check', expression });
      const error = checkResult === undefined ? REGEX_TOO_LARGE_MESSAGE : checkResult;
      clientWithRegexCheck = { ...client, regexValidation: { error } };
    }

    const index = this.topic.partitionOf(request.groupId);
    const names = request.subscribedTopicNames;
    const subscribedTopicNames =
      names !== null && names.length > internalSizes.subscribedTopicsPerStep
        ? await this.#prepareTopicNames(names, index)
        : names;

    const input: GroupInput = {
      kind: 'consumerHeartbeat',
      request: names === subscribedTopicNames ? request : { ...request, subscribedTopicNames },
      client: clientWithRegexCheck,
      newMemberUuid: generatedUuid,
    };
    const result = await this.#submit('consumerHeartbeat', index, input);
    if (result.reply !== undefined) return result.reply.response;
    return { throttleTimeMs: 0, errorCode: result.error, memberEpoch: 0, heartbeatIntervalMs: 0 };
  }

  /**
   * Prepares a subscription to many topics before its heartbeat is submitted: sorts the names, and
   * passes them to the machine in small parts. Yields to other requests between the parts.
   */
  async #prepareTopicNames(names: readonly string[], index: number): Promise<string[]> {
    const { clock } = this.#options;
    await yieldToEventLoopFairly(clock);
    const sortedNames = names.toSorted();

    await yieldToEventLoopFairly(clock);
    const topicNameSet = toTopicNameSet(sortedNames);

    const chunkSize = internalSizes.subscribedTopicsPerStep;
    for (let startIndex = 0; startIndex < sortedNames.length; startIndex += chunkSize) {
      await yieldToEventLoopFairly(clock);
      await this.#submit('lookAhead', index, {
        kind: 'lookAhead',
        topicNames: sortedNames.slice(startIndex, startIndex + chunkSize),
      });
    }

    await yieldToEventLoopFairly(clock);
    await this.#submit('lookAhead', index, {
      kind: 'lookAhead',
      topicNames: [],
      allTopicNames: topicNameSet,
    });

    await yieldToEventLoopFairly(clock);
    return sortedNames;
  }

  describeConsumerGroups(
    groupIds: readonly string[],
  ): Promise<Response<'consumerGroupDescribe'>['groups'][number][]> {
    return describeGroupsOfType(groupIds, EMPTY_GROUP_DESCRIPTION, (validGroupIds) => {
      return this.#submitter.submitPerPartition('describeConsumers', validGroupIds, (ids) => ({
        kind: 'describeConsumers',
        groupIds: ids,
      }));
    });
  }

  /**
   * The caller must fill in both the name and the id of each topic. An empty group id is accepted,
   * because old clients send one.
   */
  async commitOffsets(
    request: Request<'offsetCommit'>,
    client: GroupClient,
  ): Promise<Response<'offsetCommit'>> {
    const index = this.topic.partitionOf(request.groupId);
    const input: GroupInput = { kind: 'commit', request, client };
    const result = await this.#submit('commit', index, input, toOffsetCommitError);
    if (result.reply !== undefined) return result.reply.response;
    return buildCommitErrorResponse(request, result.error);
  }

  /**
   * `verify` checks that the group's partition of `__consumer_offsets` is part of the transaction.
   * The caller must fill in both the name and the id of each topic.
   */
  async commitInTransaction(
    request: Request<'txnOffsetCommit'>,
    apiVersion: number,
    verify: (partition: Partition) => Promise<VerificationResult>,
  ): Promise<Response<'txnOffsetCommit'>> {
    const buildErrorResponse = (errorCode: ErrorCode): Response<'txnOffsetCommit'> =>
      buildCommitErrorResponse(request, errorCode);

    if (this.topic.isStopped) return buildErrorResponse(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (request.groupId === '') return buildErrorResponse(ErrorCode.INVALID_GROUP_ID);

    const index = this.topic.partitionOf(request.groupId);
    const partition = this.topic.partition(index);
    if (partition === undefined) {
      return buildErrorResponse(
        this.topic.exists ? ErrorCode.NOT_COORDINATOR : ErrorCode.COORDINATOR_NOT_AVAILABLE,
      );
    }

    // If the partition is not part of the transaction, no marker would ever end these offsets.
    const { error, guard } = await verify(partition);
    if (error !== ErrorCode.NONE) return buildErrorResponse(toCoordinatorError(error));

    const transaction = {
      producerId: Number(request.producerId),
      producerEpoch: request.producerEpoch,
      guard,
    };
    const input: GroupInput = { kind: 'commitInTransaction', request, apiVersion };

    const result = await this.#submit(
      'commitInTransaction',
      index,
      input,
      toOffsetCommitError,
      transaction,
    );
    return result.reply?.response ?? buildErrorResponse(result.error);
  }

  /**
   * Writes a transaction marker to a partition of `__consumer_offsets`, which commits or discards
   * the transaction's offsets.
   */
  async completeTransaction(index: number, marker: EndTransactionMarker): Promise<ErrorCode> {
    if (this.topic.isStopped) return ErrorCode.NOT_LEADER_OR_FOLLOWER;

    const host = this.topic.getOrOpenHost(index);
    const error = (await host?.completeTransaction(marker)) ?? ErrorCode.NOT_COORDINATOR;

    // The sender of a marker expects the errors of a partition, not those of a coordinator. It
    // retries on NOT_LEADER_OR_FOLLOWER.
    const isCoordinatorUnavailable =
      error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || error === ErrorCode.NOT_COORDINATOR;
    return isCoordinatorUnavailable ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error;
  }

  /**
   * Fetches the offsets of one group. In all versions of OffsetFetch, a failure is one error for
   * the whole group.
   */
  async fetchOffsets(
    group: Request<'offsetFetch'>['groups'][number],
    requireStable: boolean,
  ): Promise<NonNullable<Response<'offsetFetch'>['groups']>[number]> {
    const input: GroupInput = { kind: 'fetch', group, requireStable };
    const result = await this.#submit(
      'fetch',
      this.topic.partitionOf(group.groupId),
      input,
      toOffsetFetchError,
    );
    return (
      result.reply?.response ?? { groupId: group.groupId, topics: [], errorCode: result.error }
    );
  }

  async deleteOffsets(request: Request<'offsetDelete'>): Promise<Response<'offsetDelete'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID, topics: [] };
    const result = await this.#submit('deleteOffsets', this.topic.partitionOf(request.groupId), {
      kind: 'deleteOffsets',
      request,
    });
    return result.reply?.response ?? { errorCode: result.error, topics: [] };
  }

  async describeGroups(
    groupIds: readonly string[],
    client: GroupClient,
  ): Promise<Response<'describeGroups'>['groups'][number][]> {
    const partitionResults = await this.#submitter.submitPerPartition(
      'describe',
      groupIds,
      (ids) => ({
        kind: 'describe',
        groupIds: ids,
        client,
      }),
    );

    return partitionResults.flatMap(({ groupIds: ids, result }) => {
      return (
        result.reply?.groups ?? ids.map((groupId) => buildErrorDescription(groupId, result.error))
      );
    });
  }

  /**
   * While any partition is loading, the response contains only the error
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  async listGroups(request: Request<'listGroups'>): Promise<Response<'listGroups'>> {
    if (this.topic.isStopped) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };

    const input: GroupInput = { kind: 'list', request };
    const results = await Promise.all(
      this.topic.indexes().map((index) => this.#submit('list', index, input)),
    );

    const groups: Response<'listGroups'>['groups'][number][] = [];
    for (const result of results) {
      if (result.reply !== undefined) {
        groups.push(...result.reply.groups);
      } else if (result.error !== ErrorCode.NOT_COORDINATOR) {
        return { errorCode: result.error, groups: [] };
      }
    }
    return { errorCode: ErrorCode.NONE, groups };
  }

  async deleteGroups(
    requestedGroupIds: readonly string[],
  ): Promise<Response<'deleteGroups'>['results'][number][]> {
    // Share groups also have state at the share coordinator. Their code is loaded only if there are
    // share groups.
    let errors = NO_ERRORS;
    if (this.#lazyProtocols.protocols.share !== undefined) {
      const shareGroups = await this.share();
      errors = await shareGroups.deleteStates(requestedGroupIds);
    }

    // A group whose state could not be deleted stays, or nothing would refer to that state any
    // more.
    const groupIds =
      errors.size === 0
        ? requestedGroupIds
        : requestedGroupIds.filter((groupId) => !errors.has(groupId));

    const partitionResults = await this.#submitter.submitPerPartition(
      'deleteGroups',
      groupIds,
      (ids) => ({
        kind: 'deleteGroups',
        groupIds: ids,
      }),
    );
    const results = partitionResults.flatMap(({ groupIds: ids, result }) => {
      return result.reply?.results ?? ids.map((groupId) => ({ groupId, errorCode: result.error }));
    });

    const failedResults = [...errors].map(([groupId, errorCode]) => ({ groupId, errorCode }));
    return [...failedResults, ...results];
  }

  /**
   * Groups the ids by partition, in Apache Kafka's order. The response lists the groups in the same
   * order.
   */
  #groupByPartition(groupIds: readonly string[]): readonly [number, string[]][] {
    const groupIdsByPartition = Map.groupBy(groupIds, (groupId) => this.topic.partitionOf(groupId));
    return sortLikeJavaComputeIfAbsent([...groupIdsByPartition], ([index]) =>
      hashTopicPartition(this.#settings.offsetsTopic.name, index),
    );
  }
}

function buildCommitErrorResponse(
  request: Request<'offsetCommit'> | Request<'txnOffsetCommit'>,
  errorCode: ErrorCode,
) {
  const topics = request.topics.map(({ name, topicId, partitions }) => {
    return {
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    };
  });
  return { throttleTimeMs: 0, topics };
}

function buildErrorDescription(
  groupId: string,
  errorCode: ErrorCode,
): Response<'describeGroups'>['groups'][number] {
  return { errorCode, groupId, groupState: '', protocolType: '', protocolData: '', members: [] };
}

/** The offsets of a commit are one batch, so a batch that is too large is the client's fault. */
function toOffsetCommitError(error: ErrorCode): ErrorCode {
  return error === ErrorCode.MESSAGE_TOO_LARGE || error === ErrorCode.RECORD_LIST_TOO_LARGE
    ? ErrorCode.INVALID_COMMIT_OFFSET_SIZE
    : toCoordinatorError(error);
}

/**
 * Like `toCoordinatorError`, but maps to NOT_COORDINATOR instead of COORDINATOR_NOT_AVAILABLE, on
 * which consumers before 3.9 do not retry OffsetFetch.
 */
function toOffsetFetchError(error: ErrorCode): ErrorCode {
  const mappedError = toCoordinatorError(error);
  return mappedError === ErrorCode.COORDINATOR_NOT_AVAILABLE && error !== mappedError
    ? ErrorCode.NOT_COORDINATOR
    : mappedError;
}
