/**
 * Judges how Blumfeld reads the variables and files of a container. README.md explains the commands.
 * `node build/compat/set-ups/main.js recorded|beside|MODULE`
 */
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Checks } from '../checks.ts';
import { formatDifference } from '../recording.ts';
import { askApacheKafka } from './apache-kafka.ts';
import { askBlumfeld } from './blumfeld.ts';
import { ALL_SET_UPS } from './cases/all.ts';
import { checkEachSetUp } from './each-set-up.ts';
import { readRecording, RECORDING_FILE, writeRecording } from './recording.ts';
import { MODES, type Outcome, type SetUp } from './set-up.ts';
import { judge, listDifferences } from './verdict.ts';

const [suite = 'recorded'] = process.argv.slice(2);
const isModule = suite !== 'recorded' && suite !== 'beside';
const shouldUpdate = process.env['UPDATE'] !== undefined;
const checks = new Checks();

async function getKafkaOutcome(setUp: SetUp, root: string): Promise<Outcome> {
  if (isModule) return askApacheKafka(setUp, root);

  const recorded = readRecording(setUp);
  if (recorded !== undefined && suite === 'recorded') return recorded;
  if (shouldUpdate) {
    const outcome = await askApacheKafka(setUp, root);
    writeRecording(setUp, outcome, ALL_SET_UPS);
    return outcome;
  }
  if (recorded === undefined) throw new Error(`${RECORDING_FILE} lacks this version of the set-up; record it with UPDATE=1`);

  const outcome = await askApacheKafka(setUp, root);
  const faults = listDifferences(outcome.answers, recorded.answers).map((difference) => formatDifference(difference, 'recorded'));
  checks.check(`${setUp.name} (recording)`, faults.join('\n') || undefined);
  return outcome;
}

async function judgeSetUp(setUp: SetUp, folder: string): Promise<void> {
  const kafka = await getKafkaOutcome(setUp, join(folder, 'apache-kafka'));
  show('Apache Kafka', kafka);

  for (const mode of MODES) {
    const blumfeld = await askBlumfeld(setUp, mode, join(folder, mode));
    show(`Blumfeld (${mode})`, blumfeld);
    checks.check(`${setUp.name} (${mode})`, judge(setUp, mode, kafka, blumfeld).join('\n') || undefined);
  }
}

function show(brokerName: string, { answers, messages }: Outcome): void {
  if (process.env['SHOW'] === undefined) return;
  console.log([`${brokerName}:`, ...[...answers].map((entry) => entry.join(' -> ')), messages].join('\n  '));
}

async function loadSetUps(): Promise<readonly SetUp[]> {
  if (!isModule) return ALL_SET_UPS;
  const { SET_UPS } = (await import(pathToFileURL(resolve(suite)).href)) as { SET_UPS?: readonly SetUp[] };
  if (SET_UPS === undefined) throw new Error(`${suite} does not export SET_UPS`);
  return SET_UPS;
}

await checkEachSetUp(await loadSetUps(), checks, judgeSetUp);
checks.end();
