/**
 * Lets Blumfeld and Apache Kafka take over the same two data directories from each other several times, after clean shutdowns and
 * after kills. Each time, clients must read the same data and be able to complete unfinished work. Each broker also adds data.
 * The metadata log begins with a snapshot that Blumfeld wrote.
 *
 * Then the same test runs on directories that Apache Kafka created (`graduation/golden.ts`). Finally, the dump tool reads every
 * file.
 *
 */
import { join } from 'node:path';
import { Checks } from '../checks.ts';
import { dumpEveryFile } from './dumped-files.ts';
import { move } from './graduation/calls.ts';
import { difference, type Facts, factsOf } from './graduation/facts.ts';
import { GOLDEN, graduateGolden } from './graduation/golden.ts';
import { newDirectory, type BrokerName, type End, withBroker } from '../brokers.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { LASTING, TRIMMING } from './graduation/settings.ts';
import { add, goOn, known, type Left, startIsKept, trimMetadata } from './graduation/workload.ts';
import { startToolServer } from './tool-server.ts';
import { jarsOf } from './java.ts';

const checks = new Checks();
const { check } = checks;

/** In each round, `owner` runs on the directories, and then ends as `end` says. */
const ROUNDS: readonly (readonly [owner: BrokerName, end: End])[] = [
  ['Blumfeld', 'stop'],
  ['Apache Kafka', 'stop'],
  ['Blumfeld', 'kill'],
  ['Apache Kafka', 'kill'],
  ['Blumfeld', 'kill'],
  ['Blumfeld', 'stop'],
];

async function graduate(jars: string, folder: string, dataDirs: readonly string[]): Promise<void> {
  const few = ['offsets.topic.num.partitions=5', 'transaction.state.log.num.partitions=3'];
  const directory = await newDirectory(folder, [...LASTING, ...TRIMMING, ...few], dataDirs);
  let before: { readonly facts: Facts; readonly left: Left } | undefined;
  let came = 'nothing';
  for (const [index, [owner, end]] of ROUNDS.entries()) {
    const round = index + 1;
    const work = async (client: PlainClient): Promise<void> => {
      if (before !== undefined) {
        const found = await factsOf(client, known(index));
        check(`${owner} finds all ${before.facts.size} facts after ${came}`, difference(before.facts, found));
        await goOn(client, round, before.left);
        for (const partition of [0, 1]) await move(client, `round-${round - 1}`, partition, dataDirs);
        check(
          `${owner} ends the transaction, continues with the producer, keeps the member and moves logs after ${came}`,
          undefined,
        );
      }
      const left = await add(client, round);
      await startIsKept(dataDirs, left.topic);
      if (index === 0) {
        await trimMetadata(client, dataDirs[0] ?? '');
        check(`${owner} cuts the metadata log off where a snapshot ends`, undefined);
      }
      before = { facts: await factsOf(client, known(round)), left };
      came = end === 'stop' ? `a clean stop of ${owner}` : `a kill -9 of ${owner}`;
    };
    await withBroker(directory, owner, jars, work, end);
  }
}

const jars = jarsOf('broker');
const toolJars = jarsOf('tools');
const tools = startToolServer(toolJars);
const only = process.env['ONLY'];
if (only === undefined || only === 'rounds') {
  await checks.inFolder('the rounds', async (folder) => {
    const dataDirs = ['one', 'two'].map((name) => join(folder, name));
    await graduate(jars, folder, dataDirs);
    for (const dataDir of dataDirs) await dumpEveryFile(tools, dataDir, check);
  });
}
for (const name of GOLDEN) {
  if (only !== undefined && only !== name) continue;
  await checks.inFolder(`the directory ${name}`, async (folder) => {
    const dataDir = await graduateGolden(jars, folder, name, check);
    await dumpEveryFile(tools, dataDir, check);
  });
}
await tools.stop();
checks.end();
