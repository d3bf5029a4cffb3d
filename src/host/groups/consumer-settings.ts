/**
 * The effective configs of consumer groups: the group's own value if it is set, otherwise the
 * broker's.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import type { ConfigReader } from '../../config/reader.ts';
import type { ConsumerGroupConfig, ConsumerGroupSettings } from '../../machine/group/input.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { GroupTimingSettings, createGroupSettingsLookup } from './epoch-settings.ts';

type Configs = Pick<ConfigReader, 'int' | 'string' | 'list' | 'boolean'>;

class ConsumerSettings extends GroupTimingSettings<Configs> implements ConsumerGroupSettings {
  get maxInlineAssignmentSize(): number {
    const groupOverride = this.groupConfigs
      .get('consumer.assignor.offload.enable')
      ?.trim()
      .toLowerCase();
    const shouldOffload =
      groupOverride === undefined
        ? this.configs.boolean('group.consumer.assignor.offload.enable')
        : groupOverride === 'true';
    return shouldOffload ? internalSizes.maxInlineAssignmentSize : Number.POSITIVE_INFINITY;
  }
}

/** For brokers without a worker thread: the event loop computes every assignment. */
class SettingsWithoutThread extends ConsumerSettings {
  override get maxInlineAssignmentSize(): number {
    return Number.POSITIVE_INFINITY;
  }
}

/**
 * `configs` returns the current values. `hasThread`: whether a worker thread can compute large
 * assignments.
 */
export function readConsumerGroupConfig(
  configs: Configs,
  image: MetadataImage,
  hasThread: boolean,
): ConsumerGroupConfig {
  const policy = configs.string('group.consumer.migration.policy').toLowerCase();
  const SettingsClass = hasThread ? ConsumerSettings : SettingsWithoutThread;

  return {
    maxSize: configs.int('group.consumer.max.size'),
    assignors: configs.list('group.consumer.assignors').map(toAssignorName),
    canUpgrade: policy === 'upgrade' || policy === 'bidirectional',
    canDowngrade: policy === 'downgrade' || policy === 'bidirectional',
    regexRefreshIntervalMs: configs.int('group.consumer.regex.refresh.interval.ms'),
    getGroupSettings: createGroupSettingsLookup(
      image,
      (groupConfigs) => new SettingsClass('consumer', configs, groupConfigs),
    ),
  };
}

const ASSIGNOR_BY_CLASS_NAME: ReadonlyMap<string, string> = new Map([
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
]);

/** Configs may name Apache Kafka's assignors by their Java classes. */
function toAssignorName(assignor: string): string {
  return ASSIGNOR_BY_CLASS_NAME.get(assignor) ?? assignor;
}
