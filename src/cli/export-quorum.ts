/**
 * `blumfeld export-quorum`: moves the metadata of a stopped broker or cluster to new controllers, or back to a broker in
 * combined mode.
 */
import { dirname, join, resolve } from 'node:path';
import { groupPartitionsByDirectory, formatPartitionNames } from '../broker/storage/known-directories.ts';
import {
  type MetadataCopy,
  readMetadataCopy,
  replaceMetadata,
  formatControllerDirectory,
} from '../host/metadata/quorum-export.ts';
import { createSoleVoterRecord } from '../host/metadata/quorum-records.ts';
import { type MetaProperties, readMetaProperties } from '../log/meta-properties.ts';
import { METADATA_DIRECTORY } from '../log/metadata-topic.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { pluralize } from '../basics/plural.ts';
import { formatShellCommand } from '../basics/shell-command.ts';
import { isError } from '../basics/thrown.ts';
import { randomUuid } from '../wire/uuid.ts';
import type { Files } from '../world/files.ts';
import { NodeClock } from '../world/node-clock.ts';
import { NodeFiles } from '../world/node-files.ts';
import { NodeRandom } from '../world/node-random.ts';
import { command, plainComplaint } from './command.ts';
import { single } from './flags.ts';
import { refuseInUse } from './verify/verify.ts';

const USAGE =
  'blumfeld export-quorum DIR takes --controllers ID@HOST:PORT,... and --to FOLDER, or --alone BROKER_DIR; see blumfeld export-quorum --help';
const CONTROLLER = /^(\d+)@(.+):(\d{1,5})$/;

interface NewController {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

export const EXPORT_QUORUM = command({
  usage: 'DIR [options]',
  about: 'moves the metadata of a stopped broker or cluster to new controllers, or back',
  flags: {
    controllers: single('ID@HOST:PORT,...', 'the new controllers, with unused ids'),
    to: single('FOLDER', 'folder for their data directories'),
    alone: single('BROKER_DIR', 'instead: makes this broker its own controller again, with the metadata in DIR'),
    'controller-listener': single('NAME', 'listener name of the controllers', { default: 'CONTROLLER' }),
  },
  complaint: plainComplaint,
  async run({ values, positionals }) {
    const [from, ...more] = positionals;
    const { controllers, to, alone, 'controller-listener': listener } = values;
    const isWhole = alone === undefined ? controllers !== undefined && to !== undefined : (controllers ?? to) === undefined;
    if (from === undefined || more.length > 0 || !isWhole) throw new Error(USAGE);
    const files = new NodeFiles();
    const source = resolve(from);
    const lines =
      alone === undefined
        ? await toControllers(files, source, controllersOf(controllers ?? ''), resolve(to ?? ''), listener)
        : await toBroker(files, source, resolve(alone), listener);
    process.stdout.write(`${lines.join('\n')}\n`);
    return 0;
  },
});

function controllersOf(text: string): readonly NewController[] {
  const controllers = text.split(',').map((part) => {
    const [, id, host, port] = CONTROLLER.exec(part.trim()) ?? [];
    if (id === undefined || host === undefined || !(Number(port) > 0 && Number(port) < 65_536)) {
      throw new Error(`--controllers has ${JSON.stringify(part)}, which is not an ID@HOST:PORT such as 101@kafka-1:9093`);
    }
    return { nodeId: Number(id), host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) };
  });
  if (new Set(controllers.map(({ nodeId }) => nodeId)).size < controllers.length)
    throw new Error(`--controllers ${text} has an id twice`);
  return controllers;
}

async function opened(files: Files, path: string): Promise<{ readonly identity: MetaProperties; readonly copy: MetadataCopy }> {
  if (files.stat(path)?.directory !== true) throw new Error(`${path} is not a directory; name a data directory`);
  await refuseInUse(files, path);
  const identity = readMetaProperties(files, path);
  if (identity === undefined || files.stat(`${path}/${METADATA_DIRECTORY}`) === undefined) {
    throw new Error(`${path} has no ${METADATA_DIRECTORY}; name the directory with the metadata, which metadata.log.dir may set`);
  }
  return { identity, copy: readMetadataCopy(files, `${path}/${METADATA_DIRECTORY}`) };
}

async function toControllers(
  files: Files,
  source: string,
  controllers: readonly NewController[],
  folder: string,
  listener: string,
): Promise<readonly string[]> {
  const { identity, copy } = await opened(files, source);
  const { brokers } = copy.state.committedImage;
  const taken = controllers.find(({ nodeId }) => brokers.has(nodeId) || nodeId === identity.nodeId);
  if (taken !== undefined) throw new Error(`${taken.nodeId} is the id of a broker; give that controller another`);
  const random = new NodeRandom();
  const nowMs = new NodeClock().now();
  const formatted = controllers.map((one) => ({
    ...one,
    directoryId: randomUuid(random),
    path: join(folder, `controller-${one.nodeId}`),
  }));
  const inUse = formatted.find(({ path }) => files.stat(path) !== undefined);
  if (inUse !== undefined) throw new Error(`${inUse.path} exists; remove it, or name another folder with --to`);
  const voters = formatted.map(({ nodeId, directoryId, host, port }) =>
    createSoleVoterRecord(nodeId, directoryId, { name: listener, host, port }),
  );
  for (const { nodeId, directoryId, path } of formatted) {
    await formatControllerDirectory(files, path, { clusterId: identity.clusterId, nodeId, directoryId }, copy, voters, nowMs);
  }
  // This is the last step, so that the old controller stays usable if an earlier step fails.
  await replaceMetadata(files, source, copy, voters, nowMs);
  const servers = controllers.map(formatHostAndPort).join(',');
  return [
    `The metadata up to offset ${copy.id.endOffset} is that of ${pluralize(controllers.length, 'a new controller', 'new controllers')}. ${source} no longer decides.`,
    ...formatted.map(({ nodeId, path, port }) => `  node ${nodeId}: ${path}, with listeners=${listener}://:${port}`),
    `Start each with Apache Kafka or Blumfeld: process.roles=controller, node.id and log.dirs as above, controller.listener.names=${listener},`,
    `controller.quorum.bootstrap.servers=${servers}. Then start the brokers on their directories with`,
    `process.roles=broker, controller.listener.names=${listener} and the same controller.quorum.bootstrap.servers.`,
  ];
}

