/**
 * Updates clusters from the last release to today's build, node by node, while transactional clients write and read.
 * `node build/compat/released/update.js BUILT-RELEASE`
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MAIN, runCommand } from '../../test/support/child-broker.ts';
import { SEED } from '../../test/support/property.ts';
import type { Started } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { type Act, underLoad } from '../quorum/load.ts';
import { nodesOf, type QuorumShape } from '../quorum/shape.ts';

const THREE = ['Blumfeld', 'Blumfeld', 'Blumfeld'] as const;
const SHAPE_BY_NAME: Readonly<Record<string, QuorumShape>> = {
  'three nodes with both roles': { controllers: THREE, brokers: [], isCombined: true, hasListedVoters: true },
  'a controller and three brokers': { controllers: ['Blumfeld'], brokers: THREE },
};

const [release] = process.argv.slice(2);
if (release === undefined) throw new Error('name the folder that compat/released/build prints');
const releasedMain = join(release, 'build/bin/main.cjs');

const readVersion = (folder: string): string =>
  (JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string }).version;

async function updateCluster(checks: Checks, shape: QuorumShape, folder: string): Promise<void> {
  const updatedIds = new Set<number>();
  function run(args: readonly string[], id: number): Started {
    const main = updatedIds.has(id) ? MAIN : releasedMain;
    const { process: child, ended } = runCommand([...args, '--kafka-defaults', '--no-control'], {}, undefined, [], main);
    return { process: child, ended: ended.then(({ stderr }) => stderr) };
  }
  const nodes = await nodesOf('', folder, { ...shape, formatting: 'none', run }).open();

  async function checkVersion(id: number, version: string): Promise<void> {
    const { stdout } = await runCommand(['status', nodes.directoryOf(id).properties, '--json']).ended;
    checks.check(`node ${id} runs ${version}`, stdout.includes(`"version":"${version}`) ? undefined : stdout);
  }

  // A node of each release also has to take over from a node of the other that has died.
  const acts = nodes.ids.flatMap((id): Act[] => [
    {
      title: `node ${id} is updated`,
      run: async () => {
        await checkVersion(id, readVersion(release ?? ''));
        await nodes.stop(id);
        updatedIds.add(id);
        await nodes.start(id);
        await checkVersion(id, readVersion('.'));
      },
    },
    {
      title: `node ${id} is killed after its update`,
      run: async () => {
        await nodes.kill(id);
        await nodes.start(id);
      },
    },
  ]);

  try {
    await underLoad(checks, nodes, SEED, acts);
  } finally {
    await nodes.end();
  }
}

console.log(`seed ${SEED}`);
const checks = new Checks();
for (const [name, shape] of Object.entries(SHAPE_BY_NAME)) {
  console.log(name);
  await checks.inFolder(`the update of ${name} came to its end`, (folder) => updateCluster(checks, shape, folder));
}
checks.end();
