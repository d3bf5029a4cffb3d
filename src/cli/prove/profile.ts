/** Adapts the topics of a profile to a proof. */
import type { BrokerSources } from '../../library/broker.ts';
import { withProfile } from '../../library/like-option.ts';
import { parseTopicSpec } from '../../broker/settings/environment.ts';

/**
 * The input does not decide their number of partitions, but `topicFlagValues`, the values of
 * `--topic`, do.
 */
export async function applyProfileForProof(
  baseSources: BrokerSources,
  topicFlagValues: readonly string[],
): Promise<BrokerSources> {
  const sources = await withProfile(baseSources);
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
