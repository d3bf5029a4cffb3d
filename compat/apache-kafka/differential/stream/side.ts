/**
 * Sends the requests of a stream to one of the two brokers. Replaces the symbols in requests by the values that this broker has
 * generated, and these values in responses by symbols.
 */
import type { ApiName, ApiTypes } from '../../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../../src/wire/record-batch-builder.ts';
import { buildMessageSet } from '../../../../src/wire/record/message-set-builder.ts';
import { type Address, NoAnswer, type PlainClient } from '../../../../test/support/plain-client.ts';
import { unexpectedErrorsIn } from '../../failures.ts';
import { UserClient } from './user-client.ts';
import { NO_SUCH_ID, ZERO_ID } from '../case.ts';
import { plain, type Plain } from '../plain.ts';
import { atMost, clientOf } from '../versions.ts';
import { GroupMembers } from './group-members.ts';
import type { BatchPlan, Json, StreamRequest } from './request.ts';
import { pause } from '../../../until.ts';

/** The timeout for a response. No request in a stream should take longer. */
const PATIENCE_MS = 8000;
/**
 * After a request whose response is delayed, waits this long before it sends the next request, so that the broker receives them
 * in order.
 */
const HEAD_START_MS = 60;
/** Matches CONCURRENT_TRANSACTIONS, and NOT_ENOUGH_REPLICAS, which older producers get instead. */
const NOT_DONE = /"(?:partitionErrorCode|errorCode)":(?:51|19)\b/;
const WRITES_IN_TRANSACTIONS = new Set([
  'initProducerId',
  'addPartitionsToTxn',
  'addOffsetsToTxn',
  'txnOffsetCommit',
  'produce',
  'endTxn',
]);
const CONCURRENT_TRIES = 40;
const CONCURRENT_PAUSE_MS = 25;
/** The requests of `quiet` ask about things that may not exist, or may still exist. */
const QUIET_ERRORS = [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, ErrorCode.TOPIC_ALREADY_EXISTS];
const SYMBOL = /^\$(t|id|g|m|gen|s|e|ts|n|i|c|p|pe|q|u|me|pme|own):(.*)$/;

export interface Sent {
  readonly answer: Promise<Plain>;
}

/** A planned batch after all symbols were replaced. */
type ResolvedPlan = Omit<BatchPlan, 'producerId' | 'producerEpoch' | 'baseSequence'> & {
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
};

function batchOf(plan: ResolvedPlan, timestamp: number): Buffer {
  const { values, keyless, aheadMs = 0, damage, cut = 0, magic, ...rest } = plan;
  const records = values.map((value, i) => ({
    key: keyless === true ? null : Buffer.from(`k${i}`),
    value: value === null ? null : Buffer.from(value),
    timestamp: timestamp + aheadMs + i,
  }));
  const bytes =
    magic === undefined
      ? buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, ...rest })
      : buildMessageSet({
          magic,
          codec: rest.codec ?? 0,
          timestampType: 'CreateTime',
          messages: records.map((record, offset) => ({ ...record, offset })),
        });
  if (damage !== undefined) Buffer.from(damage.hex, 'hex').copy(bytes, damage.position);
  return bytes.subarray(0, Math.max(0, bytes.length - cut));
}

/** The user who sends the requests of the stream, and the SASL listener. */
export interface Player {
  readonly user: string;
  readonly to: Address;
}

export class Side {
  /** The closed connections and unexpected errors of requests whose responses are not compared. */
  readonly failures: string[] = [];
  private readonly to: Address;
  private readonly player: Player | undefined;
  private readonly prefix: string;
  private readonly timestamp: number;
  private client: PlainClient;
  private second: PlainClient;
  /** In a stream about a user: the connection of the administrator, for requests that must succeed. */
  private admin: PlainClient | undefined;
  private readonly topicIds = new Map<string, string>();
  private readonly timesMade = new Map<string, number>();
  private readonly members = new Map<string, string>();
  private readonly generations = new Map<string, number>();
  private readonly groupMembers = new GroupMembers();
  private clusterId = 'unknown';
  private session = { id: 0, epoch: 0 };
  /** The producer id and epoch of each transactional id. The keys are the indexes of the transactional ids. */
  private readonly producers = new Map<string, { readonly id: number; readonly epoch: number }>();
  private readonly sequences = new Map<string, number>();
  /** The next sequence numbers, which apply if the broker accepts all batches in the current request. */
  private taken = new Map<string, number>();
  /** Maps the values that the broker has generated to symbols. Longer values are replaced first. */
  private readonly symbols = new Map<string, string>();

