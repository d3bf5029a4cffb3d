/**
 * Simulates many members of consumer groups over a few connections. Like Apache Kafka's consumer, they join and follow their
 * assignment. Afterwards, they send heartbeats at a fixed rate.
 */
import { once } from 'node:events';
import { createConnection, type Socket } from 'node:net';
import type { ConsumerGroupHeartbeatResponse } from '../../src/wire/generated/consumer-group-heartbeat.ts';
import { requestFrame, responseIn } from '../../test/support/requests.ts';
import { pause } from '../until.ts';

const VERSION = 1;
const REBALANCE_TIMEOUT_MS = 300_000;
/**
 * The position of the error code in a response. Before it are the size, the correlation id, the tagged fields and the throttle
 * time.
 */
const ERROR_AT = 13;
const PATIENCE_MS = 120_000;
const TICK_MS = 5;
/**
 * The first member joins this much earlier than the others, which must wait until it has revoked partitions. Otherwise the order
 * of the members would be random.
 */
const HEAD_START_MS = 300;
const LOOKS_AGAIN_MS = 100;

type Owned = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

/** A connection on which responses arrive in the order of the requests. */
class Line {
  readonly #socket: Socket;
  readonly #waiting: ((frame: Buffer) => void)[] = [];
  #rest: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
  }

  static async to(port: number): Promise<Line> {
    const socket = createConnection({ host: '127.0.0.1', port, noDelay: true });
    await once(socket, 'connect');
    return new Line(socket);
  }

  ask(frame: Buffer, answered: (frame: Buffer) => void): void {
    this.#waiting.push(answered);
    this.#socket.write(frame);
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    let bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) {
      const end = 4 + bytes.readInt32BE(0);
      this.#waiting.shift()?.(bytes.subarray(0, end));
      bytes = bytes.subarray(end);
    }
    this.#rest = bytes;
  }
}

interface Member {
  readonly memberId: string;
  readonly line: Line;
  epoch: number;
  owned: Owned;
  /** The encoded heartbeat that the member sends if nothing has changed. */
  quiet: Buffer;
}

export interface GroupPlan {
  readonly groupId: string;
  readonly members: number;
  readonly topics: readonly string[];
  /** The number of partitions in all topics together. */
  readonly partitions: number;
}

export class Members {
  readonly #lines: readonly Line[];
  readonly #members: Member[] = [];
  readonly #intervalMs: number;
  /** The number of heartbeats that were sent. */
  heartbeats = 0;

  private constructor(lines: readonly Line[], intervalMs: number) {
    this.#lines = lines;
    this.#intervalMs = intervalMs;
  }

  static async connect(port: number, connections: number, intervalMs: number): Promise<Members> {
    return new Members(await Promise.all(Array.from({ length: connections }, () => Line.to(port))), intervalMs);
  }

  close(): void {
    for (const line of this.#lines) line.close();
  }

  /**
   * Lets the members join one after another. They send heartbeats until every partition has an owner, and every member has its
   * share.
   */
  async settle({ groupId, members: count, topics, partitions }: GroupPlan): Promise<void> {
    const joined: Member[] = [];
    const share = Math.floor(partitions / count);
    let isSettled = false;
    const live = async (member: Member): Promise<void> => {
      const subscription = { rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS, subscribedTopicNames: [...topics] };
      let isGiven = await this.#beat(groupId, member, { ...subscription, topicPartitions: [] });
      joined.push(member);
      for (;;) {
        // Sends the next heartbeat immediately if the last response has assigned or revoked partitions, to confirm the change.
        while (isGiven) isGiven = await this.#beat(groupId, member, { topicPartitions: copyOf(member.owned) });
        const untilMs = performance.now() + this.#intervalMs;
        while (!isSettled && performance.now() < untilMs) await pause(LOOKS_AGAIN_MS);
        if (isSettled) return;
        isGiven = await this.#beat(groupId, member, {});
      }
    };
    const lives: Promise<void>[] = [];
    for (let index = 0; index < count; index++) {
      const memberId = `${groupId}-member-${String(index).padStart(10, '0')}`;
      const line = this.#lines[index % this.#lines.length];
      if (line === undefined) throw new Error('no connection');
      lives.push(live({ memberId, line, epoch: 0, owned: [], quiet: Buffer.alloc(0) }));
      if (index === 0) await pause(HEAD_START_MS);
      else if (index % 20 === 0) await pause(TICK_MS);
    }
    const giveUpAt = performance.now() + PATIENCE_MS;
    while (!isSettled) {
      const sizes = joined.map(({ owned }) => owned.reduce((sum, topic) => sum + topic.partitions.length, 0));
      const epochs = new Set(joined.map(({ epoch }) => epoch));
      const isShared = sizes.reduce((sum, size) => sum + size, 0) === partitions && Math.min(...sizes) >= share;
      // Each new member raises the epoch. A lower one belongs to an assignment from before the last members joined.
      isSettled = joined.length === count && isShared && epochs.size === 1 && Math.min(...epochs) >= count;
      if (performance.now() > giveUpAt) throw new Error(`${groupId} did not settle within ${PATIENCE_MS / 1000} s`);
      await pause(LOOKS_AGAIN_MS);
    }
    await Promise.all(lives);
    for (const member of joined) member.quiet = frameOf(groupId, member, {});
    this.#members.push(...joined);
  }

  /** Sends a heartbeat. Returns true if the response contains a new assignment. */
  async #beat(groupId: string, member: Member, changes: Partial<Request>): Promise<boolean> {
    this.heartbeats++;
    const frame = await new Promise<Buffer>((resolve) => member.line.ask(frameOf(groupId, member, changes), resolve));
    const answer: ConsumerGroupHeartbeatResponse = responseIn('consumerGroupHeartbeat', VERSION, frame.subarray(4));
    if (answer.errorCode !== 0) throw new Error(`${member.memberId} got error ${answer.errorCode}: ${answer.errorMessage}`);
    member.epoch = answer.memberEpoch;
    if (answer.assignment === null) return false;
    const hadNothing = member.owned.length === 0;
    member.owned = answer.assignment.topicPartitions;
    return !hadNothing || member.owned.length > 0;
  }

  /** Sends `rate` heartbeats per second, for all members in turn. Returns the number of responses. */
  async keepAlive(rate: number, seconds: number): Promise<number> {
    const begun = performance.now();
    let sent = 0;
    let answered = 0;
    let failed: number | undefined;
    const arrived = (frame: Buffer): void => {
      answered++;
      const error = frame.readInt16BE(ERROR_AT);
      if (error !== 0) failed = error;
    };
    const total = rate * seconds;
    while (answered < total && failed === undefined && performance.now() - begun < PATIENCE_MS) {
      const due = Math.min(total, Math.floor(((performance.now() - begun) / 1000) * rate));
      for (; sent < due; sent++) {
        const member = this.#members[sent % this.#members.length];
        member?.line.ask(member.quiet, arrived);
      }
      await pause(TICK_MS);
    }
    if (failed !== undefined) throw new Error(`a heartbeat returned error ${failed}`);
    return answered;
  }
}

const copyOf = (owned: Owned) => owned.map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions] }));

type Request = Parameters<typeof requestFrame<'consumerGroupHeartbeat'>>[3];

function frameOf(groupId: string, { memberId, epoch }: Member, changes: Partial<Request>): Buffer {
  const quiet = {
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: null,
    subscribedTopicRegex: null,
  };
  const request = { ...quiet, serverAssignor: null, topicPartitions: null, groupId, memberId, memberEpoch: epoch, ...changes };
  return requestFrame('consumerGroupHeartbeat', VERSION, 1, request);
}
