/**
 * Sets every config of brokers, topics, groups and client metrics to systematic values (`config-values/values.ts`), with every
 * API that can do so, using `validateOnly`. Compares the error codes and messages. Then compares which settings prevent the
 * broker from starting. The messages for these may differ.
 * The run takes half a minute.
 */
import { join } from 'node:path';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { Checks } from '../checks.ts';
import { withoutAccepted } from './accepted.ts';
import { answersOf, makeTopic, probes } from './config-values/probes.ts';
import { starts } from './config-values/starts.ts';
import { newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { jarsOf } from './java.ts';

const checks = new Checks();

async function alterations(jars: string, folder: string): Promise<void> {
  const brokers = await Promise.all([
    startApacheKafka(join(folder, 'kafka'), jars),
    newDirectory(join(folder, 'blumfeld')).then((directory) => startBlumfeld(directory)),
  ]);
  try {
    const all = probes();
    const [theirs, ours] = await Promise.all(
      brokers.map(async (broker) => {
        const connect = (): PlainClient => new PlainClient(address(broker.address));
        await makeTopic(connect);
        return answersOf(connect, all);
      }),
    );
    const shown = (answer: unknown): string => withoutAccepted('config-values', JSON.stringify(answer));
    const different = all.flatMap(({ title }, i) => {
      const a = shown(theirs?.[i]);
      const b = shown(ours?.[i]);
      return a === b ? [] : [`${title}\n  Apache Kafka: ${a}\n  Blumfeld:     ${b}`];
    });
    checks.check(`${all.length} ways to alter a config`, different.length === 0 ? undefined : different.join('\n'));
  } finally {
    await Promise.all(brokers.map((broker) => broker.stop()));
  }
}

async function beginnings(jars: string): Promise<void> {
  const tried = await starts(jars);
  const different = tried.filter(({ theirs, ours }) => (theirs === null) !== (ours === null));
  const lines = different.map(({ title, theirs, ours }) => `${title}\n  Apache Kafka: ${theirs}\n  Blumfeld:     ${ours}`);
  checks.check(`${tried.length} settings to start with`, lines.length === 0 ? undefined : lines.join('\n'));
}

const jars = jarsOf('broker');
await checks.inFolder('the comparison', async (folder) => {
  await alterations(jars, folder);
  await beginnings(jars);
});
checks.end();
