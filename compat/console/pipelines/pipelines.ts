/**
 * Starts real pipelines with their default settings. Each program takes the address of the broker, prints `ready`, and then
 * prints `TOPIC VALUE` for each record that it has processed.
 */
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../../test/support/own-children.ts';
import { Worker } from '../../connect/worker.ts';
import { freePort } from '../../free-port.ts';
import { until } from '../../until.ts';

export type ListProcessedValues = (topic: string) => readonly string[];

export interface Pipeline {
  readonly name: string;
  readonly inputTopics: readonly string[];
  /** The topics that the pipeline must create itself. */
  readonly internalTopics?: readonly string[];
  readonly groups: readonly string[];
  readonly usesManualAssignment?: boolean;
  start(program: readonly string[], servers: string, folder: string): Promise<ListProcessedValues>;
}

export const PIPELINES: readonly Pipeline[] = [
  {
    name: 'connect',
    inputTopics: ['rows'],
    internalTopics: ['connect-configs', 'connect-offsets', 'connect-status'],
    groups: ['connect-cluster', 'connect-sink'],
    start: startConnect,
  },
  {
    name: 'streams',
    inputTopics: ['clicks'],
    internalTopics: ['streams-counts-repartition', 'streams-counts-changelog'],
    groups: ['streams'],
    start: startProgram,
  },
  {
    name: 'flink',
    inputTopics: ['trips', 'payments'],
    groups: ['flink', 'checkpointed-flink'],
    usesManualAssignment: true,
    start: startProgram,
  },
  { name: 'spring', inputTopics: ['orders'], groups: ['spring'], start: startProgram },
  {
    name: 'quix',
    inputTopics: ['temperatures'],
    internalTopics: ['changelog__quix--temperatures--default'],
    groups: ['quix'],
    start: startProgram,
  },
];

export const buildProgram = ({ name }: Pipeline): readonly string[] =>
  execFileSync('compat/console/pipelines/programs', [name], { encoding: 'utf8' }).trim().split('\n');

async function startProgram(
  [command = '', ...args]: readonly string[],
  servers: string,
  folder: string,
): Promise<ListProcessedValues> {
  // A killed JVM leaves its native libraries and state stores behind.
  const flags = command === 'java' ? [`-Djava.io.tmpdir=${folder}`] : [];
  const child = endsWithThis(spawn(command, [...flags, ...args, servers], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] }));
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));

  await until(`${args.at(-1)} is ready`, () => {
    if (child.exitCode !== null) throw new Error(`${args.at(-1)} has ended with exit code ${child.exitCode}`);
    return lines.includes('ready');
  });
  return (topic) => lines.filter((line) => line.startsWith(`${topic} `)).map((line) => line.slice(topic.length + 1));
}

async function startConnect([classPath = '']: readonly string[], servers: string, folder: string): Promise<ListProcessedValues> {
  const port = await freePort();
  const worker = new Worker(classPath, folder, servers, port);
  // These replace the file that `Worker` has written, whose intervals are far shorter than the defaults.
  const settings = [
    `bootstrap.servers=${servers}`,
    'group.id=connect-cluster',
    'config.storage.topic=connect-configs',
    'offset.storage.topic=connect-offsets',
    'status.storage.topic=connect-status',
    ...['config', 'offset', 'status'].map((kind) => `${kind}.storage.replication.factor=1`),
    ...['key', 'value'].map((part) => `${part}.converter=org.apache.kafka.connect.storage.StringConverter`),
    `listeners=http://127.0.0.1:${port}`,
    'plugin.discovery=service_load',
  ];
  writeFileSync(join(folder, 'worker.properties'), settings.join('\n'));
  await worker.start();

  const file = join(folder, 'rows.txt');
  const sink = { 'connector.class': 'org.apache.kafka.connect.file.FileStreamSinkConnector', topics: 'rows', file };
  await worker.tell('PUT', '/connectors/sink/config', sink);
  await worker.isIn('sink', 'RUNNING');
  return () => readFileSync(file, 'utf8').split('\n');
}
