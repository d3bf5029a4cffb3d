/**
 * Many clients run transactions in a cluster. Meanwhile, nodes are killed and suspended, lose their network connections, and run
 * out of disk space. After each round, the program checks the history as for a single broker. Then it stops all nodes, and
 * compares the files of all replicas, and the metadata logs of all nodes.
 *
 *   node build/compat/consistency/cluster-main.js [--seconds N] [--seed N] [--rest-ms N] [--round-seconds N] [--session-ms N]
 *   [--faults WORDS] [--clients FILE] [--brokers N] [--controllers N] [--listed-voters] [--apache-kafka JARS --nodes IDS]
 *
 * `--faults` selects the faults whose names contain these words. `--clients` is the output of compat/failover/programs. Broker
 * ids are 1, 2 and so on (3 brokers by default), controller ids 100, 101 and so on (1 by default). `--nodes` lists the nodes that
 * run Apache Kafka: 100,2 means a controller and a broker. `--listed-voters` makes the quorum static. The last line of the output
 * is `N passed, M failed`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { anomaliesOf, type Anomaly } from './checker.ts';
import { ClusterFaults } from './cluster-faults.ts';
import { clusterRound, libraryTopic, USUAL_SESSION_MS } from './cluster-round.ts';
import { Connection } from './connection.ts';
import { besides, LeftOutMarkers } from './left-out-markers.ts';
import type { Programs } from './libraries.ts';
import { enterNamespace } from './network.ts';
import { NetworkedNodes } from './networked-nodes.ts';
import { checkAnomalies, keep, summary } from './report.ts';
import { deleteTopics } from './round.ts';
import { ClusterRoute } from './route.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '120' },
    'round-seconds': { type: 'string', default: '40' },
    seed: { type: 'string' },
    'rest-ms': { type: 'string', default: '5000' },
    // The default session timeout is long enough for a busy machine. A broker that only waits for CPU time must not count as
    // failed.
    'session-ms': { type: 'string', default: String(USUAL_SESSION_MS) },
    faults: { type: 'string', default: '' },
    clients: { type: 'string' },
    'apache-kafka': { type: 'string' },
    nodes: { type: 'string', default: '100,2' },
    brokers: { type: 'string', default: '3' },
    controllers: { type: 'string', default: '1' },
    'listed-voters': { type: 'boolean', default: false },
  },
});
const seed = Number(values.seed ?? Date.now() % 1_000_000);

const listed = values.clients === undefined ? [] : readFileSync(values.clients, 'utf8').trim().split('\n');
const programs = new Map(listed.map((line) => line.split(' ')).map(([name = '', ...command]) => [name, command]));

const found: Anomaly[] = [];
const differences: string[] = [];
const damage: string[] = [];
const metadataDifferences: string[] = [];
/** The leader of the quorum in each epoch. */
const leaders = new Map<number, number>();
const faults = new Map([...programs.keys()].map((name): [string, string[]] => [name, []]));

/**
 * Selects the client libraries for a round. Only two of them run at the same time, because the other processes need CPU time too.
 */
function turn(round: number): Programs {
  const names = [...programs.keys()];
  const chosen = [2 * round, 2 * round + 1].map((n) => names[n % names.length]);
  return new Map([...programs].filter(([name]) => chosen.includes(name)));
}

/** Injects the faults in all rounds. */
const harm = new ClusterFaults((fault) => fault.includes(values.faults), Number(values.controllers) > 1);

const hasFailed = ({ crashes }: NetworkedNodes): boolean =>
  [found, differences, damage, metadataDifferences, crashes, ...faults.values()].some((list) => list.length > 0);

/** Chance decides which voter leads, so a run may need more rounds than its time allows before `checkLeaders` can pass. */
const MOST_EXTRA_ROUNDS = 6;

function lacksLeaders(nodes: NetworkedNodes): boolean {
  const leaderIds = new Set(leaders.values());
  const leaderKinds = new Set([...leaderIds].map((id) => nodes.kindOf(id)));
  const { controllerIds } = nodes;
  return controllerIds.length > 1 && (leaderIds.size < 2 || controllerIds.some((id) => !leaderKinds.has(nodes.kindOf(id))));
}

