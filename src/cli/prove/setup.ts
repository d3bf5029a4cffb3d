/** Gives a proof its access to this machine: folders, processes and brokers. */
import { basename, join, resolve } from 'node:path';
import type { Broker, BrokerSources } from '../../broker/broker.ts';
import { findFreePorts } from '../../broker/clusters/cluster-ports.ts';
import { BROKER_SETTINGS, type InstanceNumber, INSTANCE_NUMBERS, type ProofSetup } from '../../prove/setup.ts';
import type { Clock } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import { NodeNetwork } from '../../world/node-network.ts';
import { runBeside } from '../../world/node-program.ts';
import { removeTemporary, temporaryPath } from '../../world/node-temporary.ts';
import { lastLines, rowsOf, runBetween } from './user-commands.ts';
import type { ProveOptions } from './options.ts';
import { environmentFor } from '../run/environment.ts';

const OUTPUT = { 1: 'output.log', 2: 'output-2.log' };
const SETTLED_MS = 1500;
/** Longer than the commit interval of Kafka Streams, and than the session of a member that has gone. */
const STUCK_MS = 60_000;
/** A word of a command line that runs tests: `npm test`, `pytest`, `mvn verify`, `orders.spec.js`. */
const OF_TESTS =
  /(?:^|[^a-z])(?:tests?|specs?|e2e|verify|pytest|unittest|jest|vitest|mocha|rspec|phpunit|ctest|tox)(?:$|[^a-z])/i;
const DEFAULTS = { origin: 'default', values: new Map(Object.entries(BROKER_SETTINGS)) };

/** Hidden, because `--check` may list the folder of the run. */
const directoryOf = (folder: string, instance: InstanceNumber): string => resolve(folder, `.instance-${instance}`);

interface Machine {
  readonly clock: Clock;
  readonly files: Files;
  readonly progress: ProofSetup['reportProgress'];
  /** Stops the proof for a reason. */
  readonly interruption: AbortController;
}

export function setupOf(
  options: ProveOptions,
  { clock, files, interruption, progress }: Machine,
  startBroker: (sources: BrokerSources) => Promise<Broker>,
): ProofSetup {
  const { command, input, ignored, unordered, chosen, seed, strikes, at, keep, between, check } = options;
  const machine = { clock, files, signal: interruption.signal };
  const portsByFolder = new Map<string, readonly number[]>();
  const variables = (folder: string, instance: InstanceNumber = 1) => ({
    ...process.env,
    BLUMFELD_RUN_DIR: folder,
    BLUMFELD_INSTANCE_DIR: directoryOf(folder, instance),
    BLUMFELD_INSTANCE_PORT: portsByFolder.get(folder)?.[instance - 1]?.toString(),
  });
  return {
    input,
    schemas: options.schemas,
    ignoredFields: ignored,
    unorderedTopics: unordered,
    comparisonModeByTopic: chosen,
    seed,
    strikeCount: strikes,
    strikeAtFraction: at,
    settleTimeMs: SETTLED_MS,
    stuckTimeoutMs: STUCK_MS,
    isTestCommand: command.some((word) => OF_TESTS.test(basename(word))),
    clock,
    reportProgress: progress,
    signal: interruption.signal,
    async startBroker(worstCase = false) {
      const broker = await startBroker({
        ...options.broker,
        sources: [DEFAULTS, ...options.broker.sources],
        requests: true,
        worstCase,
      });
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
      for (const instance of INSTANCE_NUMBERS) files.makeDirectory(directoryOf(folder, instance));
      portsByFolder.set(folder, await findFreePorts(new NodeNetwork(), '127.0.0.1', INSTANCE_NUMBERS.length));
      if (between !== undefined) await runBetween(between, variables(folder), folder, machine);
      return folder;
    },
    launch: (broker, folder, instance = 1) =>
      runBeside(command, environmentFor(broker, options, variables(folder, instance)), join(folder, OUTPUT[instance]), (code) => {
        interruption.abort(new Error(`${command[0]} ${code === 'ENOENT' ? 'is not a command' : `cannot be run: ${code}`}`));
      }),
    check:
      check === undefined
        ? undefined
        : (broker, folder) => rowsOf(check, environmentFor(broker, options, variables(folder)), folder, machine),
    readOutputTail: (folder, instance = 1) => lastLines(files, join(folder, OUTPUT[instance])),
    getOutputSizeBytes: (folder) => files.stat(join(folder, OUTPUT[1]))?.size ?? 0,
    async removeRunFolder(folder) {
      if (keep === undefined) await removeTemporary(files, folder);
    },
  };
}
