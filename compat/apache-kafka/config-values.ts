/**
 * Sets every config of brokers, topics, groups and client metrics to systematic values (`config-values/values.ts`), with every
 * API that can do so, using `validateOnly`. Compares the error codes and messages. Then compares which settings prevent the
 * broker from starting. The messages for these may differ.
 * Apache Kafka starts only if Blumfeld's answers differ from its recorded ones. UPDATE=1 records them.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { type Broker, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { formatTitle, readSection, writeSection } from '../recording.ts';
import { withoutAccepted } from './accepted.ts';
import { answersOf, makeTopic, probes } from './config-values/probes.ts';
import { askApacheKafka, listStarts, refusal } from './config-values/starts.ts';
import { jarsOf } from './java.ts';

interface Answer {
  readonly compared: string;
  readonly comment?: string;
}

const RECORDING_PATH = 'compat/apache-kafka/config-values/answers.txt';
const HEADER =
  "Digests of Apache Kafka's answers, which take megabytes. `UPDATE=1 compat/run apache-kafka config-values` writes them.";
const RELEASE = /<kafka\.version>(.*)</.exec(readFileSync('compat/apache-kafka/broker/pom.xml', 'utf8'))?.[1];

const checks = new Checks();
const allProbes = probes();
const allStarts = listStarts();
const alterationsTitle = formatTitle(`${allProbes.length} ways to alter a config`, [RELEASE, allProbes]);
const startsTitle = formatTitle(`${allStarts.length} settings to start with`, [RELEASE, allStarts]);

const computeDigest = (answers: readonly Answer[]): string =>
  createHash('sha256')
    .update(JSON.stringify(answers.map(({ compared }) => compared)))
    .digest('hex');
const toStartAnswer = (error: string | null): Answer =>
  error === null ? { compared: 'starts' } : { compared: 'refused', comment: error };
const formatAnswer = (answer: Answer | undefined): string => `${answer?.compared} ${answer?.comment ?? ''}`;

async function askForAlterations(broker: Broker): Promise<Answer[]> {
  try {
    const connect = (): PlainClient => new PlainClient(address(broker.address));
    await makeTopic(connect);
    const answers = await answersOf(connect, allProbes);
    return answers.map((answer, index) => ({
      compared: withoutAccepted('config-values', JSON.stringify(answer), allProbes[index]?.title),
    }));
  } finally {
    await broker.stop();
  }
}

async function compare(
  title: string,
  questions: readonly { readonly title: string }[],
  ours: readonly Answer[],
  askTheirs: () => Promise<Answer[]>,
): Promise<void> {
  const isUpdate = process.env['UPDATE'] !== undefined;
  if (!isUpdate && readSection(RECORDING_PATH, title)?.answers.get('all') === computeDigest(ours))
    return checks.check(`${title}, as recorded`, undefined);

  const theirs = await askTheirs();
  const section = { title, answers: new Map([['all', computeDigest(theirs)]]), comment: '' };
  if (isUpdate) writeSection(RECORDING_PATH, HEADER, section, [alterationsTitle, startsTitle]);

  const differences = questions.flatMap((question, i) =>
    theirs[i]?.compared === ours[i]?.compared
      ? []
      : `${question.title}\n  Apache Kafka: ${formatAnswer(theirs[i])}\n  Blumfeld:     ${formatAnswer(ours[i])}`,
  );
  checks.check(`${title}, beside Apache Kafka`, differences.length === 0 ? undefined : differences.join('\n'));
}

await checks.inFolder('the comparison', async (folder) => {
  const alterations = await askForAlterations(await startBlumfeld(await newDirectory(join(folder, 'blumfeld'))));
  await compare(alterationsTitle, allProbes, alterations, async () =>
    askForAlterations(await startApacheKafka(join(folder, 'kafka'), jarsOf('broker'))),
  );

  const starts = allStarts.map(({ settings }) => toStartAnswer(refusal(settings)));
  await compare(startsTitle, allStarts, starts, async () =>
    (await askApacheKafka(jarsOf('broker'), allStarts)).map(toStartAnswer),
  );
});
checks.end();
