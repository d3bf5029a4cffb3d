/**
 * Many clients run transactions while the broker is killed, suspended and disconnected. Then the program looks for anomalies in
 * the history: results that are impossible if the broker keeps Kafka's guarantees.
 *
 *   node build/compat/consistency/main.js [--seconds N] [--seed N] [--rest-ms N] [--timeout-ms N] [--apache-kafka JARS]
 *   [--round-seconds N]
 *
 * Prints statistics and all anomalies, and saves the history of invalid rounds. There is a check for each kind of anomaly. The
 * last line is `N passed, M failed`.
 */
import { parseArgs } from 'node:util';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { anomaliesOf, type Anomaly } from './checker.ts';
import { Connection } from './connection.ts';
import { harm } from './faults.ts';
import { checkAnomalies, keep, summary } from './report.ts';
import { deleteTopics, runRound } from './round.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '120' },
    'round-seconds': { type: 'string', default: '55' },
    seed: { type: 'string' },
    'rest-ms': { type: 'string', default: '4000' },
    // The transaction timeout. Use 60000 for Apache Kafka 4.4, which loses the markers of transactions that time out while it
    // restarts after a kill.
    'timeout-ms': { type: 'string', default: '6000' },
    'apache-kafka': { type: 'string' },
  },
});
const jars = values['apache-kafka'];
const seed = Number(values.seed ?? Date.now() % 1_000_000);

async function run(): Promise<Anomaly[]> {
  const found: Anomaly[] = [];
  const folder = temporaryFolder('consistency');
  const directory = await newDirectory(folder, [
    ...FEW_INTERNAL_PARTITIONS,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms=1000',
  ]);
  const broker = await (jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars));
  const connect = (clientId: string, patienceMs: number): Connection =>
    new Connection({ host: '127.0.0.1', port: directory.port }, clientId, patienceMs);
  try {
    const end = Date.now() + Number(values.seconds) * 1000;
    for (let round = 1; Date.now() < end - 3000; round++) {
      const startedAt = Date.now();
      const seconds = Math.min(Number(values['round-seconds']), (end - startedAt) / 1000);
      const one = await runRound({
        connect,
        round,
        seed: seed + round,
        seconds,
        harm: (field) => harm(broker, field, Number(values['rest-ms'])),
        transactionTimeoutMs: Number(values['timeout-ms']),
        surveyMs: 120_000,
      });
      console.log(`round ${round}: ${summary(one, (Date.now() - startedAt) / 1000)}`);
      const anomalies = anomaliesOf(one.history);
      found.push(...anomalies);
      if (anomalies.length === 0) await deleteTopics(connect('admin', 10_000), round);
      else console.log(`${anomalies.length} anomalies; its history is kept in ${keep(`history-${seed}-${round}`, one.history)}`);
    }
  } finally {
    await broker.stop();
    removeFolder(folder);
  }
  return found;
}

console.log(`seed ${seed}, ${values.seconds} s${jars === undefined ? '' : ', Apache Kafka'}`);
const checks = new Checks();
checkAnomalies(checks, await run());
checks.end();
