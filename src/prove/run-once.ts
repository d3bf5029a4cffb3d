/** Runs the application once, with or without an event. */
import type { Aimed } from './aims.ts';
import type { Quiet, Run } from './run.ts';
import { runService } from './service.ts';
import type { Setup } from './setup.ts';
import { runTests } from './tests.ts';

/** Throws an Error if the run shows nothing about the application, for example because the time ran out. */
export const runOnce = (setup: Setup, name: string, quiet?: Quiet, aimed?: Aimed): Promise<Run> =>
  (setup.input.length > 0 ? runService : runTests)(setup, name, quiet, aimed);
