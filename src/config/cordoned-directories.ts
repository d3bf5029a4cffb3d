/**
 * Cordoned log directories get no new partitions (KIP-1066). `cordoned.log.dirs` lists their paths,
 * or is `*` for all of them.
 *
 * Source: KafkaConfig.validateValues in Apache Kafka 4.4.
 */
import { BROKER_CONFIGS_BY_NAME, type ConfigLayers, getExplicitBrokerConfig } from './sources.ts';
import { splitCommaList } from './list.ts';

export const CORDONED_LOG_DIRS_CONFIG = 'cordoned.log.dirs';
const ALL_DIRECTORIES_WILDCARD = '*';

const parseUniqueItems = (text: string | null | undefined): readonly string[] => [
  ...new Set(splitCommaList(text ?? '')),
];

/** The directories of `log.dirs`, or of `log.dir` when `log.dirs` is not set. */
function listConfiguredLogDirs({ properties }: ConfigLayers): readonly string[] {
  const dirs = parseUniqueItems(properties.get('log.dirs'));
  return dirs.length > 0
    ? dirs
    : parseUniqueItems(properties.get('log.dir') ?? BROKER_CONFIGS_BY_NAME.get('log.dir')?.default);
}

export function findCordonedDirsProblem(layers: ConfigLayers): string | null {
  const cordonedPaths = parseUniqueItems(getExplicitBrokerConfig(layers, CORDONED_LOG_DIRS_CONFIG));
  if (cordonedPaths.includes(ALL_DIRECTORIES_WILDCARD)) {
    return cordonedPaths.length > 1
      ? `When ${CORDONED_LOG_DIRS_CONFIG} is set to *, it must not contain other values`
      : null;
  }

  const configuredPaths = listConfiguredLogDirs(layers);
  const unknownPaths = cordonedPaths.filter((path) => !configuredPaths.includes(path));
  if (unknownPaths.length === 0) return null;
  return `All entries in ${CORDONED_LOG_DIRS_CONFIG} must be present in log.dirs or log.dir. Missing entries : ${unknownPaths.join(', ')}`;
}

/** Whether each log directory is cordoned, in the order of `log.dirs`. */
export function computeLogDirCordonStates(layers: ConfigLayers): readonly boolean[] {
  const cordonedPaths = parseUniqueItems(getExplicitBrokerConfig(layers, CORDONED_LOG_DIRS_CONFIG));
  return listConfiguredLogDirs(layers).map(
    (path) => cordonedPaths.includes(ALL_DIRECTORIES_WILDCARD) || cordonedPaths.includes(path),
  );
}
