/** Describes the source of a setting's value. */
import type { Setting } from './setting.ts';

const LABEL_BY_CONFIG_SOURCE: Readonly<Record<string, string>> = {
  DYNAMIC_TOPIC_CONFIG: 'this topic',
  DYNAMIC_GROUP_CONFIG: 'this group',
  DYNAMIC_BROKER_CONFIG: 'this broker',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'all brokers',
  STATIC_BROKER_CONFIG: 'startup',
  DEFAULT_CONFIG: 'default',
};

interface SettingOrigin {
  readonly text: string;
  readonly isOverridden: boolean;
}

export function describeSettingOrigin({ source }: Pick<Setting, 'source'>): SettingOrigin {
  return {
    text: LABEL_BY_CONFIG_SOURCE[source] ?? source,
    isOverridden: source !== 'DEFAULT_CONFIG',
  };
}
