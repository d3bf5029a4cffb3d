/**
 * The group coordinator of this broker: maps groups to partitions of `__consumer_offsets`, runs a group machine for each
 * partition that this broker leads, and maps errors to the errors of each API.
 *
 * Source: KIP-98 and earlier for the mapping of groups to partitions; KIP-394, KIP-345, KIP-447 and KIP-848 for the responses.
 */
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
import { consumerSettingsOf } from './consumer-settings.ts';
import { resolvedExpressions } from './expressions.ts';
import { readRecord, writeRecord } from './group-records.ts';
import { type GroupServices, describeEach } from './group-services.ts';
import { GroupThread } from './group-thread.ts';
import { topicsOf } from '../metadata/image-topics.ts';
import { LaterGroups } from './later-groups.ts';
import type { OffsetSources } from './latest-offsets.ts';
import type { ShareGroups } from '../share/share-groups.ts';
import type { SharePersister } from '../share/share-persister.ts';
import type { StreamsGroups } from './streams-groups.ts';
import type { Verified } from '../transactions/transaction-verifier.ts';
import type { ConfigReader } from '../../config/reader.ts';
import { type GroupSettings, groupSettingsOf } from './group-settings.ts';
import { Host, type TransactionalWrite } from '../host.ts';
import { type CoordinatorAnswer, coordinatorErrorOf, failed } from '../coordinator-answer.ts';
import { toTopicNameSet } from '../../machine/group/topic-names.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import { sortLikeJavaComputeIfAbsent, hashTopicPartition } from '../../wire/java-hash.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import { isLargePattern } from '../../wire/re2-pattern.ts';
import { randomUuid, randomCanonicalUuid } from '../../wire/uuid.ts';
import type { Behaviour } from '../../wire/generated/older/behaviour.ts';
import { giveWay, inSlices, Slices } from '../../world/slices.ts';

export interface GroupCoordinatorOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: Pick<ConfigReader, 'int' | 'long'>;
  /** The current values, including dynamic configs. */
  readonly configs: Pick<ConfigReader, 'int' | 'long' | 'string' | 'list' | 'boolean'>;
  /** Set if the broker imitates an older release. */
  readonly older?: Behaviour | undefined;
  readonly image: MetadataImage;
  /** Needed for the offsets of share groups. */
  readonly partitions?: Pick<Partitions, 'nodeId' | 'find'> | undefined;
  readonly elsewhere?: Pick<OffsetSources, 'listOffsets'> | undefined;
  /** The client of the share coordinators. Share groups need it. */
  shareState?(): Promise<SharePersister>;
  /** Worker threads for long computations of consumer groups. If undefined, the event loop does all the work. */
  readonly threads?: Threads | undefined;
  /** Creates the topic if it does not exist. Resolves once the metadata image contains the topic or the creation has failed. */
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  /** Called when groups cannot be loaded. They stay unavailable until this broker leads their partition again. */
  onLoadFailure?(partition: Partition, failure: unknown): void;
  /** Called for each request of a disabled group protocol. */
  onRefusedProtocol?(protocol: RefusedProtocol): void;
}

/** A value of the clients' config `group.protocol`, or `share`. */
export type RefusedProtocol = 'consumer' | 'share' | 'streams';

/** Longer lists of subscribed topics are prepared before the heartbeat is processed, this many topics at a time. */
const MANY_TOPICS = 2000;
const MOST_EVICTED = 200;
/** The error of an expression that the worker thread could not compile. */
const TOO_LARGE = 'expression too large';

const NO_ERRORS: ReadonlyMap<string, ErrorCode> = new Map();

type GroupHost = Host<GroupInput, GroupRecord, GroupReply, GroupFollowUp, GroupEffect>;
type Answer<K extends GroupReply['kind']> = CoordinatorAnswer<GroupReply, K>;

export class GroupCoordinator {
  readonly #options: GroupCoordinatorOptions;
  readonly #settings: GroupSettings;
  readonly #topics: TopicLookup;
  readonly #thread: GroupThread;
  readonly #later: LaterGroups;
  /** `__consumer_offsets`, keyed by group id. */
  readonly topic: CoordinatedTopic<GroupHost>;
  /** The latest members that missed a deadline, of all groups. Lost when the broker stops. */
  readonly evicted: MemberEvictedEffect[] = [];

