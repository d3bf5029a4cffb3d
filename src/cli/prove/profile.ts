/**
 * Combines the input topics of `blumfeld prove` with those in the profile, the file of `--like`
 * that describes a real cluster.
 */
import type { BrokerSources } from '../../library/broker.ts';
import { isProfilePath, withLoadedClusterProfile } from '../../library/like-option.ts';
import type { Description, Project } from '../../library/description/description.ts';

/**
 * Loads the profile, and drops the topics that were only derived from `--input` if the profile has
 * them. Those keep the profile's number of partitions, unless `--topic` names them.
 */
export async function applyProfileForProof(
  baseSources: BrokerSources,
  { values, project }: Description,
): Promise<BrokerSources> {
  if (
    project !== undefined &&
    project.describedBrokerCount > 1 &&
    !isProfilePath(baseSources.like)
  ) {
    return imitateBrokers(baseSources, project);
  }

  const sources = await withLoadedClusterProfile(baseSources);
  const profileTopics = sources.imitation?.profile.topics;
  if (profileTopics === undefined) return sources;

  const explicitTopicNames = new Set(values.topics.map(({ name }) => name));
  return {
    ...sources,
    topics: sources.topics.filter(
      ({ name }) => explicitTopicNames.has(name) || !profileTopics.has(name),
    ),
  };
}

/** The one broker of a proof accepts the replicas of the project's cluster, as it does with a profile. */
async function imitateBrokers(
  sources: BrokerSources,
  { file, describedBrokerCount }: Project,
): Promise<BrokerSources> {
  const { loadParsedProfile } = await import('../../broker/like/imitation.ts');
  const { parseProfile } = await import('../../profile/profile-file.ts');

  const text = JSON.stringify({ brokers: describedBrokerCount, release: sources.like });
  const profileFile = parseProfile(Buffer.from(text), file);
  return {
    ...sources,
    imitation: await loadParsedProfile(file, profileFile, { keepsInitialRebalanceDelay: true }),
  };
}
