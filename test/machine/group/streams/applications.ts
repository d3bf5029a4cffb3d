/** Members of a streams group that follow its protocol, and that sometimes lose requests and responses. */
import type { StreamsGroupConfig, StreamsGroupSettings } from '../../../../src/machine/group/streams/settings.ts';
import { createStreamsProtocol } from '../../../../src/machine/group/streams/protocol.ts';
import type { TaskIds } from '../../../../src/machine/group/streams/tasks.ts';
import type { GroupConfig } from '../../../../src/machine/group/input.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatRequestSubtopology,
  StreamsGroupHeartbeatRequestTopology,
  StreamsGroupHeartbeatResponseDraft,
} from '../../../../src/wire/generated/streams-group-heartbeat.ts';
import { Groups } from '../groups.ts';

const STREAMS_SETTINGS: StreamsGroupSettings = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5000,
  assignmentIntervalMs: 0,
  initialRebalanceDelayMs: 0,
  taskOffsetIntervalMs: 60_000,
  acceptableRecoveryLag: 10_000,
  standbyReplicas: 0,
  rackAwareTags: [],
};

/** A group machine with streams groups, whose settings may change. */
export class Streams extends Groups {
  readonly streams: { settings: StreamsGroupSettings };

  constructor(settings: Partial<StreamsGroupSettings> = {}, config: Partial<GroupConfig> = {}, maxSize = 100) {
    const streams = { settings: { ...STREAMS_SETTINGS, ...settings } };
    const own: StreamsGroupConfig = { maxSize, getGroupSettings: () => streams.settings };
    super(config, { streams: createStreamsProtocol(own) });
    this.streams = streams;
  }

  change(settings: Partial<StreamsGroupSettings>): void {
    this.streams.settings = { ...this.streams.settings, ...settings };
  }

  beat(request: Partial<StreamsGroupHeartbeatRequest>, apiVersion = 1): StreamsGroupHeartbeatResponseDraft {
    const { response, topicsToCreate } = this.#beat(request, apiVersion);
    // Creates internal topics, as the broker does.
    for (const { name, partitions } of topicsToCreate) if (this.createsTopics) this.grow(name, partitions);
    return response;
  }

  createsTopics = true;

  #beat(request: Partial<StreamsGroupHeartbeatRequest>, apiVersion: number) {
    const client = { apiVersion, clientId: request.memberId ?? '', host: '127.0.0.1' };
    const whole = { ...NOTHING_SAID, ...request };
    const reply = this.answerOf(this.ask({ kind: 'streams', input: { kind: 'heartbeat', request: whole, client } }));
    if (reply.kind === 'refused') return { response: { ...REFUSED, errorCode: reply.error }, topicsToCreate: [] };
    if (reply.kind !== 'streamsHeartbeat') throw new Error(`heartbeat answered with ${reply.kind}`);
    return reply;
  }
}

const REFUSED: StreamsGroupHeartbeatResponseDraft = {
  throttleTimeMs: 0,
  errorCode: ErrorCode.NONE,
  memberId: '',
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  taskOffsetIntervalMs: 0,
  status: [],
  endpointInformationEpoch: 0,
};

const NOTHING_SAID: StreamsGroupHeartbeatRequest = {
  groupId: 'g',
  memberId: 'm',
  memberEpoch: 0,
  endpointInformationEpoch: 0,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  topology: null,
  activeTasks: null,
  standbyTasks: null,
  warmupTasks: null,
  processId: null,
  userEndpoint: null,
  clientTags: null,
  taskOffsets: null,
  taskEndOffsets: null,
  shutdownApplication: false,
};

/** The fields that a member sends when it joins. */
export const JOINS: Partial<StreamsGroupHeartbeatRequest> = {
  memberEpoch: 0,
  rebalanceTimeoutMs: 30_000,
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  processId: 'p',
  clientTags: [],
};

const internal = (name: string, partitions = 0) => ({ name, partitions, replicationFactor: 0, topicConfigs: [] });

export function subtopology(
  subtopologyId: string,
  o: Partial<Omit<StreamsGroupHeartbeatRequestSubtopology, 'repartitionSourceTopics' | 'stateChangelogTopics'>> & {
    readonly reads?: Readonly<Record<string, number>>;
    readonly keeps?: readonly string[];
  },
): StreamsGroupHeartbeatRequestSubtopology {
  const { reads = {}, keeps = [], ...more } = o;
  return {
    subtopologyId,
    sourceTopics: [],
    sourceTopicRegex: [],
    repartitionSinkTopics: [],
    copartitionGroups: [],
    ...more,
    stateChangelogTopics: keeps.map((name) => internal(name)),
    repartitionSourceTopics: Object.entries(reads).map(([name, partitions]) => internal(name, partitions)),
  };
}

/** Words are read from `lines`, go through a repartition topic, and are counted. */
export const WORD_COUNT: StreamsGroupHeartbeatRequestTopology = {
  epoch: 0,
  subtopologies: [
    subtopology('0', { sourceTopics: ['lines'], repartitionSinkTopics: ['words'] }),
    subtopology('1', { reads: { words: 0 }, keeps: ['counts'] }),
  ],
};