  readonly #machines: Pick<GroupServices, 'submit' | 'submitEach'> = {
    submit: (kind, groupId, input) => this.#submit(kind, this.topic.partitionOf(groupId), input),
    submitEach: (kind, groupIds, inputFor) =>
      Promise.all(
        this.#byPartition(groupIds).map(async ([index, ids]) => {
          return { groupIds: ids, answer: await this.#submit(kind, index, inputFor(ids)) };
        }),
      ),
  };

  constructor(options: GroupCoordinatorOptions) {
    this.#options = options;
    const { image, threads, clock } = options;
    this.#thread = new GroupThread(threads, clock);
    this.#settings = groupSettingsOf(
      options.settings,
      consumerSettingsOf(options.configs, image, threads !== undefined),
      options.older,
    );
    this.#topics = topicsOf(image);
    this.#later = new LaterGroups({
      ...options,
      partitions: options.partitions ?? { nodeId: -1, find: () => undefined },
      listOffsets: options.elsewhere?.listOffsets?.bind(options.elsewhere),
      shareState: () => options.shareState?.() ?? Promise.reject(new Error('no share coordinator is configured')),
      topics: this.#topics,
      ...this.#machines,
    });
    this.topic = new CoordinatedTopic({
      image,
      topic: this.#settings.offsetsTopic,
      createInternalTopic: (topic) => options.createInternalTopic(topic),
      open: (partition) => this.#open(partition),
    });
  }

  #open(partition: Partition): GroupHost {
    let machine: GroupMachine;
    const host: GroupHost = new Host({
      clock: this.#options.clock,
      partition,
      machine: () => (machine = new GroupMachine(this.#settings.machine, this.#topics, this.#later.protocols)),
      beforeLoaded: () => this.#later.load(machine.missingProtocols),
      readRecord,
      writeRecord,
      codec: this.#settings.offsetsTopicCodec,
      writeTimeoutMs: this.#settings.offsetsCommitTimeoutMs,
      carryOut: (effect) => this.#carryOut(host, effect),
      onLoadFailure: (failure) => this.#options.onLoadFailure?.(partition, failure),
    });
    return host;
  }

  #carryOut(host: GroupHost, effect: GroupEffect): void {
    switch (effect.kind) {
      case 'assign':
        return void this.#assign(host, effect);
      case 'resolveExpressions':
        return void this.#resolve(host, effect);
      case 'evicted':
        this.evicted.push(effect);
        if (this.evicted.length > MOST_EVICTED) this.evicted.shift();
        return;
      default:
        return this.#later.carryOut(effect, (input) => host.submit(input));
    }
  }

  async #resolve(host: GroupHost, effect: ResolveRegexesEffect): Promise<void> {
    const { image, clock } = this.#options;
    const resolved = await resolvedExpressions(effect, image, clock, this.#thread);
    await host.submit({ kind: 'expressionsResolved', groupId: effect.groupId, resolvedRegexes: resolved });
  }

  async #assign(host: GroupHost, { groupId, group }: ComputeAssignmentEffect): Promise<void> {
    const job = await inSlices(
      encodeAssignmentJob(group, this.#topics),
      new Slices(this.#options.clock, { areItemsLarge: true }),
    );
    const changes = await this.#thread.do({ kind: 'assign', job });
    await host.submit({ kind: 'assigned', groupId, group, outcome: changes && { job, changes } });
  }

  get assignors(): readonly string[] {
    return this.#settings.machine.consumer.assignors;
  }

  refusedProtocol(protocol: RefusedProtocol): void {
    this.#options.onRefusedProtocol?.(protocol);
  }

  share(): Promise<ShareGroups> {
    return this.#later.share();
  }

  streams(): Promise<StreamsGroups> {
    return this.#later.streams();
  }

  onTopicsChanged(change: TopicsChange): void {
    for (const host of this.topic.hosts()) void host.submit({ kind: 'topicsChanged', change });
  }

  /** Deletes empty groups without offsets now: all, or only this one. Otherwise, they are deleted by the next regular check. */
  async expire(groupId?: string): Promise<void> {
    const hosts = groupId === undefined ? this.topic.hosts() : [this.topic.hostOf(this.topic.partitionOf(groupId))];
    await Promise.all([...hosts].flatMap((host) => (host === undefined ? [] : host.submit({ kind: 'expire', groupId }))));
  }

  /** Starts a rebalance although neither members nor topics have changed. */
  async rebalance(groupId: string): Promise<ErrorCode> {
    return (await this.#submit('rebalance', this.topic.partitionOf(groupId), { kind: 'rebalance', groupId })).error;
  }

  /** Commits the offsets that are above the committed ones, even while the group has members. */
  async advanceOffsets(groupId: string, offsets: readonly PartitionOffset[]): Promise<ErrorCode> {
    return (await this.#submit('advanceOffsets', this.topic.partitionOf(groupId), { kind: 'advanceOffsets', groupId, offsets }))
      .error;
  }

  /** Keeps the members of all groups while the clock advances by this time, except those whose clients are gone. */
  keepMembers(byMs: number, goneMembers: ReadonlySet<string>): void {
    for (const host of this.topic.hosts())
      void host.submit({ kind: 'keepMembers', durationMs: byMs, disconnectedMemberIds: goneMembers });
  }

  /** Deletes all groups and their offsets. Only for partitions without followers. */
  clear(): Promise<void> {
    this.evicted.length = 0;
    return this.topic.clear();
  }

  stop(): void {
    this.topic.stop();
    this.#thread.end();
  }

  async #submit<K extends GroupReply['kind']>(
    kind: K,
    index: number,
    input: GroupInput,
    errorOf = coordinatorErrorOf,
    transaction?: TransactionalWrite,
  ): Promise<Answer<K>> {
    if (this.topic.isStopped) return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const host = this.topic.hostOf(index);
    if (host === undefined) return failed(ErrorCode.NOT_COORDINATOR);
    const answer = await host.submit(input, transaction);
    if (!answer.ok) return failed(errorOf(answer.error));
    const { reply } = answer;
    if (reply.kind === 'refused') return failed(reply.error as ErrorCode);
    if (reply.kind !== kind) throw new Error(`the group machine answered ${input.kind} with ${reply.kind}`);
    return { error: ErrorCode.NONE, reply: reply as Extract<GroupReply, { kind: K }> };
  }

  async joinGroup(request: Request<'joinGroup'>, client: GroupClient): Promise<Response<'joinGroup'>> {
    const refuse = (errorCode: ErrorCode, memberId: string): Response<'joinGroup'> => {
      return { errorCode, memberId, generationId: -1, protocolType: null, protocolName: null, leader: '', members: [] };
    };
    if (request.groupId === '') return refuse(ErrorCode.INVALID_GROUP_ID, request.memberId);
    const { groupMinSessionTimeoutMs, groupMaxSessionTimeoutMs } = this.#settings;
    if (request.sessionTimeoutMs < groupMinSessionTimeoutMs || request.sessionTimeoutMs > groupMaxSessionTimeoutMs) {
      return refuse(ErrorCode.INVALID_SESSION_TIMEOUT, request.memberId);
    }
    const { random } = this.#options;
    const fresh = { newMemberIdSuffix: randomCanonicalUuid(random), newMemberUuid: randomUuid(random) };
    const answer = await this.#submit('join', this.topic.partitionOf(request.groupId), {
      kind: 'join',
      request,
      client,
      ...fresh,
    });
    return answer.reply?.response ?? refuse(answer.error, '');
  }

  async syncGroup(request: Request<'syncGroup'>): Promise<Response<'syncGroup'>> {
    const refuse = (errorCode: ErrorCode): Response<'syncGroup'> => ({ errorCode, assignment: Buffer.alloc(0) });
    if (request.groupId === '') return refuse(ErrorCode.INVALID_GROUP_ID);
    const answer = await this.#submit('sync', this.topic.partitionOf(request.groupId), { kind: 'sync', request });
    return answer.reply?.response ?? refuse(answer.error);
  }

  /** Returns NONE while the group is loading, as Kafka does, so that members stay in their group. */
  async heartbeat(request: Request<'heartbeat'>): Promise<Response<'heartbeat'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID };
    const answer = await this.#submit('heartbeat', this.topic.partitionOf(request.groupId), { kind: 'heartbeat', request });
    if (answer.reply !== undefined) return answer.reply.response;
    return { errorCode: answer.error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : answer.error };
  }

  async leaveGroup(request: Request<'leaveGroup'>): Promise<Response<'leaveGroup'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID };
    const answer = await this.#submit('leave', this.topic.partitionOf(request.groupId), { kind: 'leave', request });
    if (answer.reply !== undefined) return answer.reply.response;
    if (answer.error !== ErrorCode.UNKNOWN_MEMBER_ID) return { errorCode: answer.error };
    const members = request.members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      errorCode: answer.error,
    }));
    return { errorCode: ErrorCode.NONE, members };
  }

  /** The request handler has already validated the request. */
  async consumerHeartbeat(
    request: Request<'consumerGroupHeartbeat'>,
    client: GroupClient,
  ): Promise<Response<'consumerGroupHeartbeat'>> {
    // Only new members of version 0 need an id, and random ids cost more than a heartbeat.
    const freshUuid = request.memberId === '' ? randomUuid(this.#options.random) : '';
    const { subscribedTopicRegex: expression } = request;
    const isLarge = expression !== null && isLargePattern(expression);
    const error = isLarge ? await this.#thread.do({ kind: 'check', expression }) : undefined;
    const known = isLarge ? { ...client, regexValidation: { error: error === undefined ? TOO_LARGE : error } } : client;
    const index = this.topic.partitionOf(request.groupId);
    const names = request.subscribedTopicNames;
    const subscribedTopicNames = names !== null && names.length > MANY_TOPICS ? await this.#prepared(names, index) : names;
    const input: GroupInput = {
      kind: 'consumerHeartbeat',
      request: names === subscribedTopicNames ? request : { ...request, subscribedTopicNames },
      client: known,
      newMemberUuid: freshUuid,
    };
    const answer = await this.#submit('consumerHeartbeat', index, input);
    if (answer.reply !== undefined) return answer.reply.response;
    return { throttleTimeMs: 0, errorCode: answer.error, memberEpoch: 0, heartbeatIntervalMs: 0 };
  }

  /** Does most of the work for many topics in advance, in small parts, and yields to other requests between them. */
  async #prepared(names: readonly string[], index: number): Promise<string[]> {
    const { clock } = this.#options;
    await giveWay(clock);
    const sorted = names.toSorted();
    await giveWay(clock);
    const all = toTopicNameSet(sorted);
    for (let at = 0; at < sorted.length; at += MANY_TOPICS) {
      await giveWay(clock);
      await this.#submit('lookAhead', index, { kind: 'lookAhead', topicNames: sorted.slice(at, at + MANY_TOPICS) });
    }
    await giveWay(clock);
    await this.#submit('lookAhead', index, { kind: 'lookAhead', topicNames: [], allTopicNames: all });
    await giveWay(clock);
    return sorted;
  }

  describeConsumerGroups(groupIds: readonly string[]): Promise<Response<'consumerGroupDescribe'>['groups'][number][]> {
    return describeEach(groupIds, EMPTY_GROUP_DESCRIPTION, (named) => {
      return this.#machines.submitEach('describeConsumers', named, (ids) => ({ kind: 'describeConsumers', groupIds: ids }));
    });
  }

  /** The request contains both the name and the id of each topic. Old clients send an empty group id. */
  async commitOffsets(request: Request<'offsetCommit'>, client: GroupClient): Promise<Response<'offsetCommit'>> {
    const answer = await this.#submit('commit', this.topic.partitionOf(request.groupId), { kind: 'commit', request, client });
    if (answer.reply !== undefined) return answer.reply.response;
    return refusedOffsets(request, answer.error);
  }

  /** `verify` checks the partition of `__consumer_offsets`. The request contains the name and the id of each topic. */
  async commitInTransaction(
    request: Request<'txnOffsetCommit'>,
    apiVersion: number,
    verify: (partition: Partition) => Promise<Verified>,
  ): Promise<Response<'txnOffsetCommit'>> {
    const refuse = (errorCode: ErrorCode): Response<'txnOffsetCommit'> => refusedOffsets(request, errorCode);
    if (this.topic.isStopped) return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (request.groupId === '') return refuse(ErrorCode.INVALID_GROUP_ID);
    const index = this.topic.partitionOf(request.groupId);
    const partition = this.topic.partition(index);
    if (partition === undefined)
      return refuse(this.topic.exists ? ErrorCode.NOT_COORDINATOR : ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const { error, guard } = await verify(partition);
    if (error !== ErrorCode.NONE) return refuse(coordinatorErrorOf(error));
    const transaction = { producerId: Number(request.producerId), producerEpoch: request.producerEpoch, guard };
    const input: GroupInput = { kind: 'commitInTransaction', request, apiVersion };
    const answer = await this.#submit('commitInTransaction', index, input, coordinatorErrorOf, transaction);
    return answer.reply?.response ?? refuse(answer.error);
  }

  /** Writes a transaction marker to a partition of `__consumer_offsets`, which commits or discards the transaction's offsets. */
  async completeTransaction(index: number, end: EndTransactionMarker): Promise<ErrorCode> {
    if (this.topic.isStopped) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = (await this.topic.hostOf(index)?.completeTransaction(end)) ?? ErrorCode.NOT_COORDINATOR;
    const isElsewhere = error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || error === ErrorCode.NOT_COORDINATOR;
    return isElsewhere ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error;
  }

  /** All versions return one error for the whole group. */
  async fetchOffsets(
    group: Request<'offsetFetch'>['groups'][number],
    requireStable: boolean,
  ): Promise<(Response<'offsetFetch'>['groups'] & {})[number]> {
    const input: GroupInput = { kind: 'fetch', group, requireStable };
    const answer = await this.#submit('fetch', this.topic.partitionOf(group.groupId), input, fetchErrorOf);
    return answer.reply?.response ?? { groupId: group.groupId, topics: [], errorCode: answer.error };
  }

  async deleteOffsets(request: Request<'offsetDelete'>): Promise<Response<'offsetDelete'>> {
    if (request.groupId === '') return { errorCode: ErrorCode.INVALID_GROUP_ID, topics: [] };
    const answer = await this.#submit('deleteOffsets', this.topic.partitionOf(request.groupId), {
      kind: 'deleteOffsets',
      request,
    });
    return answer.reply?.response ?? { errorCode: answer.error, topics: [] };
  }

  async describeGroups(
    groupIds: readonly string[],
    client: GroupClient,
  ): Promise<Response<'describeGroups'>['groups'][number][]> {
    const parts = await this.#machines.submitEach('describe', groupIds, (ids) => ({ kind: 'describe', groupIds: ids, client }));
    return parts.flatMap(({ groupIds: ids, answer }) => {
      return answer.reply?.groups ?? ids.map((groupId) => undescribed(groupId, answer.error));
    });
  }

  /** While any partition is loading, the response contains only the error COORDINATOR_LOAD_IN_PROGRESS. */
  async listGroups(request: Request<'listGroups'>): Promise<Response<'listGroups'>> {
    if (this.topic.isStopped) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };
    const input: GroupInput = { kind: 'list', request };
    const answers = await Promise.all(this.topic.indexes().map((index) => this.#submit('list', index, input)));
    const groups: Response<'listGroups'>['groups'][number][] = [];
    for (const answer of answers) {
      if (answer.reply !== undefined) groups.push(...answer.reply.groups);
      else if (answer.error !== ErrorCode.NOT_COORDINATOR) return { errorCode: answer.error, groups: [] };
    }
    return { errorCode: ErrorCode.NONE, groups };
  }

  async deleteGroups(all: readonly string[]): Promise<Response<'deleteGroups'>['results'][number][]> {
    // Share groups also have state at the share coordinator. Their code is loaded only if there are share groups.
    const errors = this.#later.protocols.share === undefined ? NO_ERRORS : await (await this.share()).deleteStates(all);
    const groupIds = errors.size === 0 ? all : all.filter((groupId) => !errors.has(groupId));
    const parts = await this.#machines.submitEach('deleteGroups', groupIds, (ids) => ({ kind: 'deleteGroups', groupIds: ids }));
    const results = parts.flatMap(({ groupIds: ids, answer }) => {
      return answer.reply?.results ?? ids.map((groupId) => ({ groupId, errorCode: answer.error }));
    });
    return [...[...errors].map(([groupId, errorCode]) => ({ groupId, errorCode })), ...results];
  }

  /** Groups the ids by partition, in Apache Kafka's order. The response lists the groups in the same order. */
  #byPartition(groupIds: readonly string[]): readonly [number, string[]][] {
    const byPartition = groupedBy(groupIds, (groupId) => this.topic.partitionOf(groupId));
    return sortLikeJavaComputeIfAbsent([...byPartition], ([index]) =>
      hashTopicPartition(this.#settings.offsetsTopic.name, index),
    );
  }
}

function refusedOffsets(request: Request<'offsetCommit'> | Request<'txnOffsetCommit'>, errorCode: ErrorCode) {
  const topics = request.topics.map(({ name, topicId, partitions }) => {
    return { name, topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
  });
  return { throttleTimeMs: 0, topics };
}

function undescribed(groupId: string, errorCode: ErrorCode): Response<'describeGroups'>['groups'][number] {
  return { errorCode, groupId, groupState: '', protocolType: '', protocolData: '', members: [] };
}

/** Consumers before 3.9 do not retry OffsetFetch on COORDINATOR_NOT_AVAILABLE. */
function fetchErrorOf(error: ErrorCode): ErrorCode {
  const mapped = coordinatorErrorOf(error);
  return mapped === ErrorCode.COORDINATOR_NOT_AVAILABLE && error !== mapped ? ErrorCode.NOT_COORDINATOR : mapped;
}
