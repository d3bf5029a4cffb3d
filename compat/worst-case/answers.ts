/** answers.js ROUNDS [JARS]: repeats each request after each event, and compares its answers with the table in the README. */
import { readFileSync } from 'node:fs';
import { batchOf } from '../../test/support/small-broker.ts';
import { Checks } from '../checks.ts';
import { lastAnswer, until } from '../until.ts';
import { Probe } from './probe.ts';
import { produce, REQUESTS as R } from './requests.ts';
import { oneApacheKafka, worstCase } from './target.ts';

type Request = (probe: Probe) => Promise<string>;

interface Case {
  readonly event: string;
  readonly request: string;
  readonly answers: readonly string[];
}

const succeeded =
  (...requests: readonly Request[]) =>
  async (probe: Probe): Promise<void> => {
    for (const request of requests)
      await until(
        `${request.name} succeeds`,
        () => request(probe),
        (answer) => /^(?:end )?0$/.test(answer),
      );
  };

const onTopic = (...requests: readonly Request[]) => succeeded(R.CreateTopics, R.ListOffsets, ...requests);

function produceInTransaction(probe: Probe): Promise<string> {
  const { producerId, producerEpoch } = probe.producer;
  const records = batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
  return produce(probe, -1, records, probe.name);
}

/** The events whose names begin with "the" happen once in the life of a broker. One of their own requests causes them. */
const EVENTS: Readonly<Record<string, (probe: Probe) => Promise<unknown>>> = {
  'the start': succeeded(),
  'the first group': succeeded(),
  'the first transaction': succeeded(),
  CreateTopics: succeeded(R.CreateTopics),
  'automatic creation': R['Metadata that may create'],
  CreatePartitions: onTopic(R.CreatePartitions),
  DeleteTopics: onTopic(R.DeleteTopics),
  IncrementalAlterConfigs: onTopic(R.IncrementalAlterConfigs),
  CreateAcls: succeeded(R.CreateAcls),
  AlterClientQuotas: succeeded(R.AlterClientQuotas),
  AlterUserScramCredentials: succeeded(R.AlterUserScramCredentials),
  EndTxn: onTopic(R.InitProducerId, R.AddPartitionsToTxn, produceInTransaction, R.AddOffsetsToTxn, R.TxnOffsetCommit, R.EndTxn),
  'Produce with acks=1': onTopic((probe) => produce(probe, 1)),
  'Produce with acks=all': onTopic(R.Produce),
};

const SETTINGS = ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users=User:ANONYMOUS'];
/** Long delays let a busy machine see each answer. */
const SCALE = '4';
const PATIENCE_MS = 20_000;
const [rounds, jars] = process.argv.slice(2);
const checks = new Checks();
let probeCount = 0;

function casesOfReadme(): readonly Case[] {
  const table = /^\| after \|.*\n.*\n((?:\|.*\n)+)/m.exec(readFileSync('compat/worst-case/README.md', 'utf8'))?.[1] ?? '';
  let event = '';
  return table
    .trim()
    .split('\n')
    .flatMap((line) => {
      const [, after, requests = '', answers = '', evidence = ''] = line.split('|').map((cell) => cell.trim());
      event = after || event;
      if (jars !== undefined && evidence.startsWith('source: 4.4.1')) return [];
      return requests.split(', ').map((request) => ({ event, request, answers: answers.split(' → ') }));
    });
}

function named<T>(table: Readonly<Record<string, T>>, name: string): T {
  const found = table[name];
  if (found === undefined) throw new Error(`the README names "${name}", which is none of ${Object.keys(table).join(', ')}`);
  return found;
}

/** The different answers up to the final one. `mayEnd` keeps a probe going whose first answer is also its last. */
async function answersTo(
  { event, request, answers }: Case,
  bootstrap: string,
  mayEnd: () => boolean,
): Promise<readonly string[]> {
  const probe = new Probe(bootstrap, `probe-${++probeCount}`);
  const seen: string[] = [];
  const isFinal = (answer: string): boolean => {
    if (answer !== seen.at(-1)) seen.push(answer);
    return answer === answers.at(-1) && mayEnd();
  };
  try {
    await named(EVENTS, event)(probe);
    await lastAnswer(() => named<Request>(R, request)(probe), isFinal, PATIENCE_MS);
    return seen;
  } finally {
    probe.client.close();
  }
}

/** A slow probe may miss any answer but the last. */
function isAllowed(seen: readonly string[], answers: readonly string[]): boolean {
  let next = 0;
  return seen.at(-1) === answers.at(-1) && seen.every((answer) => (next = answers.indexOf(answer, next) + 1) > 0);
}

async function judge(one: Case, bootstrap: string, most: number, mayEnd = () => true): Promise<void> {
  const whole = one.answers.join(' → ');
  const sequences = new Map<string, readonly string[]>();
  for (let round = 0; round < most && !sequences.has(whole); round++) {
    const seen = await answersTo(one, bootstrap, mayEnd);
    sequences.set(seen.join(' → '), seen);
  }
  const hasEnough = sequences.has(whole) || most === 1 || jars !== undefined;
  const isRight = hasEnough && [...sequences.values()].every((seen) => isAllowed(seen, one.answers));
  checks.check(
    `${one.request} after ${one.event}: ${[...sequences.keys()].join('; ')}`,
    isRight ? undefined : `expected ${whole}`,
  );
}

async function judgeTogether(cases: readonly Case[], bootstrap: string): Promise<void> {
  const circular = cases.filter(({ answers }) => answers[0] === answers.at(-1));
  let isOver = false;
  const others = cases.filter((one) => !circular.includes(one)).map((one) => judge(one, bootstrap, 1));
  await Promise.all([
    Promise.all(others).finally(() => (isOver = true)),
    ...circular.map((one) => judge(one, bootstrap, 1, () => isOver)),
  ]);
}

await checks.inFolder('the probes run', async (folder) => {
  const target = await (jars === undefined ? worstCase(folder, SCALE, SETTINGS) : oneApacheKafka(folder, jars, SETTINGS));
  try {
    for (const [event, cases] of Map.groupBy(casesOfReadme(), (one) => one.event)) {
      if (event.startsWith('the ')) await judgeTogether(cases, target.bootstrap);
      else for (const one of cases) await judge(one, target.bootstrap, Number(rounds));
    }
  } finally {
    await target.end();
  }
});
checks.end();
