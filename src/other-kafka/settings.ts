/** Gives another Kafka the settings of a fixture, as far as Kafka can change them while it runs. */
import { alterConfigs, type ConfigChanges, describeConfigs } from '../admin/configs.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { crc32c } from '../wire/crc32c.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { extractErrorReason } from '../wire/refusal.ts';
import { NeedsSettings } from './needs-blumfeld.ts';
import { type Notes, notesOf, removeNote, writeNote } from './notes.ts';

/** A note names each setting, so that the next fixture removes those of a killed one. */
const SETTING = 'setting ';
/** The notes of 1.0.0 have no checksum. */
const ANY_VALUE = 1;
const ALL_BROKERS = { type: ConfigResourceType.BROKER, name: '' };
const DYNAMIC: readonly number[] = [ConfigSource.DYNAMIC_BROKER_CONFIG, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG];
/** A change of these could cut off all fixtures, which then cannot undo it. */
const OF_CONNECTIONS = /listener|^(?:ssl|sasl|principal)\.|^max\.connection/;

/** Only the variant in milliseconds can be changed, and it overrides the others. The largest unit comes first. */
const OTHER_UNITS = [
  ['log.retention.hours', 'log.retention.ms', 3_600_000],
  ['log.retention.minutes', 'log.retention.ms', 60_000],
  ['log.roll.hours', 'log.roll.ms', 3_600_000],
  ['log.roll.jitter.hours', 'log.roll.jitter.ms', 3_600_000],
] as const;

function inMilliseconds(settings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const converted = OTHER_UNITS.flatMap(([name, inMs, factor]) =>
    settings.has(name) ? [[inMs, String(Math.max(-1, Number(settings.get(name)) * factor))] as const] : [],
  );
  return new Map([...converted, ...[...settings].filter(([name]) => !OTHER_UNITS.some(([other]) => other === name))]);
}

const comparable = (value: string | null | undefined): string | undefined => value?.replaceAll(/\s/g, '').toLowerCase();

/** The value of a setting's note, which has to be a positive int32. */
const checksumOf = (value: string | null): number => (crc32c(Buffer.from(comparable(value) ?? '')) >>> 2) + ANY_VALUE + 1;

interface Difference {
  readonly name: string;
  readonly value: string;
  readonly there: string;
  readonly isSecret: boolean;
}

function needsSettings(differences: readonly Difference[], answer = ''): NeedsSettings {
  const wanted = ({ name, value, isSecret }: Difference): string => `${name}=${isSecret ? '[hidden]' : value}`;
  const failure = (one: Difference): string =>
    `all tests of the fixture need ${wanted(one)}, but the Kafka of BLUMFELD_KAFKA has ${one.there}; ` +
    `${answer}start that Kafka with this setting`;
  return new NeedsSettings(
    `another value of ${differences.map(({ name, there }) => `${name} (there: ${there})`).join(', ')}`,
    `${answer}start that Kafka with ${differences.map(wanted).join(', ')}`,
    Object.fromEntries(differences.map((one) => [one.name, failure(one)])),
  );
}

/** Throws NeedsSettings, and changes nothing, unless each setting has its value already or can get it. */
export async function applySettings(settings: ReadonlyMap<string, string>, kafka: Kafka): Promise<void> {
  const wanted = inMilliseconds(settings);
  if (wanted.size === 0) return;
  const changed = new Map<string, Difference>();
  const fixed = new Map<string, Difference>();
  for (const nodeId of await kafka.listBrokerIds()) {
    const owner = { type: ConfigResourceType.BROKER, name: String(nodeId) };
    const { errorCode, errorMessage, configs } = await describeConfigs(owner, kafka, [...wanted.keys()]);
    throwOnErrorCode(`settings of broker ${nodeId}`, 'cannot be read', errorCode, errorMessage);
    for (const [name, value] of wanted) {
      const now = configs.find((one) => one.name === name);
      if (comparable(now?.value) === comparable(value)) continue;
      const isFree = now?.readOnly === false && !DYNAMIC.includes(now.configSource) && !OF_CONNECTIONS.test(name);
      const isSecret = now?.isSensitive ?? OF_CONNECTIONS.test(name);
      (isFree ? changed : fixed).set(name, { name, value, there: now?.value ?? 'no visible value', isSecret });
    }
  }
  if (fixed.size > 0) throw needsSettings([...fixed.values()]);
  if (changed.size === 0) return;
  const added = Array.from(changed.values(), ({ name, value }) => [name, value] as const);
  const { errorCode, errorMessage } = await alterConfigs(ALL_BROKERS, { added }, kafka, true);
  if (errorCode !== ErrorCode.NONE)
    throw needsSettings([...changed.values()], `it answers: ${extractErrorReason(errorMessage)}; `);
  for (const [name, value] of added) await writeNote(SETTING + name, { value: checksumOf(value) }, kafka);
  await alter({ added }, kafka);
}

const notedSettings = async (kafka: Kafka): Promise<Notes> =>
  new Map(
    [...(await notesOf(kafka))].flatMap(([name, note]) => (name.startsWith(SETTING) ? [[name.slice(SETTING.length), note]] : [])),
  );

/** Undoes `applySettings`. */
export async function removeSettings(kafka: Kafka): Promise<void> {
  const noted = await notedSettings(kafka);
  await remove([...noted.keys()], noted, kafka);
}

/** Undoes `applySettings` of a killed fixture, except for the settings that have other values by now. Returns the names. */
export async function removeLeftSettings(kafka: Kafka): Promise<readonly string[]> {
  const noted = await notedSettings(kafka);
  if (noted.size === 0) return [];
  const { errorCode, errorMessage, configs } = await describeConfigs(ALL_BROKERS, kafka, [...noted.keys()]);
  throwOnErrorCode('settings of the brokers', 'cannot be read', errorCode, errorMessage);
  const unchanged = configs.filter(({ name, value }) => [ANY_VALUE, checksumOf(value)].includes(noted.get(name)?.value ?? 0));
  const names = unchanged.map(({ name }) => name);
  await remove(names, noted, kafka);
  return names;
}

async function remove(deleted: readonly string[], noted: Notes, kafka: Kafka): Promise<void> {
  if (deleted.length > 0) await alter({ deleted }, kafka);
  for (const name of noted.keys()) await removeNote(SETTING + name, kafka);
}

async function alter(changes: ConfigChanges, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await alterConfigs(ALL_BROKERS, changes, kafka);
  throwOnErrorCode('settings of the brokers', 'were not changed', errorCode, errorMessage);
}
