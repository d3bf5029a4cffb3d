/** Creates the share partitions of this broker, with the effective configs of their groups. */
import { parseIsoDurationMs } from '../../basics/duration.ts';
import type { ShareLimits } from '../../partition/share/changes.ts';
import type { OffsetReset, ShareConfigs } from '../../partition/share/share-partition.ts';
import { SharePartitions } from '../../partition/share/share-partitions.ts';
import type { ShareStatePersister } from '../../partition/share/state-store.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ControllerUnavailable } from '../metadata/controller.ts';
import { DeadLetterWriter, type DeadLetterWriterOptions } from './dead-letters.ts';

export interface ShareDeliveryOptions extends DeadLetterWriterOptions {
  readonly store: ShareStatePersister;
}

/** The share.version that introduced dead-letter queues (KIP-1191). */
const MIN_DEAD_LETTER_SHARE_VERSION = 2;

export function createSharePartitions(options: ShareDeliveryOptions): SharePartitions {
  const { clock, configs, partitions, store } = options;
  return new SharePartitions({
    partitions,
    store,
    clock,
    configs: createShareConfigs(options),
    maxSessions: configs.int('group.share.max.share.sessions'),
    sendToDeadLetterQueue: new DeadLetterWriter(options).sendToDeadLetterQueue,
  });
}

function createShareConfigs(options: ShareDeliveryOptions): ShareConfigs {
  const { clock, controller, image } = options;
  const getGroupConfigs = (groupId: string): ReadonlyMap<string, string> =>
    image.configsOf(ConfigResourceType.GROUP, groupId);

  return {
    getGroupLimits: (groupId) => new GroupLimits(getGroupConfigs(groupId), options),
    // Waits for the latest metadata before it reads share.auto.offset.reset. The start offset of a
    // share partition is determined only once, and the config may have just been set through
    // another broker.
    loadOffsetReset: async (groupId) => {
      try {
        await controller.upToDate?.();
      } catch (error) {
        if (error instanceof ControllerUnavailable) return undefined;
        throw error;
      }

      return parseOffsetReset(getGroupConfigs(groupId).get('share.auto.offset.reset'), clock.now());
    },
    // After a test has cleared the broker's data or restored an earlier state, `latest` means the
    // end offset that the partition had at that moment.
    latestOffsetOf: (groupId, partition) =>
      options.partitions.getEndOffsetAtReset?.(groupId, partition),
    isReadCommitted: (groupId) => {
      const isolationLevel = getGroupConfigs(groupId).get('share.isolation.level');
      return isolationLevel?.trim().toLowerCase() === 'read_committed';
    },
  };
}

/**
 * Looks up each config when it is read, because a fetch needs only one or two of them. A fetch
 * creates several of these objects, and an object literal with getters would take much longer to
 * create.
 */
class GroupLimits implements ShareLimits {
  readonly #groupConfigs: ReadonlyMap<string, string>;
  readonly #options: ShareDeliveryOptions;

  constructor(groupConfigs: ReadonlyMap<string, string>, options: ShareDeliveryOptions) {
    this.#groupConfigs = groupConfigs;
    this.#options = options;
  }

  get maxDeliveryCount(): number {
    return this.#readClamped('delivery.count.limit');
  }

  get maxRecordLocks(): number {
    return this.#readClamped('partition.max.record.locks');
  }

  get lockDurationMs(): number {
    return this.#readClamped('record.lock.duration.ms');
  }

  get canRenewLocks(): boolean {
    const text = this.#groupConfigs.get('share.renew.acknowledge.enable');
    return text?.trim().toLowerCase() !== 'false';
  }

  get hasDeadLetterQueue(): boolean {
    const queueTopic = this.#groupConfigs.get('errors.deadletterqueue.topic.name') ?? '';
    if (queueTopic === '') return false;
    return this.#options.image.featureLevel('share.version') >= MIN_DEAD_LETTER_SHARE_VERSION;
  }

  /**
   * Clamps a group's own value to the broker's current minimum and maximum, which may have changed
   * since the value was set.
   */
  #readClamped(
    name: 'delivery.count.limit' | 'partition.max.record.locks' | 'record.lock.duration.ms',
  ): number {
    const { configs } = this.#options;
    const text = this.#groupConfigs.get(`share.${name}`);
    if (text === undefined) return configs.int(`group.share.${name}`);

    const lowerBoundedValue = Math.max(Number(text), configs.int(`group.share.min.${name}`));
    return Math.min(lowerBoundedValue, configs.int(`group.share.max.${name}`));
  }
}

function parseOffsetReset(text: string | undefined, nowMs: number): OffsetReset {
  const value = text?.trim() ?? 'latest';
  if (value === 'earliest' || value === 'latest') return value;

  const isoDuration = value.slice(value.indexOf(':') + 1);
  return { timestamp: nowMs - parseIsoDurationMs(isoDuration) };
}
