/**
 * The TLS configuration of a listener: its own certificates, and its requirements for clients'
 * certificates. Connections to the same listener of other nodes use it, too.
 */
import { measureAgeMs } from '../basics/stored-time.ts';
import { X509Certificate } from 'node:crypto';
import type { BrokerConfigs } from '../config/reader.ts';
import {
  createListenerConfigReader,
  type ListenerConfigReader,
} from '../config/listener-configs.ts';
import { ANONYMOUS_PRINCIPAL } from '../wire/principal.ts';
import type { Principal } from '../wire/requester.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { Files } from '../world/files.ts';
import type { TlsPeer, TlsServerTerms, TlsTerms } from '../world/network.ts';
import { readDistinguishedName } from './distinguished-name.ts';
import { type AllowedKeyStoreChanges, findKeyStoreChangeProblem } from './key-store-names.ts';
import { createPrincipalMapper } from './principal-mapping.ts';
import {
  computeTlsFingerprint,
  isReconfigurable,
  type ListenerTlsOptions,
  loadServerTlsOptions,
  loadTlsOptions,
  serializeTlsConfigs,
} from './tls-configs.ts';

const CONFIG_EXCEPTION = 'org.apache.kafka.common.config.ConfigException';
const RESTART_HINT =
  'restart the broker to apply it, or allow such changes with ssl.allow.dn.changes and ssl.allow.san.changes';

type ExplicitConfigs = Pick<BrokerConfigs, 'explicit'>;

interface ListenerRole {
  readonly hasSasl?: boolean;
  /**
   * Set for the inter-broker listener. Returns why a broker with the `next` stores could not
   * connect to one that still has the `current` ones.
   */
  readonly findHandshakeProblem?:
    | ((current: TlsTerms, next: TlsTerms) => string | undefined)
    | undefined;
  /**
   * True if this node does not listen under this name, but only connects to other nodes' listeners.
   * It then needs no certificate.
   */
  readonly isOutgoingOnly?: boolean;
}

