/**
 * The options of `kafka-storage format` that determine a new cluster: feature levels, users and
 * voters.
 */
import { isWildcardHost, parseListenerConfigs } from '../../server/listener-config.ts';
import { parseHostAndPort, parseQuorumVoters, hasMultipleControllers } from '../../broker/roles.ts';
import type { StorageFormatOptions, InitialVoter } from '../../broker/storage/formatting.ts';
import { splitCommaList } from '../../config/list.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { buildFeatureRecords } from '../../host/metadata/metadata-bootstrap.ts';
import { MIN_SCRAM_METADATA_VERSION } from '../../machine/metadata/record-versions.ts';
import { randomUuid, decodeUuid, ZERO_UUID } from '../../wire/uuid.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { STORAGE_FLAGS } from '../kafka-tools/tool-flags.ts';
import { ToolOptions } from '../kafka-tools/tool-options.ts';
import { parseScramUserRecord } from './add-scram.ts';
import { computeInitialFeatureLevels } from './format-features.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';
import { getOwnValue } from '../../basics/own-value.ts';

const LONG_FLAG_BY_SHORT_FLAG: Readonly<Record<string, string>> = {
  '-t': '--cluster-id',
  '-c': '--config',
  '-g': '--ignore-formatted',
  '-r': '--release-version',
  '-f': '--feature',
  '-s': '--standalone',
  '-N': '--no-initial-controllers',
  '-I': '--initial-controllers',
  '-S': '--add-scram',
};

export const parseStorageOptions = (args: readonly string[]): ToolOptions =>
  new ToolOptions(
    args.map((arg) => getOwnValue(LONG_FLAG_BY_SHORT_FLAG, arg) ?? arg),
    STORAGE_FLAGS.options,
  );

interface FormatPlan extends StorageFormatOptions {
  /** The name of the metadata.version. */
  readonly version: string;
  /**
   * With `--standalone`: the same options, but with this node as an explicit voter. They are for
   * Apache Kafka, should it start on the directory, because unlike Blumfeld it never makes itself
   * the voter.
   */
  readonly forApacheKafka: StorageFormatOptions | undefined;
}

/**
 * Converts the flags of `format` to the initial records and voters. Calls `warn` for flags that
 * have no effect, and throws an Error for invalid ones.
 */
export function buildStorageFormatOptions(
  options: ToolOptions,
  settings: BrokerConfigs,
  warn: (message: string) => void,
  imitatedLevels?: ReadonlyMap<string, number>,
): FormatPlan {
  // Tolerate a stray `true` or empty word, so that `--standalone true` means the same as
  // `--standalone`.
  if (options.positionals.some((word) => word !== 'true' && word !== '')) {
    // The values are not shown, since they may be a part of a password.
    throw new Error(
      'a value belongs to no option; put values with spaces in quotes, and repeat the option for each value',
    );
  }

  const { levels, version } = computeInitialFeatureLevels({
    imitatedLevels,
    release: options.value('release-version'),
    features: options.values('feature'),
    hasStaticVoters: parseQuorumVoters(settings).length > 0,
  });

  const random = new NodeRandom();
  const userRecords = options
    .values('add-scram')
    .map((argument) => parseScramUserRecord(argument, random));
  if (userRecords.length > 0 && (levels.get(METADATA_VERSION) ?? 0) < MIN_SCRAM_METADATA_VERSION) {
    throw new Error('SCRAM is only supported in metadata.version 3.5-IV2 or later.');
  }

  const voters = resolveInitialVoters(options, settings, warn);
  const isDefault =
    userRecords.length === 0 &&
    voters === undefined &&
    !options.has('release-version') &&
    !options.has('feature');

  const listenerName = (
    settings.list('controller.listener.names')[0] ?? 'CONTROLLER'
  ).toUpperCase();
  const records = [...buildFeatureRecords(levels), ...userRecords];
  const forApacheKafka =
    options.has('standalone') && voters === undefined && canBeDynamicVoter(settings)
      ? { records, voters: [createLocalVoter(settings)], listenerName }
      : undefined;
  return { version, records: isDefault ? [] : records, voters, listenerName, forApacheKafka };
}

