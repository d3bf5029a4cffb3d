/** The effective configs of consumer groups: the group's own value if it is set, otherwise the broker's. */
import type { ConfigReader } from '../../config/reader.ts';
import type { ConsumerGroupConfig, ConsumerGroupSettings } from '../../machine/group/input.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { GroupTimes, settingsByGroup } from './epoch-settings.ts';

type Configs = Pick<ConfigReader, 'int' | 'string' | 'list' | 'boolean'>;

/** Computing a larger assignment on the event loop would block other requests for 10 ms or more. */
const MOST_ASSIGNED_AT_ONCE = 5000;

class ConsumerSettings extends GroupTimes<Configs> implements ConsumerGroupSettings {
  get mostAssignedAtOnce(): number {
    const own = this.own.get('consumer.assignor.offload.enable')?.trim().toLowerCase();
    const offloads = own === undefined ? this.configs.boolean('group.consumer.assignor.offload.enable') : own === 'true';
    return offloads ? MOST_ASSIGNED_AT_ONCE : Number.POSITIVE_INFINITY;
  }
}

/** For brokers without a worker thread: the event loop computes every assignment. */
class SettingsWithoutThread extends ConsumerSettings {
  override get mostAssignedAtOnce(): number {
    return Number.POSITIVE_INFINITY;
  }
}

/** `configs` returns the current values. `hasThread`: whether a worker thread can compute large assignments. */
export function consumerSettingsOf(configs: Configs, image: MetadataImage, hasThread: boolean): ConsumerGroupConfig {
  const policy = configs.string('group.consumer.migration.policy').toLowerCase();
  const Settings = hasThread ? ConsumerSettings : SettingsWithoutThread;
  return {
    maxSize: configs.int('group.consumer.max.size'),
    assignors: configs.list('group.consumer.assignors').map(shortName),
    canUpgrade: policy === 'upgrade' || policy === 'bidirectional',
    canDowngrade: policy === 'downgrade' || policy === 'bidirectional',
    regexRefreshIntervalMs: configs.int('group.consumer.regex.refresh.interval.ms'),
    getGroupSettings: settingsByGroup(image, (own) => new Settings('consumer', configs, own)),
  };
}

const CLASS_NAMES: ReadonlyMap<string, string> = new Map([
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
]);

/** Configs may name Apache Kafka's assignors by their Java classes. */
function shortName(assignor: string): string {
  return CLASS_NAMES.get(assignor) ?? assignor;
}
