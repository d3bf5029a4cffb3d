/**
 * `kafka-storage`: formats data directories, with the name and flags of Apache Kafka's StorageTool. Brokers format new
 * directories themselves. This command is for scripts that format a directory before the broker starts, with their own cluster
 * id.
 */
import { dirname } from 'node:path';
import { pluralize } from '../../basics/plural.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import { Settings } from '../../broker/settings/settings.ts';
import { formatIfNew } from '../../broker/storage/formatting.ts';
import { formatMetaProperties, META_PROPERTIES_FILE, readMetaProperties } from '../../log/meta-properties.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { featureDependencies, versionMapping } from './format-features.ts';
import { formattingOf, storageOptions } from './format-options.ts';
import { formerDirectoryId } from './former-directory.ts';
import type { ToolOptions } from '../kafka-tools/tool-options.ts';

const USAGE =
  'usage: kafka-storage format -t CLUSTER_ID -c FILE [--ignore-formatted] [--standalone | --initial-controllers ID@HOST:PORT:DIRECTORY_ID,... | --no-initial-controllers] [--release-version VERSION] [--feature NAME=LEVEL]... [--add-scram SCRAM-SHA-256=[name=USER,password=PASSWORD]]... ' +
  '| info -c FILE | version-mapping [--release-version VERSION] | feature-dependencies --feature NAME=LEVEL... | random-uuid | --version';

/** Returns the exit code. */
export async function kafkaStorage([command, ...args]: readonly string[]): Promise<number> {
  try {
    if (command === 'random-uuid') return said(randomUuid(new NodeRandom()));
    if (command === '--version') return said(`${RELEASE}.0`);
    const options = storageOptions(args);
    if (command === 'version-mapping') return said(versionMapping(options.value('release-version')).trimEnd());
    if (command === 'feature-dependencies') return said(featureDependencies(options.values('feature')).trimEnd());
    if ((command !== 'format' && command !== 'info') || options.has('help')) throw new Error(USAGE);
    const config = options.value('config');
    if (config === undefined) throw new Error(`kafka-storage: error: argument --config/-c is required\n${USAGE}`);
    const settings = new Settings([readSettingsFile(new NodeFiles(), config)]);
    return command === 'info' ? info(settings) : await format(settings, options);
  } catch (error) {
    process.stderr.write(`${getErrorMessage(error)}\n`);
    return 1;
  }
}

function said(text: string): number {
  process.stdout.write(`${text}\n`);
  return 0;
}

function directoriesOf(settings: Settings): string[] {
  const dirs = settings.list('log.dirs');
  const metadata = settings.optional('metadata.log.dir');
  return [...new Set([...(metadata === null ? [] : [metadata]), ...(dirs.length > 0 ? dirs : settings.list('log.dir'))])];
}

function info(settings: Settings): number {
  const files = new NodeFiles();
  const directories = directoriesOf(settings);
  const isFormatted = directories.map((path) => readMetaProperties(files, path) !== undefined);
  said(
    `Found log ${pluralize(directories.length, 'directory', 'directories')}:\n${directories.map((path) => `  ${path}`).join('\n')}\n`,
  );
  const missing = directories.filter((_path, i) => isFormatted[i] === false);
  if (missing.length === 0) return 0;
  said(`Found ${pluralize(missing.length, 'problem')}:\n${missing.map((path) => `  ${path} is not formatted.`).join('\n')}\n`);
  return 1;
}

async function format(settings: Settings, options: ToolOptions): Promise<number> {
  const clusterId = options.value('cluster-id');
  if (clusterId === undefined) throw new Error(`kafka-storage: error: argument --cluster-id/-t is required\n${USAGE}`);
  if (clusterId.trim() === '') throw new Error('The cluster ID is empty; create one with kafka-storage random-uuid');
  const formatting = formattingOf(options, settings, (sentence) => void process.stderr.write(`${sentence}\n`));
  const world = { files: new NodeFiles(), clock: new NodeClock() };
  const { files, clock } = world;
  const nodeId = settings.int('node.id');
  const directories = directoriesOf(settings);
  const formatted = directories.filter((path) => readMetaProperties(files, path) !== undefined);
  if (formatted.length > 0 && !options.has('ignore-formatted'))
    throw new Error(
      `Log directory ${formatted[0]} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
    );
  if (formatted.length === directories.length) return said('All of the log directories are already formatted.');
  for (const path of directories.filter((one) => !formatted.includes(one))) {
    files.makeDirectory(path);
    const hasMetadata = path === directories[0];
    if (hasMetadata) await formatIfNew(world, path, formatting);
    const voter = hasMetadata ? formatting.voters?.find(({ id }) => id === nodeId) : undefined;
    const directoryId = formerDirectoryId(files, path, directories, nodeId) ?? voter?.directoryId ?? randomUuid(new NodeRandom());
    const identity = { clusterId, nodeId, directoryId };
    await files.replaceFile(`${path}/${META_PROPERTIES_FILE}`, formatMetaProperties(identity, clock.now()));
    await files.syncDirectory(dirname(path));
    const kind = voter === undefined ? 'metadata' : 'dynamic metadata voter';
    said(`Formatting ${hasMetadata ? kind : 'data'} directory ${path} with metadata.version ${formatting.version}.`);
  }
  return 0;
}