/** A quorum passes only if each kind of voter has led, and if a leader has been replaced. */
function checkLeaders(checks: Checks, nodes: NetworkedNodes): void {
  for (const kind of new Set(nodes.controllerIds.map((id) => nodes.kindOf(id)))) {
    const epochs = [...leaders.values()].filter((id) => nodes.kindOf(id) === kind).length;
    checks.check(
      `${kind} has led the quorum in ${epochs} of ${leaders.size} epochs`,
      epochs > 0 ? undefined : 'it has never led',
    );
  }
  const count = new Set(leaders.values()).size;
  checks.check(`${count} different voters have led`, count > 1 ? undefined : 'the run is too short to replace a leader');
}

const SHORTEST_ROUND_SECONDS = 3;

async function run(nodes: NetworkedNodes): Promise<void> {
  const end = Date.now() + Number(values.seconds) * 1000;
  const leftOut = new LeftOutMarkers(nodes.brokerIds.map((id) => join(folder, String(id))));
  const roundSeconds = Number(values['round-seconds']);
  let extraRounds = 0;
  for (let round = 1; ; round++) {
    const startedAt = Date.now();
    const secondsLeft = Math.max(SHORTEST_ROUND_SECONDS, (end - startedAt) / 1000);
    const seconds = extraRounds > 0 ? roundSeconds : Math.min(roundSeconds, secondsLeft);
    const restMs = Number(values['rest-ms']);
    const one = await clusterRound({ nodes, round, seed: seed + round, seconds, restMs, programs: turn(round), faults: harm });
    console.log(`round ${round}: ${summary(one, (Date.now() - startedAt) / 1000)}, ${one.equal} batches and keys alike`);
    console.log(`  metadata: ${one.metadata.equal} batches alike, of ${one.metadata.leaders.size} leaders`);
    for (const [epoch, id] of one.metadata.leaders) leaders.set(epoch, id);
    metadataDifferences.push(...one.metadata.differences);
    for (const { name, records, lines, faults: some } of one.libraries) {
      console.log(`  ${name}: ${records} records, ${some.length} faults`);
      faults.get(name)?.push(...some);
      writeFileSync(join(folder, `${name}-${round}.json`), JSON.stringify(lines));
    }
    const unmarked = leftOut.next();
    if (unmarked.size > 0) console.log(`  not judged, as Apache Kafka left out markers: ${[...unmarked].join()}`);
    const anomalies = anomaliesOf(besides(one.history, unmarked));
    found.push(...anomalies);
    differences.push(...one.differences);
    damage.push(...one.damage);
    if (hasFailed(nodes)) {
      console.log(`an anomaly; its history is kept in ${keep(`cluster-${seed}-${round}`, one.history)}`);
      return;
    }
    if (Date.now() > end - SHORTEST_ROUND_SECONDS * 1000) {
      if (!lacksLeaders(nodes) || ++extraRounds > MOST_EXTRA_ROUNDS) return;
      console.log('the time is over, but too few voters have led: another round follows');
    }
    await nodes.startAll();
    await deleteTopics(
      new Connection(new ClusterRoute(nodes.brokers), 'admin', 10_000),
      round,
      [...turn(round).keys()].map((name) => libraryTopic(name, round)),
    );
  }
}

await enterNamespace();
console.log(`seed ${seed}, ${values.seconds} s`);
const folder = temporaryFolder('consistency');
const jars = values['apache-kafka'];
const nodes = await NetworkedNodes.start(folder, {
  sessionMs: Number(values['session-ms']),
  brokers: Number(values.brokers),
  controllers: Number(values.controllers),
  hasListedVoters: values['listed-voters'],
  apacheKafka: jars === undefined ? undefined : { jars, ids: values.nodes.split(',').map(Number) },
});
const checks = new Checks();
let isWhole = false;
try {
  await run(nodes);
  isWhole = !hasFailed(nodes);
} catch (error) {
  checks.broke('a round came to its end', error);
} finally {
  await nodes.end();
  if (isWhole) removeFolder(folder);
  else console.log(`the data of all nodes, and what they said, is kept in ${folder}`);
}
checkAnomalies(checks, found);
checks.check('all replicas have the same batches', differences.join('\n') || undefined);
checks.check('all nodes have the same metadata log, byte for byte', metadataDifferences.join('\n') || undefined);
checks.check('no controller has ended by itself', nodes.crashes.join('\n') || undefined);
if (nodes.controllerIds.length > 1) checkLeaders(checks, nodes);
checks.check('blumfeld verify finds nothing wrong', damage.join('\n') || undefined);
for (const [name, some] of faults)
  checks.check(`${name} lost nothing, and read all of it in order`, some.join('\n') || undefined);
checks.end();
