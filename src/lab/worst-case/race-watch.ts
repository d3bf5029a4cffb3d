/** Notes a race if a delay has changed the response to a client, or has made it wait. A request during a delay is not enough. */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import { failedResponseOf, type ParsedRequestHeader } from '../../wire/header.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Clock } from '../../world/clock.ts';
import { errorsIn, keepLatest, keptText } from '../client-errors.ts';
import type { Struct } from '../decoding.ts';
import type { Part } from '../faults/parts.ts';
import { noteErrorSource, notesOn } from '../requests/request-notes.ts';
import { type Asked, DELAYS, type DelayName, ofMember, ofTransaction } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';
import { LOST, SEPARATED, untilAssignment, untilFirstFetch, untilRetry } from './race-outcomes.ts';
import { DENIALS, eventOf, showsFormerState, SIGNS } from './race-signs.ts';
import type { Outcome, Races } from './races.ts';

export interface ClientRequest {
  readonly head: ParsedRequestHeader;
  readonly connection: MutableConnection;
  readonly parts: readonly Asked[];
}

interface Finding {
  readonly delay: DelayName;
  readonly part: Part;
  /** A sentence without its subject, which is the client. */
  readonly deed: string;
  readonly outcome: Outcome;
  readonly error?: string | undefined;
}

interface Meeting {
  readonly step: Pick<PendingStep, 'delay' | 'beganAtMs'>;
  readonly asked: Asked;
  readonly event: string;
  /** The errors that the step may cause. */
  readonly errors: readonly number[];
}

const VERBS: Partial<Record<ApiName, string>> = {
  produce: 'wrote to',
  fetch: 'fetched from',
  listOffsets: 'asked for the offsets of',
  metadata: 'asked for the metadata of',
  findCoordinator: 'asked for the coordinator of',
  offsetFetch: 'asked for the committed offsets of',
};
const MOST_TOPICS = 100;

export class RaceWatch {
  readonly #services: BrokerServices;
  readonly #clock: Clock;
  readonly #pending: PendingSteps;
  readonly #races: Races;

  /** `clock` measures the delays. */
  constructor(services: BrokerServices, clock: Clock, pending: PendingSteps, races: Races) {
    this.#services = services;
    this.#clock = clock;
    this.#pending = pending;
    this.#races = races;
  }

  /** `go` processes the request. */
  around(request: ClientRequest, go: () => ResponseChunks | Promise<ResponseChunks>): ResponseChunks | Promise<ResponseChunks> {
    const { head, parts } = request;
    // The controller has all changes.
    if (FORWARDABLE.has(head.servedApi.api.key)) return go();
    this.#races.follow(keptText(head.clientId), parts);
    const arrivedAtMs = this.#clock.monotonic();
    this.#rememberStart(parts, arrivedAtMs);
    const met = this.#meetingsOf(parts);
    const held = met.find(({ step }) => step.delay === 'offsets');
    if (held !== undefined) this.#noteOffsets(request, held);
    const answered = (answer: ResponseChunks): ResponseChunks => {
      const failed = answer && failedResponseOf(answer);
      if (failed === undefined) this.#rememberWrites(parts, arrivedAtMs);
      this.#judge(request, met, failed, arrivedAtMs);
      return answer;
    };
    const thrown = (error: unknown): never => {
      if (error instanceof UnreportedError) this.#judge(request, met, error.response, arrivedAtMs);
      throw error;
    };
    try {
      const answer = head.servedApi.name === 'joinGroup' ? this.#join(request, go) : go();
      return answer instanceof Promise ? answer.then(answered, thrown) : answered(answer);
    } catch (error) {
      return thrown(error);
    }
  }

  /** A response to a Fetch request has the records of `sent`, and leaves those of `left` out. */
  separated(request: ClientRequest, sent: Part, left: Part): void {
    const deed = `received records of ${subjectOf(sent)} without those of ${subjectOf(left)}`;
    this.#note(request, { delay: 'partitions', part: left, deed, outcome: SEPARATED });
  }

  /** A consumer may wait for its coordinator and for other members before it waits for its offsets. */
  #rememberStart([asked]: readonly Asked[], arrivedAtMs: number): void {
    if (asked?.groupId === undefined || (asked.api !== 'findCoordinator' && asked.api !== 'joinGroup')) return;
    const member = keptText(ofMember(asked));
    if (!this.#races.starts.has(member)) keepLatest(this.#races.starts, member, arrivedAtMs);
  }

