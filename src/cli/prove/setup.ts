/** Gives a proof its access to this machine: folders, processes and brokers. */
import { basename, join } from 'node:path';
import type { Broker, BrokerSources } from '../../broker/broker.ts';
import { BROKER_SETTINGS, type Setup } from '../../prove/setup.ts';
import type { Clock } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import { runBeside } from '../../world/node-program.ts';
import { forgetTemporary, temporaryPath } from '../../world/node-temporary.ts';
import { lastLines, rowsOf, runBetween } from './user-commands.ts';
import type { ProveOptions } from './options.ts';
import { environmentFor } from '../run/environment.ts';

const OUTPUT = 'output.log';
const SETTLED_MS = 1500;
/** Longer than the commit interval of Kafka Streams, and than the session of a member that has gone. */
const STUCK_MS = 60_000;
/** A word of a command line that runs tests: `npm test`, `pytest`, `mvn verify`, `orders.spec.js`. */
const OF_TESTS =
  /(?:^|[^a-z])(?:tests?|specs?|e2e|verify|pytest|unittest|jest|vitest|mocha|rspec|phpunit|ctest|tox)(?:$|[^a-z])/i;
const DEFAULTS = { origin: 'default', values: new Map(Object.entries(BROKER_SETTINGS)) };

interface Machine {
  readonly clock: Clock;
  readonly files: Files;
  readonly progress: Setup['progress'];
  /** Stops the proof for a reason. */
  readonly interruption: AbortController;
}

export function setupOf(
  options: ProveOptions,
  { clock, files, interruption, progress }: Machine,
  startBroker: (sources: BrokerSources) => Promise<Broker>,
): Setup {
  const { command, input, ignored, unordered, chosen, seed, strikes, at, keep, between, check } = options;
  const machine = { clock, files, signal: interruption.signal };
  const variables = (folder: string) => ({ ...process.env, BLUMFELD_RUN_DIR: folder });
  return {
    input,
    schemas: options.schemas,
    ignored,
    unordered,
    chosen,
    seed,
    strikes,
    at,
    settledMs: SETTLED_MS,
    stuckMs: STUCK_MS,
    isNamedAsTests: command.some((word) => OF_TESTS.test(basename(word))),
    clock,
    progress,
    signal: interruption.signal,
    async startBroker() {
      const broker = await startBroker({ ...options.broker, sources: [DEFAULTS, ...options.broker.sources], requests: true });
      try {
        await options.schemas.register(input, broker);
      } catch (error) {
        await broker.stop();
        throw error;
      }
      return broker;
    },
    async prepare(run) {
      const folder = keep === undefined ? temporaryPath(`blumfeld-prove-${process.pid}-${run}`) : join(keep, run);
      await files.removeLater(folder);
      files.makeDirectory(folder);
      if (between !== undefined) await runBetween(between, variables(folder), folder, machine);
      return folder;
    },
    launch: (broker, folder) =>
      runBeside(command, environmentFor(broker, options, variables(folder)), join(folder, OUTPUT), (code) => {
        interruption.abort(new Error(`${command[0]} ${code === 'ENOENT' ? 'is not a command' : `cannot be run: ${code}`}`));
      }),
    check:
      check === undefined
        ? undefined
        : (broker, folder) => rowsOf(check, environmentFor(broker, options, variables(folder)), folder, machine),
    output: (folder) => lastLines(files, join(folder, OUTPUT)),
    printedBytes: (folder) => files.stat(join(folder, OUTPUT))?.size ?? 0,
    async clear(folder) {
      if (keep !== undefined) return;
      await files.removeLater(folder);
      forgetTemporary(folder);
    },
  };
}
