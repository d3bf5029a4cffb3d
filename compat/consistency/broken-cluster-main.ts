/**
 * Shows that the consistency check of clusters detects violated guarantees. Runs Blumfeld clusters with an injected fault until
 * the checker finds an anomaly.
 *
 *   node build/compat/consistency/broken-cluster-main.js [--seconds N] [--seed N] [--session-ms N] [--only FAULT]
 *
 * The last line of the output is `N passed, M failed`.
 */
import { parseArgs } from 'node:util';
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

/** Runs rounds until one of them shows an anomaly. Returns the anomalies in this round, or undefined if all rounds are valid. */
async function found(fault: string): Promise<string | undefined> {
  const folder = temporaryFolder('broken-cluster');
  const nodes = await NetworkedNodes.start(folder, { fault, sessionMs: Number(values['session-ms']) });
  const faults = new ClusterFaults((name) => REPLACED.includes(name));
  try {
    for (let round = 1; round <= MOST_ROUNDS; round++) {
      const options = { nodes, round, seed: seed + round, seconds: Number(values.seconds), restMs: 1000, faults };
      const one = await clusterRound(options);
      const kinds = new Map<string, number>();
      for (const { name } of anomaliesOf(one.history)) kinds.set(name, (kinds.get(name) ?? 0) + 1);
      if (one.differences.length > 0) kinds.set('different replicas', one.differences.length);
      if (kinds.size > 0) return `${[...kinds].map(([name, count]) => `${count} ${name}`).join(', ')} in round ${round}`;
      await nodes.startAll();
    }
    return undefined;
  } finally {
    await nodes.end();
    removeFolder(folder);
  }
}

await enterNamespace();
const checks = new Checks();
for (const [fault, what] of Object.entries(FAULTS)) {
  if (values.only !== undefined && values.only !== fault) continue;
  try {
    const shown = await found(fault);
    checks.check(`${what}: ${shown ?? 'nothing'}`, shown === undefined ? `nothing in ${MOST_ROUNDS} rounds` : undefined);
  } catch (error) {
    checks.broke(what, error);
  }
}
checks.end();
