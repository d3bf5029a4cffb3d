/**
 * Reads the profile of any Kafka cluster: its version, settings, topics, ACLs, quotas and schemas,
 * as clients see them. It sends only requests that list or describe, and Metadata without automatic
 * topic creation. The steps run one after the other, because a managed Kafka service may close the
 * connection at one of these requests.
 */
import type { Kafka } from '../client/kafka.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { compileRe2Pattern } from '../wire/re2-pattern.ts';
import { Refusal } from '../wire/refusal.ts';
import { ANONYMOUS_PRINCIPAL } from '../wire/principal.ts';
import { isNamePrefix } from './login-rights.ts';
import type { Profile } from './profile.ts';
import { readAllBrokerConfigs, deriveProfileSettings } from './reading/brokers.ts';
import type { ReasonByUnreadablePart } from './reading/gaps.ts';
import { readGroupConfigs } from './reading/groups.ts';
import { type ReleaseCapabilities, detectKafkaRelease } from './reading/release.ts';
import { readAclsOrRights, readQuotas } from './reading/rights.ts';
import {
  readSchemas,
  parseSubjectTopic,
  removeValidationWithoutSchemas,
} from './reading/schemas.ts';
import { isTopicSelected, readTopics } from './reading/topics.ts';

export interface ProfileSelection {
  /**
   * A regular expression for the topics to read, in addition to those of `expectedProfile`. Without
   * it, only the topics and subjects of `expectedProfile` are read.
   */
  readonly topicPattern: string | undefined;
  /** Groups that are read even if the cluster does not list them. */
  readonly groupIds?: readonly string[];
  readonly expectedProfile?: Profile;
  readonly registry?: SchemaRegistry | undefined;
}

export interface ProfileSource {
  readonly kafka: Kafka;
  /** Whether the client logs in with AWS IAM. */
  readonly usesAwsIam: boolean;
  /**
   * The user name of the client's login. Undefined if it logs in without a name, as with a
   * certificate or a token.
   */
  readonly username?: string | undefined;
  readonly getReleaseCapabilities: (release: string) => ReleaseCapabilities;
}

/** With earlier versions of Metadata, a client cannot forbid the creation of topics. */
const MIN_METADATA_VERSION = 4;

/**
 * Reads the selected parts of the cluster. Rejects with a Refusal if the cluster or the registry
 * cannot be reached. Any other part that cannot be read is listed, with the reason, in the
 * profile's `unknown`.
 */
export async function readClusterProfile(
  { kafka, usesAwsIam, username = ANONYMOUS_PRINCIPAL.name, getReleaseCapabilities }: ProfileSource,
  { topicPattern, expectedProfile, groupIds = [], registry }: ProfileSelection,
): Promise<Profile> {
  if (!(await kafka.supportsApi('metadata', MIN_METADATA_VERSION))) {
    throw new Refusal('conflict', 'A profile needs Apache Kafka 0.11 or later');
  }

  const pattern = topicPattern === undefined ? undefined : compileRe2Pattern(topicPattern);
  const matchesTopicPattern = (topic: string): boolean => pattern?.matches(topic) ?? false;

  // The parts of the profile that could not be read, each with the reason.
  const gaps: ReasonByUnreadablePart = new Map();
  const { release, features } = await detectKafkaRelease(kafka, getReleaseCapabilities, gaps);
  const topicSelection = {
    matches: matchesTopicPattern,
    expectedTopics: new Set(expectedProfile?.topics.keys()),
  };
  const { topics, topicRights, inheritedSettings, brokerCount } = await readTopics(
    kafka,
    topicSelection,
    release,
    gaps,
  );

  const configs = await readAllBrokerConfigs(kafka, gaps);
  const settings = deriveProfileSettings(configs, inheritedSettings, release, gaps);

  const namedGroupIds = [
    ...groupIds,
    ...(expectedProfile?.groups?.keys() ?? []),
    ...[...(expectedProfile?.rights?.groups.keys() ?? [])].filter((name) => !isNamePrefix(name)),
  ];
  const accessContext = {
    brokers: configs,
    usesAwsIam,
    principal: `User:${username}`,
    topicRights,
    isTopicSelected: (name: string) => isTopicSelected(name, topicSelection),
    namedGroupIds,
    expectedProfile,
  };
  const { acls, rights } = await readAclsOrRights(kafka, accessContext, settings, gaps);
  const groups = await readGroupConfigs(kafka, namedGroupIds, release, gaps);
  const quotas = await readQuotas(kafka, gaps);

  // Fail here if the cluster has become unreachable meanwhile. Otherwise the profile would look
  // like that of a cluster that refuses some requests.
  await kafka.sendToAnyBroker('metadata', { topics: [], allowAutoTopicCreation: false });

  const isSubjectSelected = (subject: string): boolean => {
    if (expectedProfile?.schemas?.subjects.has(subject)) return true;
    const topic = parseSubjectTopic(subject);
    return topic === undefined ? pattern !== undefined : matchesTopicPattern(topic);
  };
  const schemas = registry && (await readSchemas(registry, isSubjectSelected, gaps));
  removeValidationWithoutSchemas(topics, schemas, expectedProfile, gaps);

  return {
    release: release.name,
    features,
    brokers: brokerCount,
    settings,
    topicPattern,
    topics,
    groups,
    acls,
    rights,
    quotas,
    schemas,
    unknown: gaps,
  };
}
