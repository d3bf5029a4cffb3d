/**
 * Brings consumers that had not read all records to the offsets at which the partitions were cleared.
 *
 * Their next fetch gets OFFSET_OUT_OF_RANGE. With auto.offset.reset=latest, they then ask for the end, and would miss the records
 * that the next test has written in the meantime. So they get the end as it was when the partition was cleared. Their commits of
 * earlier offsets count as commits of this offset, as if the group had been moved again.
 */
import type { Dispatch, MutableConnection } from '../../api/dispatching.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { Request } from '../../wire/message-types.ts';
import type { RunningBroker } from '../broker-access.ts';
import { requestOf, withRequest } from '../decoding.ts';
import { isOfBroker } from '../faults/fetches.ts';
import { noteErrorSource } from '../requests/request-notes.ts';
import { NO_EPOCH } from '../../wire/special-values.ts';

/** By `placeOf`. */
type Ends = ReadonlyMap<string, { readonly topicId: string; readonly offset: number }>;

/** A fetch below the cleared offset, after which its client has not yet fetched from a new offset. */
interface OutOfRange {
  readonly clientId: string;
  readonly connection: MutableConnection;
  /** When the client first asked for a new offset. */
  askedAtMs?: number;
}

/** kafkajs asks again for each broker that has refused a fetch. A client that has not fetched after this time has stopped. */
const ASKING_MS = 5000;

const installed = new WeakMap<RunningBroker['services'], LaggingConsumers>();

export function guideLaggingConsumers(running: RunningBroker, ends: Ends): void {
  const consumers = getOrAdd(installed, running.services, () => new LaggingConsumers(running));
  consumers.cleared(ends);
}

/** The sum of the offsets at which the partitions of a topic were last cleared. */
export function clearedOffsetsOf({ services }: RunningBroker, topic: string): number {
  const partitions = Array.from(services.image.topicsByName.get(topic)?.partitions.keys() ?? []);
  return partitions.reduce((sum, partition) => sum + (installed.get(services)?.clearedOffset(topic, partition) ?? 0), 0);
}

/** Returns 0 if the broker was never cleared. */
export const lastClearMs = ({ services }: RunningBroker): number => installed.get(services)?.clearedAtMs ?? 0;

class LaggingConsumers {
  clearedAtMs = 0;
  readonly #running: RunningBroker;
  /** By `placeOf`. */
  readonly #outOfRange = new Map<string, readonly OutOfRange[]>();
  #ends: Ends = new Map();
  /** Clients that were connected. A client has several connections, and may open some of them later. */
  #clientIds: ReadonlySet<string> = new Set();

  constructor(running: RunningBroker) {
    this.#running = running;
    running.intercept(
      (next): Dispatch =>
        (head, connection, isLate) =>
          next(this.#guided(head, connection), connection, isLate),
    );
  }

  cleared(ends: Ends): void {
    this.#ends = ends;
    this.clearedAtMs = this.#running.services.clock.now();
    this.#clientIds = new Set(Array.from(this.#running.connections(), ({ clientId }) => clientId));
  }

  #guided(head: ParsedRequestHeader, connection: MutableConnection): ParsedRequestHeader {
    const client = { clientId: head.clientId ?? '', connection };
    if (!this.#clientIds.has(client.clientId)) return head;
    const { name } = head.servedApi;
    if (name === 'fetch') this.#noteFetch(head, client);
    if (name === 'listOffsets') return this.#withClearedEnds(head, client);
    return name === 'offsetCommit' || name === 'txnOffsetCommit' ? this.#withRaisedOffsets(head) : head;
  }

  /** Returns 0 for a partition that was not cleared, and for a new topic with the name of a cleared one. */
  clearedOffset(topic: string, partition: number): number {
    const end = this.#ends.get(placeOf({ topic, partition }));
    return end !== undefined && end.topicId === this.#running.services.image.topicsByName.get(topic)?.id ? end.offset : 0;
  }

  #nameOf(name: string, topicId: string): string {
    return name || (this.#running.services.image.topicsById.get(topicId)?.name ?? '');
  }

  #noteFetch(head: ParsedRequestHeader, client: OutOfRange): void {
    const fields = requestOf(head);
    if (isOfBroker(head, fields)) return;
    const { sessionId, topics } = fields as unknown as Request<'fetch'>;
    const note = (topic: string, partition: number, fetchOffset: number): void => {
      const place = placeOf({ topic, partition });
      const others = (this.#outOfRange.get(place) ?? []).filter(
        ({ connection }) => connection !== client.connection && !connection.closed,
      );
      if (fetchOffset < this.clearedOffset(topic, partition)) others.push({ ...client });
      if (others.length > 0) this.#outOfRange.set(place, others);
      else this.#outOfRange.delete(place);
    };
    // A request in a fetch session names only the partitions whose offsets have changed.
    for (const one of this.#running.services.fetchSessions.partitionsOf(sessionId))
      note(one.topic ?? '', one.index, one.fetchOffset);
    for (const { topic, topicId, partitions } of topics)
      for (const { partition, fetchOffset } of partitions) note(this.#nameOf(topic, topicId), partition, Number(fetchOffset));
    if (Array.from(this.#outOfRange.values()).some((all) => all.some(({ connection }) => connection === client.connection)))
      noteErrorSource(client.connection, head, 'clear');
  }

  /** Returns whether the client is out of range. Some clients fetch on one connection, and ask for offsets on another. */
  #isRecovering(place: string, { clientId, connection }: OutOfRange): boolean {
    const { clock } = this.#running.services;
    const nowMs = clock.steady.monotonic();
    const all = (this.#outOfRange.get(place) ?? []).filter(
      (one) => !one.connection.closed && nowMs - (one.askedAtMs ?? nowMs) < ASKING_MS,
    );
    const own = all.find((one) => one.connection === connection) ?? all.find((one) => one.clientId === clientId);
    if (own !== undefined) own.askedAtMs ??= nowMs;
    return own !== undefined;
  }

  #withClearedEnds(head: ParsedRequestHeader, client: OutOfRange): ParsedRequestHeader {
    if (this.#outOfRange.size === 0) return head;
    const request = requestOf(head) as unknown as Request<'listOffsets'>;
    const topics = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((wanted) => {
        const wasOutOfRange = this.#isRecovering(placeOf({ topic: name, partition: wanted.partitionIndex }), client);
        return wasOutOfRange && Number(wanted.timestamp) === LATEST_TIMESTAMP
          ? { ...wanted, timestamp: EARLIEST_TIMESTAMP }
          : wanted;
      }),
    }));
    return withRequest(head, { ...request, topics });
  }

  #withRaisedOffsets(head: ParsedRequestHeader): ParsedRequestHeader {
    const request = requestOf(head) as unknown as Request<'offsetCommit'>;
    let isRaised = false;
    const topics = request.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((commit) => {
        const cleared = this.clearedOffset(this.#nameOf(topic.name, topic.topicId), commit.partitionIndex);
        if (commit.committedOffset < 0 || commit.committedOffset >= cleared) return commit;
        isRaised = true;
        return { ...commit, committedOffset: BigInt(cleared), committedLeaderEpoch: NO_EPOCH };
      }),
    }));
    return isRaised ? withRequest(head, { ...request, topics }) : head;
  }
}
