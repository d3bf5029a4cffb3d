import type { Clock, GivenClock } from './clock.ts';
import type { Files, GivenFiles } from './files.ts';
import type { GivenNetwork, Network } from './network.ts';
import type { Random } from './random.ts';
import type { Threads } from './threads.ts';

/**
 * The broker's access to the machine, as its caller gives it: the `Given…` types may lack optional
 * members. Only tests and the folders `broker`, `library`, `containers` and `cli` create
 * implementations.
 */
export interface GivenWorld {
  readonly clock: GivenClock;
  readonly files: GivenFiles;
  readonly network: GivenNetwork;
  readonly random: Random;
  /** Threads for long computations, such as log compaction. */
  readonly threads: Threads;
}

/**
 * A world whose optional members are filled in, by `given-*.ts`. All code after the broker's start
 * uses this one.
 */
export interface World extends GivenWorld {
  readonly clock: Clock;
  readonly files: Files;
  readonly network: Network;
}
