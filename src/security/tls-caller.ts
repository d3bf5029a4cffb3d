/** TLS to other nodes, with the stores of this node's own listener of the same name, like Apache Kafka. */
import { createListenerConfigReader } from '../config/listener-configs.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { Files } from '../world/files.ts';
import type { TlsCaller } from '../world/network.ts';
import { fingerprintOf, termsOf } from './tls-configs.ts';

/** Throws SettingsError. If the files of the stores have changed, the next connection reads them again. */
export function tlsToNodes(
  listenerName: string,
  settings: BrokerConfigs,
  files: Files,
  tell: (sentence: string) => void,
): TlsCaller {
  const configs = createListenerConfigReader(settings, listenerName);
  let fingerprint = fingerprintOf(configs, files);
  let terms = termsOf(configs, files);
  return {
    get terms() {
      const latest = fingerprintOf(configs, files);
      if (latest === fingerprint) return terms;
      fingerprint = latest;
      try {
        terms = termsOf(configs, files);
      } catch (error) {
        // The listener that uses the same stores reports the error.
        if (!(error instanceof SettingsError)) throw error;
      }
      return terms;
    },
    checksHost: (configs.optional('ssl.endpoint.identification.algorithm') ?? '').trim() !== '',
    failed: ({ remoteHost, remotePort }, reason) => tell(`${remoteHost}:${remotePort} cannot be used over TLS: ${reason}`),
  };
}
