/** Streams groups (KIP-1071) at this broker's group coordinator. */
import type { ConfigReader } from '../../config/reader.ts';
import type { InternalTopic } from '../../machine/group/streams-input.ts';
import type { GroupClient } from '../../machine/group/group-client.ts';
import type { GroupInput } from '../../machine/group/input.ts';
import { EMPTY_STREAMS_GROUP_DESCRIPTION } from '../../machine/group/streams/describe.ts';
import type { StreamsGroupConfig, StreamsGroupSettings } from '../../machine/group/streams/settings.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { type StreamsProtocol, createStreamsProtocol } from '../../machine/group/streams/protocol.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { GroupTimes, settingsByGroup } from './epoch-settings.ts';
import { type GroupServices, describeEach } from './group-services.ts';

export interface StreamsHeartbeat {
  readonly response: ApiTypes['streamsGroupHeartbeat']['responseDraft'];
  /** Topics that the application needs but that do not exist yet. */
  readonly toCreate: readonly InternalTopic[];
}

export class StreamsGroups {
  readonly protocol: StreamsProtocol;
  readonly creations: TopicCreations;
  readonly #services: GroupServices;

  constructor(services: GroupServices) {
    this.#services = services;
    this.creations = new TopicCreations();
    this.protocol = createStreamsProtocol(streamsGroupSettingsOf(services.configs, services.image));
  }

  /** The request handler has already validated the request. */
  async heartbeat(request: ApiTypes['streamsGroupHeartbeat']['request'], client: GroupClient): Promise<StreamsHeartbeat> {
    const input: GroupInput = { kind: 'streams', input: { kind: 'heartbeat', request, client } };
    const answer = await this.#services.submit('streamsHeartbeat', request.groupId, input);
    return answer.reply ?? { response: { ...UNANSWERED, errorCode: answer.error }, toCreate: [] };
  }

  describe(groupIds: readonly string[]): Promise<ApiTypes['streamsGroupDescribe']['responseDraft']['groups'][number][]> {
    return describeEach(groupIds, EMPTY_STREAMS_GROUP_DESCRIPTION, (named) => {
      return this.#services.submitEach('describeStreams', named, (ids) => {
        return { kind: 'streams', input: { kind: 'describe', groupIds: ids } };
      });
    });
  }
}

const UNANSWERED = {
  throttleTimeMs: 0,
  memberId: '',
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  taskOffsetIntervalMs: 0,
  endpointInformationEpoch: 0,
  status: [],
};

/** The internal topics that are being created or could not be created. Every heartbeat requests missing topics again. */
class TopicCreations {
  readonly #underWay = new Set<string>();
  readonly #failures = new Map<string, { readonly message: string; readonly untilMs: number }>();

  /** Skips topics that are being created or have failed recently. The caller must call `ended` for each returned topic. */
  begin(topics: readonly InternalTopic[], nowMs: number): readonly InternalTopic[] {
    const begun = topics.filter(({ name }) => !this.#underWay.has(name) && this.#failureOf(name, nowMs) === undefined);
    for (const { name } of begun) this.#underWay.add(name);
    return begun;
  }

  /** `message`: why the creation failed; undefined if it succeeded. Members receive the message until `untilMs`. */
  ended(topic: string, message?: string, untilMs = 0): void {
    this.#underWay.delete(topic);
    if (message !== undefined) this.#failures.set(topic, { message, untilMs });
  }

  #failureOf(topic: string, nowMs: number): string | undefined {
    const failure = this.#failures.get(topic);
    if (failure === undefined || failure.untilMs > nowMs) return failure?.message;
    this.#failures.delete(topic);
    return undefined;
  }

  failures(topics: readonly InternalTopic[], nowMs: number): ReadonlyMap<string, string> {
    const failures = new Map<string, string>();
    for (const { name } of topics) {
      const message = this.#failureOf(name, nowMs);
      if (message !== undefined) failures.set(name, message);
    }
    return failures;
  }
}

type Configs = Pick<ConfigReader, 'int' | 'long' | 'list'>;

class StreamsSettings extends GroupTimes<Configs> implements StreamsGroupSettings {
  get initialRebalanceDelayMs(): number {
    return this.bounded('streams.initial.rebalance.delay.ms', this.configs.int('group.streams.initial.rebalance.delay.ms'));
  }

  get taskOffsetIntervalMs(): number {
    const least = this.configs.int('group.streams.min.task.offset.interval.ms');
    return this.bounded('streams.task.offset.interval.ms', this.configs.int('group.streams.task.offset.interval.ms'), least);
  }

  get acceptableRecoveryLag(): number {
    return this.bounded('streams.acceptable.recovery.lag', this.configs.long('group.streams.acceptable.recovery.lag'));
  }

  get standbyReplicas(): number {
    const most = this.configs.int('group.streams.max.standby.replicas');
    return this.bounded('streams.num.standby.replicas', this.configs.int('group.streams.num.standby.replicas'), 0, most);
  }

  get rackAwareTags(): readonly string[] {
    const tags = this.own.get('streams.rack.aware.assignment.tags');
    if (tags === undefined) return this.configs.list('group.streams.rack.aware.assignment.tags');
    return tags
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }
}

function streamsGroupSettingsOf(configs: Configs, image: MetadataImage): StreamsGroupConfig {
  return {
    maxSize: configs.int('group.streams.max.size'),
    getGroupSettings: settingsByGroup(image, (own) => new StreamsSettings('streams', configs, own)),
  };
}