export class ListenerTls {
  /** Called with an error message if changed configs cannot be applied. */
  onProblem: (message: string) => void = () => undefined;
  readonly #listenerName: string;
  readonly #files: Files;
  readonly #role: ListenerRole;
  readonly #mapPrincipal: (distinguishedName: string) => string;
  readonly #allowedChanges: AllowedKeyStoreChanges;
  #tlsOptions: ListenerTlsOptions;
  /** The configs from which `#tlsOptions` was loaded. */
  #configs: ListenerConfigReader;
  #startupConfigs: ReadonlyMap<string, string>;
  #fingerprint: string;
  #reportedFingerprint: string | undefined;
  /** The certificates and the time of the last expiry check. */
  #lastExpiryCheck: {
    readonly tlsOptions: TlsServerTerms | undefined;
    readonly checkedAtMs: number;
  } = {
    tlsOptions: undefined,
    checkedAtMs: 0,
  };

  /** Loads the listener's TLS configs and stores. Throws SettingsError if they cannot be used. */
  constructor(
    listenerName: string,
    settings: BrokerConfigs,
    files: Files,
    role: ListenerRole = {},
  ) {
    this.#listenerName = listenerName;
    this.#files = files;
    this.#role = role;
    this.#startupConfigs = settings.explicit();

    const configs = this.#readConfigs(settings.explicit());
    this.#mapPrincipal = createPrincipalMapper(
      role.isOutgoingOnly ? 'DEFAULT' : configs.string('ssl.principal.mapping.rules'),
    );
    this.#allowedChanges = {
      allowsSubjectChanges: configs.boolean('ssl.allow.dn.changes'),
      allowsHostChanges: configs.boolean('ssl.allow.san.changes'),
    };

    this.#fingerprint = computeTlsFingerprint(configs, files);
    this.#tlsOptions = this.#load(configs);
    this.#configs = configs;
  }

  /**
   * Creates the reader of this listener's configs. With SASL, it ignores the broker-wide
   * `ssl.client.auth`: only the listener's own counts (KIP-684).
   */
  #readConfigs(entries: Iterable<readonly [string, string]>): ListenerConfigReader {
    const explicitConfigs = new Map(entries);
    if (this.#role.hasSasl) explicitConfigs.delete('ssl.client.auth');
    return createListenerConfigReader({ explicit: () => explicitConfigs }, this.#listenerName);
  }

  /**
   * Combines the reconfigurable TLS configs of `brokerConfigs` with the startup values of all other
   * configs.
   */
  #readReconfigured(brokerConfigs: ExplicitConfigs): ListenerConfigReader {
    return this.#readConfigs([
      ...[...this.#startupConfigs].filter(([name]) => !isReconfigurable(name)),
      ...[...brokerConfigs.explicit()].filter(([name]) => isReconfigurable(name)),
    ]);
  }

  #load(configs: ListenerConfigReader): ListenerTlsOptions {
    return this.#role.isOutgoingOnly
      ? { ...loadTlsOptions(configs, this.#files), clientAuth: 'none' }
      : loadServerTlsOptions(configs, this.#files, this.#listenerName);
  }

  /** The certificates, protocols and ciphers for new connections. */
  get terms(): TlsServerTerms {
    return this.#tlsOptions;
  }

  /** Whether this node verifies the host name in the certificate of a node that it calls. */
  get checksHost(): boolean {
    return (this.#configs.optional('ssl.endpoint.identification.algorithm') ?? '').trim() !== '';
  }

  /**
   * Applies the configs while the node starts. Unlike `configure`, also takes those that are not
   * reconfigurable.
   */
  restore(brokerConfigs: ExplicitConfigs): void {
    const explicitConfigs = brokerConfigs.explicit();
    const isApplied = this.#apply(this.#readConfigs(explicitConfigs), false);
    if (isApplied) this.#startupConfigs = explicitConfigs;
  }

  /** Applies the reconfigurable configs. Reads stores again if their files have changed. */
  configure(brokerConfigs: ExplicitConfigs): void {
    const configs = this.#readReconfigured(brokerConfigs);
    // Checks that brokers can still connect to each other only if the config values are unchanged,
    // so that just the files of the stores can be new. New values were already checked by
    // `findConfigProblem` before they were stored.
    const hasSameValues = serializeTlsConfigs(configs) === serializeTlsConfigs(this.#configs);
    this.#apply(configs, hasSameValues);
  }

  /**
   * Loads the stores if they or the configs have changed. If the new ones cannot be used, calls
   * `onProblem` and returns false; the old ones stay, so that clients can still connect.
   */
  #apply(configs: ListenerConfigReader, checksHandshake: boolean): boolean {
    let fingerprint = '';
    try {
      fingerprint = computeTlsFingerprint(configs, this.#files);
      if (fingerprint === this.#fingerprint) return true;

      const tlsOptions = this.#load(configs);
      const changeProblem = this.#findChangeProblem(tlsOptions);
      if (changeProblem !== undefined) throw new Error(`${changeProblem}; ${RESTART_HINT}`);
      const handshakeProblem = checksHandshake ? this.#findHandshakeProblem(tlsOptions) : undefined;
      if (handshakeProblem !== undefined) throw new Error(handshakeProblem);

      this.#tlsOptions = tlsOptions;
      this.#configs = configs;
      this.#fingerprint = fingerprint;
      return true;
    } catch (error) {
      if (fingerprint === this.#reportedFingerprint) return false;

      this.#reportedFingerprint = fingerprint;
      this.onProblem(
        `TLS of listener ${this.#listenerName} is unchanged: ${getErrorMessage(error)}`,
      );
      return false;
    }
  }

  /**
   * Validates a dynamic config change. Returns the text of Kafka's exception if the new stores must
   * not replace the current ones. Throws SettingsError if they cannot be loaded.
   */
  findConfigProblem(brokerConfigs: ExplicitConfigs): string | undefined {
    const configs = this.#readReconfigured(brokerConfigs);
    const hasKeys =
      configs.optional('ssl.keystore.location') !== null ||
      configs.optional('ssl.keystore.key') !== null;
    if (!hasKeys && this.#tlsOptions.identities.length > 0) {
      return `${CONFIG_EXCEPTION}: Cannot remove the SSL keystore from an existing listener for which a keystore was configured.`;
    }

    const tlsOptions = this.#load(configs);
    const changeProblem = this.#findChangeProblem(tlsOptions);
    if (changeProblem !== undefined) return `${CONFIG_EXCEPTION}: ${changeProblem}`;

    const handshakeProblem = this.#findHandshakeProblem(tlsOptions);
    return handshakeProblem && `javax.net.ssl.SSLHandshakeException: ${handshakeProblem}`;
  }

  #findHandshakeProblem(tlsOptions: TlsTerms): string | undefined {
    return this.#role.findHandshakeProblem?.(this.#tlsOptions, tlsOptions);
  }

  #findChangeProblem({
    entries,
    identities,
    trusted: trustedCertificates,
  }: ListenerTlsOptions): string | undefined {
    if (identities.length > 0 && this.#tlsOptions.identities.length === 0) {
      return 'Cannot add SSL keystore to an existing listener for which no keystore was configured.';
    }

    const problem = findKeyStoreChangeProblem(
      this.#tlsOptions.entries,
      entries,
      this.#allowedChanges,
    );
    if (problem !== undefined) return problem;

    const addsTrustStore =
      trustedCertificates !== undefined && this.#tlsOptions.trusted === undefined;
    if (!addsTrustStore) return undefined;
    return 'Cannot add SSL truststore to an existing listener for which no truststore was configured.';
  }

  /** Returns a warning if certificates have expired or will expire soon, at most once a day. */
  checkExpiry(nowMs: number): string | undefined {
    const tlsOptions = this.#tlsOptions;
    const lastCheck = this.#lastExpiryCheck;
    const wasCheckedRecently =
      tlsOptions === lastCheck.tlsOptions && measureAgeMs(lastCheck.checkedAtMs, nowMs) < DAY_MS;
    if (wasCheckedRecently) return undefined;

    this.#lastExpiryCheck = { tlsOptions, checkedAtMs: nowMs };
    return buildCertificateExpiryWarning(tlsOptions, this.#listenerName, nowMs);
  }

  /**
   * Returns the principal of a client that does not use SASL. Throws if the client may not connect.
   */
  resolvePrincipal(peer: TlsPeer | undefined): Principal {
    const [certificate] = peer?.certificates ?? [];
    return certificate === undefined
      ? ANONYMOUS_PRINCIPAL
      : { type: 'User', name: this.#mapPrincipal(readDistinguishedName(certificate)) };
  }
}

export const DAY_MS = 24 * 60 * 60 * 1000;
const EXPIRY_WARNING_DAYS = 30;

/**
 * Warns of a certificate that has expired or expires soon. Without this warning, only the clients
 * that reject it would report the problem.
 */
export function buildCertificateExpiryWarning(
  { identities }: TlsTerms,
  listenerName: string,
  nowMs: number,
): string | undefined {
  const expiryTimesMs = identities.map(({ certificates }) =>
    Date.parse(new X509Certificate(certificates).validTo),
  );
  const earliestExpiryMs = Math.min(...expiryTimesMs);
  const remainingDays = (earliestExpiryMs - nowMs) / DAY_MS;
  const expiresSoon = remainingDays < EXPIRY_WARNING_DAYS;
  if (!expiresSoon) return undefined;

  const verb = earliestExpiryMs <= nowMs ? 'expired' : 'expires';
  const expiryDate = new Date(earliestExpiryMs).toISOString().slice(0, 10);
  return `The certificate of listener ${listenerName} ${verb} on ${expiryDate}: renew it in its key store, then set listener.name.${listenerName.toLowerCase()}.ssl.keystore.location of this broker again with kafka-configs, or restart the broker`;
}
