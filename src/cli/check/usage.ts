/**
 * Collects what the clients of a `blumfeld check` run have used, from the summary file that each
 * broker of the run has written.
 */
import type {
  ClientRequestNotes,
  RefusedVersion,
  RequestedTopic,
} from '../../lab/needs-and-risks/client-requests.ts';
import { UsedRights } from '../../lab/needs-and-risks/needed-acls.ts';
import type { UsedTopicConfig } from '../../lab/needs-and-risks/release-use.ts';
import type { NodeSummary } from '../../library/run/run-directory.ts';
import { REGISTRY_USED_FILE } from '../../library/run/registry-use.ts';
import { listSummaryFiles, readSummary, type RunDirectories } from '../run/summaries.ts';
import type { Usage } from './comparison.ts';

export interface RunUsage extends Usage {
  /** Whether a client other than Blumfeld's own has asked for a topic, a group or the cluster. */
  readonly hasClients: boolean;
  /**
   * False if a broker's report of the used rights is missing or cut short. Production may then lack
   * more than the comparison shows.
   */
  readonly isComplete: boolean;
  /**
   * Whether tests have used a broker that was given a profile (a description of a cluster) other
   * than that of `check`. `hasBrokersWithoutProfile` is for brokers without any.
   */
  readonly hasStrictBrokers: boolean;
  readonly hasBrokersWithoutProfile: boolean;
  /** Whether a client has asked a schema registry of the run. */
  readonly hasUsedRegistry: boolean;
  /**
   * Kafka's names of the APIs that clients have sent to brokers that imitate production's Kafka
   * release.
   */
  readonly apis: ReadonlySet<string>;
  readonly refusedVersions: readonly RefusedVersion[];
  /** The topic configs that clients have asked those brokers for. */
  readonly topicConfigs: readonly UsedTopicConfig[];
}

/** `release` is the value of `--like`. */
export const hasProductionRelease = (
  setup: NodeSummary['setup'],
  release: string | undefined,
): boolean =>
  setup !== undefined &&
  setup.profile !== 'strict' &&
  (setup.profile === 'checked' || setup.like === release);

/**
 * Merges the summaries of all brokers of the run. `release` is the Kafka release that `--like`
 * names, unless that flag names a profile file.
 */
export function collectUsage(
  { runBrokers, fixtures }: RunDirectories,
  release: string | undefined,
): RunUsage {
  const usedRights = new UsedRights(Infinity);
  const configuredTopics = new Set<string>();
  const usedProfiles = new Set<string>();
  const requestedTopics: (readonly RequestedTopic[])[] = [];
  const requestNotes: ClientRequestNotes[] = [];
  const topicConfigs: (readonly UsedTopicConfig[])[] = [];
  const listingClientIds: (readonly string[])[] = [];
  let isComplete = runBrokers.exists() && fixtures.exists();

  for (const directory of [runBrokers, fixtures]) {
    for (const fileName of listSummaryFiles(directory)) {
      const { reviewNotes, setup } = readSummary(directory, fileName).summary ?? {};
      if (reviewNotes === undefined || setup === undefined) {
        isComplete = false;
        continue;
      }

      const { rows, hasDroppedRows } = reviewNotes.usedRights;
      if (rows.length > 0) usedProfiles.add(setup.profile);
      // Skip a broker with a profile of its own, because its test may provoke a refusal on purpose.
      if (setup.profile === 'strict') continue;

      isComplete &&= !hasDroppedRows;
      for (const right of rows) usedRights.add(right);
      for (const topic of setup.topics) configuredTopics.add(topic);

      const { clientRequests } = reviewNotes;
      requestedTopics.push(setup.requestedTopics, clientRequests.requestedTopics);
      listingClientIds.push(clientRequests.listingClientIds);

      if (!hasProductionRelease(setup, release)) continue;
      requestNotes.push(clientRequests);
      topicConfigs.push(reviewNotes.releaseUse?.topicConfigs ?? []);
    }
  }

  return {
    rights: usedRights.toNotes().rows,
    configuredTopics: [...configuredTopics],
    requestedTopics: requestedTopics.flat(),
    listingClientIds: new Set(listingClientIds.flat()),
    apis: new Set(requestNotes.flatMap(({ apis }) => apis)),
    refusedVersions: requestNotes.flatMap(({ refusedVersions }) => refusedVersions),
    topicConfigs: topicConfigs.flat(),
    hasClients: usedProfiles.size > 0,
    isComplete,
    hasStrictBrokers: usedProfiles.has('strict'),
    hasBrokersWithoutProfile: usedProfiles.has('none'),
    hasUsedRegistry: [runBrokers, fixtures].some((one) => one.hasFile(REGISTRY_USED_FILE)),
  };
}
