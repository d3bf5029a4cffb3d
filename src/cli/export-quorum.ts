/**
 * `blumfeld export-quorum`: moves the metadata of a stopped broker or cluster to new controllers,
 * or back to a broker in combined mode.
 */
import { dirname, join, resolve, sep } from 'node:path';
import {
  groupPartitionsByDirectory,
  formatPartitionNames,
} from '../broker/storage/known-directories.ts';
import {
  type MetadataCopy,
  readMetadataCopy,
  replaceMetadata,
  formatControllerDirectory,
} from '../host/metadata/quorum-export.ts';
import { createVoterRecord } from '../host/metadata/quorum-records.ts';
import { FIRST_CONTROLLER_ID, getNodeFolderName } from '../library/cluster/cluster-settings.ts';
import { type MetaProperties, readMetaProperties } from '../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../log/directories/metadata-topic.ts';
import { readCleanShutdownEpoch } from '../log/directories/clean-shutdown.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import {
  fenceOtherBrokers,
  findUnavailablePartitions,
  type RemainingBroker,
} from '../machine/metadata/remaining-broker.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { pluralize } from '../basics/plural.ts';
import { formatShellCommand } from '../basics/shell-command.ts';
import { isError } from '../basics/thrown.ts';
import { randomUuid } from '../wire/uuid.ts';
import type { Files } from '../world/files.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { NodeRandom } from '../world/node/node-random.ts';
import { defineCommand, describeErrorAsMessageOnly } from './framework/command.ts';
import { valueFlag } from './framework/flags.ts';
import { assertDirectoryNotInUse } from './verify/verify.ts';
import { describeIgnoredStoredConfigs } from './write-settings/ignored-stored-configs.ts';
import { warn } from './framework/warn.ts';

const USAGE =
  'blumfeld export-quorum DIR takes --controllers ID@HOST:PORT,... and --to FOLDER, or --alone BROKER_DIR; see blumfeld export-quorum --help';

const SETTINGS_NOTICE =
  'The settings are NOT in the data directory. Without them, a broker deletes records after seven days, and checks no login or ACL.';

const DEFAULT_CONTROLLER_PORT = 9093;
const CONTROLLER_ADDRESS_PATTERN = /^(\d+)@(.+):(\d{1,5})$/;

interface NewController {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

interface ExportResult {
  readonly lines: readonly string[];
  /**
   * Why partitions are offline. The export is done anyway, because it may be the only way to the
   * other partitions.
   */
  readonly problems?: readonly string[];
}

export const EXPORT_QUORUM_COMMAND = defineCommand({
  usage: 'DIR [options]',
  description: 'moves the metadata of a stopped broker or cluster to new controllers, or back',
  note: 'The command changes DIR, or BROKER_DIR, so copy it first. The settings are not in it: save them with blumfeld start --write-settings FILE --for-apache-kafka and the options of the broker.',
  flags: {
    controllers: valueFlag('ID@HOST:PORT,...', 'the new controllers, with unused ids', {
      notWith: ['alone'],
    }),
    to: valueFlag('FOLDER', 'folder for their data directories', { notWith: ['alone'] }),
    alone: valueFlag(
      'BROKER_DIR',
      'instead: makes this broker its own controller again, with the metadata in DIR',
    ),
    'controller-listener': valueFlag('NAME', 'listener name of the controllers', {
      default: 'CONTROLLER',
    }),
  },
  describeError: describeErrorAsMessageOnly,
  async run({ values, positionals }) {
    const [sourceDir, ...extraArgs] = positionals;
    const {
      controllers,
      to: targetFolder,
      alone: standaloneBrokerDir,
      'controller-listener': listener,
    } = values;
    const hasValidFlags =
      standaloneBrokerDir !== undefined ||
      (controllers !== undefined && targetFolder !== undefined);
    if (sourceDir === undefined || extraArgs.length > 0 || !hasValidFlags) throw new Error(USAGE);

    const files = new NodeFiles();
    const source = resolve(sourceDir);
    const { lines, problems = [] } =
      standaloneBrokerDir === undefined
        ? await exportToControllers(
            files,
            source,
            parseControllers(controllers ?? ''),
            resolve(targetFolder ?? ''),
            listener,
          )
        : await exportToBroker(files, source, resolve(standaloneBrokerDir), listener);

    process.stdout.write(`${lines.join('\n')}\n`);
    for (const problem of problems) warn(problem);
    return problems.length === 0 ? 0 : 1;
  },
});

function parseControllers(text: string): readonly NewController[] {
  const controllers = text.split(',').map((part) => {
    const [, id, host, port] = CONTROLLER_ADDRESS_PATTERN.exec(part.trim()) ?? [];
    const isValidPort = Number(port) > 0 && Number(port) < 65_536;
    if (id === undefined || host === undefined || !isValidPort) {
      throw new Error(
        `--controllers has ${JSON.stringify(part)}, which is not an ID@HOST:PORT such as 101@kafka-1:9093`,
      );
    }
    return { nodeId: Number(id), host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) };
  });

