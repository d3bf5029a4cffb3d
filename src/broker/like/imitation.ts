/** Turns a profile into what a broker already takes: a release, a source of settings, topics, and records of its registry. */
import type { OlderRelease } from '../../api/context.ts';
import { toCurrentConfigs } from '../../api/older/configs.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ImitatedBrokers } from '../../config/reader.ts';
import { synonymNames } from '../../config/sources.ts';
import type { Profile } from '../../profile/profile.ts';
import { type ProfileFile, readProfile } from '../../profile/profile-file.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node-files.ts';
import type { TopicToCreate } from '../settings/environment.ts';
import type { SettingsSource } from '../settings/settings.ts';
import { imitatedBrokers } from './replicas.ts';
import type { SchemaImport } from './schemas.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
/** Apache Kafka's default of `message.max.bytes`. */
const USUAL_BATCH_BYTES = 1_048_588;
const USUAL_REPLICAS = 3;

export interface Imitation extends ProfileFile {
  readonly file: string;
  readonly release: OlderRelease | undefined;
  readonly brokers: ImitatedBrokers;
  readonly schemas: SchemaImport | undefined;
  /** The profile's settings, except those that the other sources set, even in another unit. */
  settingsBeside(others: readonly SettingsSource[]): SettingsSource;
  /** The profile's topics and the given ones, whose counts and configs take precedence. */
  topicsWith(given: readonly TopicToCreate[]): readonly TopicToCreate[];
}

/** Rejects with SettingsError. */
export async function imitationOf(
  file: string,
  { delaysGroups }: { readonly delaysGroups: boolean },
  files: Files = new NodeFiles(),
): Promise<Imitation> {
  const read = readProfile(file, files);
  const { profile } = read;
  const release = await releaseOf(read);
  const brokers = imitatedBrokers(profile, release);
  const topics = [...schemasTopics(profile, brokers), ...topicsOf(read, release)];
  const settings = new Map(
    [...profile.settings].filter(([name]) => delaysGroups || !name.endsWith('.initial.rebalance.delay.ms')),
  );
  return {
    ...read,
    file,
    release,
    brokers,
    schemas: profile.schemas && (await (await import('./schemas.ts')).schemaImportOf(profile.schemas, read)),
    settingsBeside: (others) => ({ origin: file, values: settingsBeside({ ...profile, settings }, others), isFound: true }),
    topicsWith: (given) => merged(topics, given),
  };
}

async function releaseOf({ profile: { release, features }, errorAt }: ProfileFile): Promise<OlderRelease | undefined> {
  if (release === undefined && features.size === 0) return undefined;
  const { parseOlderRelease } = await import('../../api/older/release.ts');
  try {
    return parseOlderRelease(release ?? RELEASE, Object.fromEntries(features));
  } catch (error) {
    throw errorAt(
      ['release'],
      getErrorMessage(error)
        .replace(/^like: /, '')
        .replace('this option', 'this member'),
    );
  }
}

function settingsBeside({ settings, acls }: Profile, others: readonly SettingsSource[]): ReadonlyMap<string, string> {
  const values = new Map(settings);
  if (acls !== undefined) values.set('authorizer.class.name', AUTHORIZER);
  for (const source of others) for (const name of [...source.values.keys()].flatMap(synonymNames)) values.delete(name);
  return values;
}

function topicsOf({ profile, errorAt }: ProfileFile, release: OlderRelease | undefined): readonly TopicToCreate[] {
  return Array.from(profile.topics, ([name, { partitions = -1, replicationFactor = -1, configs }]) => {
    const all = Array.from(configs, ([config, value]) => ({ name: config, value }));
    const todays = release === undefined ? all : all.flatMap((config) => toCurrentConfigs(config, all, release.topicConfigs));
    return {
      name,
      partitions,
      replicationFactor,
      configs: Object.fromEntries(todays.map((config) => [config.name, config.value])),
      errorOf: (why) => errorAt(['topics', name], why),
    };
  });
}

/** The registry of the cluster may store its schemas elsewhere, so a low limit for batches must not keep them out. */
function schemasTopics({ schemas, settings }: Profile, { count }: ImitatedBrokers): readonly TopicToCreate[] {
  if (schemas === undefined || Number(settings.get('message.max.bytes') ?? USUAL_BATCH_BYTES) >= USUAL_BATCH_BYTES) return [];
  const configs = { 'cleanup.policy': 'compact', 'max.message.bytes': String(USUAL_BATCH_BYTES) };
  return [{ name: SCHEMAS_TOPIC, partitions: 1, replicationFactor: Math.min(USUAL_REPLICAS, count), configs }];
}

function merged(own: readonly TopicToCreate[], given: readonly TopicToCreate[]): readonly TopicToCreate[] {
  const topics = new Map(own.map((topic) => [topic.name, topic]));
  for (const topic of given) {
    const base = topics.get(topic.name) ?? topic;
    const count = (name: 'partitions' | 'replicationFactor'): number => (topic[name] === -1 ? base : topic)[name];
    const counts = { partitions: count('partitions'), replicationFactor: count('replicationFactor') };
    topics.set(topic.name, { ...topic, ...counts, configs: { ...base.configs, ...topic.configs } });
  }
  return [...topics.values()];
}
