/**
 * Compares a release of Apache Kafka 4 with Blumfeld with `--like`: versions, features, configs, group protocols, and the
 * responses to random requests. `LIKE=kafka:4.1 node build/compat/older-releases/since-4.js JARS`.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ConfigResourceType, ConfigSource } from '../../src/wire/config-resource.ts';
import { GROUP_CONFIGS } from '../../src/wire/generated/configs.ts';
import { FEATURES } from '../../src/wire/generated/features.ts';
import { OFFSETS_TOPIC } from '../../src/wire/topic-name.ts';
import { address, type PlainClient } from '../../test/support/plain-client.ts';
import {
  configsOf,
  heartbeatErrors,
  newTopicError,
  setConfig,
  upgrade,
  versionsOf,
} from '../../test/support/release-questions.ts';
import { playStreams } from '../apache-kafka/differential/stream/streams.ts';
import { CONFIGS_OF_TOPICS } from '../apache-kafka/differential/stream/values.ts';
import { clientOf } from '../apache-kafka/differential/versions.ts';
import { warmUp } from '../apache-kafka/differential/warm-up.ts';
import { Broker, FEW_INTERNAL_PARTITIONS, newDirectory, runBlumfeld, startApacheKafka } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { until } from '../until.ts';

const { LIKE, REQUESTS = 480 } = process.env;
const { BROKER, GROUP, TOPIC } = ConfigResourceType;
const SETTINGS = [
  ...FEW_INTERNAL_PARTITIONS,
  'share.coordinator.state.topic.num.partitions=5',
  // The release that added one of these describes its default for a group, whatever the broker has set.
  'group.share.heartbeat.interval.ms=5000',
  'group.streams.initial.rebalance.delay.ms=3000',
  'group.streams.heartbeat.interval.ms=5000',
];
/** Their values contain ports or paths. */
const PLACES = /^(?:listeners|log\.dirs|controller\.quorum\.bootstrap\.servers)$/;
/** Its default is null before 4.2, and an empty list later. */
const AUDIENCE = 'sasl.oauthbearer.expected.audience';

type Answers = Readonly<Record<string, unknown>>;

async function brokerConfigs(client: PlainClient): Promise<Answers> {
  const configs = Object.entries(await configsOf(client, BROKER, '1'));
  // Apache Kafka lists settings that it does not know, without their values.
  const known = configs.filter(
    ([, { value, configSource }]) => value !== null || configSource !== ConfigSource.STATIC_BROKER_CONFIG,
  );
  return Object.fromEntries(known.filter(([name]) => !PLACES.test(name) && name !== AUDIENCE));
}

async function groupConfigs(client: PlainClient): Promise<Answers> {
  return Object.fromEntries(Object.entries(await configsOf(client, GROUP, 'billing')).map(([name, { value }]) => [name, value]));
}

/** Sets each of today's configs, and some values whose rules have changed. */
async function acceptedConfigs(client: PlainClient): Promise<Answers> {
  const errors: Record<string, unknown> = {};
  const changed = [
    ['segment.bytes', '200'],
    ['segment.bytes', '13'],
    ['cleanup.policy', ''],
    ['cleanup.policy', 'delete,delete'],
    ['message.format.version', '3.0'],
  ] as const;
  for (const [name, value] of [...CONFIGS_OF_TOPICS.map((fact) => [fact.name, fact.default ?? '1'] as const), ...changed])
    errors[`topic ${name}=${value}`] = await newTopicError(client, name, value);
  for (const { name, default: value } of GROUP_CONFIGS)
    errors[`group ${name}`] = await setConfig(client, GROUP, 'billing', name, value ?? '1');
  return { ...errors, 'log.segment.bytes': await setConfig(client, BROKER, '', 'log.segment.bytes', '200') };
}

/** Tries one level more than the release supports, and then enables its highest level. */
async function upgrades(client: PlainClient): Promise<Answers> {
  const { supported } = await versionsOf(client);
  const errors: Record<string, unknown> = {};
  for (const { name } of FEATURES) {
    const levelNow = async () => (await versionsOf(client)).finalized[name] ?? 0;
    const max = supported[name]?.[1] ?? 0;
    errors[`${name}=${max + 1}`] = await upgrade(client, name, max + 1);
    if ((await levelNow()) === max) continue;
    errors[`${name}=${max}`] = await upgrade(client, name, max);
    await until(`${name} is ${max}`, levelNow, (level) => level === max);
  }
  return errors;
}

const QUESTIONS: Readonly<Record<string, (client: PlainClient) => Promise<Answers>>> = {
  'API versions and features': versionsOf,
  'broker configs': brokerConfigs,
  'topic configs': (client) => configsOf(client, TOPIC, OFFSETS_TOPIC),
  'group configs': groupConfigs,
  'accepted configs': acceptedConfigs,
  'group protocols': heartbeatErrors,
  'upgrades of features': upgrades,
  'group protocols after the upgrades': heartbeatErrors,
};

function differences(theirs: Answers = {}, own: Answers = {}): string | undefined {
  if (Object.keys(theirs).length === 0) return 'the answer of Apache Kafka is empty';
  const names = Object.keys({ ...theirs, ...own }).filter((name) => !isDeepStrictEqual(theirs[name], own[name]));
  const lines = names.map(
    (name) => `${name}: Apache Kafka ${JSON.stringify(theirs[name])}, Blumfeld ${JSON.stringify(own[name])}`,
  );
  return lines.join('\n') || undefined;
}

async function compare(folder: string, jars: string, like: string, checks: Checks): Promise<void> {
  const own = await newDirectory(join(folder, 'blumfeld'), SETTINGS);
  const [kafka, blumfeld] = await Promise.all([
    startApacheKafka(await newDirectory(join(folder, 'kafka'), SETTINGS), jars),
    new Broker('Blumfeld', own, () => runBlumfeld(['start', own.properties, '--like', like, '--kafka-defaults'])).start(),
  ]);
  const brokers = { kafka: address(kafka.address), blumfeld: address(blumfeld.address) };
  const clients = Object.values(brokers).map((broker) => clientOf(broker));
  try {
    const run = { prefix: `w${process.pid}`, timestamp: Date.now() };
    await Promise.all(Object.values(brokers).map((broker) => warmUp(broker, run)));
    for (const [name, ask] of Object.entries(QUESTIONS))
      checks.check(name, differences(...(await Promise.all(clients.map(ask)))));
    const kinds = { clients: {}, transactions: { transactions: true } };
    for (const [name, kind] of Object.entries(kinds)) {
      const { failed } = await playStreams(brokers, { requests: Number(REQUESTS), ...kind });
      checks.check(`random requests of ${name}`, failed === 0 ? undefined : `${failed} kinds of difference`);
    }
  } finally {
    for (const client of clients) client.close();
    await Promise.all([kafka.kill(), blumfeld.stop()]);
  }
}

const [jars] = process.argv.slice(2);
if (jars === undefined || LIKE === undefined) throw new Error('set LIKE to a release, and name the folder of its jars');
const checks = new Checks();
await checks.inFolder('the comparison', (folder) => compare(folder, jars, LIKE, checks));
checks.end();
