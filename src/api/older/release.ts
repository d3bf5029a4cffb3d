/**
 * An older release that this broker imitates for its clients. Everything that differs between releases is data of this object,
 * and read where the decision is made. Loaded only if a release is chosen.
 */
import { SettingsError } from '../../config/settings-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { BEHAVIOUR, type Behaviour } from '../../wire/generated/older/behaviour.ts';
import { type AdvertisedRow, OLDER_RELEASES } from '../../wire/generated/older/releases.ts';
import { CONTROLLER_APIS } from '../../wire/generated/release.ts';
import { servedApis } from '../../wire/header.ts';
import type { OlderRelease } from '../context.ts';
import { FEATURES } from '../../wire/generated/features.ts';
import { ALL_VERSIONS } from './codecs.ts';
import { brokerConfigsOf, brokerDefaults, type IsAtLeast, topicConfigsOf } from './configs.ts';
import { olderHandlers } from './handlers.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

/** Clients of 0.10 have to ask for versions that 0.11 serves as well. */
const RELEASES = OLDER_RELEASES.filter(({ release }) => release !== '0.10.2');
const NAMES = RELEASES.map(({ release }) => `kafka:${release.replace(/^0\.11\.0$/, '0.11')}`);

/** Understands `kafka:2.8`, `kafka:2.8.2` and `kafka:3.9-kraft`. Up to 3.9, a release stands for a cluster with ZooKeeper. */
export function olderReleaseOf(text: string): OlderRelease {
  const [, version = '', mode] = /^(?:kafka:)?v?(\d+\.\d+)(?:\.\d+)*(?:-(kraft|zookeeper))?$/.exec(text.trim()) ?? [];
  const index = NAMES.indexOf(`kafka:${version}`);
  const found = RELEASES[index];
  const rows = mode === 'kraft' ? found?.kraft : found?.zooKeeper;
  if (found === undefined || rows === undefined) {
    const firstWithKraft = NAMES[RELEASES.findIndex(({ kraft }) => kraft !== undefined)];
    throw new SettingsError(
      `like: ${JSON.stringify(text)} is not a release that Blumfeld imitates; there are ${rangesOf(NAMES)}, and from ${firstWithKraft} on also with -kraft at the end. Without this option, Blumfeld is like Apache Kafka 4`,
    );
  }
  const isKraft = mode === 'kraft';
  const isAtLeast = (release: string): boolean => {
    const place = RELEASES.findIndex((one) => one.release === release);
    return place !== -1 && index >= place;
  };
  const release: OlderRelease = {
    name: `${NAMES[index]}${isKraft ? '-kraft' : ''}`,
    apis: servedApis(rows.map(rangeOf), ALL_VERSIONS),
    advertisedApis: rows.map(([apiKey, minVersion, maxVersion]) => ({ apiKey, minVersion, maxVersion })),
    forwardedApis: servedApis(
      CONTROLLER_APIS.map((range) => ({ ...range, minVersion: 0 })),
      ALL_VERSIONS,
    ),
    hasZooKeeper: !isKraft,
    creatingTopicError: isKraft ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.LEADER_NOT_AVAILABLE,
    behaviour: behaviourOf(isAtLeast),
    defaults: brokerDefaults(isAtLeast),
    topicConfigs: topicConfigsOf(isAtLeast, !isKraft),
    brokerConfigs: brokerConfigsOf(isAtLeast),
    features: isKraft ? olderFeatures(isAtLeast) : new Map(),
    handlers: (current) => olderHandlers(current, release),
  };
  return release;
}

/** For example `kafka:2.0 to kafka:2.8` for the releases 2.0, 2.1 and so on. */
function rangesOf(names: readonly string[]): string {
  const majors = new Map(names.map((name) => [name.split('.')[0] ?? '', name]));
  const ranges = [...majors].map(([major, last]) => {
    const first = names.find((name) => name.startsWith(`${major}.`));
    return first === last ? last : `${first} to ${last}`;
  });
  return ranges.join(', ');
}

function behaviourOf(isAtLeast: IsAtLeast): Behaviour {
  const entries = Object.entries(BEHAVIOUR).map(([name, { since, before }]) => [
    name,
    (since === undefined || isAtLeast(since)) && (before === undefined || !isAtLeast(before)),
  ]);
  return Object.fromEntries(entries) as Behaviour;
}

/** Before release 4, only the metadata version is a feature, and its smallest level is 1. */
function olderFeatures(isAtLeast: IsAtLeast): OlderRelease['features'] {
  const levels = FEATURES.find(({ name }) => name === METADATA_VERSION)?.levels ?? [];
  const known = levels.filter(({ name }) => isAtLeast(name.replace(/^IBP_(\d+)_(\d+)_.*$/, '$1.$2')));
  const max = known.at(-1)?.level;
  return max === undefined ? new Map() : new Map([[METADATA_VERSION, { min: 1, max }]]);
}

function rangeOf([key, minVersion, maxVersion]: AdvertisedRow) {
  return { key, minVersion, maxVersion };
}