  const distinctIds = new Set(controllers.map(({ nodeId }) => nodeId));
  if (distinctIds.size < controllers.length) {
    throw new Error(`--controllers ${text} has an id twice`);
  }
  return controllers;
}

async function readMetadataDirectory(
  files: Files,
  path: string,
): Promise<{ readonly identity: MetaProperties; readonly metadataCopy: MetadataCopy }> {
  if (files.stat(path)?.directory !== true) {
    throw new Error(
      `${path} is not a directory; name a data directory, such as data after blumfeld start, or cluster/controller after blumfeld cluster`,
    );
  }
  await assertDirectoryNotInUse(files, path);

  const controllerDir = join(path, getNodeFolderName(FIRST_CONTROLLER_ID));
  if (!hasMetadata(files, path) && hasMetadata(files, controllerDir)) {
    throw new Error(
      `${path} holds a whole cluster; name the directory of the controller that was the last leader, such as ${controllerDir}`,
    );
  }

  const identity = readMetaProperties(files, path);
  if (identity === undefined || files.stat(`${path}/${METADATA_DIRECTORY}`) === undefined) {
    throw new Error(
      `${path} has no ${METADATA_DIRECTORY}; name the directory with the metadata, which metadata.log.dir may set`,
    );
  }

  return { identity, metadataCopy: readMetadataCopy(files, `${path}/${METADATA_DIRECTORY}`) };
}

async function exportToControllers(
  files: Files,
  source: string,
  controllers: readonly NewController[],
  folder: string,
  listener: string,
): Promise<ExportResult> {
  const { identity, metadataCopy } = await readMetadataDirectory(files, source);
  const { brokers } = metadataCopy.state.committedImage;
  const conflictingController = controllers.find(
    ({ nodeId }) => brokers.has(nodeId) || nodeId === identity.nodeId,
  );
  if (conflictingController !== undefined) {
    throw new Error(
      `${conflictingController.nodeId} is the id of a broker; give that controller another`,
    );
  }

  const random = new NodeRandom();
  const nowMs = new NodeClock().now();
  const newControllers = controllers.map((controller) => ({
    ...controller,
    directoryId: randomUuid(random),
    path: join(folder, `controller-${controller.nodeId}`),
  }));
  const controllerWithExistingPath = newControllers.find(
    ({ path }) => files.stat(path) !== undefined,
  );
  if (controllerWithExistingPath !== undefined) {
    throw new Error(
      `${controllerWithExistingPath.path} exists; remove it, or name another folder with --to`,
    );
  }

  if (`${folder}${sep}`.startsWith(`${source}${sep}`)) {
    throw new Error(
      `${folder} is inside the data directory, where a broker expects only partitions; name another folder with --to`,
    );
  }

  const voters = newControllers.map(({ nodeId, directoryId, host, port }) =>
    createVoterRecord(nodeId, directoryId, { name: listener, host, port }),
  );
  try {
    for (const { nodeId, directoryId, path } of newControllers) {
      const controllerIdentity = { clusterId: identity.clusterId, nodeId, directoryId };
      await formatControllerDirectory(files, path, controllerIdentity, metadataCopy, voters, nowMs);
    }
  } catch (error) {
    // These folders are new, and the next attempt would refuse them.
    for (const { path } of newControllers) await files.removeLater(path);
    throw error;
  }

  // Change the source directory last, so that the old controller stays usable if an earlier step
  // fails.
  await replaceMetadata(files, source, metadataCopy, voters, nowMs);

  const servers = controllers.map(formatHostAndPort).join(',');
  const lines = [
    `The metadata up to offset ${metadataCopy.id.endOffset} is that of ${pluralize(controllers.length, 'a new controller', 'new controllers')}. ${source} no longer decides.`,
    ...newControllers.map(
      ({ nodeId, path, port }) =>
        `  node ${nodeId}: ${path}, with listeners=${listener}://:${port}`,
    ),
    `Start each with Apache Kafka or Blumfeld: process.roles=controller, node.id and log.dirs as above, controller.listener.names=${listener},`,
    `controller.quorum.bootstrap.servers=${servers}. Then start the brokers on their directories with`,
    `process.roles=broker, controller.listener.names=${listener} and the same controller.quorum.bootstrap.servers.`,
    SETTINGS_NOTICE,
    "Base each node's file on that of blumfeld start OPTIONS --write-settings FILE --for-apache-kafka, with the broker's former options.",
    "Copy the brokers' directories before they start. See docs/reference/cluster.md#from-a-single-broker-to-a-quorum",
    `Format each further broker with kafka-storage.sh format --config FILE ${formatShellCommand(`--cluster-id=${identity.clusterId}`)}`,
    ...describeIgnoredStoredConfigs(metadataCopy.state.committedImage),
  ];
  return { lines };
}

