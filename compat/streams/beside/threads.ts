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

  /** Sends a request to both brokers, and returns both responses. If they differ, the check with this title fails. */
  async ask<N extends ApiName>(
    title: string,
    name: N,
    drafts: Both<ApiTypes[N]['requestDraft']> | ApiTypes[N]['requestDraft'],
    version: number,
  ): Promise<Both<ApiTypes[N]['response']>> {
    const each = (Array.isArray(drafts) ? drafts : [drafts, drafts]) as Both<ApiTypes[N]['requestDraft']>;
    const [kafka, blumfeld] = this.clients;
    const answers = await Promise.all([
      kafka.call(name, each[0], version, 'suite'),
      blumfeld.call(name, each[1], version, 'suite'),
    ]);
    const [theirs, ours] = answers.map((answer) => comparable(plain(answer)));
    if (process.env['SHOW'] !== undefined) console.log(title, JSON.stringify(theirs));
    this.#checks.check(title, difference(theirs ?? null, ours ?? null));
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

  constructor(beside: Beside, groupId: string, memberId: string, own: Partial<Request>) {
    this.beside = beside;
    this.groupId = groupId;
    this.memberId = memberId;
    this.#own = own;
  }

  /** Sends a heartbeat. If `acknowledges` is true, it reports that the assigned tasks are running. */
  async beat(
    title: string,
    more: Partial<Request> = {},
    acknowledges = false,
    version = 1,
  ): Promise<Both<StreamsGroupHeartbeatResponse>> {
    const { groupId, memberId } = this;
    const request = (side: 0 | 1): Request => {
      const joins = (more.memberEpoch ?? this.epochs[side]) === 0;
      const own = joins ? { ...JOINING, ...this.#own } : { ...this.#instance(), ...(acknowledges ? this.#tasks[side] : {}) };
      return { ...NOTHING, groupId, memberId, memberEpoch: this.epochs[side], ...own, ...more };
    };
    const answers = await this.beside.ask(title, 'streamsGroupHeartbeat', [request(0), request(1)] as never, version);
    for (const [side, { errorCode, memberEpoch, activeTasks, standbyTasks, warmupTasks }] of answers.entries()) {
      if (errorCode !== 0 || (side !== 0 && side !== 1)) continue;
      this.epochs[side] = memberEpoch;
      if (activeTasks !== null) this.#tasks[side] = { activeTasks, standbyTasks, warmupTasks };
    }
    return answers;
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
