/** `blumfeld console`: serves the console for any Kafka cluster. */
import { setFlagsFromString } from 'node:v8';
import type { ControlConfig } from '../../broker/laboratory/control-config.ts';
import { createLogger } from '../../server/logger.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { hostOf, single, toggle, type Values, wholeNumber } from '../flags.ts';
import { clientCommand, WITHOUT_JSON } from '../client/command.ts';
import { clusterRegistryLater, namedRegistry, REGISTRY_FLAGS } from '../client/registry.ts';
import { clustersIn } from './clusters-file.ts';
import { CONTROL_FLAGS, controlAddress, controlConfigOf } from '../start/control-options.ts';
import { onSignals } from '../signals.ts';

const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/;

const FLAGS = {
  'allow-changes': toggle('lets the console change the cluster. Without this flag, it only reads'),
  clusters: single('FILE', 'shows [several clusters](console.md#several-clusters), each in a section such as `[production]`'),
  'consumer-byte-rate': single('N', 'bytes a second that all searches together read from a cluster', {
    parse: wholeNumber(),
    default: String(10 * 1024 * 1024),
  }),
  control: { ...CONTROL_FLAGS.control, about: 'port of the console; 0 selects a free port' },
  'control-host': { ...CONTROL_FLAGS['control-host'], about: 'another host name for the console', otherwise: 'none' },
  host: single('HOST', 'address to listen on; `0.0.0.0` selects all. Beyond this machine, every request needs the token', {
    parse: hostOf,
    default: 'localhost',
  }),
  'ready-file': single('FILE', 'file that exists while the console is ready, with its address'),
  ...REGISTRY_FLAGS,
  ...WITHOUT_JSON,
};

/** Flags that describe one cluster. */
const OF_ONE = ['bootstrap-server', 'command-config', 'schema-registry', 'schema-registry-ca'] as const;

function placeOf(values: Values<typeof FLAGS>): ControlConfig & { readonly isReachable: boolean } {
  const flags = { control: values.control, 'control-host': values['control-host'] };
  // `namedRegistry` reads the address of the registry.
  const environment = { ...process.env, BLUMFELD_SCHEMA_REGISTRY: undefined };
  const { port, names, token } = controlConfigOf(flags, environment) ?? {};
  const { host } = values;
  return { port, names, token, host: host === '0.0.0.0' ? '' : host, isReachable: !LOOPBACK.test(host) };
}

export const CONSOLE = clientCommand({
  usage: '[options]',
  about: 'shows any Kafka cluster in a browser',
  flags: FLAGS,
  action(values, positionals) {
    if (positionals.length > 0) throw new Error(`What is ${positionals.join(' ')}? See blumfeld console --help`);
    const { 'allow-changes': allowsChanges, 'consumer-byte-rate': byteRate, clusters: file, 'ready-file': readyFile } = values;
    const { isReachable, ...place } = placeOf(values);
    const files = new NodeFiles();
    const other = OF_ONE.find((flag) => file !== undefined && values[flag] !== undefined);
    if (other !== undefined) throw new Error(`--${other} is for a single cluster; write it into the file of --clusters`);
    const named = file === undefined ? undefined : clustersIn(file, process.env);
    const registry = namedRegistry(values, file === undefined ? process.env : {});
    return async ({ client }) => {
      // Collects garbage earlier. Lists of thousands of topics would otherwise add 30 MB.
      setFlagsFromString('--heap-growing-percent=20');
      const clusters = named ?? [{ name: '', client, registry: registry ?? clusterRegistryLater(client) }];
      const stopped = new Promise<void>((resolve) => onSignals(resolve));
      // The other commands for any Kafka cluster are in the same program, and start faster without this code.
      const { openControlServer } = await import('../../broker/laboratory/control.ts');
      const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
      const needsLogin = clusters.some(({ client: { config } }) => (config.login ?? config.tls) !== undefined);
      const open = await openControlServer(place, {
        log,
        random: new NodeRandom(),
        handlerOf: async (common) => {
          const { consoleOf } = await import('../../control/clusters.ts');
          const shown = clusters.map(({ client: kafka, ...cluster }) => ({ ...cluster, kafka }));
          return consoleOf(shown, { allowsChanges, byteRate }, common);
        },
        // Otherwise, the port would publish data for which the cluster demands a login.
        getAccessSettings: () => ({ isSecured: isReachable || needsLogin, names: [] }),
      });
      if (open === undefined) throw new Error('no port is free; name one with --control');
      try {
        const address = controlAddress({ controlUrl: open.url, controlToken: open.token }, place);
        if (readyFile !== undefined) await files.replaceFile(readyFile, `${open.url.replace('http://', '')}\n`);
        process.stdout.write(`blumfeld console is ready on ${address}\n`);
        for (const { name, client: each } of clusters)
          each
            .cluster()
            .catch((error: unknown) => log.warn(`${name && `${name}: `}${getErrorMessage(error)}; the console will try again`));
        await stopped;
      } finally {
        if (readyFile !== undefined) files.remove(readyFile);
        await open.close();
      }
      // Streams of new messages would keep the process alive.
      process.exit();
    };
  },
});
