/** Streams groups (KIP-1071) at this broker's group coordinator. */
import type { ConfigReader } from '../../config/reader.ts';
import type { InternalTopic } from '../../machine/group/streams-input.ts';
import type { GroupClient } from '../../machine/group/group-client.ts';
import type { GroupInput } from '../../machine/group/input.ts';
import { EMPTY_STREAMS_GROUP_DESCRIPTION } from '../../machine/group/streams/describe.ts';
import type {
  StreamsGroupConfig,
  StreamsGroupSettings,
} from '../../machine/group/streams/settings.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import {
  type StreamsProtocol,
  createStreamsProtocol,
} from '../../machine/group/streams/protocol.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { GroupTimingSettings, createGroupSettingsLookup } from './epoch-settings.ts';
import { type GroupServices, describeGroupsOfType } from './group-services.ts';

export interface StreamsHeartbeatResult {
  readonly response: ApiTypes['streamsGroupHeartbeat']['responseDraft'];
  /** Topics that the application needs but that do not exist yet. */
  readonly topicsToCreate: readonly InternalTopic[];
}

export class StreamsGroups {
  readonly protocol: StreamsProtocol;
  readonly topicCreationTracker: TopicCreationTracker;
  readonly #services: GroupServices;

  constructor(services: GroupServices) {
    this.#services = services;
    this.topicCreationTracker = new TopicCreationTracker();
    this.protocol = createStreamsProtocol(readStreamsGroupConfig(services.configs, services.image));
  }

  /** The caller must have validated the request. */
  async heartbeat(
    request: ApiTypes['streamsGroupHeartbeat']['request'],
    client: GroupClient,
  ): Promise<StreamsHeartbeatResult> {
    const input: GroupInput = { kind: 'streams', input: { kind: 'heartbeat', request, client } };
    const result = await this.#services.submit('streamsHeartbeat', request.groupId, input);
    if (result.reply !== undefined) return result.reply;
    return {
      response: { ...EMPTY_HEARTBEAT_RESPONSE, errorCode: result.error },
      topicsToCreate: [],
    };
  }

  describe(
    groupIds: readonly string[],
  ): Promise<ApiTypes['streamsGroupDescribe']['responseDraft']['groups'][number][]> {
    return describeGroupsOfType(groupIds, EMPTY_STREAMS_GROUP_DESCRIPTION, (validGroupIds) => {
      return this.#services.submitPerPartition('describeStreams', validGroupIds, (ids) => {
        return { kind: 'streams', input: { kind: 'describe', groupIds: ids } };
      });
    });
  }
}

const EMPTY_HEARTBEAT_RESPONSE = {
  throttleTimeMs: 0,
  memberId: '',
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  taskOffsetIntervalMs: 0,
  endpointInformationEpoch: 0,
  status: [],
};

/**
 * Tracks the internal topics that are being created or could not be created. Every heartbeat
 * requests the missing topics again, and those requests must not start a second creation.
 */
class TopicCreationTracker {
  readonly #inFlightTopics = new Set<string>();
  readonly #failures = new Map<string, { readonly message: string; readonly untilMs: number }>();

  /**
   * Skips topics that are being created or have failed recently. The caller must call `complete`
   * for each returned topic.
   */
  begin(topics: readonly InternalTopic[], nowMs: number): readonly InternalTopic[] {
    const startedTopics = topics.filter(
      ({ name }) =>
        !this.#inFlightTopics.has(name) && this.#getRecentFailure(name, nowMs) === undefined,
    );
    for (const { name } of startedTopics) this.#inFlightTopics.add(name);
    return startedTopics;
  }

  /**
   * Ends a creation that `begin` has started. `message` says why it failed, and is undefined if it
   * succeeded. `getRecentFailures` returns the message until `untilMs`.
   */
  complete(topic: string, message?: string, untilMs = 0): void {
    this.#inFlightTopics.delete(topic);
    if (message !== undefined) this.#failures.set(topic, { message, untilMs });
  }

  #getRecentFailure(topic: string, nowMs: number): string | undefined {
    const failure = this.#failures.get(topic);
    if (failure === undefined || failure.untilMs > nowMs) return failure?.message;

    this.#failures.delete(topic);
    return undefined;
  }

  getRecentFailures(topics: readonly InternalTopic[], nowMs: number): ReadonlyMap<string, string> {
    const failures = new Map<string, string>();
    for (const { name } of topics) {
      const message = this.#getRecentFailure(name, nowMs);
      if (message !== undefined) failures.set(name, message);
    }
    return failures;
  }
}

type Configs = Pick<ConfigReader, 'int' | 'long' | 'list'>;

class StreamsSettings extends GroupTimingSettings<Configs> implements StreamsGroupSettings {
  get initialRebalanceDelayMs(): number {
    return this.readClamped(
      'streams.initial.rebalance.delay.ms',
      this.configs.int('group.streams.initial.rebalance.delay.ms'),
    );
  }

  get taskOffsetIntervalMs(): number {
    const min = this.configs.int('group.streams.min.task.offset.interval.ms');
    return this.readClamped(
      'streams.task.offset.interval.ms',
      this.configs.int('group.streams.task.offset.interval.ms'),
      min,
    );
  }

  get acceptableRecoveryLag(): number {
    return this.readClamped(
      'streams.acceptable.recovery.lag',
      this.configs.long('group.streams.acceptable.recovery.lag'),
    );
  }

  get standbyReplicas(): number {
    const max = this.configs.int('group.streams.max.standby.replicas');
    return this.readClamped(
      'streams.num.standby.replicas',
      this.configs.int('group.streams.num.standby.replicas'),
      0,
      max,
    );
  }

  get rackAwareTags(): readonly string[] {
    const tags = this.groupConfigs.get('streams.rack.aware.assignment.tags');
    if (tags === undefined) return this.configs.list('group.streams.rack.aware.assignment.tags');
    return tags
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }
}

function readStreamsGroupConfig(configs: Configs, image: MetadataImage): StreamsGroupConfig {
  return {
    maxSize: configs.int('group.streams.max.size'),
    getGroupSettings: createGroupSettingsLookup(
      image,
      (groupConfigs) => new StreamsSettings('streams', configs, groupConfigs),
    ),
  };
}
