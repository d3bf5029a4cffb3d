/** `blumfeld console`: serves the console for any Kafka cluster. */
import { setFlagsFromString } from 'node:v8';
import type { ControlConfig } from '../../broker/laboratory/control-config.ts';
import { createLogger } from '../../broker/logger.ts';
import { messageOf } from '../../basics/thrown.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { hostOf } from '../arguments.ts';
import type { Command, Values } from '../client/command.ts';
import { clusterRegistryLater, namedRegistry, REGISTRY_OPTIONS } from '../client/registry.ts';
import { clustersIn } from './clusters-file.ts';
import { controlAddress, controlConfigOf } from '../start/control-options.ts';
import { CONSOLE_HELP } from '../help.ts';
import { onSignals } from '../signals.ts';

const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/;

const BYTE_RATE = 10 * 1024 * 1024;

/** Flags that describe one cluster. */
const OF_ONE = ['bootstrap-server', 'command-config', 'schema-registry', 'schema-registry-ca'];

function placeOf(values: Values): ControlConfig & { readonly isReachable: boolean } {
  const control = values.text('control');
  const flags = { ...(control === undefined ? {} : { control }), 'control-host': values.texts('control-host') };
  // `namedRegistry` reads the address of the registry.
  const environment = { ...process.env, BLUMFELD_SCHEMA_REGISTRY: undefined };
  const { port, names, token } = controlConfigOf(flags, environment) ?? {};
  const host = hostOf(values.text('host') ?? 'localhost');
  return { port, names, token, host: host === '0.0.0.0' ? '' : host, isReachable: !LOOPBACK.test(host) };
}

export const CONSOLE: Command = {
  help: CONSOLE_HELP,
  options: {
    'allow-changes': { type: 'boolean' },
    clusters: { type: 'string' },
    'consumer-byte-rate': { type: 'string' },
    control: { type: 'string' },
    'control-host': { type: 'string', multiple: true },
    host: { type: 'string' },
    'ready-file': { type: 'string' },
    ...REGISTRY_OPTIONS,
  },
  action(values, positionals) {
    if (positionals.length > 0) throw new Error(`What is ${positionals.join(' ')}? See blumfeld console --help`);
    const allowsChanges = values.has('allow-changes');
    const byteRate = values.count('consumer-byte-rate') ?? BYTE_RATE;
    const { isReachable, ...place } = placeOf(values);
    const file = values.text('clusters');
    const [readyFile, files] = [values.text('ready-file'), new NodeFiles()];
    const other = OF_ONE.find((flag) => file !== undefined && values.has(flag));
    if (other !== undefined) throw new Error(`--${other} is for a single cluster; write it into the file of --clusters`);
    const named = file === undefined ? undefined : clustersIn(file, process.env);
    const registry = namedRegistry(values, file === undefined ? process.env : {});
    return async ({ client }) => {
      // Collects garbage earlier. Lists of thousands of topics would otherwise add 30 MB.
      setFlagsFromString('--heap-growing-percent=20');
      const clusters = named ?? [{ name: '', client, registry: registry ?? clusterRegistryLater(client) }];
      const stopped = new Promise<void>((resolve) => onSignals(resolve));
      // The other commands for any Kafka cluster are in the same program, and start faster without this code.
      const { openControl } = await import('../../broker/laboratory/control.ts');
      const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
      const needsLogin = clusters.some(({ client: { config } }) => (config.login ?? config.tls) !== undefined);
      const open = await openControl(place, {
        log,
        random: new NodeRandom(),
        handlerOf: async (common) => {
          const { consoleOf } = await import('../../control/clusters.ts');
          const shown = clusters.map(({ client: kafka, ...cluster }) => ({ ...cluster, kafka }));
          return consoleOf(shown, { allowsChanges, byteRate }, common);
        },
        // Otherwise, the port would publish data for which the cluster demands a login.
        circumstances: () => ({ isSecured: isReachable || needsLogin, names: [] }),
      });
      if (open === undefined) throw new Error('no port is free; name one with --control');
      try {
        const address = controlAddress({ controlUrl: open.url, controlToken: open.token }, place);
        if (readyFile !== undefined) await files.replaceFile(readyFile, `${open.url.replace('http://', '')}\n`);
        process.stdout.write(`blumfeld console is ready on ${address}\n`);
        for (const { name, client: each } of clusters)
          each
            .cluster()
            .catch((error: unknown) => log.warn(`${name && `${name}: `}${messageOf(error)}; the console will try again`));
        await stopped;
      } finally {
        if (readyFile !== undefined) files.remove(readyFile);
        await open.close();
      }
      // Streams of new messages would keep the process alive.
      process.exit();
    };
  },
};
