/**
 * Shows that the consistency check of clusters detects violated guarantees. Runs Blumfeld clusters with an injected fault until
 * the checker finds an anomaly.
 *
 *   node build/compat/consistency/broken-cluster-main.js [--seconds N] [--seed N] [--session-ms N] [--only FAULT]
 *
 * The last line of the output is `N passed, M failed`.
 */
import { parseArgs } from 'node:util';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { anomaliesOf } from './checker.ts';
import { ClusterFaults } from './cluster-faults.ts';
import { clusterRound, USUAL_SESSION_MS } from './cluster-round.ts';
import { enterNamespace } from './network.ts';
import { NetworkedNodes } from './networked-nodes.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '15' },
    seed: { type: 'string', default: '1' },
    'session-ms': { type: 'string', default: String(USUAL_SESSION_MS) },
    only: { type: 'string' },
  },
});
const seed = Number(values.seed);
const MOST_ROUNDS = 8;

const FAULTS: Readonly<Record<string, string>> = {
  'acknowledges-early': 'a leader that acknowledges before its followers have the record',
  'keeps-its-tail': "a follower that keeps what its new leader's log does not have",
};
/** With these faults, a leader is replaced while it has records that no other replica has. */
const REPLACED = ['part leader from all', 'pause leader'];

/** Runs rounds until one of them shows an anomaly. Returns the anomalies in this round, or undefined if no round shows any. */
async function found(fault: string): Promise<string | undefined> {
  const faults = new ClusterFaults((name) => REPLACED.includes(name));
  for (let round = 1; round <= MOST_ROUNDS; round++) {
    try {
      const kinds = await countAnomalies(fault, round, faults);
      if (kinds.size > 0) return `${[...kinds].map(([name, count]) => `${count} ${name}`).join(', ')} in round ${round}`;
    } catch (error) {
      // A broken cluster may stop for good, in many ways. The checker then gets no history, so the round proves nothing about it.
      console.log(`# round ${round} does not count, because it did not come to its end: ${getErrorMessage(error)}`);
    }
  }
  return undefined;
}

/** Runs a round on a new cluster. Returns how often each anomaly occurred. */
async function countAnomalies(fault: string, round: number, faults: ClusterFaults): Promise<Map<string, number>> {
  const folder = temporaryFolder('broken-cluster');
  const nodes = await NetworkedNodes.start(folder, { fault, sessionMs: Number(values['session-ms']) });
  try {
    const options = { nodes, round, seed: seed + round, seconds: Number(values.seconds), restMs: 1000, faults };
    const { history, differences } = await clusterRound(options);

    const kinds = new Map<string, number>();
    for (const { name } of anomaliesOf(history)) kinds.set(name, (kinds.get(name) ?? 0) + 1);
    if (differences.length > 0) kinds.set('different replicas', differences.length);
    return kinds;
  } finally {
    await nodes.end();
    removeFolder(folder);
  }
}

await enterNamespace();
const checks = new Checks();
for (const [fault, what] of Object.entries(FAULTS)) {
  if (values.only !== undefined && values.only !== fault) continue;
  const shown = await found(fault);
  checks.check(`${what}: ${shown ?? 'nothing'}`, shown === undefined ? `nothing in ${MOST_ROUNDS} rounds` : undefined);
}
checks.end();