async function exportToBroker(
  files: Files,
  source: string,
  target: string,
  listener: string,
): Promise<ExportResult> {
  const { identity, metadataCopy } = await readMetadataDirectory(files, source);
  const brokerIdentity = source === target ? identity : readMetaProperties(files, target);
  if (brokerIdentity === undefined) {
    throw new Error(`${target} is not the data directory of a broker: it has no meta.properties`);
  }
  if (source !== target) await assertDirectoryNotInUse(files, target);

  if (brokerIdentity.clusterId !== identity.clusterId) {
    throw new Error(
      `${target} belongs to cluster ${brokerIdentity.clusterId}, and ${source} to ${identity.clusterId}; name directories of one`,
    );
  }
  if (!metadataCopy.state.committedImage.brokers.has(brokerIdentity.nodeId)) {
    throw new Error(
      `the metadata in ${source} does not know node ${brokerIdentity.nodeId}, whose data is in ${target}; name a broker's directory`,
    );
  }

  const partitionsByDirectoryId = groupPartitionsByDirectory(
    metadataCopy.state.committedImage,
    brokerIdentity.nodeId,
  );
  const otherDirectories = findSiblingFolders(
    files,
    target,
    [...partitionsByDirectoryId.keys()].filter((id) => id !== brokerIdentity.directoryId),
  );

  // Refuse if the node keeps its metadata in another of its directories. Writing to `target` would
  // leave it with two metadata logs.
  const directoryWithMetadata = otherDirectories.find(({ folders }) =>
    folders.some((path) => hasMetadata(files, path)),
  );
  if (directoryWithMetadata !== undefined && !hasMetadata(files, target)) {
    const { id, folders } = directoryWithMetadata;
    const locationText =
      folders.length === 1
        ? folders[0]
        : `the data directory with directory.id=${id}, which has copies`;
    throw new Error(
      `node ${brokerIdentity.nodeId} keeps its metadata in ${locationText}, not in ${target}; give the former to --alone`,
    );
  }

  // Use only directories with a unique id. If several folders have the same id, the original cannot
  // be told from a backup.
  const otherDataDirs = otherDirectories.flatMap(({ folders }) =>
    folders.length === 1 ? folders : [],
  );
  for (const path of otherDataDirs) await assertDirectoryNotInUse(files, path);

  // `target` may hold only metadata, because metadata.log.dir may lie outside log.dirs.
  const isDataDirectory =
    partitionsByDirectoryId.size === 0 || partitionsByDirectoryId.has(brokerIdentity.directoryId);
  const dataDirs = isDataDirectory ? [target, ...otherDataDirs] : otherDataDirs;

  const image = metadataCopy.state.committedImage;
  const broker = readRemainingBroker(files, image, brokerIdentity.nodeId, dataDirs);
  const problems = describeUnavailablePartitions(image, broker);
  const random = new NodeRandom();
  const fencedBrokerIds = fenceOtherBrokers(image, broker, {
    generateUuid: () => randomUuid(random),
    randomIntBelow: (bound) => random.below(bound),
  });

  const voters = [
    createVoterRecord(brokerIdentity.nodeId, brokerIdentity.directoryId, {
      name: listener,
      host: 'localhost',
      port: DEFAULT_CONTROLLER_PORT,
    }),
  ];
  await replaceMetadata(files, target, metadataCopy, voters, new NodeClock().now());

  const command = ['blumfeld start'];
  if (dataDirs.length > 0) command.push('--data-dir', formatShellCommand(dataDirs.join(',')));
  command.push(`--override node.id=${brokerIdentity.nodeId}`);
  if (!isDataDirectory) {
    command.push('--override', formatShellCommand(`metadata.log.dir=${target}`));
  }

  const lines = [
    `Node ${brokerIdentity.nodeId} is the only controller now, with the metadata up to offset ${metadataCopy.id.endOffset}. Start it with`,
    `  ${command.join(' ')}`,
    'Never start the other controllers again.',
  ];
  if (fencedBrokerIds.length > 0) {
    lines.push(
      `The metadata showed ${pluralize(fencedBrokerIds.length, 'broker', 'brokers')} ${fencedBrokerIds.join(', ')} as running. The export has marked all other brokers as stopped. ` +
        `If the cluster went on after this copy of the metadata, broker ${broker.nodeId} may lack newer records.`,
    );
  }
  if (image.brokers.size > 1) {
    lines.push(
      'If min.insync.replicas is above 1, lower it after the start. Until then, writes with acks=all fail, and consumers may not see the newest records.',
      'Remove each other broker with blumfeld kafka-cluster unregister --bootstrap-server HOST:PORT --id ID',
    );
  }
  if (otherDataDirs.length > 0) {
    lines.push(
      `First make sure that ${otherDataDirs.join(', ')} is not a backup, which has the same directory.id.`,
    );
  }

  for (const { id, folders } of otherDirectories) {
    if (folders.length === 1) continue;

    const reason =
      folders.length === 0
        ? `it is not next to ${target}`
        : `${folders.length} folders next to ${target} have this id, and at most one is the original`;
    const partitionNames = formatPartitionNames(partitionsByDirectoryId.get(id) ?? []);
    lines.push(
      `Add its data directory with directory.id=${id} in meta.properties to --data-dir, after a comma: ${reason}. ` +
        `It has ${partitionNames}. Without it, these partitions start empty.`,
    );
  }
  lines.push(
    SETTINGS_NOTICE,
    "Copy the directory, and add the broker's settings to that command. See docs/reference/cluster.md#back-to-a-single-broker",
  );
  return { lines, problems };
}

