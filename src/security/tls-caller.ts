/**
 * TLS to other nodes, with the stores of this node's own listener of the same name, like Apache
 * Kafka.
 */
import { createListenerConfigReader } from '../config/listener-configs.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { Files } from '../world/files.ts';
import type { TlsCaller } from '../world/network.ts';
import { computeTlsFingerprint, loadTlsOptions } from './tls-configs.ts';

/**
 * Throws SettingsError. If the files of the stores have changed, the next connection reads them
 * again.
 */
export function createInterNodeTls(
  listenerName: string,
  settings: BrokerConfigs,
  files: Files,
  reportProblem: (message: string) => void,
): TlsCaller {
  const configs = createListenerConfigReader(settings, listenerName);
  let fingerprint = computeTlsFingerprint(configs, files);
  let tlsOptions = loadTlsOptions(configs, files);

  return {
    /** The TLS options, which are read for each outgoing connection. */
    get terms() {
      const latestFingerprint = computeTlsFingerprint(configs, files);
      if (latestFingerprint === fingerprint) return tlsOptions;

      fingerprint = latestFingerprint;
      try {
        tlsOptions = loadTlsOptions(configs, files);
      } catch (error) {
        // The listener that uses the same stores reports the error.
        if (!(error instanceof SettingsError)) throw error;
      }
      return tlsOptions;
    },
    checksHost: (configs.optional('ssl.endpoint.identification.algorithm') ?? '').trim() !== '',
    failed: ({ remoteHost, remotePort }, reason) =>
      reportProblem(`${remoteHost}:${remotePort} cannot be used over TLS: ${reason}`),
  };
}
