/**
 * main.js JAVA LIBRDKAFKA: each consumer of many random groups hangs at one record. `explain` must name that place, or none. The
 * arguments are the commands of `Hanging.java` and `hanging.py`.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs } from '../../../src/admin/configs.ts';
import { explainViaKafkaProtocol } from '../../../src/inspect/explain/with-kafka.ts';
import { Broker } from '../../../src/library/broker.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { type Place, readNamedPlaces } from '../../../test/support/named-place.ts';
import { endsWithThis } from '../../../test/support/own-children.ts';
import { numbersFrom, SEED } from '../../../test/support/property.ts';
import { Checks } from '../../checks.ts';
import { until } from '../../until.ts';

const PARTITION_COUNT = 3;
const GROUPS_PER_KIND = 4;
/** The pauses between writes are real, because the clients' commit timers are. A group has at most one long pause. */
const SHORT_PAUSES_MS = [0, 2000, 9000];
const LONG_PAUSE_MS = 85_000;
/** The pauses before the questions. After both, every commit is overdue. */
const QUESTION_PAUSES_MS = [6000, 65_000];

const below = numbersFrom(SEED);
const checks = new Checks();

function planGroup(client: string, protocol: string, style: string, index: number) {
  const writeCount = 2 + below(4);
  const longPauseIndex = below(writeCount);
  const writes = Array.from({ length: writeCount }, (_, writeIndex) => ({
    partition: below(PARTITION_COUNT),
    recordCount: 1 + below(8),
    pauseBeforeMs: writeIndex > 0 && writeIndex === longPauseIndex ? LONG_PAUSE_MS : (SHORT_PAUSES_MS[below(3)] ?? 0),
  }));
  const poisonIndex = below(writes.reduce((sum, { recordCount }) => sum + recordCount, 0));
  const name = [client, protocol, style, index].join('_');
  return { name, client, protocol, style, writes, poisonIndex, joinIndex: below(2) * below(writeCount) };
}

const plans = ['java', 'librdkafka'].flatMap((client) =>
  ['classic', 'consumer', 'share'].flatMap((protocol) =>
    ['each', 'default'].flatMap((style) =>
      Array.from({ length: GROUPS_PER_KIND }, (_, index) => planGroup(client, protocol, style, index)),
    ),
  ),
);
type Plan = (typeof plans)[number];

const broker = await Broker.start({ port: 0, topics: Object.fromEntries(plans.map(({ name }) => [name, PARTITION_COUNT])) });
const { kafka } = await broker.laboratory;
const hangingGroups = new Set<string>();

function startClient(commandLine = '') {
  const [program = '', ...args] = commandLine.split(' ');
  const env = { ...process.env, BOOTSTRAP: broker.bootstrapServers };
  const child = endsWithThis(spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] }));
  createInterface({ input: child.stdout }).on('line', (name) => hangingGroups.add(name));
  return child.stdin;
}

const inputByClient = new Map([
  ['java', startClient(process.argv[2])],
  ['librdkafka', startClient(process.argv[3])],
]);

async function join({ name, client, protocol, style }: Plan): Promise<void> {
  if (protocol === 'share') {
    await alterConfigs({ type: ConfigResourceType.GROUP, name }, { added: [['share.auto.offset.reset', 'earliest']] }, kafka);
  }
  inputByClient.get(client)?.write(`${name} ${style} ${protocol}\n`);
  await broker.waitFor({ group: name, members: 1 }, { timeoutMs: 60_000 });
}

/** Resolves when the consumer hangs and all records are written. */
async function plant(plan: Plan): Promise<Place> {
  const { name, writes, poisonIndex, joinIndex } = plan;
  const places: Place[] = [];

  for (const [writeIndex, { partition, recordCount, pauseBeforeMs }] of writes.entries()) {
    await sleep(pauseBeforeMs);
    if (writeIndex === joinIndex) await join(plan);
    for (let count = 0; count < recordCount; count++) {
      places.push(await broker.produce(name, places.length === poisonIndex ? 'poison' : 'healthy', { partition }));
    }
  }

  await until(`${name} hangs`, () => hangingGroups.has(name));
  return places[poisonIndex] as Place;
}

const outcomes: { readonly kind: string; readonly outcome: string }[] = [];

async function checkGroup(plan: Plan): Promise<void> {
  const { name, client, protocol, style } = plan;
  const planted = await plant(plan);

  // The broker sees the last commit. It precedes the record, except with librdkafka's auto commit.
  const maxOffset = planted.offset + (client === 'librdkafka' && protocol !== 'share' && style === 'default' ? 1 : 0);
  const minOffset = style === 'each' ? planted.offset : 0;
  const isPlanted = ({ partition, offset }: Place): boolean =>
    partition === planted.partition && offset >= minOffset && offset <= maxOffset;

  const mistakes: string[] = [];
  for (const pauseMs of QUESTION_PAUSES_MS) {
    await sleep(pauseMs);
    const question = { group: name };
    for (const explanation of await Promise.all([broker.explain(question), explainViaKafkaProtocol(question, kafka)])) {
      const claims = readNamedPlaces(explanation);
      if (!claims.every((places) => places.some(isPlanted))) mistakes.push(explanation.text);

      const vagueOutcome = claims.length > 0 ? 'among several' : 'none';
      const outcome = claims.some((places) => places.length === 1) ? 'named' : vagueOutcome;
      if (pauseMs === QUESTION_PAUSES_MS.at(-1)) outcomes.push({ kind: `${client} ${protocol} ${style}`, outcome });
    }
  }

  const fault = `SEED=${SEED}: it hangs at offset ${planted.offset} of partition ${planted.partition}\n${mistakes.join('\n')}`;
  checks.check(name, mistakes.length === 0 ? undefined : fault);
}

await Promise.all(plans.map((plan) => checkGroup(plan).catch((error: unknown) => checks.broke(plan.name, error))));
for (const input of inputByClient.values()) input.end();
await broker.stop();

console.log(`The places in the last explanations, with SEED=${SEED}:`);
for (const [kind, entries] of [...Map.groupBy(outcomes, (entry) => entry.kind), ['all', outcomes] as const]) {
  const counts = Array.from(
    Map.groupBy(entries, ({ outcome }) => outcome),
    ([outcome, { length }]) => `${length} ${outcome}`,
  );
  console.log(`  ${kind}: ${counts.join(', ')}`);
}
checks.check('some places are named', outcomes.some(({ outcome }) => outcome === 'named') ? undefined : 'none is');
checks.end();
