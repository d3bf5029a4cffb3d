/** `blumfeld init`: writes `blumfeld.json` from the Kafka that the project uses today. */
import { dirname, resolve } from 'node:path';
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { formatHostAndPort, splitAddress } from '../../basics/host-and-port.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ClientConfig } from '../../client/kafka-client.ts';
import { formatMultilineJson } from '../../profile/profile-text.ts';
import { createFileExclusively, isLink } from '../../world/node/node-links.ts';
import { CONNECTION_FLAGS } from '../client/client-config.ts';
import { getClientNetwork } from '../client/client-machine.ts';
import { EXIT_CODE, Failure, toCommandFailure } from '../client/failure.ts';
import type { NamedRegistry } from '../client/named-registry.ts';
import { REGISTRY_FLAGS } from '../client/registry.ts';
import { findTarget } from '../client/target.ts';
import { defineCommand } from '../framework/command.ts';
import { booleanFlag } from '../framework/flags.ts';
import { warn } from '../framework/warn.ts';
import { DEFAULT_REGISTRY_PORT } from '../start/control-options.ts';
import { describeKafka } from './described-kafka.ts';
import { describeSchemas, type SchemaFiles } from './described-schemas.ts';
import { formatProjectJsonSchema } from './format.ts';
import { findLinkInData } from './data-dirs.ts';
import { describeEntriesOfUser } from '../../broker/storage/foreign-entries.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import {
  exists,
  findFreeDataDir,
  findFreeName,
  findProjectFile,
  PROJECT_FILE_NAME,
} from './location.ts';

/** Where npm puts the JSON Schema. Other installs have no path that is the same for all colleagues. */
const SCHEMA_PATH = './node_modules/blumfeld/build/bin/blumfeld.schema.json';

const EXAMPLE = { port: 9092, topics: new Map([['example', 1]]) };

const COMPOSE_ADVICE =
  'A Compose service has to publish its port for init, as with ports: ["9092:9092"].';

const print = (line: string): void => void process.stdout.write(`${escapeMultilineText(line)}\n`);

export const INIT_COMMAND = defineCommand({
  usage: '[options]',
  description: `writes \`${PROJECT_FILE_NAME}\` with the port, topics, schemas and settings of the Kafka that runs today, or else with an example`,
  flags: {
    ...CONNECTION_FLAGS,
    ...REGISTRY_FLAGS,
    'json-schema': booleanFlag("prints the file's JSON Schema instead, for editors"),
  },
  describeError(caughtError) {
    const error = toCommandFailure(caughtError);
    const exitCode = error instanceof Failure ? error.exitCode : EXIT_CODE.usageError;
    return { line: `blumfeld: ${getErrorMessage(error)}`, exitCode };
  },
  async run({ values, positionals }) {
    if (positionals.length > 0) {
      throw new Error(
        'blumfeld init takes only flags; name Kafka with --bootstrap-server HOST:PORT',
      );
    }
    if (values['json-schema']) {
      process.stdout.write(formatProjectJsonSchema());
      return EXIT_CODE.success;
    }

    const file = resolve(PROJECT_FILE_NAME);
    if (exists(file) || isLink(file)) {
      throw new Failure(`${file} exists already; edit it, or delete it first`);
    }

    const outerFile = findProjectFile(undefined);
    if (outerFile !== undefined && values['bootstrap-server'] === undefined) {
      throw new Failure(
        `${outerFile} describes this folder already; edit it, or name another Kafka for this folder with --bootstrap-server`,
      );
    }

    const sources = {
      servers: values['bootstrap-server'],
      file: values['command-config'],
      registry: { address: values['schema-registry'], caFile: values['schema-registry-ca'] },
    };
    // The data of a stopped broker is no reason to overlook the Compose service.
    const { config, clusterOrigin, registry } = await findTarget(
      { ...sources, project: 'none', overlooksStoppedBroker: true },
      process.env,
    );
    const isNamed = !['folder', 'default'].includes(clusterOrigin.kind);
    const servers = config.brokers.map(formatHostAndPort).join();

    const hasNoAnswer = !namesOtherMachine(servers) && !(await isListening(config));
    if (hasNoAnswer && isNamed) {
      throw new Failure(
        `No Kafka runs on ${servers}; start it. ${COMPOSE_ADVICE}`,
        EXIT_CODE.unreachable,
      );
    }
    if (hasNoAnswer) {
      const notes: string[] = [];
      await writeProject(
        file,
        EXAMPLE,
        registry && (await describeSchemas(registry.client, notes)),
        registry,
      );
      for (const note of notes) warn(note);

      print(
        `No Kafka runs on ${servers}, so ${file} has an example. To take your Kafka instead, delete the file first.`,
      );
      print(`${COMPOSE_ADVICE} For another port, add --bootstrap-server HOST:PORT.`);
      return EXIT_CODE.success;
    }

    const { members, schemaFiles, notes } = await describeKafka(config, registry?.client);
    await writeProject(file, members, schemaFiles, registry);
    for (const note of notes) warn(note);
    if (outerFile !== undefined) warn(`in this folder, commands no longer read ${outerFile}`);

    const topicsText = formatCountWithNoun(members.topics.size, 'topic');
    print(`Wrote ${file} from the Kafka on ${servers}, with ${topicsText}.`);
    if (members.forContainers !== undefined) {
      const { host } = splitAddress(members.forContainers);
      print(
        `Containers keep ${members.forContainers}. Give each service that uses Kafka: extra_hosts: ['${host}:host-gateway']`,
      );
    }
    print('Stop that Kafka, and run: blumfeld start --detach');
    return EXIT_CODE.success;
  },
});