async function toBroker(files: Files, source: string, target: string, listener: string): Promise<readonly string[]> {
  const { identity, copy } = await opened(files, source);
  const own = source === target ? identity : readMetaProperties(files, target);
  if (own === undefined) throw new Error(`${target} is not the data directory of a broker: it has no meta.properties`);
  if (source !== target) await refuseInUse(files, target);
  if (own.clusterId !== identity.clusterId) {
    throw new Error(
      `${target} belongs to cluster ${own.clusterId}, and ${source} to ${identity.clusterId}; name directories of one`,
    );
  }
  if (!copy.state.committedImage.brokers.has(own.nodeId)) {
    throw new Error(
      `the metadata in ${source} does not know node ${own.nodeId}, whose data is in ${target}; name a broker's directory`,
    );
  }
  const known = groupPartitionsByDirectory(copy.state.committedImage, own.nodeId);
  const others = foldersBeside(
    files,
    target,
    [...known.keys()].filter((id) => id !== own.directoryId),
  );
  const withMetadata = others.find(({ folders }) => folders.some((path) => hasMetadata(files, path)));
  if (withMetadata !== undefined && !hasMetadata(files, target)) {
    const { id, folders } = withMetadata;
    const where = folders.length === 1 ? folders[0] : `the data directory with directory.id=${id}, which has copies`;
    throw new Error(`node ${own.nodeId} keeps its metadata in ${where}, not in ${target}; give the former to --alone`);
  }
  // If several folders have the same id, nothing shows which of them is the copy.
  const paths = others.flatMap(({ folders }) => (folders.length === 1 ? folders : []));
  for (const path of paths) await refuseInUse(files, path);
  const voters = [
    createSoleVoterRecord(own.nodeId, own.directoryId, { name: listener, host: 'localhost', port: DEFAULT_CONTROLLER_PORT }),
  ];
  await replaceMetadata(files, target, copy, voters, new NodeClock().now());
  // metadata.log.dir may lie outside log.dirs.
  const isOfData = known.size === 0 || known.has(own.directoryId);
  const dataDirs = isOfData ? [target, ...paths] : paths;
  const command = ['blumfeld start', ...(dataDirs.length === 0 ? [] : ['--data-dir', formatShellCommand(dataDirs.join(','))])];
  command.push(`--override node.id=${own.nodeId}`);
  if (!isOfData) command.push('--override', formatShellCommand(`metadata.log.dir=${target}`));
  return [
    `Node ${own.nodeId} is the only controller now, with the metadata up to offset ${copy.id.endOffset}. Start it with`,
    `${command.join(' ')}, and never start the other controllers again.`,
    ...(paths.length === 0 ? [] : [`First make sure that ${paths.join(', ')} is not a backup, which has the same directory.id.`]),
    ...others
      .filter(({ folders }) => folders.length !== 1)
      .map(({ id, folders }) => {
        const why =
          folders.length === 0
            ? `it is not next to ${target}`
            : `${folders.length} folders next to ${target} have this id, and at most one is the original`;
        return (
          `Add its data directory with directory.id=${id} in meta.properties to --data-dir, after a comma: ${why}. ` +
          `It has ${formatPartitionNames(known.get(id) ?? [])}. Without it, these partitions start empty.`
        );
      }),
  ];
}

const hasMetadata = (files: Files, path: string): boolean => files.stat(`${path}/${METADATA_DIRECTORY}`) !== undefined;

/** Returns, for each directory id, the folders next to `target` that have it. A backup has the id of its original. */
function foldersBeside(
  files: Files,
  target: string,
  ids: readonly string[],
): readonly { readonly id: string; readonly folders: readonly string[] }[] {
  const parent = dirname(target);
  const readable = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!isError(error)) throw error;
      return undefined;
    }
  };
  const siblings = (readable(() => files.list(parent)) ?? []).filter(({ directory }) => directory);
  const found = siblings.map(({ name }) => {
    const path = join(parent, name);
    return { path, id: readable(() => readMetaProperties(files, path))?.directoryId };
  });
  return ids.map((id) => ({ id, folders: found.filter((one) => one.id === id).map(({ path }) => path) }));
}

/** Quotes an argument for the shell if necessary. */
const DEFAULT_CONTROLLER_PORT = 9093;
