/**
 * Shows that the checker detects violated guarantees. Runs short rounds without other faults. With each broken broker, the
 * checker must report one of the expected anomalies, and with the correct broker none.
 * `node build/compat/consistency/broken-main.js [--seconds N] [--seed N] [--only WORDS] [--apache-kafka JARS]`
 * The last line is `N passed, M failed`.
 */
import { join } from 'node:path';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { Checks } from '../checks.ts';
import { parseArgs } from 'node:util';
import { Broker, type Directory, FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Chance } from '../apache-kafka/differential/stream/chance.ts';
import { BROKEN_BROKERS, type BrokenBroker } from './broken-broker.ts';
import { anomaliesOf, type AnomalyName } from './checker.ts';
import { Connection } from './connection.ts';
import { harm } from './faults.ts';
import { startCommand } from './command.ts';
import { runRound } from './round.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    'apache-kafka': { type: 'string' },
  },
});
const jars = values['apache-kafka'];
const seed = Number(values.seed);
/**
 * The maximum number of rounds for each broken broker. A single round may not show a random violation, especially on a busy
 * machine, which completes few transactions. Each further round takes longer.
 */
const MOST_ROUNDS = 10;
/** A client that gave up on a slow response would send its request again, and a proxy would take that for a new request. */
const PATIENCE_MS = 120_000;
/**
 * How long the final survey waits at a broken broker, where some transactions never end. A slow machine cannot turn this into an
 * anomaly, because the coordinator has finished all transactions before the survey.
 */
const BROKEN_SURVEY_MS = 2000;

function fault({ shows }: BrokenBroker, found: ReadonlyMap<AnomalyName, number>): string | undefined {
  if (shows.length === 0) return found.size === 0 ? undefined : 'nothing is broken';
  return shows.some((name) => found.has(name)) ? undefined : `none of ${shows.join(', ')}`;
}

/** Starts Blumfeld with the fault, or a correct broker if the proxy simulates the fault. */
function launched({ fault }: BrokenBroker, directory: Directory): Promise<Broker> {
  if (fault === undefined) return jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars);
  return new Broker(fault, directory, () => startCommand(['start', directory.properties], fault)).start();
}

async function foundIn(one: BrokenBroker, round: number, times: number, directory: Directory): Promise<Map<AnomalyName, number>> {
  const layer = one.layer?.(new Chance(seed + round));
  const { history } = await runRound({
    connect: (clientId) => new Connection({ host: '127.0.0.1', port: directory.port }, clientId, PATIENCE_MS, layer),
    round,
    seed: seed + round,
    seconds: Number(values.seconds) * times,
    harm: (field) => harm(undefined, field, one.fault === undefined ? Infinity : 100),
    transactionTimeoutMs: 60_000,
    surveyMs: one.shows.length === 0 ? PATIENCE_MS : BROKEN_SURVEY_MS,
  });
  const found = new Map<AnomalyName, number>();
  for (const { name } of anomaliesOf(history)) found.set(name, (found.get(name) ?? 0) + 1);
  return found;
}

const folder = temporaryFolder('broken');
const checks = new Checks();
let running: { fault: string | undefined; broker: Broker; directory: Directory } | undefined;
try {
  for (const [round, one] of BROKEN_BROKERS.entries()) {
    if (!one.promise.includes(values.only)) continue;
    if (running === undefined || running.fault !== one.fault) {
      await running?.broker.stop();
      const directory = await newDirectory(join(folder, String(round)), FEW_INTERNAL_PARTITIONS);
      running = { fault: one.fault, directory, broker: await launched(one, directory) };
    }
    let found = await foundIn(one, round, 1, running.directory);
    for (let again = 1; again < MOST_ROUNDS && one.shows.length > 0 && fault(one, found) !== undefined; again++)
      found = await foundIn(one, round + again * BROKEN_BROKERS.length, again + 1, running.directory);
    const why = fault(one, found);
    const counts = [...found].map(([name, count]) => `${count} ${name}`).join(', ') || 'nothing';
    checks.check(`a broker that ${one.promise}: ${counts}`, why);
  }
} finally {
  await running?.broker.stop();
  removeFolder(folder);
}
checks.end();
