/** Runs a simulated world until its scenario ends, and checks the invariants after every step. */
import type { Scheduler } from './scheduler.ts';
import type { Trace } from './trace.ts';
import { Violation } from './violation.ts';

const MAX_STEPS = 200_000;
const MAX_MS = 3_600_000;
const THOROUGH_EVERY_STEPS = 100;

/** The common interface of simulated machines and clusters. */
interface RunWorld {
  readonly seed: number;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly failure: unknown;
  start(): void;
  supervise(work: Promise<void>): Promise<void>;
  check(): void;
  checkThoroughly(): void;
}

/** Runs the scenario. Rejects with a Violation that contains the seed and the last lines of the trace. */
export async function run(world: RunWorld, scenario: Promise<void>): Promise<void> {
  let isOver = false;
  world.start();
  void world.supervise(scenario).finally(() => {
    isOver = true;
  });
  try {
    while (!isOver && world.failure === undefined) {
      const isMore = await world.scheduler.step();
      world.check();
      if (world.trace.steps % THOROUGH_EVERY_STEPS === 0) world.checkThoroughly();
      if (!isMore && !isOver) throw new Violation('deadlock: no events are left, but the scenario has not ended');
      if (world.trace.steps > MAX_STEPS || world.scheduler.nowMs > MAX_MS) throw new Violation('the scenario does not end');
    }
    if (world.failure !== undefined) throw world.failure instanceof Error ? world.failure : new Error(String(world.failure));
  } catch (error) {
    throw new Violation(
      `SEED=${world.seed} fails: ${error instanceof Error ? (error instanceof Violation ? error.message : error.stack) : String(error)}\n${world.trace.last}`,
      { cause: error },
    );
  }
}

/** Like `run`. In a real node, an unhandled rejection would terminate the process, so here it fails the simulation. */
export async function runCluster(world: RunWorld & { fail(error: unknown): void }, scenario: Promise<void>): Promise<void> {
  const uncaught = (error: unknown): void => world.fail(error);
  process.on('unhandledRejection', uncaught);
  try {
    await run(world, scenario);
  } finally {
    process.off('unhandledRejection', uncaught);
  }
}
