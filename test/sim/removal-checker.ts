/** A node removes deleted files once no other program has them open. */
import { REMOVAL_RETRY_MS } from '../../src/log/files/deleted-files.ts';
import { type Checker, Observer } from './checker.ts';

export class RemovalChecker extends Observer implements Checker {
  async atEnd(): Promise<void> {
    const { world } = this;
    for (const node of world.nodes) node.deletedInUseUntilMs = 0;
    for (const node of world.nodes) {
      if (node.state !== 'up' || node.refusedRemovals.length === 0) continue;
      const left = (): string[] => node.refusedRemovals.filter((path) => node.files.stat(path) !== undefined);
      await world.within(
        4 * REMOVAL_RETRY_MS,
        () => `node ${node.id} has not removed ${left().join(', ')}`,
        () => left().length === 0,
      );
      world.count('removal retried');
    }
  }
}
