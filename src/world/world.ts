import type { Clock, GivenClock } from './clock.ts';
import type { Files, GivenFiles } from './files.ts';
import type { GivenNetwork, Network } from './network.ts';
import type { Random } from './random.ts';
import type { Threads } from './threads.ts';

/**
 * The broker's access to the machine. Implementations are created only in broker/ and cli/, and in
 * tests.
 */
export interface GivenWorld {
  readonly clock: GivenClock;
  readonly files: GivenFiles;
  readonly network: GivenNetwork;
  readonly random: Random;
  /** Threads for long computations, such as log compaction. */
  readonly threads: Threads;
}

/** All code but the entrance sees a world without optional members: `given-*.ts` fill them in. */
export interface World extends GivenWorld {
  readonly clock: Clock;
  readonly files: Files;
  readonly network: Network;
}
