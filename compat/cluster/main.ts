/**
 * Runs the same steps on a cluster of Apache Kafka and then on a cluster of Blumfeld, and compares the output. The steps run
 * tools, stop and start nodes, and send requests.
 * SAID=FOLDER stores the output of Apache Kafka's cluster in this folder. Later runs use the stored output instead of starting
 * Apache Kafka.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PlainClient } from '../../test/support/plain-client.ts';
import { startToolServer, type ToolServer } from '../apache-kafka/tool-server.ts';
import { type BrokerName, THREE_BROKERS } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { allOf, Nodes } from '../nodes.ts';
import { FORGOTTEN_REBALANCE } from './forgotten-rebalance.ts';
import { LAGGING_REPLICAS } from './lagging-replicas.ts';
import type { Known, RequestStep, Step, ToolStep } from './step.ts';
import { STEPS } from './steps.ts';
import { lastAnswer } from '../until.ts';
import { jarsOf } from '../apache-kafka/java.ts';

const SUITES = {
  all: {
    steps: STEPS,
    // The timeouts keep their defaults. With shorter ones, a busy machine could fence a broker, which changes the leaders.
    settings: [
      'broker.heartbeat.interval.ms=500',
      'replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector',
    ],
  },
  lagging: {
    steps: [FORGOTTEN_REBALANCE, ...LAGGING_REPLICAS],
    settings: [
      'offsets.topic.num.partitions=1',
      // Long timeouts, so that a paused broker stays in the ISR.
      'broker.session.timeout.ms=120000',
      'replica.lag.time.max.ms=120000',
      'log.cleaner.backoff.ms=500',
    ],
  },
} satisfies Record<string, { steps: readonly Step[]; settings: readonly string[] }>;

const suiteName = process.argv[2] === 'lagging' ? 'lagging' : 'all';
const { steps, settings } = SUITES[suiteName];

interface Side {
  readonly nodes: Nodes;
  readonly folder: string;
  readonly tools: ToolServer;
  readonly toolJars: string;
}

const only = process.env['ONLY'];

/** Runs all steps on one cluster. Returns the output of each step, in order. */
async function play(kind: BrokerName, toolJars: string, brokerJars: string): Promise<string[][]> {
  const folder = temporaryFolder('cluster');
  const nodes = await new Nodes(brokerJars, folder, {
    ...allOf(kind),
    startsInOrder: true,
    settingsOf: ({ id }) => [...THREE_BROKERS, ...settings, `broker.rack=rack-${id}`],
  }).open();
  const tools = startToolServer(toolJars);
  try {
    const side = { nodes, folder, tools, toolJars };
    const said: string[][] = [];
    for (const step of steps) {
      const lines =
        only === undefined || 'act' in step || /--create/.test(step.title) || step.title.includes(only)
          ? await ask(step, side)
          : [];
      if (process.env['SHOW'] !== undefined) console.log(`### ${kind}: ${step.title}\n${lines.join('\n')}`);
      said.push(lines);
    }
    return said;
  } finally {
    await tools.stop();
    await nodes.end();
    removeFolder(folder);
  }
}

async function ask(step: Step, side: Side): Promise<string[]> {
  if ('act' in step) {
    await side.nodes[step.act](step.node);
    return [];
  }
  if ('api' in step) return request(step, side);
  if ('play' in step) return [...(await step.play(side.nodes, side.toolJars))];
  const isDone = (lines: readonly string[]): boolean => step.until?.test(lines.join('\n')) !== false;
  const lines = await lastAnswer(() => run(step, side), isDone);
  return isDone(lines) ? lines : [`never said ${step.until}:`, ...lines];
}

async function run(step: ToolStep, side: Side): Promise<string[]> {
  const file = join(side.folder, 'tool-input.json');
  if (step.file !== undefined) writeFileSync(file, step.file);
  const args = step.args.map((arg) => {
    if (arg === 'FILE') return file;
    const id = arg === 'C' ? 100 : Number(/^B(\d)$/.exec(arg)?.[1] ?? Number.NaN);
    return Number.isNaN(id) ? arg : `127.0.0.1:${side.nodes.portOf(id)}`;
  });
  const { code, stdout, stderr } = await side.tools.run(step.main, args);
  const text = masked(`exit code ${code}\n${stdout}${stderr === '' ? '' : `--\n${stderr}`}`, side, step.masks);
  // Removes the location from Java exceptions, because it depends on how often the tool has run before.
  const lines = text
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => !/^\s+at /.test(line));
  return (step.read ?? ((all) => all))(lines);
}

