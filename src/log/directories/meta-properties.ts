/**
 * `meta.properties` of a log directory, version 1: its cluster id, node id and directory id. Format
 * of java.util.Properties.
 */
import { dirname } from 'node:path';
import type { Files } from '../../world/files.ts';
import { GITIGNORE_FILE, syncGitignore } from './ignored-directory.ts';
import { parsePartitionDirectoryName } from './partition-directory-name.ts';

export const META_PROPERTIES_FILE = 'meta.properties';

export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  /**
   * Empty if a version of Apache Kafka before 3.7 has formatted the directory and no id was
   * assigned since then.
   */
  readonly directoryId: string;
}

const REFORMAT_HINT =
  'run `blumfeld kafka-storage format --ignore-formatted --config FILE --cluster-id CLUSTER_ID`, which keeps the records. ' +
  "FILE has this node's node.id, log.dirs and any metadata.log.dir. " +
  `CLUSTER_ID is the cluster.id in another ${META_PROPERTIES_FILE} of the cluster, or any id if there is none`;

const DAMAGED_FILE_HINT = `restore the file, or remove it and ${REFORMAT_HINT}`;

/** `key=value` or `key:value`, unless the line is a comment. */
const PROPERTY_LINE_PATTERN = /^\s*([^#!\s=:][^\s=:]*)\s*[=:]\s*(.*?)\s*$/;

const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/**
 * Format of java.util.Date, in UTC. Built by hand, because JavaScript's date formatting loads the
 * time zones, which take a megabyte of memory.
 */
function formatJavaDate(nowMs: number): string {
  const date = new Date(nowMs);
  const padToTwoDigits = (value: number): string => String(value).padStart(2, '0');

  const weekday = WEEKDAYS[date.getUTCDay()];
  const month = MONTHS[date.getUTCMonth()];
  const day = padToTwoDigits(date.getUTCDate());
  const time = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()]
    .map(padToTwoDigits)
    .join(':');
  return `${weekday} ${month} ${day} ${time} UTC ${date.getUTCFullYear()}`;
}

function toUnicodeEscape(char: string): string {
  const hexCode = char.charCodeAt(0).toString(16).toUpperCase();
  return `\\u${hexCode.padStart(4, '0')}`;
}

/** Escapes a value like java.util.Properties. */
const escapePropertyValue = (value: string): string =>
  value
    .replaceAll(/[\\=:#!]/g, '\\$&')
    .replace(/^ /, '\\ ')
    .replaceAll(/[^\x20-\x7e]/g, toUnicodeEscape);

const unescapePropertyValue = (value: string): string =>
  value.replaceAll(
    /\\(?:u([0-9a-fA-F]{4})|(.))/g,
    (_match, code: string | undefined, char: string) =>
      code === undefined ? char : String.fromCharCode(Number.parseInt(code, 16)),
  );

export function formatMetaProperties(properties: MetaProperties, nowMs: number): string {
  const lines = [
    '#',
    `#${formatJavaDate(nowMs)}`,
    `node.id=${properties.nodeId}`,
    `directory.id=${properties.directoryId}`,
    'version=1',
    `cluster.id=${escapePropertyValue(properties.clusterId)}`,
  ];
  return `${lines.join('\n')}\n`;
}

/**
 * Reads the meta.properties of `directory`; undefined if there is none. Throws an Error that says
 * what is wrong with an unusable file.
 */
export function readMetaProperties(files: Files, directory: string): MetaProperties | undefined {
  const path = `${directory}/${META_PROPERTIES_FILE}`;
  if (files.stat(path) === undefined) return undefined;

  const valuesByKey = new Map<string, string>();
  for (const line of files.readFile(path).toString('utf8').split(/\r?\n/)) {
    const [, key, value] = PROPERTY_LINE_PATTERN.exec(line) ?? [];
    if (key !== undefined && value !== undefined) {
      valuesByKey.set(key, unescapePropertyValue(value));
    }
  }

  const requireProperty = (name: string): string => {
    const value = valuesByKey.get(name);
    if (value === undefined || value === '') {
      throw new Error(`${path} has no ${name}; ${DAMAGED_FILE_HINT}`);
    }
    return value;
  };

  const version = requireProperty('version');
  if (version === '0') {
    throw new Error(
      `${directory} belongs to a broker in ZooKeeper mode, whose topics are stored in ZooKeeper (${META_PROPERTIES_FILE} is of version 0): ` +
        'migrate that cluster to KRaft with Apache Kafka 3.9, or name another directory',
    );
  }
  if (version !== '1') {
    throw new Error(
      `${path} is of version ${version}, and only version 1 is supported; restore the file`,
    );
  }

  const nodeIdText = requireProperty('node.id');
  const nodeId = Number(nodeIdText);
  if (!Number.isInteger(nodeId) || nodeId < 0) {
    throw new Error(
      `${path} has node.id ${JSON.stringify(nodeIdText)}, which is not a valid node id; ${DAMAGED_FILE_HINT}`,
    );
  }

  return {
    clusterId: requireProperty('cluster.id'),
    nodeId,
    directoryId: valuesByKey.get('directory.id') ?? '',
  };
}

/**
 * Returns the directory's meta.properties. Writes `identity` if the file does not exist, and adds a
 * missing directory id. Throws an Error if the directory belongs to another node or cluster.
 */
export async function ensureMetaProperties(
  files: Files,
  directory: string,
  identity: MetaProperties,
  nowMs: number,
): Promise<MetaProperties> {
  const storedProperties = readMetaProperties(files, directory);
  if (storedProperties === undefined) {
    // Partitions without this file may belong to another node or cluster. Formatting the directory
    // would silently take them over. No broker opens a stray, which `stop --delete` may leave.
    const entries = files.list(directory);
    const partition = entries.find(
      ({ name, directory: isFolder }) =>
        isFolder && (parsePartitionDirectoryName(name)?.state ?? 'stray') !== 'stray',
    );
    if (partition !== undefined) {
      throw new Error(
        `${directory} holds ${partition.name} but no ${META_PROPERTIES_FILE}: restore that file, or ${REFORMAT_HINT}`,
      );
    }

    await Promise.all([
      files.replaceFile(
        `${directory}/${META_PROPERTIES_FILE}`,
        formatMetaProperties(identity, nowMs),
      ),
      // The directory itself may be new. Its name has to be synced before a record in it is
      // acknowledged.
      files.syncDirectory(dirname(directory)),
      entries.some(({ name }) => name === GITIGNORE_FILE) && syncGitignore(files, directory),
    ]);
    return identity;
  }

  if (storedProperties.nodeId !== identity.nodeId) {
    throw new Error(
      `${directory} belongs to node ${storedProperties.nodeId}, but node.id is ${identity.nodeId}; correct node.id or name another directory`,
    );
  }
  if (storedProperties.clusterId !== identity.clusterId) {
    throw new Error(
      `${directory} belongs to cluster ${storedProperties.clusterId}, not ${identity.clusterId}; name another directory`,
    );
  }

  if (storedProperties.directoryId !== '') return storedProperties;
  const completedProperties = { ...storedProperties, directoryId: identity.directoryId };
  await files.replaceFile(
    `${directory}/${META_PROPERTIES_FILE}`,
    formatMetaProperties(completedProperties, nowMs),
  );
  return completedProperties;
}
