/**
 * Makes the consumers that outlive a reset or a restore read each new record once.
 *
 * - A member of a group gets no records until it has joined again. It would read them again afterwards.
 * - franz-go cannot validate its position until it has joined again. It would report a loss of data to the application.
 * - A position behind the end that the partition had at the reset is out of range, even if the log has grown since then.
 * - A consumer that looks up the end to get a position gets the end that the partition had at the reset.
 *
 * A join can overtake a request on another connection, and the consumer then ignores the response. Such a request must not count
 * as a sign that it has a position. A member reads its committed offsets after each assignment, so later requests do count.
 */
import type { Group } from '../../admin/group-kinds.ts';
import type { ResponseChunks, Dispatch, DispatchMiddleware, MutableConnection } from '../../api/dispatching.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { sleep } from '../../basics/sleep.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { FetchRequest } from '../../wire/generated/fetch.ts';
import type { ListOffsetsRequest, ListOffsetsResponse } from '../../wire/generated/list-offsets.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { OffsetFetchRequest } from '../../wire/generated/offset-fetch.ts';
import type { OffsetForLeaderEpochRequest } from '../../wire/generated/offset-for-leader-epoch.ts';
import { requestOf, responseOf } from '../decoding.ts';
import { isOfBroker } from '../faults/fetches.ts';
import { currentGroup, offsetsOf } from './cluster-groups.ts';
import { answerWith } from './former-members.ts';
import { FRANZ_GO } from './former-topic-ids.ts';
import { isMemberOf, type Membership, type Survivor, survivorAt, type Survivors } from './survivors.ts';
import { NO_EPOCH } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** Clients that send topic ids also check their positions by leader epochs. */
const TOPIC_IDS_FROM_VERSION = 13;
const JAVA = 'apache-kafka-java';
/** How long an empty response is delayed, so that the consumer does not spin. */
const PAUSE_MS = 25;
/** A member that has not joined within the default session timeout has stopped. */
const FIRST_MEMBER_MS = 45_000;
/** Members with the same client id find out within a heartbeat interval of each other. */
const OTHER_MEMBERS_MS = 10_000;
const NO_RECORDS = Buffer.alloc(0);

interface Place {
  readonly topic: string;
  readonly partition: number;
}

interface Position extends Place {
  readonly offset: number;
}

/** What a connection has done since the reset. The sets contain names of partitions. */
interface Progress {
  /** Partitions in which the position belongs to the new log. */
  readonly fetched: Set<string>;
  /** Those of them that were fetched only once, by a request that the join may have overtaken. */
  readonly doubtful: Set<string>;
  readonly lookedUp: Set<string>;
  readonly outOfRange: Set<string>;
  /** The state of the members at the time when the connection got the end of a partition as of the reset. */
  readonly toldEnd: Map<string, string>;
  hasSession: boolean;
  isToldOfDeletion: boolean;
}

/** A request of a survivor. */
interface Call {
  readonly head: ParsedRequestHeader;
  readonly connection: MutableConnection;
  readonly survivor: Survivor;
  readonly progress: Progress;
  readonly pass: () => ReturnType<Dispatch>;
}

const nameOf = ({ topic, partition }: Place): string => formatPartitionName(topic, partition);

export function formerPositions(survivors: Survivors): DispatchMiddleware {
  const positions = new FormerPositions(survivors);
  return (next) => (head, connection, isLate) => positions.answer(head, connection, () => next(head, connection, isLate));
}

class FormerPositions {
  readonly #survivors: Survivors;
  /** The ends of the partitions at the reset. Partitions that were created later began at 0. */
  readonly #ends = new Map<string, number>();
  readonly #progress = new WeakMap<MutableConnection, Progress>();
  /** For each client and partition, the number of connections on which members have begun to read. */
  readonly #readers = new Map<Survivor, Map<string, number>>();
  /** The number of OffsetFetch requests since a member has joined again. */
  readonly #offsetFetches = new Map<Membership, number>();

  constructor(survivors: Survivors) {
    this.#survivors = survivors;
    for (const { topic, index, failure, log } of survivors.running.services.partitions.listAll())
      if (failure === ErrorCode.NONE && log.logEndOffset > 0)
        this.#ends.set(nameOf({ topic, partition: index }), log.logEndOffset);
  }

