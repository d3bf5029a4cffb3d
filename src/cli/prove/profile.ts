/**
 * Combines the input topics of `blumfeld prove` with those in the profile, the file of `--like`
 * that describes a real cluster.
 */
import type { BrokerSources } from '../../library/broker.ts';
import { withLoadedClusterProfile } from '../../library/like-option.ts';
import { parseTopicSpec } from '../../broker/settings/environment.ts';

/**
 * Loads the profile, and drops the topics that were only derived from `--input` if the profile has
 * them. Those keep the profile's number of partitions, unless `--topic` (`topicFlagValues`) names
 * them.
 */
export async function applyProfileForProof(
  baseSources: BrokerSources,
  topicFlagValues: readonly string[],
): Promise<BrokerSources> {
  const sources = await withLoadedClusterProfile(baseSources);
  const profileTopics = sources.imitation?.profile.topics;
  if (profileTopics === undefined) return sources;

  const explicitTopicNames = new Set(
    topicFlagValues.map((text) => parseTopicSpec(text, '--topic').name),
  );
  return {
    ...sources,
    topics: sources.topics.filter(
      ({ name }) => explicitTopicNames.has(name) || !profileTopics.has(name),
    ),
  };
}