/** A thread of an instance of the application. */
export class StreamsThread {
  readonly #streams: Streams;
  readonly name: string;
  readonly processId: string;
  readonly instanceId: string | null;
  readonly topology: StreamsGroupHeartbeatRequestTopology;
  /** Whether the next request or response gets lost. */
  loses: () => boolean = () => false;
  memberId = '';
  epoch = 0;
  /** Active, standby and warm-up tasks that it runs, such as `1_0`. */
  readonly running = { active: new Set<string>(), standby: new Set<string>(), warmup: new Set<string>() };
  #starts = 0;
  #saysAll = true;

  constructor(
    streams: Streams,
    name: string,
    processId: string,
    instanceId: string | null = null,
    topology: StreamsGroupHeartbeatRequestTopology = WORD_COUNT,
  ) {
    this.#streams = streams;
    this.name = name;
    this.processId = processId;
    this.instanceId = instanceId;
    this.topology = topology;
  }

  get isOut(): boolean {
    return this.memberId === '';
  }

  turn(): ErrorCode {
    if (this.isOut) {
      this.memberId = `${this.name}.${this.#starts++}`;
      this.epoch = 0;
      this.#saysAll = true;
    }
    if (this.loses()) return this.#lost();
    const joins = this.epoch === 0;
    const { memberId, epoch: memberEpoch, instanceId, processId } = this;
    const own = { memberId, memberEpoch, instanceId };
    const response = this.#streams.beat(
      joins ? { ...JOINS, ...own, processId, topology: this.topology } : { ...own, ...this.#tasks() },
    );
    if (this.loses()) return this.#lost();
    const error = response.errorCode as ErrorCode;
    switch (error) {
      case ErrorCode.NONE:
        break;
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.FENCED_INSTANCE_ID:
      case ErrorCode.GROUP_ID_NOT_FOUND:
      // The member has tasks of a topic that was replaced by a smaller topic, so the client stops.
      case ErrorCode.INVALID_REQUEST:
        this.forget();
        return error;
      case ErrorCode.UNRELEASED_INSTANCE_ID:
      case ErrorCode.NOT_ENOUGH_REPLICAS:
        return error;
      default:
        throw new Error(`${this.name} got error ${error}: ${response.errorMessage}`);
    }
    this.epoch = response.memberEpoch;
    this.#saysAll = false;
    const { activeTasks, standbyTasks, warmupTasks } = response;
    if (activeTasks) {
      replace(this.running.active, activeTasks);
      replace(this.running.standby, standbyTasks ?? []);
      replace(this.running.warmup, warmupTasks ?? []);
      // The member drops its old tasks, and reports its new tasks with the next heartbeat.
      this.#saysAll = true;
    }
    return error;
  }

  #lost(): ErrorCode {
    this.#saysAll = true;
    return ErrorCode.REQUEST_TIMED_OUT;
  }

  #tasks(): Partial<StreamsGroupHeartbeatRequest> {
    if (!this.#saysAll) return {};
    const { active, standby, warmup } = this.running;
    return { activeTasks: idsOf(active), standbyTasks: idsOf(standby), warmupTasks: idsOf(warmup) };
  }

  leave(memberEpoch = -1): void {
    if (!this.isOut) this.#streams.beat({ memberId: this.memberId, memberEpoch, instanceId: this.instanceId });
    this.forget();
  }

  /** As if the process had been killed. */
  forget(): void {
    this.memberId = '';
    this.epoch = 0;
    for (const tasks of Object.values(this.running)) tasks.clear();
  }
}

function replace(
  tasks: Set<string>,
  ids: readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[],
): void {
  tasks.clear();
  for (const { subtopologyId, partitions } of ids) for (const number of partitions) tasks.add(`${subtopologyId}_${number}`);
}

function idsOf(tasks: ReadonlySet<string>): TaskIds[] {
  const ids = new Map<string, number[]>();
  for (const task of tasks) {
    const [id = '', number] = task.split('_');
    ids.set(id, [...(ids.get(id) ?? []), Number(number)]);
  }
  return [...ids].map(([subtopologyId, partitions]) => ({ subtopologyId, partitions }));
}

/** A report of these active tasks of subtopology 0, and of no other tasks. */
export const running = (...partitions: number[]) => ({
  activeTasks: partitions.length === 0 ? [] : [{ subtopologyId: '0', partitions }],
  standbyTasks: [],
  warmupTasks: [],
});

/** An application with two tasks, which read `t` and have the changelog `c`. A test drives it request by request. */
export class TwoTasks extends Streams {
  readonly topology = { epoch: 1, subtopologies: [subtopology('0', { sourceTopics: ['t'], keeps: ['c'] })] };

  constructor(...config: ConstructorParameters<typeof Streams>) {
    super(...config);
    for (const name of ['t', 'c']) this.topics.put(name, 2);
  }

  add(memberId: string, fields: Partial<StreamsGroupHeartbeatRequest> = {}) {
    return this.beat({ ...JOINS, memberId, processId: memberId, topology: this.topology, ...fields });
  }

  /** By default, the heartbeat has the member's current epoch, and reports nothing. */
  send(memberId: string, fields: Partial<StreamsGroupHeartbeatRequest> = {}) {
    return this.beat({ memberId, memberEpoch: this.member(memberId)?.memberEpoch ?? 1, ...fields });
  }

  describe() {
    return this.call('describeStreams', { kind: 'streams', input: { kind: 'describe', groupIds: ['g'] } }).groups[0];
  }

  member(memberId: string) {
    return this.describe()?.members.find((member) => member.memberId === memberId);
  }
}
