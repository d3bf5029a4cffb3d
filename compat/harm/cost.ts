/** Measures what the observers of `blumfeld run` cost a client that waits for each record. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { REVIEW_REQUESTED_FILE } from '../../src/library/run/run-directory.ts';
import { cpuMsOf } from '../bench/brokers.ts';
import { startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';

const MAX_LOSS_PERCENT = 5;
/** The brokers keep in step, so that other work on the machine affects them alike. */
const RECORDS_PER_ROUND = 50;
const ROUNDS = Number(process.env['ROUNDS'] ?? 120);
/** The second broker without observers shows the noise. */
const MODES = ['start', 'start again', 'run', 'run --report'] as const;

type Load = (kafka: kafkajs.Kafka) => Promise<() => Promise<unknown>>;

const checks = new Checks();
const clients: { disconnect(): Promise<void> }[] = [];

async function connectProducer(kafka: kafkajs.Kafka, topic: string) {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  clients.push(producer);
  await producer.connect();
  return () => producer.send({ topic, messages: [{ value: 'x'.repeat(100) }] });
}

const LOADS: Readonly<Record<string, Load>> = {
  send: (kafka) => connectProducer(kafka, 'sent'),
  async 'send, fetch and commit'(kafka) {
    const send = await connectProducer(kafka, 'read');
    await send();

    const consumer = kafka.consumer({ groupId: 'readers' });
    clients.push(consumer);
    let onRecord = (): void => undefined;
    const waitForRecord = () => new Promise<void>((resolve) => void (onRecord = resolve));
    await consumer.subscribe({ topic: 'read', fromBeginning: true });
    await Promise.all([waitForRecord(), consumer.run({ eachMessage: async () => onRecord() })]);
    return () => Promise.all([waitForRecord(), send()]);
  },
};

/** The variable starts the observers, as in each broker under `run`. */
async function startBroker(folder: string, mode: (typeof MODES)[number]) {
  const reportFolder = join(folder, mode, 'report');
  mkdirSync(reportFolder, { recursive: true });
  if (mode === 'run --report') writeFileSync(join(reportFolder, REVIEW_REQUESTED_FILE), '');

  const isObserved = mode.startsWith('run');
  const broker = await startBlumfeld(join(folder, mode), [], { BLUMFELD_REPORT_DIR: isObserved ? reportFolder : '' });
  return { mode, isObserved, broker };
}

async function measureLoad(name: string, load: Load, targets: readonly Awaited<ReturnType<typeof startBroker>>[]): Promise<void> {
  const runs = await Promise.all(
    targets.map(async (target) => {
      const kafka = new kafkajs.Kafka({ brokers: [target.broker.address], logLevel: kafkajs.logLevel.NOTHING });
      const handleRecord = await load(kafka);
      return { ...target, handleRecord, startCpuMs: cpuMsOf(target.broker.pid) };
    }),
  );

  const clientStartCpuMs = cpuMsOf(process.pid);
  for (let round = 0; round < ROUNDS; round++) {
    await Promise.all(
      runs.map(async ({ handleRecord }) => {
        for (let i = 0; i < RECORDS_PER_ROUND; i++) await handleRecord();
      }),
    );
  }

  const clientCpuMs = (cpuMsOf(process.pid) - clientStartCpuMs) / runs.length;
  const results = runs.map((run) => ({
    ...run,
    cpuMs: clientCpuMs + cpuMsOf(run.broker.pid) - run.startCpuMs,
  }));
  const baselines = results.filter(({ isObserved }) => !isObserved);
  const baselineCpuMs = baselines.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / baselines.length;

  for (const { mode, isObserved, cpuMs } of results) {
    const lossPercent = 100 * (1 - baselineCpuMs / cpuMs);
    const line = `${name}, ${mode}: ${lossPercent.toFixed(1)} % fewer records for each second of CPU`;

    if (isObserved) checks.check(line, lossPercent <= MAX_LOSS_PERCENT ? undefined : `the limit is ${MAX_LOSS_PERCENT} %`);
    else console.log(line);
  }
}

await checks.inFolder('the loads run', async (folder) => {
  const targets = await Promise.all(MODES.map((mode) => startBroker(folder, mode)));
  try {
    for (const [name, load] of Object.entries(LOADS)) await measureLoad(name, load, targets);
  } finally {
    await Promise.all(clients.map((client) => client.disconnect()));
    await Promise.all(targets.map(({ broker }) => broker.stop()));
  }
});
checks.end();
