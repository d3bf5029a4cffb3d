/** Adapts the topics of a profile for `blumfeld prove`. */
import type { BrokerSources } from '../../library/broker.ts';
import { withLoadedClusterProfile } from '../../library/like-option.ts';
import { parseTopicSpec } from '../../broker/settings/environment.ts';

/**
 * A topic of the profile keeps its number of partitions, whatever the input needs, unless one of
 * `topicFlagValues`, the values of `--topic`, names it.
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
