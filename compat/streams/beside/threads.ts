/**
 * The threads of an application, each of which is a member on both brokers. Both brokers receive the same requests, and their
 * responses are compared.
 */
import { isDeepStrictEqual } from 'node:util';
import type { PlainClient } from '../../../test/support/plain-client.ts';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import type {
  StreamsGroupHeartbeatRequestDraft,
  StreamsGroupHeartbeatResponse,
} from '../../../src/wire/generated/streams-group-heartbeat.ts';
import { reasonToDiffer } from '../../apache-kafka/accepted.ts';
import { ACCEPTED_CORRECTIONS } from '../../apache-kafka/accepted-corrections.ts';
import { maskedAnswer } from '../../apache-kafka/differential/compare.ts';
import { plain, type Plain } from '../../apache-kafka/differential/plain.ts';
import type { Checks } from '../../checks.ts';
import type { Both } from '../../apache-kafka/both.ts';

/** Sorts all arrays, because some of them are in the order of a hash table. */
function comparable(value: Plain): Plain {
  if (Array.isArray(value)) return value.map(comparable).toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, comparable(inner)]));
}

function difference(theirs: Plain, ours: Plain, path = ''): string | undefined {
  if (isDeepStrictEqual(theirs, ours)) return undefined;
  const isObject = (value: Plain): value is { readonly [name: string]: Plain } => value !== null && typeof value === 'object';
  if (isObject(theirs) && isObject(ours)) {
    for (const name of new Set([...Object.keys(theirs), ...Object.keys(ours)])) {
      const found = difference(theirs[name] ?? null, ours[name] ?? null, `${path}/${name}`);
      if (found !== undefined) return found;
    }
  }
  return `${path}: Apache Kafka ${JSON.stringify(theirs)}, Blumfeld ${JSON.stringify(ours)}`;
}

export class Beside {
  readonly clients: Both<PlainClient>;
  readonly #checks: Pick<Checks, 'check'>;

  constructor(clients: Both<PlainClient>, checks: Pick<Checks, 'check'>) {
    this.clients = clients;
    this.#checks = checks;
  }

  /**
   * Sends a request to both brokers, and returns both responses. If they differ, the check with this title fails.
   * `adjust` may change a copy of each response before they are compared.
   */
  async ask<N extends ApiName>(
    title: string,
    name: N,
    drafts: Both<ApiTypes[N]['requestDraft']> | ApiTypes[N]['requestDraft'],
    version: number,
    adjust = (answer: ApiTypes[N]['response']): unknown => answer,
  ): Promise<Both<ApiTypes[N]['response']>> {
    const each = (Array.isArray(drafts) ? drafts : [drafts, drafts]) as Both<ApiTypes[N]['requestDraft']>;
    const [kafka, blumfeld] = this.clients;
    const answers = await Promise.all([
      kafka.call(name, each[0], version, 'suite'),
      blumfeld.call(name, each[1], version, 'suite'),
    ]);
    const [theirs, ours] = answers.map((answer) =>
      comparable(maskedAnswer(name, plain(adjust(answer)), '', ACCEPTED_CORRECTIONS)),
    );
    if (process.env['SHOW'] !== undefined) console.log(title, JSON.stringify(theirs));
    const mayDiffer = reasonToDiffer(name, title) !== undefined;
    this.#checks.check(title, mayDiffer ? undefined : difference(theirs ?? null, ours ?? null));
    return answers;
  }
}

type Request = StreamsGroupHeartbeatRequestDraft;

const NOTHING: Omit<Request, 'groupId' | 'memberId' | 'memberEpoch'> = { endpointInformationEpoch: -1 };

export class BesideThread {
  /** The connections to the two brokers. They are replaced when the brokers change. */
  beside: Beside;
  readonly groupId: string;
  readonly memberId: string;
  readonly #own: Partial<Request>;
  /** The member's state on each of the two brokers. */
  epochs: [number, number] = [0, 0];
  #tasks: [Partial<Request>, Partial<Request>] = [{}, {}];
  #endpointEpochs: [number, number] = [0, 0];

  constructor(beside: Beside, groupId: string, memberId: string, own: Partial<Request>) {
    this.beside = beside;
    this.groupId = groupId;
    this.memberId = memberId;
    this.#own = own;
  }

  /** Sends a heartbeat. If `acknowledges` is true, it reports that the assigned tasks are running. */
  async beat(
    title: string,
    fields: Partial<Request> | ((side: 0 | 1) => Partial<Request>) = {},
    acknowledges = false,
    version = 1,
  ): Promise<Both<StreamsGroupHeartbeatResponse>> {
    const { groupId, memberId } = this;
    const request = (side: 0 | 1): Request => {
      const more = typeof fields === 'function' ? fields(side) : fields;
      const joins = (more.memberEpoch ?? this.epochs[side]) === 0;
      const own = joins ? { ...JOINING, ...this.#own } : { ...this.#instance(), ...(acknowledges ? this.#tasks[side] : {}) };
      return { ...NOTHING, groupId, memberId, memberEpoch: this.epochs[side], ...own, ...more };
    };
    const mayRepeatTasks = acknowledges && reasonToDiffer('streamsGroupHeartbeat', 'repeated tasks') !== undefined;
    const adjust = (answer: StreamsGroupHeartbeatResponse) => (mayRepeatTasks ? this.#withoutKnownTasks(answer) : answer);

    const answers = await this.beside.ask(title, 'streamsGroupHeartbeat', [request(0), request(1)] as never, version, adjust);
    for (const [side, { errorCode, memberEpoch, activeTasks, standbyTasks, warmupTasks }] of answers.entries()) {
      if (errorCode !== 0 || (side !== 0 && side !== 1)) continue;
      this.epochs[side] = memberEpoch;
      this.#endpointEpochs[side] = answers[side].endpointInformationEpoch;
      if (activeTasks !== null) this.#tasks[side] = { activeTasks, standbyTasks, warmupTasks };
    }
    return answers;
  }

  /** Sends a heartbeat with the epoch of the endpoints from each broker's last response. */
  beatWithKnownEndpoints(title: string, acknowledges: boolean): Promise<Both<StreamsGroupHeartbeatResponse>> {
    return this.beat(title, (side) => ({ endpointInformationEpoch: this.#endpointEpochs[side] }), acknowledges);
  }

  #withoutKnownTasks(answer: StreamsGroupHeartbeatResponse): StreamsGroupHeartbeatResponse {
    const { activeTasks, standbyTasks, warmupTasks } = answer;
    const [known, given] = [this.#tasks[0], { activeTasks, standbyTasks, warmupTasks }].map((tasks) => comparable(plain(tasks)));
    return isDeepStrictEqual(known, given) ? { ...answer, activeTasks: null, standbyTasks: null, warmupTasks: null } : answer;
  }

  #instance(): Partial<Request> {
    const { instanceId } = this.#own;
    return instanceId === undefined ? {} : { instanceId };
  }
}

const JOINING: Partial<Request> = {
  rebalanceTimeoutMs: 300_000,
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  taskOffsets: [],
  taskEndOffsets: [],
  clientTags: [],
};
