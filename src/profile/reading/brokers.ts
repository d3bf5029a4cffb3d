/** Reads the configs of all brokers: the settings of a profile, and the plug-ins that it cannot contain. */
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import type { Kafka } from '../../client/kafka.ts';
import { throwOnErrorCode } from '../../client/refused.ts';
import { findGroupRequirementProblem } from '../../config/group-requirements.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { AUTHORIZER_SETTINGS, inMilliseconds, PROFILE_SETTINGS, valueProblem } from '../settings.ts';
import { type Gaps, NOT_IMITATED, reasonOf } from './gaps.ts';
import type { Imitation } from './release.ts';

/** Null if a config is not set, or if its value is hidden. */
export type BrokerConfigs = ReadonlyMap<string, string | null>;

/** Returns the configs of the brokers that show them, in the order of their ids. */
export async function readBrokers(kafka: Kafka, gaps: Gaps): Promise<readonly BrokerConfigs[]> {
  const read = async (id: number): Promise<BrokerConfigs> => {
    const [found] = await describeConfigsOfResources(ConfigResourceType.BROKER, [String(id)], kafka);
    if (found !== undefined) throwOnErrorCode(`broker ${id}`, 'cannot be described', found.errorCode);
    return new Map(found?.configs.map(({ name, value, isSensitive }) => [name, isSensitive ? null : value]));
  };
  const ids = (await kafka.listBrokerIds()).toSorted((a, b) => a - b);
  const all = await Promise.all(
    ids.map((id) => read(id).catch((error: unknown) => reasonOf(error, 'DESCRIBE_CONFIGS on the cluster'))),
  );
  const brokers = all.filter((one) => typeof one !== 'string');
  for (const [index, one] of all.entries())
    if (typeof one === 'string') gaps.set(brokers.length === 0 ? 'settings' : `brokers.${ids[index]}`, one);
  notePlugIns(brokers, gaps);
  return brokers;
}

const PLUG_INS = [
  'alter.config.policy.class.name',
  'client.quota.callback.class',
  'create.topic.policy.class.name',
  'principal.builder.class',
];
const APACHE_CLASS = /^(?:org\.apache\.kafka\.(?:common\.security|metadata\.authorizer)\.|kafka\.security\.|$)/;

export const hasPlugIn = (brokers: readonly BrokerConfigs[], name: string): boolean =>
  brokers.some((configs) => !APACHE_CLASS.test(configs.get(name) ?? ''));

function notePlugIns(brokers: readonly BrokerConfigs[], gaps: Gaps): void {
  for (const name of PLUG_INS)
    if (hasPlugIn(brokers, name)) gaps.set(`settings.${name}`, 'the cluster has a plug-in, which Blumfeld cannot imitate');
  if (!brokers.some((configs) => configs.has('create.topic.policy.class.name')))
    gaps.set('policies', 'the cluster does not show whether it has policies for topics and configs');
  else if (brokers.every((configs) => configs.get('process.roles') === 'broker'))
    gaps.set('controllers', 'brokers do not show the policies of dedicated controllers, nor their defaults for new topics');
}

/** `inherited`: the settings that topics reveal as their defaults, even to a login that may not describe brokers. */
export function settingsIn(
  brokers: readonly BrokerConfigs[],
  inherited: BrokerConfigs,
  release: Imitation,
  gaps: Gaps,
): Map<string, string> {
  const each = brokers.map((configs) => noticedIn(configs, release, gaps));
  const settings = noticedIn(inherited, release, gaps);
  for (const [name, entries] of groupBy(
    each.flatMap((one) => [...one]),
    ([setting]) => setting,
  )) {
    const values = [...groupBy(entries, ([, value]) => value)]
      .sort(([, a], [, b]) => b.length - a.length)
      .map(([value]) => value);
    settings.set(name, values[0] ?? '');
    if (values.length > 1)
      gaps.set(`brokers.${name}`, `the brokers disagree (${values.join(' | ')}); the profile has the first value`);
  }
  const expected = inMilliseconds(new Map([...PROFILE_SETTINGS.keys()].map((name) => [name, ''])));
  for (const name of expected.keys())
    if (brokers.length > 0 && release.brokerConfigs.has(name) && !settings.has(name) && !gaps.has(`settings.${name}`))
      gaps.set(`settings.${name}`, 'the cluster does not show the value');
  removeContradictions(settings, gaps);
  return withTimestampLimits(settings);
}

/** A value may be outside of its limits if the cluster hides these, or if its release has none. A broker would not start. */
function removeContradictions(settings: Map<string, string>, gaps: Gaps): void {
  for (const prefix of ['group.consumer.', 'group.share.', 'group.streams.']) {
    const properties = new Map([...settings].filter(([name]) => name.startsWith(prefix)));
    if (findGroupRequirementProblem({ properties, perBroker: new Map(), clusterDefault: new Map() }) === null) continue;
    for (const name of properties.keys()) {
      settings.delete(name);
      gaps.set(`settings.${name}`, NOT_IMITATED);
    }
  }
}

function noticedIn(configs: BrokerConfigs, release: Imitation, gaps: Gaps): Map<string, string> {
  const settings = new Map<string, string>();
  for (const [name, value] of configs) {
    const fact = PROFILE_SETTINGS.get(name);
    if (fact === undefined || value === null) continue;
    const exists = release.brokerConfigs.has(name) || AUTHORIZER_SETTINGS.includes(fact);
    if (exists && valueProblem(fact, value) === undefined) settings.set(name, toConfigDisplayValue(fact, value) ?? value);
    else gaps.set(`settings.${name}`, NOT_IMITATED);
  }
  return inMilliseconds(settings);
}

const UNLIMITED = String(2n ** 63n - 1n);

/** Releases 3.6 to 3.9 have three limits. The former one applies where one of its two successors is unlimited (KIP-937). */
function withTimestampLimits(settings: Map<string, string>): Map<string, string> {
  const formerName = 'log.message.timestamp.difference.max.ms';
  const former = settings.get(formerName) ?? UNLIMITED;
  for (const name of ['log.message.timestamp.before.max.ms', 'log.message.timestamp.after.max.ms']) {
    if (settings.get(name) === UNLIMITED) settings.set(name, former);
    if (settings.has(name)) settings.delete(formerName);
  }
  return settings;
}
