/**
 * `blumfeld schema-registry`: a schema registry for any Kafka cluster. It also takes the environment variables of Confluent's
 * image `cp-schema-registry`, so that a Compose file only has to name another image.
 */
import { createHandshakeFailureLogger } from '../../server/failed-handshakes.ts';
import { openRegistryServer } from '../../broker/registry/registry-server.ts';
import { createLogger } from '../../server/logger.ts';
import { workerThreads } from '../../broker/storage/worker-threads.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { hostOf, portOf, single, type Values } from '../flags.ts';
import { clientCommand, WITHOUT_JSON } from '../client/command.ts';
import { loginIn } from './login.ts';
import {
  kafkaSettings,
  levelIn,
  listenerIn,
  type RegistrySettings,
  registrySettings,
  tlsIn,
  unknownSettings,
} from './settings.ts';
import { onSignals } from '../signals.ts';

const FLAGS = {
  port: single('N', 'port of the registry; 0 selects a free port', { parse: portOf, otherwise: '8081' }),
  host: single('HOST', 'address to listen on', { parse: hostOf, otherwise: 'all addresses of this machine' }),
  topic: single('NAME', 'topic that stores the schemas', { otherwise: '`_schemas`' }),
  'ready-file': single('FILE', 'file that exists while the registry is ready, with its address'),
  ...WITHOUT_JSON,
};

/** Flags override the variables. */
function placeOf(values: Values<typeof FLAGS>, settings: RegistrySettings) {
  const listener = listenerIn(settings);
  const host = values.host ?? listener.host;
  return { port: values.port ?? portOf(listener.port), host: host === '0.0.0.0' ? '' : host };
}

export const SCHEMA_REGISTRY = clientCommand({
  usage: '[options]',
  about: 'runs a schema registry for any Kafka cluster until SIGTERM, SIGINT or SIGHUP',
  flags: FLAGS,
  properties: (environment) => kafkaSettings(registrySettings(environment)),
  action(values, positionals) {
    if (positionals.length > 0) throw new Error(`What is ${positionals.join(' ')}? See blumfeld schema-registry --help`);
    const settings = registrySettings(process.env);
    const [place, { usesTls }, defaultLevel] = [placeOf(values, settings), listenerIn(settings), levelIn(settings)];
    const topic = values.topic ?? kafkaSettings(settings).get('topic');
    const [readyFile, files] = [values['ready-file'], new NodeFiles()];
    return async ({ client }) => {
      const stopped = new Promise<void>((resolve) => onSignals(resolve));
      // The other commands for any Kafka cluster are in the same program, and start faster without this code.
      const { openRegistry } = await import('../../registry/open-registry.ts');
      const logger = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
      const log = (sentence: string, facts: { readonly error: unknown }): void => logger.error(sentence, facts);
      for (const warning of unknownSettings(settings)) logger.warn(warning);
      const terms = usesTls ? await tlsIn(settings, files) : undefined;
      const access = loginIn(settings, files);
      // Health checks open connections without a handshake.
      const failed = createHandshakeFailureLogger({ ...logger, debug: () => undefined }, 'schema-registry');
      const tls = terms && (() => Promise.resolve({ terms, failed }));
      const registry = openRegistry({ kafka: client, topic, access, log, defaultLevel, threads: workerThreads() });
      const server = await openRegistryServer({ ...place, tls }, () => Promise.resolve(registry.handle));
      try {
        if (readyFile !== undefined) await files.replaceFile(readyFile, `${server.url.replace(/^https?:\/\//, '')}\n`);
        process.stdout.write(`blumfeld schema registry is ready on ${server.url}\n`);
        client.cluster().catch((error: unknown) => logger.warn(`${getErrorMessage(error)}; requests will try again`));
        await stopped;
      } finally {
        if (readyFile !== undefined) files.remove(readyFile);
        await server.close();
        registry.close();
      }
    };
  },
});
