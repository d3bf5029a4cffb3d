/** Configs of consumer, share and streams groups: the group's own value if it is set, otherwise the broker's. */
import type { ConfigReader } from '../../config/reader.ts';
import type { EpochGroupSettings } from '../../machine/group/epoch-group.ts';
import type { EpochGroupType } from '../../machine/group/record.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';

type OwnConfigs = ReadonlyMap<string, string>;

const namesOf = <Name extends string>(type: EpochGroupType, name: Name) =>
  ({
    own: `${type}.${name}`,
    broker: `group.${type}.${name}`,
    least: `group.${type}.min.${name}`,
    most: `group.${type}.max.${name}`,
  }) as const;

const timesOf = (type: EpochGroupType) => ({
  session: namesOf(type, 'session.timeout.ms'),
  heartbeat: namesOf(type, 'heartbeat.interval.ms'),
  assignment: namesOf(type, 'assignment.interval.ms'),
});

const TIMES = { consumer: timesOf('consumer'), share: timesOf('share'), streams: timesOf('streams') };
type Time = (typeof TIMES)[EpochGroupType][keyof ReturnType<typeof timesOf>];

/** Looks up each config only when it is read, because a heartbeat needs only two of them. */
export class GroupTimes<Configs extends Pick<ConfigReader, 'int'>> implements EpochGroupSettings {
  protected readonly configs: Configs;
  protected readonly own: OwnConfigs;
  readonly #names: ReturnType<typeof timesOf>;

  constructor(type: EpochGroupType, configs: Configs, own: OwnConfigs) {
    this.#names = TIMES[type];
    this.configs = configs;
    this.own = own;
  }

  get sessionTimeoutMs(): number {
    return this.#time(this.#names.session);
  }

  get heartbeatIntervalMs(): number {
    return this.#time(this.#names.heartbeat);
  }

  get assignmentIntervalMs(): number {
    return this.#time(this.#names.assignment);
  }

  #time({ own, broker, least, most }: Time): number {
    if (!this.own.has(own)) return this.configs.int(broker);
    return this.bounded(own, 0, this.configs.int(least), this.configs.int(most));
  }

  /** Clamps a group's own value to the broker's current minimum and maximum, which may have changed since the value was set. */
  protected bounded(name: string, otherwise: number, least = 0, most = Number.MAX_SAFE_INTEGER): number {
    const text = this.own.get(name);
    return text === undefined ? otherwise : Math.min(Math.max(Number(text), least), most);
  }
}

/** The effective settings of a group. Groups without their own configs share one object. */
export function settingsByGroup<T>(image: MetadataImage, settingsWith: (own: OwnConfigs) => T): (groupId: string) => T {
  const ofBroker = settingsWith(new Map());
  return (groupId) => {
    const own = image.configsOf(ConfigResourceType.GROUP, groupId);
    return own.size === 0 ? ofBroker : settingsWith(own);
  };
}
