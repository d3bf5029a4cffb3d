/**
 * Adapts a profile, the description of a production cluster, for `blumfeld check`. A broker cannot
 * tell the clients of a test from those of the application, so it denies no operation and refuses
 * no new topic. The command compares the used rights and topics with the profile afterwards.
 */
import { createNameLookup, type NameMapping } from '../../basics/name-mapping.ts';
import type { TopicCreationRules } from '../../config/reader.ts';
import { ALLOW_WITHOUT_ACL_SETTING, type Profile } from '../../profile/profile.ts';
import type { Files } from '../../world/files.ts';
import type { TopicToCreate } from '../settings/environment.ts';

const REFUSING_SETTINGS = [
  'auto.create.topics.enable',
  'delete.topic.enable',
  'super.users',
  ALLOW_WITHOUT_ACL_SETTING,
];

/**
 * Removes the ACLs, rights and settings that would make the broker refuse requests. Also empties
 * `unknown`, the list of what the profile could not record, because the report of `check` names
 * these items and the broker need not warn of them.
 */
export const withoutRefusals = (profile: Profile): Profile => ({
  ...profile,
  acls: undefined,
  rights: undefined,
  settings: new Map([...profile.settings].filter(([name]) => !REFUSING_SETTINGS.includes(name))),
  unknown: new Map(),
});

/**
 * Returns the path of the file with the `--test-name` mappings, from names in tests to names in
 * production. The file lies beside the profile, since test fixtures get only the profile's path.
 */
export const toTestNamesPath = (profilePath: string): string => `${profilePath}.test-names`;

export function readTestNames(profilePath: string, files: Files): readonly NameMapping[] {
  const path = toTestNamesPath(profilePath);
  if (files.stat(path) === undefined) return [];
  return JSON.parse(files.readFile(path).toString()) as readonly NameMapping[];
}

export function createTopicCreationRules(
  topics: readonly TopicToCreate[],
  testNames: readonly NameMapping[],
): TopicCreationRules {
  const topicByName = new Map(topics.map((topic) => [topic.name, topic]));
  const findProductionName = createNameLookup(testNames);
  return {
    createdNames: new Set(),
    testNames,
    isCreatedAtStart: (name) => topicByName.has(name),
    findProfileTopic: (name) => {
      const topic = topicByName.get(findProductionName(name)?.name ?? name);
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

/**
 * Gives a topic from the broker's options the partitions, replication factor and configs of its
 * counterpart in the profile, as if a client had created it.
 */
export function applyCreationRules(topic: TopicToCreate, rules: TopicCreationRules): TopicToCreate {
  const profileTopic = rules.findProfileTopic(topic.name);
  if (profileTopic === undefined) return topic;

  const { numPartitions: partitions, replicationFactor, configs } = profileTopic;
  const configEntries = configs.map(({ name, value }) => [name, value ?? ''] as const);
  return { ...topic, partitions, replicationFactor, configs: Object.fromEntries(configEntries) };
}