  #rememberWrites(parts: readonly Asked[], arrivedAtMs: number): void {
    for (const { api, topic = '', partition = 0, groupId = '', transactionalId = '' } of parts) {
      if (api === 'produce') keepLatest(this.#races.writes, formatPartitionName(topic, partition), arrivedAtMs);
      if (api === 'txnOffsetCommit') keepLatest(this.#races.committers, keptText(groupId), keptText(transactionalId));
    }
  }

  #meetingsOf(parts: readonly Asked[]): readonly Meeting[] {
    if (this.#pending.all.size === 0) return [];
    return parts.flatMap((asked) =>
      [...this.#pending.metBy([asked]).keys()]
        .flatMap((met) => this.#stepFor(met, asked) ?? [])
        .flatMap((step) => {
          const event = eventOf(step, asked);
          return event === undefined ? [] : { step, asked, event, errors: SIGNS[step.delay].errors };
        }),
    );
  }

  /** OffsetFetch meets the markers of any transaction, but only those with offsets of its group change the response. */
  #stepFor(met: PendingStep, { api, groupId = '' }: Asked): PendingStep | undefined {
    if (met.delay !== 'markers' || api !== 'offsetFetch') return met;
    return this.#pending.find('markers', ofTransaction(this.#races.committers.get(groupId) ?? ''));
  }

  /** The request may itself have created its topic. A late ACL affects all APIs. */
  #meetingsAfterError(parts: readonly Asked[], arrivedAtMs: number): readonly Meeting[] {
    const step = this.#pending.find('configs', 'aclChanged');
    const denied =
      step === undefined ? [] : parts.map((asked) => ({ step, asked, event: 'an ACL was changed', errors: DENIALS }));
    return [...this.#meetingsOf(parts), ...parts.flatMap((asked) => this.#creationBy(asked, arrivedAtMs) ?? []), ...denied];
  }

  /** In a cluster, the response may precede the metadata records with which the delay of this broker begins. */
  #creationBy(asked: Asked, arrivedAtMs: number): Meeting | undefined {
    const topic = DELAYS.topics.subjectOf(asked) ?? '';
    const beganAtMs = this.#races.creations.get(keptText(topic)) ?? -Infinity;
    if (beganAtMs < arrivedAtMs) return undefined;
    return { step: { delay: 'topics', beganAtMs }, asked, event: `${topic} was created`, errors: SIGNS.topics.errors };
  }

  /** `failed`: the response, if it has an error. A request gets at most one race for each delay. */
  #judge(request: ClientRequest, met: readonly Meeting[], failed: object | undefined, arrivedAtMs: number): void {
    const { parts } = request;
    const meetings = failed === undefined ? met : [...met, ...this.#meetingsAfterError(parts, arrivedAtMs)];
    if (meetings.length === 0) return;
    const errors = failed === undefined ? [] : errorsIn(failed as Struct, parts[0]?.request ?? {});
    const pending: ReadonlySet<object> = this.#pending.all;
    const noted = new Set<DelayName>();
    for (const meeting of meetings) {
      const { step, asked } = meeting;
      if (noted.has(step.delay)) continue;
      const codes = errors.flatMap((error) => (isErrorOf(error, asked) ? (error.errorCode ?? []) : []));
      const code = codes.find((one) => meeting.errors.includes(one));
      // A request that has outlasted the delay has seen the new state.
      const isStale = codes.length === 0 && met.includes(meeting) && pending.has(step) && showsFormerState(step.delay, asked);
      if (code === undefined && !isStale) continue;
      noted.add(step.delay);
      this.#noteResponse(request, meeting, code === undefined ? undefined : ERROR_NAMES.get(code), arrivedAtMs);
    }
  }

  #noteResponse(request: ClientRequest, { step, asked, event }: Meeting, error: string | undefined, arrivedAtMs: number): void {
    const { delay, beganAtMs } = step;
    const { api } = asked;
    const hasFailed = error !== undefined;
    const isOfCoordinator = delay === 'election' || delay === 'loading';
    const attempt = { ...keptPart(asked), api, hasFailed, isOfCoordinator, isInCluster: this.#services.image.brokers.size > 1 };
    const outcome = hasFailed && asked.request['acks'] === 0 ? LOST : untilRetry(attempt, step, this.#pending.all);
    const when = arrivedAtMs < beganAtMs ? 'while' : `${Math.round(arrivedAtMs - beganAtMs)} ms after`;
    const result = hasFailed ? `which failed with ${error}` : 'and met the former state';
    const deed = `${deedOf(request.head, asked)} ${when} ${keptText(event)}, ${result}`;
    if (hasFailed) noteErrorSource(request.connection, request.head, 'race');
    this.#note(request, { delay, part: asked, deed, outcome, error });
  }

  #noteOffsets(request: ClientRequest, { step, asked }: Meeting): void {
    const topics = new Set([...new Set(request.parts.map((part) => keptPart(part).topic))].slice(0, MOST_TOPICS));
    const member = keptText(ofMember(asked));
    const startedAtMs = this.#races.starts.get(member) ?? step.beganAtMs;
    this.#races.starts.delete(member);
    const outcome = untilFirstFetch({ topics, startedAtMs }, this.#races.writes, step, this.#pending.all);
    this.#note(request, {
      delay: 'offsets',
      part: asked,
      deed: `joined ${subjectOf(asked)}, and had to wait for its offsets`,
      outcome,
    });
  }