  constructor(to: Address, prefix: string, timestamp: number, player?: Player) {
    this.to = to;
    this.prefix = prefix;
    this.timestamp = timestamp;
    this.player = player;
    this.client = this.connected();
    this.second = this.connected();
    if (player !== undefined) this.admin = clientOf(to);
  }

  private connected(): PlainClient {
    const { to, player } = this;
    return player === undefined ? clientOf(to) : new UserClient(player.to, player.user);
  }

  /** Starts without a fetch session. After an accepted difference, the sessions on the two brokers are no longer comparable. */
  forgetSession(): void {
    this.session = { id: 0, epoch: 0 };
  }

  close(): void {
    this.client.close();
    this.second.close();
    this.admin?.close();
  }

  /**
   * Sends a request. Returns the response with symbols, or the reason why there is no response. If the response is delayed,
   * returns a promise for it immediately.
   */
  async send(request: StreamRequest): Promise<Sent> {
    this.taken = new Map();
    const body = this.resolve(request.body) as ApiTypes[ApiName]['requestDraft'];
    if (request.api === 'produce' && request.body.acks === 0) return { answer: this.unanswered(request, body) };
    const answer = this.settled(request, body);
    if (request.held === true) await Promise.race([answer, this.giveHeadStart()]);
    return { answer };
  }

  /** A pause alone gives no head start if the broker gets no CPU time during it. A response shows that it has run. */
  private async giveHeadStart(): Promise<void> {
    const client = clientOf(this.to);
    await client.call('apiVersions', {}, 0, 'stream').catch((error: unknown) => this.noteFailure('apiVersions', error));
    client.close();
    await pause(HEAD_START_MS);
  }

  /**
   * Sends a request in the newest version, whose response is not compared. Notes an unexpected error or a missing response in
   * `failures`. Without a response, it reconnects once, so that the stream can continue.
   */
  async quiet<N extends ApiName>(
    api: N,
    version: number,
    draft: ApiTypes[N]['requestDraft'],
    expectedErrors: readonly number[] = QUIET_ERRORS,
  ): Promise<ApiTypes[N]['response']> {
    const client = this.admin ?? this.client;
    const { body, version: newest } = atMost({ api, version, body: draft });
    const response = await client.call(api, body, newest, 'stream').catch((error: unknown) => {
      this.noteFailure(api, error);
      return this.replace(client).call(api, body, newest, 'stream');
    });

    for (const error of unexpectedErrorsIn(response, expectedErrors)) this.failures.push(`${api}: ${error}`);
    return response;
  }

  private noteFailure(api: ApiName, error: unknown): void {
    if (!(error instanceof NoAnswer)) throw error;
    this.failures.push(`${api}: ${error.message}`);
  }

  private replace(client: PlainClient): PlainClient {
    client.close();
    if (client === this.admin) return (this.admin = clientOf(this.to));
    return client === this.second ? (this.second = this.connected()) : (this.client = this.connected());
  }

  /**
   * Sends a request. Retries while the coordinator is still completing the previous transaction, or a partition is still
   * verifying it.
   */
  private async settled(request: StreamRequest, body: ApiTypes[ApiName]['requestDraft']): Promise<Plain> {
    for (let tried = 0; ; tried++) {
      const answer = await this.ask(request, body);
      const isWaiting = WRITES_IN_TRANSACTIONS.has(request.api) && NOT_DONE.test(JSON.stringify(answer));
      if (!isWaiting || tried === CONCURRENT_TRIES) return answer;
      await pause(CONCURRENT_PAUSE_MS);
    }
  }