  answer(head: ParsedRequestHeader, connection: MutableConnection, pass: Call['pass']): ReturnType<Dispatch> {
    const { name } = head.servedApi;
    const survivor = survivorAt(this.#survivors, head.clientId, connection);
    if (survivor !== undefined && name === 'offsetFetch')
      return this.#countOffsetFetch(survivor, requestOf(head) as unknown as OffsetFetchRequest).then(pass);
    const isValidation = name === 'offsetForLeaderEpoch' && connection.clientSoftwareName === FRANZ_GO;
    if (survivor === undefined || (name !== 'fetch' && name !== 'listOffsets' && !isValidation)) return pass();
    if (survivor.memberships.length === 0 && survivor.connections.get(connection.id)?.wasFetching !== true) return pass();
    const request = requestOf(head);
    if (isOfBroker(head, request)) return pass();
    const call = { head, connection, survivor, progress: this.#progressOf(connection), pass };
    if (isValidation) return this.#validate(call, request as unknown as OffsetForLeaderEpochRequest);
    return name === 'fetch'
      ? this.#fetch(call, request as unknown as FetchRequest)
      : this.#lookUp(call, request as unknown as ListOffsetsRequest);
  }

  #progressOf(connection: MutableConnection): Progress {
    const progress = this.#progress.get(connection) ?? {
      fetched: new Set(),
      doubtful: new Set(),
      lookedUp: new Set(),
      outOfRange: new Set(),
      toldEnd: new Map(),
      hasSession: false,
      isToldOfDeletion: false,
    };
    this.#progress.set(connection, progress);
    return progress;
  }

  async #countOffsetFetch(survivor: Survivor, request: OffsetFetchRequest): Promise<void> {
    const groupIds = [request, ...request.groups].map(({ groupId }) => groupId);
    for (const membership of survivor.memberships) {
      if (!groupIds.includes(membership.groupId) || this.#hasReadOffsets(membership)) continue;
      if (membersOf(survivor, await currentGroup(this.#survivors.running, membership.groupId)).length > 0)
        this.#offsetFetches.set(membership, (this.#offsetFetches.get(membership) ?? 0) + 1);
    }
  }

  #hasReadOffsets(membership: Membership): boolean {
    return (this.#offsetFetches.get(membership) ?? 0) >= membership.memberIds.length;
  }

  #countReader(survivor: Survivor, name: string): void {
    const readers = this.#readers.get(survivor) ?? new Map<string, number>();
    this.#readers.set(survivor, readers.set(name, (readers.get(name) ?? 0) + 1));
  }

  #endOf(place: Place): number {
    return this.#ends.get(nameOf(place)) ?? 0;
  }

  /** Returns undefined for a topic that does not exist. */
  #topicOf({ apiVersion }: ParsedRequestHeader, { topic, topicId }: FetchRequest['topics'][number]): string | undefined {
    const { topicsById, topicsByName } = this.#survivors.running.services.image;
    return (apiVersion >= TOPIC_IDS_FROM_VERSION ? topicsById.get(topicId) : topicsByName.get(topic))?.name;
  }