  /** The coordinator measures the delay `rebalance`. It begins when a join takes a group from empty to rebalancing. */
  #join(request: ClientRequest, go: () => ResponseChunks | Promise<ResponseChunks>): ResponseChunks | Promise<ResponseChunks> {
    const { head, connection, parts } = request;
    const { groups, settings } = this.#services;
    const delayMs = settings.int('group.initial.rebalance.delay.ms');
    const groupId = parts[0]?.groupId;
    if (delayMs === 0 || groupId === undefined) return go();
    const client = { clientId: head.clientId, apiVersion: 0, host: connection.remoteHost };
    const described = () => groups.describeGroups([groupId], client);
    const before = described();
    const answer = go();
    const noting = Promise.all([before, described()]).then(([[former], [group]]) => {
      if (former?.members.length !== 0 || group?.groupState !== 'PreparingRebalance') return;
      const deed = `joined the empty group ${keptText(groupId)}, which waits ${delayMs} ms for more members`;
      this.#note(request, { delay: 'rebalance', part: { groupId }, deed, outcome: untilAssignment(keptText(groupId)) });
    });
    return Promise.all([answer, noting]).then(([given]) => given);
  }

  #note({ head, connection }: ClientRequest, { delay, part, deed, outcome, error }: Finding): void {
    const clientId = keptText(head.clientId);
    const cause = `${clientId || 'A client without client.id'} ${deed}`;
    const remedy = outcome === LOST ? LOST_REMEDY : DELAYS[delay].advice;
    const timeMs = this.#services.clock.now();
    const api = head.servedApi.api.name;
    this.#races.add({
      ...keptPart(part),
      timeMs,
      delay,
      clientId,
      api,
      error,
      isUnanswered: outcome === LOST,
      cause,
      remedy,
      outcome,
    });
    notesOn(connection, head).race ??= { delay, text: `${cause}. ${remedy}.` };
  }
}

/** A producer with acks=0 cannot follow the advice to retry. */
const LOST_REMEDY =
  "Kafka's brokers apply a change after the controller has confirmed it: write with acks=1 or acks=all, so that the producer can retry";

const keptPart = ({ topic, partition, groupId, transactionalId }: Part): Part => ({
  topic: topic && keptText(topic),
  partition,
  groupId: groupId && keptText(groupId),
  transactionalId: transactionalId && keptText(transactionalId),
});

function isErrorOf(error: Part, asked: Part): boolean {
  const names = [error.topic === undefined ? 'topicId' : 'topic', 'partition', 'groupId', 'transactionalId'] as const;
  return names.every((name) => error[name] === undefined || asked[name] === undefined || error[name] === asked[name]);
}

function subjectOf(part: Part): string | undefined {
  const { topic, partition, groupId, transactionalId } = keptPart(part);
  if (groupId !== undefined) return `the group ${groupId}`;
  if (topic !== undefined) return partition === undefined ? topic : formatPartitionName(topic, partition);
  return transactionalId && `the transactional id ${transactionalId}`;
}

function deedOf({ servedApi }: ParsedRequestHeader, part: Part): string {
  const subject = subjectOf(part);
  if (subject === undefined) return servedApi.name === 'metadata' ? 'listed the topics' : `sent ${servedApi.api.name}`;
  return `${VERBS[servedApi.name] ?? `sent ${servedApi.api.name} for`} ${subject}`;
}
