/** `meta.properties` of a log directory, version 1: its cluster id, node id and directory id. Format of java.util.Properties. */
import { dirname } from 'node:path';
import type { Files } from '../world/files.ts';
import { parseDirectoryName } from './partition-directory-name.ts';

export const META_PROPERTIES_FILE = 'meta.properties';

export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  /** Empty if a version of Apache Kafka before 3.7 has formatted the directory and no id was assigned since then. */
  readonly directoryId: string;
}

const FORMAT_REMEDY =
  'run `blumfeld kafka-storage format --ignore-formatted --config FILE --cluster-id CLUSTER_ID`, which keeps the records. ' +
  "FILE has this node's node.id, log.dirs and any metadata.log.dir. " +
  `CLUSTER_ID is the cluster.id in another ${META_PROPERTIES_FILE} of the cluster, or any id if there is none`;
const DAMAGE_REMEDY = `restore the file, or remove it and ${FORMAT_REMEDY}`;

const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** Format of java.util.Date, in UTC. The functions that format a date load the time zones, which take a megabyte of memory. */
function javaDate(nowMs: number): string {
  const date = new Date(nowMs);
  const [day, ...time] = [date.getUTCDate(), date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()].map((part) =>
    String(part).padStart(2, '0'),
  );
  return `${WEEKDAYS[date.getUTCDay()]} ${MONTHS[date.getUTCMonth()]} ${day} ${time.join(':')} UTC ${date.getUTCFullYear()}`;
}

/** Escapes a value like java.util.Properties. */
const escaped = (value: string): string =>
  value
    .replaceAll(/[\\=:#!]/g, '\\$&')
    .replace(/^ /, '\\ ')
    .replaceAll(/[^\x20-\x7e]/g, (char) => `\\u${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`);

const unescaped = (value: string): string =>
  value.replaceAll(/\\(?:u([0-9a-fA-F]{4})|(.))/g, (_all, code: string | undefined, char: string) =>
    code === undefined ? char : String.fromCharCode(Number.parseInt(code, 16)),
  );

export function formatMetaProperties(o: MetaProperties, nowMs: number): string {
  const lines = [
    '#',
    `#${javaDate(nowMs)}`,
    `node.id=${o.nodeId}`,
    `directory.id=${o.directoryId}`,
    'version=1',
    `cluster.id=${escaped(o.clusterId)}`,
  ];
  return `${lines.join('\n')}\n`;
}

/** Undefined if the directory is not formatted. Throws an Error that says what is wrong with the file. */
export function readMetaProperties(files: Files, directory: string): MetaProperties | undefined {
  const path = `${directory}/${META_PROPERTIES_FILE}`;
  if (files.stat(path) === undefined) return undefined;
  const values = new Map<string, string>();
  for (const line of files.readFile(path).toString('utf8').split(/\r?\n/)) {
    const [, key, value] = /^\s*([^#!\s=:][^\s=:]*)\s*[=:]\s*(.*?)\s*$/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) values.set(key, unescaped(value));
  }
  const need = (name: string): string => {
    const value = values.get(name);
    if (value === undefined || value === '') throw new Error(`${path} has no ${name}; ${DAMAGE_REMEDY}`);
    return value;
  };
  if (need('version') === '0') {
    throw new Error(
      `${directory} belongs to a broker in ZooKeeper mode, whose topics are stored in ZooKeeper (${META_PROPERTIES_FILE} is of version 0): ` +
        'migrate that cluster to KRaft with Apache Kafka 3.9, or name another directory',
    );
  }
  if (need('version') !== '1')
    throw new Error(`${path} is of version ${need('version')}, and only version 1 is supported; restore the file`);
  const nodeId = Number(need('node.id'));
  if (!Number.isInteger(nodeId) || nodeId < 0)
    throw new Error(`${path} has node.id ${JSON.stringify(need('node.id'))}, which is not a valid node id; ${DAMAGE_REMEDY}`);
  return { clusterId: need('cluster.id'), nodeId, directoryId: values.get('directory.id') ?? '' };
}

/** Writes the file if it does not exist. Throws an Error if the directory belongs to another node or cluster. */
export async function settleIdentity(
  files: Files,
  directory: string,
  identity: MetaProperties,
  nowMs: number,
): Promise<MetaProperties> {
  const stored = readMetaProperties(files, directory);
  if (stored === undefined) {
    const partition = files.list(directory).find((entry) => entry.directory && parseDirectoryName(entry.name) !== undefined);
    if (partition !== undefined) {
      throw new Error(
        `${directory} holds ${partition.name} but no ${META_PROPERTIES_FILE}: restore that file, or ${FORMAT_REMEDY}`,
      );
    }
    await Promise.all([
      files.replaceFile(`${directory}/${META_PROPERTIES_FILE}`, formatMetaProperties(identity, nowMs)),
      // The directory itself may be new. Its name has to be synced before a record in it is acknowledged.
      files.syncDirectory(dirname(directory)),
    ]);
    return identity;
  }
  if (stored.nodeId !== identity.nodeId) {
    throw new Error(
      `${directory} belongs to node ${stored.nodeId}, but node.id is ${identity.nodeId}; correct node.id or name another directory`,
    );
  }
  if (stored.clusterId !== identity.clusterId) {
    throw new Error(`${directory} belongs to cluster ${stored.clusterId}, not ${identity.clusterId}; name another directory`);
  }
  if (stored.directoryId !== '') return stored;
  const whole = { ...stored, directoryId: identity.directoryId };
  await files.replaceFile(`${directory}/${META_PROPERTIES_FILE}`, formatMetaProperties(whole, nowMs));
  return whole;
}
