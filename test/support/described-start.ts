/** The options that `blumfeld start` derives from flags and variables. */
import type { Environment } from '../../src/basics/environment.ts';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { parseStartOptions, START_FLAGS, type StartOptions } from '../../src/cli/start/options.ts';
import type { Files } from '../../src/world/files.ts';

export const parseStartWords = (words: readonly string[], environment: Environment = {}, files?: Files): StartOptions =>
  parseStartOptions(parseArguments('start', { usage: '', description: '', flags: START_FLAGS }, words), environment, files);
