/**
 * Reads the profile of any Kafka cluster. It sends only ApiVersions, Metadata without automatic creation, DescribeConfigs,
 * DescribeAcls and DescribeClientQuotas. They go one after the other, because a service may close the connection at one of them.
 */
import type { Kafka } from '../client/kafka.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { compileRe2Pattern } from '../wire/re2-pattern.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Profile } from './profile.ts';
import { readBrokers, settingsIn } from './reading/brokers.ts';
import type { Gaps } from './reading/gaps.ts';
import { type Imitation, readRelease } from './reading/release.ts';
import { readAcls, readQuotas } from './reading/rights.ts';
import { readSchemas, topicOfSubject } from './reading/schemas.ts';
import { readTopics } from './reading/topics.ts';

export interface Selection {
  /** Without a pattern, only the topics and subjects of `expected` are read. */
  readonly topicPattern: string | undefined;
  readonly expected?: Profile;
  readonly registry?: SchemaRegistry | undefined;
}

export interface Source {
  readonly kafka: Kafka;
  readonly isIam: boolean;
  readonly imitationOf: (release: string) => Imitation;
}

/** With earlier versions of Metadata, a client cannot forbid the creation of topics. */
const METADATA_WITHOUT_CREATION = 4;

/** Rejects with a Refusal if the cluster or the registry cannot be reached. Everything else becomes a gap. */
export async function clusterProfile(
  { kafka, isIam, imitationOf }: Source,
  { topicPattern, expected, registry }: Selection,
): Promise<Profile> {
  if (!(await kafka.supportsApi('metadata', METADATA_WITHOUT_CREATION)))
    throw new Refusal('conflict', 'A profile needs Apache Kafka 0.11 or later');
  const pattern = topicPattern === undefined ? undefined : compileRe2Pattern(topicPattern);
  const matches = (topic: string): boolean => pattern?.matches(topic) ?? false;
  const unknown: Gaps = new Map();
  const { release, features } = await readRelease(kafka, imitationOf, unknown);
  const { topics, inherited, brokers } = await readTopics(
    kafka,
    { matches, expected: new Set(expected?.topics.keys()) },
    release,
    unknown,
  );
  const configs = await readBrokers(kafka, unknown);
  const settings = settingsIn(configs, inherited, release, unknown);
  const acls = await readAcls(kafka, configs, isIam, unknown);
  const quotas = await readQuotas(kafka, unknown);
  // A cluster that has gone away meanwhile must not look like one that refuses requests.
  await kafka.sendToAnyBroker('metadata', { topics: [], allowAutoTopicCreation: false });
  const isSelected = (subject: string): boolean => {
    if (expected?.schemas?.subjects.has(subject)) return true;
    const topic = topicOfSubject(subject);
    return topic === undefined ? pattern !== undefined : matches(topic);
  };
  const schemas = registry && (await readSchemas(registry, isSelected, unknown));
  return { release: release.name, features, brokers, settings, topicPattern, topics, acls, quotas, schemas, unknown };
}
