/**
 * `check --like production.json --like kafka:4.4`: tries production's topics and rights on another
 * release of Apache Kafka, with the defaults of that release.
 */
import type { OlderRelease } from '../../api/context.ts';
import { findTopicConfigProblem } from '../../api/older/configs.ts';
import { parseOlderRelease } from '../../api/older/release.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { isProfilePath } from '../../library/like-option.ts';
import type { Profile, ProfileTopic } from '../../profile/profile.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import type { Flag, Flags } from '../framework/flags.ts';

type GivenFlags = ParsedArguments<Flags>['givenFlags'];

const isRelease = (like: string): boolean => like !== '' && !isProfilePath(like);

export const withRepeatableLike = (flags: Flags): Flags => ({
  ...flags,
  like: {
    ...(flags['like'] as Flag),
    description:
      '[the profile](profile.md) of production, or [a release](older-releases.md) such as `kafka:3.9`. With both, [that release has the topics and rights of the profile](../upgrade.md)',
    isRepeatable: true,
    findMistake: (text, laterTexts) =>
      text !== '' &&
      laterTexts.some(
        (later) => later !== text && (later === '' || isRelease(later) === isRelease(text)),
      )
        ? 'takes one profile and one release, and only the last of each applies; give each once'
        : undefined,
  },
});

/** If the flags name a profile and a release, takes the release out of them. */
export function separateTargetRelease(givenFlags: GivenFlags): {
  readonly givenFlags: GivenFlags;
  readonly targetRelease?: OlderRelease;
} {
  const allTexts = givenFlags.flatMap(({ name, value = '' }) => (name === 'like' ? value : []));
  // An empty value turns the earlier ones off.
  const texts = allTexts.slice(allTexts.lastIndexOf('') + 1);
  const releaseText = texts.findLast(isRelease);
  if (releaseText === undefined || texts.every(isRelease)) return { givenFlags };

  return {
    givenFlags: givenFlags.filter(({ name, value = '' }) => name !== 'like' || !isRelease(value)),
    targetRelease: parseOlderRelease(releaseText),
  };
}

const findDefault = ({ defaults, brokerConfigs }: OlderRelease, name: string) =>
  defaults.get(name) ??
  brokerConfigs.get(name)?.default ??
  BROKER_CONFIGS_BY_NAME.get(name)?.default;

/**
 * Returns the profile of the same cluster on `target`, and a sentence for each default that changes.
 * What `target` would not accept becomes a gap, which the verdict lists as not checked.
 */
export function moveToRelease(
  profile: Profile,
  target: OlderRelease,
  overriddenNames: ReadonlySet<string>,
): { readonly profile: Profile; readonly notes: readonly string[] } {
  const source = parseOlderRelease(profile.release ?? RELEASE);
  const gaps = new Map(
    [...profile.unknown].filter(([path]) => !/^(?:release$|features\b)/.test(path)),
  );
  const settings = new Map(profile.settings);
  const changedDefaults: string[] = [];

  // A profile has each effective value, and does not show whether production has set it. So a value
  // that equals the default of production's release counts as that default.
  for (const [name, value] of profile.settings) {
    const isDefault = value === findDefault(source, name);
    const targetDefault = findDefault(target, name);

    if (source.brokerConfigs.has(name) && !target.brokerConfigs.has(name)) {
      settings.delete(name);
      if (!isDefault) gaps.set(`settings.${name}`, `${target.name} has no such config`);
    } else if (isDefault && value !== targetDefault) {
      settings.delete(name);
      if (!overriddenNames.has(name)) changedDefaults.push(`${name}=${targetDefault}`);
    }
  }

  const topics = new Map<string, ProfileTopic>();
  for (const [topicName, topic] of profile.topics) {
    const configs = new Map(topic.configs);
    for (const [name, value] of topic.configs) {
      if (findTopicConfigProblem({ name, value }, target) === undefined) continue;

      configs.delete(name);
      gaps.set(`topics.${topicName}.configs.${name}`, `${target.name} refuses it`);
    }
    topics.set(topicName, { ...topic, configs });
  }

  const note = `The defaults of ${target.name} have replaced those of ${source.name}: ${changedDefaults.join(', ')}. To keep a value that production sets itself, add --override NAME=VALUE.`;
  return {
    profile: {
      ...profile,
      release: target.name,
      features: new Map(),
      settings,
      topics,
      unknown: gaps,
    },
    notes: changedDefaults.length === 0 ? [] : [note],
  };
}
