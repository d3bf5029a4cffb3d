/** main.js CLIENTS broker|cluster: compares the result of each program with the harm that the brokers report. */
import type { Harm } from '../../src/lab/harm/harm.ts';
import { judgeHarms } from '../../src/lab/harm/judge.ts';
import { formatHarms } from '../../src/lab/harm/text.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { startHarmObservers } from '../../test/support/harm-observers.ts';
import { FEW_PARTITIONS } from '../../test/support/one-transaction.ts';
import { Checks } from '../checks.ts';
import { type Client, startClient, type Variant } from '../worst-case/client.ts';

/** A cluster needs no delay for that. */
const SEPARATE_PARTITIONS = /^possible delayed-response( partitions)?: Partitions have different leaders/;

/** By client and program: the kind, the origin and the remedy of the harm after a failure. A program with `null` is correct. */
const EXPECTED_HARMS: Readonly<Record<string, Readonly<Record<string, RegExp | null>>>> = {
  kafkajs: {
    'send-after-run': /^skipped-records .*offsets/,
    'transactions-back-to-back': /^gave-up markers/,
    'acks-0-to-new-topic': /^lost-write (leader|topics)/,
    'subscribe-to-missing-topic': /gave-up .*UNKNOWN_TOPIC.*auto.create.topics.enable/,
    'create-topics': null,
  },
  librdkafka: {
    // In a cluster, a request may precede the metadata with which the delay begins.
    'watermarks-of-new-topic': /gave-up (leader|topics|UNKNOWN_TOPIC.*only later)/,
    'silence-as-end': /^never-started (rebalance|election|loading)/,
    'order-across-partitions': SEPARATE_PARTITIONS,
    'partitions-of-new-topic': /gave-up (topics|UNKNOWN_TOPIC.*only later)/,
    'list-after-deletion': /^possible delayed-response topics/,
  },
  java: {
    'config-after-change': /^possible delayed-response configs/,
    'one-poll': SEPARATE_PARTITIONS,
    'one-poll-new-protocol': SEPARATE_PARTITIONS,
    'end-after-commit': /^possible delayed-response markers/,
    'end-after-acks-1': /^possible delayed-response high-watermark/,
    'list-after-creation': /^possible delayed-response topics/,
    'count-after-new-partitions': /^possible delayed-response topics/,
    // It leaves as soon as it sees its position, often without a fetch.
    'send-after-assignment': /^(skipped-records|never-started) .*offsets.*auto.offset.reset=earliest/,
  },
  'harm-librdkafka': {
    'assign-at-end': /^skipped-records leader/,
    'plain-short-poll': /^never-started group.initial.rebalance.delay.ms=3000/,
    'lag-and-seek': null,
    'transactions-and-retention': null,
    'plain-equal-client-ids': null,
  },
  'harm-aiokafka': { 'send-during-start': /^skipped-records rebalance/, 'plain-round-trips': null },
  'harm-java': { 'overtaken-batch': /^lost-write leader OUT_OF_ORDER/ },
};

const [clientLines = '', target] = process.argv.slice(2);
const only = new RegExp(process.env['ONLY'] ?? '');
const checks = new Checks();

const summarizeHarm = ({ isCertain, kind, delays, setting, error }: Harm): string =>
  [isCertain ? [] : 'possible', kind, delays, setting ?? [], error ?? []].flat().join(' ');

async function checkProgram(client: Client, program: string, variant: Variant, expectedHarm: RegExp | null): Promise<void> {
  const options = {
    worstCase: !program.startsWith('plain-'),
    settings: { ...FEW_PARTITIONS, 'group.initial.rebalance.delay.ms': 3000 },
  };
  const kafka =
    target === 'cluster' ? await Cluster.start({ ...options, brokers: 3 }) : await Broker.start({ ...options, port: 0 });

  try {
    const observers = await startHarmObservers(kafka);
    if (program === 'overtaken-batch') {
      // The second batch is sent before the refusal of the first one arrives, and outlasts the delay.
      kafka.faults.on('Produce').after().delay(300).once();
      kafka.faults.on('Produce').delay(300).onCall(2);
    }
    const result = await client.run(program, variant, 1, kafka.bootstrapServers);
    const { harms } = judgeHarms(observers.map((observer) => observer.collectRun()));

    const isExpected = (harm: Harm): boolean =>
      variant === 'careless' && expectedHarm?.test(`${summarizeHarm(harm)}: ${harm.remedy}`) === true;
    const isCauseNamed = result === 'ok' || harms.some(isExpected);
    const isHarmInvented = harms.some((harm) => harm.isCertain && (result === 'ok' || !isExpected(harm)));

    const text = `${result}\n${formatHarms(harms, 100)}`;
    const title = `${program}, ${variant}, ${result === 'ok' ? 'passes' : 'fails'}: ${harms.map(summarizeHarm).join('; ') || 'no harm'}`;
    checks.check(title, isCauseNamed && !isHarmInvented ? undefined : text);
    if (process.env['VERBOSE'] !== undefined && result !== 'ok') console.log(text);
  } finally {
    await kafka.stop();
  }
}

for (const [library = '', ...command] of clientLines.split('\n').map((line) => line.split(' '))) {
  const programs = Object.entries(EXPECTED_HARMS[library] ?? {}).filter(([program]) => only.test(`${library} ${program}`));
  if (programs.length === 0) continue;

  const client = startClient(command);
  try {
    for (const [program, expectedHarm] of programs) {
      if (expectedHarm !== null) await checkProgram(client, program, 'careless', expectedHarm);
      await checkProgram(client, program, 'corrected', expectedHarm);
    }
  } finally {
    client.end();
  }
}
checks.end();
