/** Decides what a command takes from `blumfeld.json`, and merges that with its flags and variables. */
import { splitAddress } from '../../basics/host-and-port.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import type { CommandName, Machine, NamedText } from '../../library/description/declaration.ts';
import {
  type Description,
  type Entry,
  getDeclaration,
  isOn,
  mergeSources,
  type OptionName,
  readVariables,
  selectEntries,
} from '../../library/description/description.ts';
import { isProfilePath } from '../../library/like-option.ts';
import type { Profile } from '../../profile/profile.ts';
import { readProfile } from '../../profile/profile-file.ts';
import { PROFILE_SETTINGS } from '../../profile/settings.ts';
import { hasOnlyContainers } from '../run/unused-broker.ts';
import { resolveWritableDataDir } from './data-dirs.ts';
import { readProject } from './format.ts';

const REPLICA_SETTING_PATTERN = /replication\.factor$|min\.(?:isr|insync\.replicas)$/;

const select = (entries: readonly Entry[], option: OptionName): Entry[] =>
  entries.filter((entry) => entry.option === option);

const withValue = ({ option, origin }: Entry, value: unknown): Entry => ({ option, origin, value });

export function describeProject(
  file: string,
  command: CommandName,
  flags: readonly Entry[],
  machine: Machine,
): Description {
  const { top, run, check } = readProject(file);
  const sections = [
    command === 'run' || command === 'check' ? run : [],
    command === 'check' ? check : [],
  ];
  const givenSources = [readVariables(command, machine), flags];

  // The containers of tests have their own set-up, and the tests usually create their topics.
  const isForContainers = hasOnlyContainers(selectEntries([...sections, flags]).filter(isOn));
  const isTaken = ({ option }: Entry): boolean =>
    isForContainers
      ? option === 'like'
      : ['start', 'cluster', ...(getDeclaration(option).file?.alsoFor ?? [])].includes(command);
  const isJudging = command === 'check' || command === 'prove';
  const fileSources = [(isJudging ? top.map(withoutSeed) : top).filter(isTaken), ...sections];

  const selected = selectEntries([...fileSources, ...givenSources]);
  const {
    like,
    port,
    brokers = 1,
  } = mergeSources(command, [
    [...select(selected, 'like'), ...select(selected, 'port'), ...select(selected, 'brokers')],
  ]).values;
  const production =
    command === 'check' && isProfilePath(like)
      ? readProfile(like, machine.files).profile
      : undefined;

  // With fewer brokers than the file describes, its topics get fewer replicas.
  const describedBrokerCount = Number(select(top, 'brokers')[0]?.value ?? 1);
  const maxBrokers = select(flags, 'brokers').length > 0 ? undefined : production?.brokers;
  const brokerCount = Math.min(brokers, maxBrokers ?? brokers);
  const maxReplicas = brokerCount < describedBrokerCount ? brokerCount : Infinity;

  const adapt = (entry: Entry): Entry[] => {
    if (entry.option !== 'brokers') {
      return (production ? yieldToProduction(entry, production) : [entry]).map((one) =>
        limitReplicas(one, maxReplicas),
      );
    }
    // To `run`, the flag means a cluster even with 1, but the file's key does not.
    return brokerCount === 1 && command !== 'cluster' ? [] : [withValue(entry, brokerCount)];
  };

  const movesPorts = port === 0 && (command === 'start' || command === 'cluster');
  const adaptedSources = fileSources.map((source) =>
    source.flatMap(adapt).map((entry) => (movesPorts ? withFreePort(entry) : entry)),
  );

  const settings = select(top, 'settings').map(({ value }) => value as NamedText);
  return mergeSources(command, [...adaptedSources, ...givenSources], {
    file,
    describedSettings: { origin: file, values: new Map(settings) },
    describedBrokerCount,
    resolveDataDir: (defaultName) => resolveWritableDataDir(file, defaultName),
  });
}

/**
 * Leaves out all that production's profile decides. Otherwise a larger limit, a further partition
 * or a schema of the file would let tests pass that production refuses.
 */
function yieldToProduction(entry: Entry, production: Profile): Entry[] {
  if (entry.option === 'topics') {
    const { name } = entry.value as TopicToCreate;
    return [withValue(entry, { name, partitions: -1, replicationFactor: -1, configs: {} })];
  }
  if (entry.option === 'settings') {
    const [name] = entry.value as NamedText;
    return PROFILE_SETTINGS.has(name) || name === 'authorizer.class.name' ? [] : [entry];
  }
  return entry.option === 'schemas' && production.schemas !== undefined ? [] : [entry];
}

/** Every checkout of the project has the same file, so none of its ports may stay beside port 0. */
function withFreePort(entry: Entry): Entry {
  const { option, value } = entry;
  if (!isOn(entry)) return entry;

  if (option === 'schemaRegistry') return withValue(entry, 0);
  if (option === 'control') return withValue(entry, { port: 0 });
  return option === 'forContainers' && typeof value === 'string'
    ? withValue(entry, splitAddress(value).host)
    : entry;
}

/** Production has no seeds, and `prove` has its own input. */
function withoutSeed(entry: Entry): Entry {
  if (entry.option !== 'topics') return entry;

  const { seed: _seed, ...topic } = entry.value as TopicToCreate;
  return withValue(entry, topic);
}

function limitReplicas(entry: Entry, maxReplicas: number): Entry {
  if (entry.option === 'topics') {
    const resolve = (): TopicToCreate => {
      const topic = (entry.resolve?.() ?? entry.value) as TopicToCreate;
      return { ...topic, replicationFactor: Math.min(topic.replicationFactor, maxReplicas) };
    };
    return { ...entry, resolve };
  }
  if (entry.option !== 'settings') return entry;

  const [name, text] = entry.value as NamedText;
  return REPLICA_SETTING_PATTERN.test(name)
    ? withValue(entry, [name, `${Math.min(Number(text), maxReplicas)}`])
    : entry;
}
