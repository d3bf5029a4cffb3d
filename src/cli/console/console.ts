/** `blumfeld console`: serves Blumfeld's web interface, the console, for any Kafka cluster. */
import { setFlagsFromString } from 'node:v8';
import type { ControlConfig } from '../../library/laboratory/control-config.ts';
import { createLogger } from '../../server/logger.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import {
  parseHost,
  valueFlag,
  booleanFlag,
  parsePort,
  repeatableFlag,
  type FlagValues,
  createIntegerParser,
} from '../framework/flags.ts';
import { defineClientCommand } from '../client/command.ts';
import { createLazyClusterRegistry, REGISTRY_FLAGS } from '../client/registry.ts';
import { readClustersFile } from './clusters-file.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { findHostNameProblem } from '../../config/flag-parsers.ts';
import { formatControlUrl, requireValidToken } from '../start/control-options.ts';
import { onShutdownSignals } from '../framework/signals.ts';
import { removeReadyFile, writeReadyFile } from '../framework/ready-file.ts';

const LOOPBACK_HOST_PATTERN = /^(?:localhost|127\.[\d.]+|::1)$/;

const FLAGS = {
  'allow-changes': booleanFlag(
    'lets the console change the cluster. Without this flag, it only reads',
  ),
  clusters: valueFlag(
    'FILE',
    'shows [several clusters](console.md#several-clusters), each in a section such as `[production]`',
  ),
  'consumer-byte-rate': valueFlag(
    'N',
    'bytes a second that all searches together read from a cluster',
    {
      parse: createIntegerParser(),
      default: String(10 * 1024 * 1024),
      findMistake: (text) =>
        /^[1-9]\d{0,2}$/.test(text)
          ? `${text} is in bytes a second; for ${text} MiB, write ${Number(text) * 1024 * 1024}`
          : undefined,
    },
  ),
  control: valueFlag('PORT', 'port of the console; 0 selects a free port', {
    parse: parsePort,
    defaultDescription: '9080, or the next free port',
  }),
  'control-host': repeatableFlag('NAME', 'another host name for the console', {
    defaultDescription: 'none',
    findMistake(text) {
      const reason = findHostNameProblem(text);
      if (reason !== undefined) throw new IneffectiveFlag('control-host', reason);
      return undefined;
    },
  }),
  host: valueFlag(
    'HOST',
    'address to listen on; `0.0.0.0` selects all. Beyond this machine, every request needs the token',
    {
      parse: parseHost,
      default: 'localhost',
    },
  ),
  'ready-file': valueFlag('FILE', 'file that exists while the console is ready, with its address'),
  ...REGISTRY_FLAGS,
};

/** The flags that describe one cluster, and so conflict with `--clusters`. */
const SINGLE_CLUSTER_FLAGS = [
  'bootstrap-server',
  'command-config',
  'schema-registry',
  'schema-registry-ca',
] as const;

function parseListenConfig(
  values: FlagValues<typeof FLAGS>,
): ControlConfig & { readonly isRemotelyReachable: boolean } {
  const port = values.control;
  const hostNames = values['control-host'].flatMap((names) => names.split(','));
  const token = requireValidToken(process.env['BLUMFELD_CONTROL_TOKEN'] || undefined);

  const { host } = values;
  return {
    port,
    names: hostNames,
    token,
    host: host === '0.0.0.0' ? '' : host,
    isRemotelyReachable: !LOOPBACK_HOST_PATTERN.test(host),
  };
}

export const CONSOLE_COMMAND = defineClientCommand({
  usage: '[options]',
  description: 'shows any Kafka cluster in a browser',
  commonFlags: ['bootstrap-server', 'command-config', 'allow-changes'],
  flags: FLAGS,
  isServer: true,
  usesCluster: (values) => values.clusters === undefined,
  usesRegistry: (values) => values.clusters === undefined,
  makesChanges: (values) => values['allow-changes'],
  createAction(values, positionals) {
    if (positionals.length > 0) {
      throw new Error(`What is ${positionals.join(' ')}? See blumfeld console --help`);
    }

    const {
      'allow-changes': allowsChanges,
      'consumer-byte-rate': byteRate,
      clusters: clustersFile,
      'ready-file': readyFile,
    } = values;
    const { isRemotelyReachable, ...listenConfig } = parseListenConfig(values);

    const conflictingFlag = SINGLE_CLUSTER_FLAGS.find(
      (flag) => clustersFile !== undefined && values[flag] !== undefined,
    );
    if (conflictingFlag !== undefined) {
      throw new Error(
        `--${conflictingFlag} is for a single cluster; write it into the file of --clusters`,
      );
    }

    const namedClusters =
      clustersFile === undefined ? undefined : readClustersFile(clustersFile, process.env);

    return async ({ client, target }) => {
      // Collects garbage earlier. Lists of thousands of topics would otherwise add 30 MB.
      setFlagsFromString('--heap-growing-percent=20');

      const clusters = namedClusters ?? [
        {
          name: '',
          client,
          registry: target.registry?.client ?? createLazyClusterRegistry(client),
        },
      ];
      const stopRequested = new Promise<void>((resolve) => onShutdownSignals(resolve));

      // Import the server on demand. The other client commands are in the same bundle, and start
      // faster without it.
      const { openControlServer } = await import('../../library/laboratory/control.ts');
      const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
      const needsLogin = clusters.some(
        (cluster) =>
          (cluster.client.config.login ?? cluster.client.config.tls) !== undefined ||
          cluster.registry.hasLogin,
      );

      const controlServer = await openControlServer(listenConfig, {
        log,
        random: new NodeRandom(),
        createHandler: async (handlerContext) => {
          const { createConsoleHandler } = await import('../../control/clusters.ts');
          const consoleClusters = clusters.map(({ client: kafka, ...cluster }) => ({
            ...cluster,
            kafka,
          }));
          return createConsoleHandler(consoleClusters, { allowsChanges, byteRate }, handlerContext);
        },
        // Require the token if a cluster or registry needs a login, or if other machines can reach
        // the port. Otherwise, the console would publish protected data.
        getAccessSettings: () => ({ isSecured: isRemotelyReachable || needsLogin, names: [] }),
      });
      if (controlServer === undefined) throw new Error('no port is free; name one with --control');

      try {
        const address = formatControlUrl(
          { controlUrl: controlServer.url, controlToken: controlServer.token },
          listenConfig,
        );
        await writeReadyFile(readyFile, controlServer.url.replace('http://', ''));
        process.stdout.write(`blumfeld console is ready on ${address}\n`);

        for (const { name, client: clusterClient } of clusters) {
          const prefix = name === '' ? '' : `${name}: `;
          clusterClient.getClusterMetadata().catch((error: unknown) => {
            log.warn(`${prefix}${getErrorMessage(error)}; the console will try again`);
          });
        }

        await stopRequested;
      } finally {
        removeReadyFile(readyFile);
        await controlServer.close();
      }

      // Exit explicitly, because open streams of new messages would keep the process alive.
      process.exit();
    };
  },
});