async function request(step: RequestStep, side: Side): Promise<string[]> {
  const client = new PlainClient({ host: '127.0.0.1', port: side.nodes.portOf(step.to) });
  try {
    const answer = await client.call(step.api, step.request(await known(side)), step.version, 'cluster');
    const text = JSON.stringify(
      step.read?.(answer) ?? answer,
      (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value),
      1,
    );
    return masked(text, side, step.masks).split('\n');
  } catch (error) {
    return [String(error)];
  } finally {
    client.close();
  }
}

async function known({ nodes }: Side): Promise<Known> {
  const client = new PlainClient({ host: '127.0.0.1', port: nodes.portOf(1) });
  try {
    const { clusterId, topics } = await client.call('metadata', { topics: null }, 12, 'cluster');
    return { clusterId: clusterId ?? '', topicIds: new Map(topics.map(({ name, topicId }) => [name ?? '', topicId])) };
  } finally {
    client.close();
  }
}

/** Replaces the values that differ between any two clusters. */
function masked(text: string, { nodes, folder }: Side, more: ToolStep['masks'] = []): string {
  let result = text.replaceAll(folder, 'FOLDER');
  for (const id of nodes.ids) result = result.replaceAll(new RegExp(`\\b${nodes.portOf(id)}\\b`, 'g'), `PORT-${id}`);
  for (const [pattern, instead] of [...MASKS, ...more]) result = result.replaceAll(pattern, instead);
  // Merges spaces, because the replacements change the width of columns.
  return result.replaceAll(/[ \t]+/g, ' ');
}

const MASKS = [
  [/TopicId: [\w-]{22}/g, 'TopicId: ID'],
  [/(Cluster ?I[Dd]: +)[\w-]{22}/g, '$1ID'],
  [/directoryId=[\w-]{22}/g, 'directoryId=ID'],
  [/"(topicId|directoryId|clusterId)": ?"[\w-]{22}"/g, '"$1":"ID"'],
] as const;

function difference(theirs: readonly string[], ours: readonly string[]): string | undefined {
  const at = Array.from({ length: Math.max(theirs.length, ours.length) }, (_, i) => i).find((i) => theirs[i] !== ours[i]);
  if (at === undefined) return theirs[0]?.startsWith('never said') === true ? theirs.join('\n    ') : undefined;
  return `line ${at + 1}\n    Apache Kafka: ${theirs[at] ?? '(none)'}\n    Blumfeld:     ${ours[at] ?? '(none)'}`;
}

const toolJars = jarsOf('tools');
const brokerJars = jarsOf('broker');
const kept = process.env['SAID'] === undefined ? undefined : join(process.env['SAID'], `apache-kafka-${suiteName}.json`);
let theirs: Record<string, string[]>;
if (kept !== undefined && existsSync(kept)) theirs = JSON.parse(readFileSync(kept, 'utf8')) as Record<string, string[]>;
else {
  const said = await play('Apache Kafka', toolJars, brokerJars);
  theirs = byTitle(said);
  if (kept !== undefined) writeFileSync(kept, JSON.stringify(theirs, undefined, 1));
}
const ours = byTitle(await play('Blumfeld', toolJars, brokerJars));
const checks = new Checks();
for (const [title, lines] of Object.entries(ours)) {
  if (lines.length > 0 || only === undefined) checks.check(title, difference(theirs[title] ?? ['(not asked)'], lines));
}
checks.end();

/** Returns the output of each step by its title. If several steps have the same title, a number distinguishes them. */
function byTitle(said: readonly string[][]): Record<string, string[]> {
  const all: Record<string, string[]> = {};
  for (const [i, { title }] of steps.entries()) {
    let name = title;
    for (let n = 2; name in all; n++) name = `${title} (${n})`;
    all[name] = said[i] ?? [];
  }
  return all;
}
