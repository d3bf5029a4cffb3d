/** Adapts the topics of a profile to a proof. */
import type { BrokerSources } from '../../broker/broker.ts';
import { withProfile } from '../../broker/like/like-option.ts';
import { parseTopicSpec } from '../../broker/settings/environment.ts';

/** The input does not decide their number of partitions, but `flags`, the values of `--topic`, do. */
export async function withProfileOfProof(given: BrokerSources, flags: readonly string[]): Promise<BrokerSources> {
  const sources = await withProfile(given);
  const own = sources.imitation?.profile.topics;
  if (own === undefined) return sources;
  const named = new Set(flags.map((text) => parseTopicSpec(text, '--topic').name));
  return { ...sources, topics: sources.topics.filter(({ name }) => named.has(name) || !own.has(name)) };
}
