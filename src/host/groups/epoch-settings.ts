/**
 * Configs of consumer, share and streams groups: the group's own value if it is set, otherwise the
 * broker's.
 */
import type { ConfigReader } from '../../config/reader.ts';
import type { EpochGroupSettings } from '../../machine/group/epoch-group.ts';
import type { EpochGroupType } from '../../machine/group/record.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';

type GroupConfigOverrides = ReadonlyMap<string, string>;

const buildConfigNames = <Name extends string>(type: EpochGroupType, name: Name) =>
  ({
    groupConfigName: `${type}.${name}`,
    brokerConfigName: `group.${type}.${name}`,
    minConfigName: `group.${type}.min.${name}`,
    maxConfigName: `group.${type}.max.${name}`,
  }) as const;

const buildTimingConfigNames = (type: EpochGroupType) => ({
  session: buildConfigNames(type, 'session.timeout.ms'),
  heartbeat: buildConfigNames(type, 'heartbeat.interval.ms'),
  assignment: buildConfigNames(type, 'assignment.interval.ms'),
});

const TIMING_CONFIG_NAMES = {
  consumer: buildTimingConfigNames('consumer'),
  share: buildTimingConfigNames('share'),
  streams: buildTimingConfigNames('streams'),
};

type TimingConfigNames = (typeof TIMING_CONFIG_NAMES)[EpochGroupType][keyof ReturnType<
  typeof buildTimingConfigNames
>];

/** Looks up each config only when it is read, because a heartbeat needs only two of them. */
export class GroupTimingSettings<Configs extends Pick<ConfigReader, 'int'>>
  implements EpochGroupSettings
{
  protected readonly configs: Configs;
  protected readonly groupConfigs: GroupConfigOverrides;
  readonly #configNames: ReturnType<typeof buildTimingConfigNames>;

  constructor(type: EpochGroupType, configs: Configs, groupConfigs: GroupConfigOverrides) {
    this.#configNames = TIMING_CONFIG_NAMES[type];
    this.configs = configs;
    this.groupConfigs = groupConfigs;
  }

  get sessionTimeoutMs(): number {
    return this.#readDurationMs(this.#configNames.session);
  }

  get heartbeatIntervalMs(): number {
    return this.#readDurationMs(this.#configNames.heartbeat);
  }

  get assignmentIntervalMs(): number {
    return this.#readDurationMs(this.#configNames.assignment);
  }

  #readDurationMs({
    groupConfigName,
    brokerConfigName,
    minConfigName,
    maxConfigName,
  }: TimingConfigNames): number {
    if (!this.groupConfigs.has(groupConfigName)) return this.configs.int(brokerConfigName);
    return this.readClamped(
      groupConfigName,
      0,
      this.configs.int(minConfigName),
      this.configs.int(maxConfigName),
    );
  }

  /**
   * Clamps a group's own value to the broker's current minimum and maximum, which may have changed
   * since the value was set.
   */
  protected readClamped(
    name: string,
    fallback: number,
    min = 0,
    max = Number.MAX_SAFE_INTEGER,
  ): number {
    const text = this.groupConfigs.get(name);
    return text === undefined ? fallback : Math.min(Math.max(Number(text), min), max);
  }
}

/** The effective settings of a group. Groups without their own configs share one object. */
export function createGroupSettingsLookup<T>(
  image: MetadataImage,
  createSettings: (groupConfigs: GroupConfigOverrides) => T,
): (groupId: string) => T {
  const brokerDefaults = createSettings(new Map());
  return (groupId) => {
    const groupConfigs = image.configsOf(ConfigResourceType.GROUP, groupId);
    return groupConfigs.size === 0 ? brokerDefaults : createSettings(groupConfigs);
  };
}
