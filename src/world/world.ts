import type { Clock, GivenClock } from './clock.ts';
import type { Files, GivenFiles } from './files.ts';
import type { GivenNetwork, Network } from './network.ts';
import type { Random } from './random.ts';
import type { Threads } from './threads.ts';

/**
 * The broker's access to the machine, as its caller gives it: the `Given…` types may lack optional
 * members. Tests and simulations pass their own implementations.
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
 * The form of a `GivenWorld` that the broker works with: the optional members of its clock, files
 * and network are filled in.
 */
export interface World extends GivenWorld {
  readonly clock: Clock;
  readonly files: Files;
  readonly network: Network;
}
