/** Checks that a power cut after a clean shutdown takes nothing from the partitions that Blumfeld or Apache Kafka needs. */
import { listPartitionFolders } from '../../src/log/directories/partition-directory-name.ts';
import type { Random } from '../../src/world/random.ts';
import type { FakeFiles } from './fake-files.ts';
import { SeededRandom } from './seeded-random.ts';
import { demand } from './violation.ts';

/** Makes a power cut lose all unsynced changes. */
export const NOTHING_SURVIVES: Random = Object.assign(new SeededRandom(0), { below: () => 0 });

const RANDOM_CUTS = 8;
const NEEDED = /\.log$|^partition\.metadata$/;

export function checkStoppedDisk(
  stopped: FakeFiles,
  dataDir: string,
  { isOnlyBroker }: { readonly isOnlyBroker: boolean },
): void {
  // No fault hits the reads of a copy.
  const files = stopped.copy();
  const randoms = [NOTHING_SURVIVES, ...Array.from({ length: RANDOM_CUTS }, (_, seed) => new SeededRandom(seed))];
  const disks = randoms.map((random) => files.imagineCrash(random));
  for (const partition of listPartitionFolders(files, dataDir)) {
    if (partition.state !== 'live') continue;
    const folder = `${dataDir}/${partition.name}`;
    const paths = files.list(folder).flatMap(({ name }) => (NEEDED.test(name) ? [`${folder}/${name}`] : []));
    const mayLoseFiles = isOnlyBroker && files.stat(`${folder}/${'0'.repeat(20)}.log`)?.size === 0 && paths.length === 2;
    for (const disk of disks) {
      demand(disk.stat(folder) !== undefined, () => `a power cut after the stop loses ${folder}`);
      for (const path of paths) {
        if (disk.stat(path) === undefined) demand(mayLoseFiles, () => `a power cut after the stop loses ${path}`);
        else demand(disk.readFile(path).equals(files.readFile(path)), () => `a power cut after the stop changes ${path}`);
      }
    }
  }
}