  #fetch(call: Call, request: FetchRequest): ReturnType<Dispatch> {
    const { head, survivor, connection, progress } = call;
    // A request in a session does not show all positions.
    if (request.sessionEpoch > 0 && !progress.hasSession && survivor.connections.has(connection.id))
      return answerWith(head, { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, sessionId: 0, responses: [] });
    const positions = request.topics.flatMap((wanted) => {
      const topic = this.#topicOf(head, wanted);
      if (topic === undefined) return [];
      return wanted.partitions.map(({ partition, fetchOffset }) => ({ topic, partition, offset: Number(fetchOffset) }));
    });
    for (const name of request.sessionEpoch > 0 ? progress.doubtful : positions.map(nameOf))
      if (progress.doubtful.delete(name)) this.#countReader(survivor, name);
    const unchecked = positions.filter((position) => !progress.fetched.has(nameOf(position)));
    progress.hasSession = unchecked.length === 0;
    return unchecked.length === 0 ? call.pass() : this.#firstFetch(call, request, unchecked);
  }

  async #firstFetch(call: Call, request: FetchRequest, positions: readonly Position[]): Promise<ResponseChunks> {
    const { survivor, connection, progress } = call;
    const memberships = survivor.memberships.filter((one) => positions.some(({ topic }) => reads(one, topic)));
    const isAfterJoin = memberships.every((one) => this.#hasReadOffsets(one));
    const isBack = await this.#areBack(survivor, memberships);
    const former = survivor.connections.get(connection.id);
    if (!isBack && former !== undefined) former.wasFetching = true;
    if (!isBack && (former !== undefined || isReconnected(call))) return this.#withoutRecords(call, request, memberships);
    const outdated = await this.#outdated(call, memberships, positions);
    // The request may have waited for a coordinator until the next reset.
    if (this.#survivors.isOver) return this.#empty(call, request, () => ErrorCode.NONE);
    if (outdated.size > 0) {
      for (const name of outdated) progress.outOfRange.add(name);
      return this.#empty(call, request, (place) =>
        outdated.has(nameOf(place)) ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NONE,
      );
    }
    for (const name of positions.map(nameOf)) {
      progress.fetched.add(name);
      if (!isBack) continue;
      if (isAfterJoin) this.#countReader(survivor, name);
      else progress.doubtful.add(name);
    }
    progress.hasSession = true;
    if (former !== undefined) former.hasFetched = true;
    return call.pass();
  }

  async #validate({ head, survivor, pass }: Call, request: OffsetForLeaderEpochRequest): Promise<ResponseChunks> {
    const memberships = survivor.memberships.filter((one) => request.topics.some(({ topic }) => reads(one, topic)));
    if (await this.#areBack(survivor, memberships)) return pass();
    return answerWith(
      head,
      buildErrorResponse('offsetForLeaderEpoch', request, ErrorCode.NOT_LEADER_OR_FOLLOWER, head.apiVersion),
    );
  }

  async #areBack(survivor: Survivor, memberships: readonly Membership[]): Promise<boolean> {
    return (await Promise.all(memberships.map((one) => this.#isBack(survivor, one)))).every(Boolean);
  }

  async #isBack(survivor: Survivor, membership: Membership): Promise<boolean> {
    if (membership.isBack) return true;
    const { running, clock } = this.#survivors;
    const group = await currentGroup(running, membership.groupId);
    const { length } = membersOf(survivor, group);
    // aiokafka fetches from its former positions until it has its new assignment.
    if (length > 0 && isRebalancing(group)) return false;
    membership.awaitedSinceMs ??= clock.monotonic();
    const isOverdue = clock.monotonic() - membership.awaitedSinceMs > (length === 0 ? FIRST_MEMBER_MS : OTHER_MEMBERS_MS);
    membership.isBack = length >= membership.memberIds.length || isOverdue;
    return membership.isBack;
  }

  /** kafkajs joins its group immediately when it hears that a topic was deleted. */
  async #withoutRecords(call: Call, request: FetchRequest, memberships: readonly Membership[]): Promise<ResponseChunks> {
    const { survivor, connection, progress } = call;
    const hasEpochs = request.topics.every(({ partitions }) => partitions.every((one) => one.currentLeaderEpoch !== NO_EPOCH));
    if (!progress.isToldOfDeletion && !hasEpochs && survivor.connections.has(connection.id)) {
      progress.isToldOfDeletion = true;
      return this.#empty(call, request, () => ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
    const { clock } = this.#survivors;
    // The Java consumer can throw if it handles a response while its other thread gives up the partitions.
    const endMs = clock.monotonic() + (connection.clientSoftwareName === JAVA ? request.maxWaitMs : 0);
    const isPending = (): boolean => clock.monotonic() < endMs && !this.#survivors.isOver && !connection.closed;
    do await sleep(clock, Math.min(PAUSE_MS, request.maxWaitMs));
    while (isPending() && !(await this.#areBack(survivor, memberships)));
    return this.#empty(call, request, () => ErrorCode.NONE);
  }

  /** Ends the fetch session, so that the next request shows all positions again. */
  #empty({ head }: Call, request: FetchRequest, errorOf: (place: Place) => ErrorCode): ResponseChunks {
    if (request.sessionEpoch > 0)
      return answerWith(head, { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, sessionId: 0, responses: [] });
    const missing = head.apiVersion >= TOPIC_IDS_FROM_VERSION ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const responses = request.topics.map((wanted) => {
      const topic = this.#topicOf(head, wanted);
      const partitions = wanted.partitions.map(({ partition, fetchOffset }) => {
        const errorCode = topic === undefined ? missing : errorOf({ topic, partition });
        const highWatermark = errorCode === ErrorCode.NONE ? fetchOffset : -1;
        return { partitionIndex: partition, errorCode, highWatermark, lastStableOffset: highWatermark, records: NO_RECORDS };
      });
      return { topic: wanted.topic, topicId: wanted.topicId, partitions };
    });
    return answerWith(head, { errorCode: ErrorCode.NONE, sessionId: 0, responses });
  }

  /** Returns the partitions in which the consumer still has its position in the former log. */
  async #outdated(call: Call, memberships: readonly Membership[], positions: readonly Position[]): Promise<ReadonlySet<string>> {
    const { head, survivor, connection, progress } = call;
    const { running } = this.#survivors;
    const former = survivor.connections.get(connection.id);
    if (former === undefined || (!former.wasFetching && memberships.length === 0)) return new Set();
    const isOutside = ({ topic, partition, offset }: Position): boolean =>
      offset > (running.services.partitions.find(topic, partition)?.log.logEndOffset ?? offset);
    const behindEnd = positions.filter(
      (one) =>
        one.offset > this.#endOf(one) &&
        !progress.lookedUp.has(nameOf(one)) &&
        (head.apiVersion < TOPIC_IDS_FROM_VERSION || isOutside(one)),
    );
    if (behindEnd.length === 0) return new Set();
    const committed = (await Promise.all(memberships.map(({ groupId }) => offsetsOf(running, groupId)))).flat();
    const isCommitted = (position: Position): boolean =>
      committed.some((one) => nameOf(one) === nameOf(position) && one.committedOffset === position.offset);
    return new Set(behindEnd.filter((position) => !isCommitted(position)).map(nameOf));
  }

  async #lookUp(call: Call, request: ListOffsetsRequest): Promise<ResponseChunks> {
    const { head, progress } = call;
    const asOfReset = new Set<string>();
    for (const { name: topic, partitions } of request.topics)
      for (const { partitionIndex: partition, timestamp } of partitions) {
        const place = { topic, partition };
        progress.lookedUp.add(nameOf(place));
        if (Number(timestamp) === LATEST_TIMESTAMP && (await this.#needsPosition(call, place))) asOfReset.add(nameOf(place));
      }
    const answer = await call.pass();
    if (answer === undefined || asOfReset.size === 0) return answer;
    const response = (await responseOf(head, answer)) as unknown as ListOffsetsResponse;
    const topics = response.topics.map(({ name: topic, partitions }) => ({
      name: topic,
      partitions: partitions.map((found) => {
        const place = { topic, partition: found.partitionIndex };
        if (!asOfReset.has(nameOf(place))) return found;
        if (found.errorCode !== ErrorCode.NONE) {
          progress.toldEnd.delete(nameOf(place));
          return found;
        }
        const start = this.#survivors.running.services.partitions.find(topic, place.partition)?.log.logStartOffset ?? 0;
        return { ...found, offset: Math.min(Number(found.offset), Math.max(start, this.#endOf(place))) };
      }),
    }));
    return answerWith(head, { ...response, topics });
  }

  /**
   * True from the moment when a consumer has lost its position, or has got the partition again, until it fetches. Other requests
   * for the end, such as those for the lag, get the current end.
   */
  async #needsPosition({ survivor, progress }: Call, place: Place): Promise<boolean> {
    const name = nameOf(place);
    if (progress.fetched.has(name) && !progress.doubtful.has(name)) return false;
    const memberships = survivor.memberships.filter((one) => reads(one, place.topic));
    const readers = this.#readers.get(survivor)?.get(name) ?? 0;
    const offsetFetches = memberships.map((one) => this.#offsetFetches.get(one));
    const awaited = readers < memberships.length ? memberships : [];
    const groups = await Promise.all(awaited.map(({ groupId }) => currentGroup(this.#survivors.running, groupId)));
    const owning = groups.filter((group) => owns(survivor, group, place));
    if (owning.length <= readers && !progress.outOfRange.has(name)) return false;
    // After another rebalance, the consumer needs a position again.
    const members = owning.flatMap((group) => group?.members.map(({ memberId, memberEpoch }) => [memberId, memberEpoch]));
    const state = JSON.stringify([members, offsetFetches]);
    if (progress.toldEnd.get(name) === state) return false;
    if (!owning.some(isRebalancing)) progress.toldEnd.set(name, state);
    return true;
  }
}

const reads = ({ type, topics }: Membership, topic: string): boolean =>
  type !== 'share' && (topics.size === 0 || topics.has(topic));

const membersOf = (survivor: Survivor, group: Group | undefined) =>
  group?.members.filter((one) => isMemberOf(survivor, one)) ?? [];

const isRebalancing = (group: Group | undefined): boolean => group?.type === 'classic' && group.state !== 'Stable';

/** A classic group does not show its assignment while it rebalances. */
const owns = (survivor: Survivor, group: Group | undefined, { topic, partition }: Place): boolean =>
  membersOf(survivor, group).some(
    ({ assignment }) =>
      isRebalancing(group) || assignment.some((one) => one.topic === topic && one.partitions.includes(partition)),
  );

/**
 * kafka-go, which does not send the name of its software, replaces its connection after an error. franz-go does so when it
 * cancels a Fetch request, and may have had none during the reset. Both keep their positions.
 */
function isReconnected({ survivor, connection: { clientSoftwareName } }: Call): boolean {
  const all = [...survivor.connections.values()];
  if (clientSoftwareName === FRANZ_GO && all.some(({ connection }) => !connection.closed)) return true;
  return (
    ['unknown', FRANZ_GO].includes(clientSoftwareName) && all.some((former) => former.wasFetching && former.connection.closed)
  );
}
