/**
 * A profile under `blumfeld check`. A broker cannot tell the clients of a test from those of the
 * application, so it refuses neither a right nor a new topic. The command compares them afterwards.
 */
import type { TopicCreationRules } from '../../config/reader.ts';
import { ALLOW_WITHOUT_ACL_SETTING, type Profile } from '../../profile/profile.ts';
import type { TopicToCreate } from '../settings/environment.ts';

const REFUSING_SETTINGS = [
  'auto.create.topics.enable',
  'delete.topic.enable',
  'super.users',
  ALLOW_WITHOUT_ACL_SETTING,
];

/** The verdict names the gaps, so the start does not. */
export const withoutRefusals = (profile: Profile): Profile => ({
  ...profile,
  acls: undefined,
  rights: undefined,
  settings: new Map([...profile.settings].filter(([name]) => !REFUSING_SETTINGS.includes(name))),
  unknown: new Map(),
});

export function createTopicCreationRules(topics: readonly TopicToCreate[]): TopicCreationRules {
  const topicByName = new Map(topics.map((topic) => [topic.name, topic]));
  return {
    createdNames: new Set(),
    findProfileTopic: (name) => {
      const topic = topicByName.get(name);
      if (topic === undefined) return undefined;

      return {
        name,
        numPartitions: topic.partitions,
        replicationFactor: topic.replicationFactor,
        assignments: [],
        configs: Object.entries(topic.configs).map(([config, value]) => ({ name: config, value })),
      };
    },
  };
}