const hasMetadata = (files: Files, path: string): boolean =>
  files.stat(`${path}/${METADATA_DIRECTORY}`) !== undefined;

/**
 * Returns, for each directory id, the folders next to `target` that have it. There may be several,
 * because a backup has the id of its original.
 */
function findSiblingFolders(
  files: Files,
  target: string,
  ids: readonly string[],
): readonly { readonly id: string; readonly folders: readonly string[] }[] {
  const parent = dirname(target);

  const tryRead = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!isError(error)) throw error;
      return undefined;
    }
  };

  const siblings = (tryRead(() => files.list(parent)) ?? []).filter(({ directory }) => directory);
  const siblingsWithIds = siblings.map(({ name }) => {
    const path = join(parent, name);
    return { path, id: tryRead(() => readMetaProperties(files, path))?.directoryId };
  });

  return ids.map((id) => ({
    id,
    folders: siblingsWithIds.filter((sibling) => sibling.id === id).map(({ path }) => path),
  }));
}

function readRemainingBroker(
  files: Files,
  image: MetadataImage,
  nodeId: number,
  dataDirs: readonly string[],
): RemainingBroker {
  const registeredEpoch = image.brokers.get(nodeId)?.epoch;
  const hasStoppedCleanly =
    dataDirs.length > 0 &&
    dataDirs.every((path) => readCleanShutdownEpoch(files, path) === registeredEpoch);
  return { nodeId, hasStoppedCleanly };
}

function describeUnavailablePartitions(
  image: MetadataImage,
  broker: RemainingBroker,
): readonly string[] {
  const { nodeId, hasStoppedCleanly } = broker;
  const { missingNames, ineligibleNames } = findUnavailablePartitions(image, broker);

  const problems: string[] = [];
  if (missingNames.length > 0) {
    problems.push(
      `broker ${nodeId} has no replica of ${formatPartitionNames(missingNames)}. These partitions stay offline, so keep the directories of the other brokers`,
    );
  }
  if (ineligibleNames.length > 0) {
    const reason = hasStoppedCleanly
      ? 'it was not in sync'
      : 'it is not known to have shut down cleanly';
    problems.push(
      `broker ${nodeId} may lack records of ${formatPartitionNames(ineligibleNames)}, because ${reason}. ` +
        'If another broker stopped last and cleanly, repeat the export for that one, with the directories as they were before. ' +
        'Otherwise these partitions need an unclean election, which gives up the missing records: start this broker, lower min.insync.replicas to 1, and then run ' +
        '`blumfeld kafka-leader-election --election-type unclean --all-topic-partitions --bootstrap-server HOST:PORT`',
    );
  }
  return problems;
}