  private async ask(request: StreamRequest, body: ApiTypes[ApiName]['requestDraft']): Promise<Plain> {
    const own = request.held === true ? this.second : this.client;
    const client = request.asAdmin === true ? (this.admin ?? own) : own;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new NoAnswer('silence')), PATIENCE_MS);
    });
    try {
      const answer = await Promise.race([client.call(request.api, body, request.version, 'stream'), late]);
      const shown = plain(answer);
      this.learn(request, shown);
      return this.named(shown);
    } catch (error) {
      if (!(error instanceof NoAnswer)) return `not readable: ${String(error)}`;
      this.replace(client);
      return error.message;
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Sends a Produce request with acks=0, to which there is no response. A broker handles the requests of a connection in order,
   * so it has handled this one when it responds to the next, or closes the connection because of an error.
   */
  private async unanswered(request: StreamRequest, body: ApiTypes[ApiName]['requestDraft']): Promise<Plain> {
    const client = this.connected();
    const empty = { ...body, acks: 1, topicData: [] };
    try {
      // A user's client logs in before its first call.
      await client.call('apiVersions', {}, 0, 'stream');
      await client.calls(request.api, [body, empty], request.version, 'stream').next();
      return 'a response despite acks=0';
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      // The client reports the response to the second request as one out of order.
      return error.message.startsWith('answer to') ? 'sent' : error.message;
    } finally {
      client.close();
    }
  }

  /** Replaces the symbols in a request with this broker's values. */
  resolve(value: Json): unknown {
    if (typeof value === 'string') return this.resolveText(value);
    if (Array.isArray(value)) return value.map((one) => this.resolve(one as Json));
    if (value === null || typeof value !== 'object') return value;
    const struct = value as { readonly [name: string]: Json };
    if (typeof struct.$hex === 'string') return Buffer.from(struct.$hex, 'hex');
    if (Array.isArray(struct.$subscription)) {
      return this.groupMembers.subscription(this.resolve(struct.$subscription) as string[], String(struct.of));
    }
    if (Array.isArray(struct.$batches)) {
      const plans = struct.$batches as unknown as BatchPlan[];
      return Buffer.concat(plans.map((plan) => batchOf(this.resolvedPlan(plan), this.timestamp)));
    }
    return Object.fromEntries(Object.entries(struct).map(([name, inner]) => [name, this.resolve(inner)]));
  }

  private resolvedPlan(plan: BatchPlan): ResolvedPlan {
    const { producerId, producerEpoch, baseSequence, ...rest } = plan;
    const number = (given: number | string | undefined): number | undefined =>
      typeof given === 'string' ? Number(this.resolve(given)) : given;
    const sequence = number(baseSequence);
    if (typeof baseSequence === 'string' && sequence !== undefined)
      this.taken.set(this.sequenceKey(baseSequence.slice('$q:'.length)), sequence + plan.values.length);
    const named = { producerId: number(producerId), producerEpoch: number(producerEpoch), baseSequence: sequence };
    return { ...rest, ...Object.fromEntries(Object.entries(named).filter(([, value]) => value !== undefined)) };
  }

  /** Returns the key for the next sequence number. It contains the epoch, because the sequence starts at 0 in each epoch. */
  private sequenceKey(which: string): string {
    return `${which} ${this.producers.get(which.slice(0, which.indexOf('/')))?.epoch}`;
  }

  private resolveText(text: string): unknown {
    const [, kind, which = ''] = SYMBOL.exec(text) ?? [];
    switch (kind) {
      case 't':
        return `${this.prefix}t${which}`;
      case 'n':
        return `${this.prefix}${which}`;
      case 'g':
        return `${this.prefix}g${which}`;
      case 'id':
        return this.topicIds.get(`${this.prefix}t${which}`) ?? NO_SUCH_ID;
      case 'm':
        return this.members.get(which) ?? 'nobody';
      case 'gen':
        return this.generations.get(`${this.prefix}g${which}`) ?? 1;
      case 's':
        return this.session.id;
      case 'e':
        return this.session.epoch;
      case 'ts':
        return BigInt(this.timestamp + Number(which));
      case 'c':
        return this.clusterId;
      case 'p':
        return this.producers.get(which)?.id ?? -1;
      case 'pe':
        return this.producers.get(which)?.epoch ?? -1;
      case 'u':
        return `User:${this.player?.user ?? 'ANONYMOUS'}`;
      case 'q':
        return this.sequences.get(this.sequenceKey(which)) ?? 0;
      case 'i':
        return BigInt(which);
      case 'me':
        return this.groupMembers.epoch(which);
      case 'pme':
        return this.groupMembers.previousEpoch(which);
      case 'own':
        return this.groupMembers.owned(which);
      default:
        return text;
    }
  }

  private learn(request: StreamRequest, answer: Plain): void {
    this.learnTopics(answer);
    if (answer === null || typeof answer !== 'object' || Array.isArray(answer)) return;
    if (typeof answer.clusterId === 'string') this.clusterId = answer.clusterId;
    if (request.api === 'joinGroup') this.learnMember(request, answer);
    this.groupMembers.learn(request, answer);
    this.learnProducer(request, answer);
    if (request.api === 'fetch' && answer.errorCode === 0 && Number(answer.sessionId) > 0) {
      const id = Number(answer.sessionId);
      this.session = { id, epoch: id === this.session.id ? this.session.epoch + 1 : 1 };
    }
  }

  private learnProducer({ api, body }: StreamRequest, answer: { readonly [name: string]: Plain }): void {
    const whose = /^\$n:tx(\d)$/.exec(String(body.transactionalId))?.[1];
    const { errorCode, producerId, producerEpoch } = answer;
    if ((api === 'initProducerId' || api === 'endTxn') && whose !== undefined && errorCode === 0 && Number(producerId ?? -1) >= 0)
      this.producers.set(whose, { id: Number(producerId), epoch: Number(producerEpoch) });
    if (api !== 'produce') return;
    if (!/"errorCode":[^0]/.test(JSON.stringify(answer))) for (const [key, next] of this.taken) this.sequences.set(key, next);
    this.taken = new Map();
  }

  private learnMember(request: StreamRequest, answer: { readonly [name: string]: Plain }): void {
    const memberId = String(answer.memberId);
    const groupId = String(request.body.groupId);
    if (!groupId.startsWith('$g:')) return;
    const which = `${groupId.slice(3)}.${request.member ?? 0}`;
    const isDrawn = /-[0-9a-f]{8}-[0-9a-f]{4}-/.test(memberId) || /^[\w-]{22}$/.test(memberId);
    if (isDrawn && !memberId.startsWith(this.prefix)) {
      this.members.set(which, memberId);
      if (!this.symbols.has(memberId)) this.symbols.set(memberId, `<member ${this.symbols.size}>`);
    }
    if (answer.errorCode === 0) this.generations.set(`${this.prefix}g${groupId.slice(3)}`, Number(answer.generationId));
  }

  /** Learns the ids of topics from response structs that contain both a name and an id. */
  private learnTopics(value: Plain): void {
    if (Array.isArray(value)) return value.forEach((one) => this.learnTopics(one));
    if (value === null || typeof value !== 'object') return;
    const { name, topicId } = value;
    if (typeof name === 'string' && typeof topicId === 'string') this.learnTopic(name, topicId);
    for (const inner of Object.values(value)) this.learnTopics(inner);
  }

  learnTopic(name: string, topicId: string): void {
    if (!name.startsWith(this.prefix) || this.symbols.has(topicId) || topicId === ZERO_ID || topicId === NO_SUCH_ID) return;
    const made = (this.timesMade.get(name) ?? 0) + 1;
    this.timesMade.set(name, made);
    this.topicIds.set(name, topicId);
    this.symbols.set(topicId, `<id of ${name.slice(this.prefix.length)}, ${made}>`);
  }

  private named(value: Plain): Plain {
    if (typeof value === 'string') {
      let text = value;
      for (const [actual, symbol] of this.symbols) if (text.includes(actual)) text = text.replaceAll(actual, symbol);
      return text;
    }
    if (Array.isArray(value)) return value.map((one) => this.named(one));
    if (value === null || typeof value !== 'object') return value;
    return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, this.named(inner)]));
  }
}