function resolveInitialVoters(
  options: ToolOptions,
  settings: BrokerConfigs,
  warn: (message: string) => void,
): StorageFormatOptions['voters'] {
  options.forbidTogether('initial-controllers', 'standalone', 'no-initial-controllers');
  options.forbidTogether('standalone', 'no-initial-controllers');
  if (!settings.list('process.roles').includes('controller')) return undefined;

  const initialControllersText = options.value('initial-controllers');
  if (parseQuorumVoters(settings).length > 0) {
    if (initialControllersText !== undefined) {
      warn(
        'the initial controllers have no effect, since controller.quorum.voters is set; remove it for a dynamic quorum',
      );
    }
    return undefined;
  }
  if (initialControllersText !== undefined) return parseInitialVoters(initialControllersText);

  // Write this node as the voter only if the settings name several controllers. Otherwise, a node
  // without voters in its log makes itself the only voter anyway.
  if (options.has('standalone') && hasMultipleControllers(settings)) {
    return [createLocalVoter(settings)];
  }

  const canJoin = settings.list('controller.quorum.bootstrap.servers').length > 0;
  return options.has('no-initial-controllers') && canJoin ? [] : undefined;
}

function canBeDynamicVoter(settings: BrokerConfigs): boolean {
  const isController = settings.list('process.roles').includes('controller');
  if (!isController || parseQuorumVoters(settings).length > 0) return false;

  try {
    const [listener] = parseListenerConfigs(settings).controllerListeners;
    return listener !== undefined && listener.port !== 0;
  } catch (error) {
    // Invalid listeners are no error here, because variables and flags may still complete them when
    // the node starts.
    if (error instanceof SettingsError) return false;
    throw error;
  }
}

function createLocalVoter(settings: BrokerConfigs): InitialVoter {
  const { controllerListeners, advertisedByListener } = parseListenerConfigs(settings);
  const [listener] = controllerListeners;
  if (listener === undefined) {
    throw new Error(
      '--standalone needs a controller listener; add one to listeners, such as CONTROLLER://:9093',
    );
  }

  const advertisedListener = advertisedByListener.get(listener.name);
  const host = advertisedListener?.host || listener.host;
  const address = {
    host: isWildcardHost(host) ? 'localhost' : host,
    port: advertisedListener?.port || listener.port,
  };
  return { id: settings.int('node.id'), ...address, directoryId: randomUuid(new NodeRandom()) };
}

/** Parses a list such as `1@one:9093:JEXY6aqzQY-32P5TStzaFg,2@two:9093:MvDxzVmcRsaTz33bUuRU6A`. */
function parseInitialVoters(text: string): readonly InitialVoter[] {
  const entries = splitCommaList(text).filter((entry) => entry !== '');
  const voters = entries.map(parseInitialVoter).sort((a, b) => a.id - b.id);
  if (voters.length === 0) {
    throw new Error(
      'The list of initial controllers is empty; write ID@HOST:PORT:DIRECTORY_ID,...',
    );
  }

  const duplicateVoter = voters.find(({ id }, index) => id === voters[index + 1]?.id);
  if (duplicateVoter === undefined) return voters;
  throw new Error(
    `The initial controllers name node ${duplicateVoter.id} twice; give each controller its own id`,
  );
}

function parseInitialVoter(entry: string): InitialVoter {
  const [, id, server = '', directory = ''] = /^(\d+)@(.+):([\w-]{22})(?:==)?$/.exec(entry) ?? [];
  const address = parseHostAndPort(server);
  // Decode and re-encode the id. Its last character has four unused bits, which Apache Kafka
  // ignores as well.
  const directoryId =
    id === undefined ? ZERO_UUID : decodeUuid(Buffer.from(directory, 'base64url'));
  if (address !== undefined && directoryId !== ZERO_UUID) {
    return { id: Number(id), ...address, directoryId };
  }

  throw new Error(
    `'${entry}' is not an initial controller; write ID@HOST:PORT:DIRECTORY_ID, with an id from kafka-storage random-uuid`,
  );
}
