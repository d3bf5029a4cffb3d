/** A process that is killed during its first start leaves names that no sync has stored. The next start has to sync them. */
import { expect } from 'chai';
import type { FakeFiles } from './fake-files.ts';
import type { Layout } from './layouts.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { NOTHING_SURVIVES } from './stopped-disk.ts';
import { SimulatedWorld } from './world.ts';

const CHANGES: ReadonlySet<string> = new Set(['make directory', 'rename', 'sync']);

function listNeededPaths(files: FakeFiles, folder = ''): string[] {
  return files.list(folder).flatMap(({ name, directory }) => {
    const path = `${folder}/${name}`;
    if (directory) return [path, ...listNeededPaths(files, path)];
    return name === 'meta.properties' ? [path] : [];
  });
}

/** Kills broker 1 before its change with this number, and starts it again. Returns false if it was ready before that. */
async function checkKillBefore(changeNumber: number, layout: Layout, logDirs: string): Promise<boolean> {
  const settingsOf = (id: number) => (id === 1 ? { 'log.dirs': logDirs } : {});
  const world = new SimulatedWorld({ seed: 1, layout, settingsOf, faults: [] });
  const node = world.brokers[0] as SimulatedNode;
  let changeCount = 0;
  node.beforeOperation = (operation) => {
    if (node.state === 'starting' && CHANGES.has(operation) && ++changeCount === changeNumber) node.die('kill', 0);
  };
  // The sync of the root is still running when meta.properties gets its name.
  node.diskDelayMs = (_, path) => (path === '/' ? 200 : 0);
  // The other brokers would only take time.
  for (const other of world.brokers.slice(1)) other.start = () => undefined;

  await world.run(async () => {
    await world.until(() => node.state === 'up');
    const disk = node.files.imagineCrash(NOTHING_SURVIVES);
    const lostPaths = listNeededPaths(node.files.copy()).filter((path) => disk.stat(path) === undefined);
    expect(lostPaths, `lost after a kill before change ${changeNumber}`).to.deep.equal([]);
  });
  return node.starts > 1;
}

describe('A power cut after a start', () => {
  for (const [layout, logDirs] of [
    ['single broker', '/data'],
    ['single broker', '/new/nested/data,/other/data'],
    ['one controller', '/cluster/nodes/broker-1'],
  ] as const)
    it(`loses none of ${logDirs} in the layout '${layout}', wherever the first start was killed`, async () => {
      let changeNumber = 1;
      while (await checkKillBefore(changeNumber, layout, logDirs)) changeNumber++;
      expect(changeNumber).to.be.above(5);
    });
});

describe('An ordinary start of a single broker', () => {
  it('syncs only the parent of a new data directory, and nothing above the directory after a clean stop', async () => {
    const world = new SimulatedWorld({
      seed: 1,
      layout: 'single broker',
      settings: { 'log.dirs': '/project/kafka' },
      faults: [],
    });
    const node = world.brokers[0] as SimulatedNode;
    for (const path of ['/project/src', ...node.logDirectories]) node.files.makeDirectory(path);
    const syncedParents: string[] = [];
    node.beforeOperation = (operation, path) => {
      if (operation === 'sync' && !path.startsWith('/project/kafka')) syncedParents.push(path);
    };

    await world.run(async () => {
      await world.until(() => node.state === 'up');
      await node.stop();
      node.start();
      await world.until(() => node.state === 'up');
    });
    expect(syncedParents).to.deep.equal(['/project']);
  });
});