/** Whether the project uses this path for something other than a broker's data. */
function isTaken(path: string): boolean {
  const files = new NodeFiles();
  if (exists(path) && files.stat(path)?.directory !== true) return true;
  return (describeEntriesOfUser(files, path) ?? findLinkInData(path)) !== undefined;
}

interface Members {
  readonly port?: unknown;
  readonly brokers?: number | undefined;
  readonly schemaRegistry?: number;
  readonly schemas?: ReadonlyMap<string, string>;
}

/** Writes the project's file, and the files of its schemas if it has a registry. */
async function writeProject(
  file: string,
  members: Members,
  schemaFiles: SchemaFiles | undefined,
  registry: NamedRegistry | undefined,
): Promise<void> {
  if (schemaFiles === undefined) return writeProjectFile(file, members);

  // A project's build often compiles all files of its own folder `schemas`.
  const folderName =
    findFreeName(file, 'schemas') === 'schemas' ? 'schemas' : findFreeName(file, 'kafka-schemas');
  const folder = resolve(dirname(file), folderName);
  const { fileBySubject, textByFile } = schemaFiles;
  const schemas = new Map(
    fileBySubject.entries().map(([subject, name]) => [subject, `${folderName}/${name}`]),
  );
  const givenPort = registry && findLocalPort(registry.client.address);
  const schemaRegistry = givenPort ?? DEFAULT_REGISTRY_PORT;

  const files = new NodeFiles();
  const hasCreatedFolder = textByFile.size > 0 && files.makeDirectory(folder);
  try {
    for (const [name, text] of textByFile) createFile(resolve(folder, name), text);
    writeProjectFile(file, { ...members, schemaRegistry, schemas });
  } catch (error) {
    if (hasCreatedFolder) await files.removeLater(folder);
    throw error;
  }

  const portAdvice =
    givenPort === undefined
      ? ' If your application expects another one, change "schemaRegistry".'
      : '';
  print(`The schema registry gets port ${schemaRegistry}.${portAdvice}`);
  if (schemas.size > 0) {
    print(
      `Wrote the latest schemas of ${formatCountWithNoun(schemas.size, 'subject')} to ${folder}. If the project has its own files of them, name those in "schemas".`,
    );
  }
}

/** The port of a registry on another machine says nothing about this one. */
const findLocalPort = (url: string): number | undefined =>
  namesOtherMachine(url) ? undefined : Number(new URL(url).port) || undefined;

function writeProjectFile(file: string, members: Members): void {
  const paths = ['data', 'cluster'].map((name) => resolve(dirname(file), name));
  const path = paths[(members.brokers ?? 1) > 1 ? 1 : 0] as string;
  // `status` and `stop` look into both folders.
  const takenPath = isTaken(path) ? path : paths.find(isLink);
  const dataDir = takenPath && findFreeDataDir(file);
  if (dataDir) print(`The project uses ${takenPath}, so Kafka's data goes to ${dataDir}.`);

  const $schema = exists(SCHEMA_PATH) ? SCHEMA_PATH : undefined;
  createFile(file, `${formatMultilineJson({ $schema, dataDir, ...members }, '')}\n`);
}

function createFile(file: string, text: string): void {
  try {
    createFileExclusively(file, text);
  } catch (error) {
    throw new Failure(`${file} cannot be written: ${getErrorMessage(error)}`);
  }
}

/** A Kafka that still starts, or asks for a login, is no reason for an example. */
async function isListening({ brokers }: ClientConfig): Promise<boolean> {
  for (const { host, port } of brokers) {
    const connection = await getClientNetwork()
      .connectTo(host, port)
      .catch(() => undefined);
    connection?.destroy();
    if (connection !== undefined) return true;
  }
  return false;
}
