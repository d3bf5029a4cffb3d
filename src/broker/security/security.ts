/**
 * TLS and SASL of a node. Loaded only if the node has or connects to a listener that does not use
 * PLAINTEXT.
 *
 * TLS is prepared before ports are bound, so that an invalid certificate prevents startup. SASL
 * sessions need the users in the metadata, which is loaded later. The dynamic configs come with the
 * metadata too. Most dynamic TLS configs apply at once, and all other security configs at the next
 * start.
 */
import { EffectiveBrokerConfigs } from '../../config/effective-values.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { ConfigsByResource } from '../../config/sources.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { findHandshakeProblem } from '../../security/certificate-trust.ts';
import { createListenerSasl, type ListenerSasl } from '../../security/sasl.ts';
import { describeReplacedPasswords } from '../../security/sasl/replaced-passwords.ts';
import { isReconfigurable } from '../../security/tls-configs.ts';
import { ListenerTls } from '../../security/tls.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { usesSasl, usesTls } from '../../wire/security-protocol.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeDocumentFetcher } from '../../world/node/node-documents.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { getInterBrokerListenerName, type Listener } from '../../server/listener-config.ts';
import type { ListenerSecurity } from '../../server/connection.ts';
import type { Logger } from '../../server/logger.ts';
import { SaslSession } from '../../server/sasl-session.ts';
import type { Loggers } from '../loggers.ts';
import type { Settings } from '../settings/settings.ts';

interface NodeSecurityOptions {
  readonly settings: Settings;
  readonly loggers: Loggers;
  readonly configuredFiles?: Files | undefined;
}

const SECURITY_CONFIG_PATTERN = /^(?:listener\.name\.[^.]+\.(?:[^.]+\.)?)?(?:ssl|sasl)\./;

export class NodeSecurity {
  /**
   * The TLS and SASL state of each of this node's listeners, by name. PLAINTEXT listeners have no
   * entry.
   */
  readonly securityByListener: ReadonlyMap<string, ListenerSecurity>;
  /**
   * The TLS contexts by listener name, including those for listeners of other nodes to which this
   * node only connects.
   */
  readonly tlsByListener = new Map<string, ListenerTls>();
  readonly #saslByListener = new Map<string, ListenerSasl>();
  readonly #options: NodeSecurityOptions;
  readonly #log: Logger;
  /** The real time of this computer, even if the broker has a virtual clock. */
  readonly #machineClock = new NodeClock();
  readonly #stopController = new AbortController();

  /**
   * Prepares TLS and SASL for each of the listeners. Throws SettingsError if their settings are
   * invalid.
   */
  constructor(securedListeners: readonly Listener[], options: NodeSecurityOptions) {
    this.#options = options;
    this.#log = options.loggers.getLogger('kafka.network.SocketServer');
    this.securityByListener = new Map(
      securedListeners.map((listener) => [listener.name, this.#secureListener(listener)]),
    );
  }

  #secureListener({ name, securityProtocol }: Listener): ListenerSecurity {
    const { settings, configuredFiles: files = new NodeFiles() } = this.#options;
    const hasSasl = usesSasl(securityProtocol);
    const saslByListener = this.#saslByListener;
    if (hasSasl) saslByListener.set(name, this.#createSasl(name, settings));

    if (usesTls(securityProtocol)) {
      const isInterBroker = name === getInterBrokerListenerName(settings);
      const tls = new ListenerTls(name, settings, files, {
        hasSasl,
        findHandshakeProblem: isInterBroker
          ? (current, next) => findHandshakeProblem(current, next, this.#machineClock.now())
          : undefined,
      });
      this.tlsByListener.set(name, tls);
    }

    return {
      tls: this.tlsByListener.get(name),
      get sasl() {
        return saslByListener.get(name);
      },
      createSaslSession: hasSasl
        ? (options) =>
            new SaslSession({ ...options, sasl: saslByListener.get(name) as ListenerSasl })
        : undefined,
    };
  }

  #createSasl(listenerName: string, configs: BrokerConfigs): ListenerSasl {
    const { configuredFiles } = this.#options;
    return createListenerSasl(listenerName, configs, {
      documentFetcher: new NodeDocumentFetcher(configuredFiles),
      files: configuredFiles ?? new NodeFiles(),
      machineClock: this.#machineClock,
      stopSignal: this.#stopController.signal,
    });
  }

  /**
   * Returns the TLS context for connections to the listener `listenerName` of other nodes. If this
   * node has a listener of that name, both share one context. Throws SettingsError.
   */
  getOutgoingTls(listenerName: string): ListenerTls {
    const existingTls = this.tlsByListener.get(listenerName);
    if (existingTls !== undefined) return existingTls;

    const { settings, configuredFiles: files = new NodeFiles() } = this.#options;
    const tls = new ListenerTls(listenerName, settings, files, { isOutgoingOnly: true });
    tls.onProblem = (message) => this.#log.error(message);
    this.tlsByListener.set(listenerName, tls);
    return tls;
  }

  /** Applies the dynamic TLS configs with which the node starts. */
  restoreTls(image: ConfigsByResource): void {
    const configs = this.readConfigs(image);
    for (const tls of this.tlsByListener.values()) tls.restore(configs);
  }

  /**
   * Applies the current dynamic TLS and SASL configs, and later changes of the TLS configs. Call it
   * only when the metadata is up to date, since older records may name stores that are no longer
   * trusted.
   */
  followDynamicConfigs(metadata: Pick<MetadataLog, 'image' | 'nodeId' | 'onChange'>): void {
    this.restoreTls(metadata.image);
    this.#restoreSasl(metadata.image);
    this.#warnOfReplacedPasswords(metadata.image);

    const configs = this.readConfigs(metadata.image);
    const startupValues = configs.explicit();
    metadata.onChange((changes) => {
      const names = changes.flatMap((change) =>
        change.kind === 'configsChanged' &&
        change.resource.type === ConfigResourceType.BROKER &&
        change.resource.name === String(metadata.nodeId)
          ? change.names
          : [],
      );
      if (names.length === 0) return;

      for (const tls of this.tlsByListener.values()) tls.configure(configs);

      const values = configs.explicit();
      for (const name of names) {
        const isUnapplied = SECURITY_CONFIG_PATTERN.test(name) && !isReconfigurable(name);
        if (!isUnapplied || values.get(name) === startupValues.get(name)) continue;
        this.#log.warn(
          `the new value of ${name} has no effect on a running node; see docs/reference/security.md#dynamic-configs`,
        );
      }
    });
  }

  #warnOfReplacedPasswords(image: MetadataLog['image']): void {
    const listenerNames = [...this.#saslByListener.keys()];
    const warnings = describeReplacedPasswords(this.#options.settings, listenerNames, image);
    for (const warning of warnings) this.#log.warn(warning);
  }

  /**
   * Applies the dynamic SASL configs at startup. As in Apache Kafka, only those without a listener
   * prefix apply, and not to controller listeners.
   */
  #restoreSasl(image: ConfigsByResource): void {
    const { settings } = this.#options;
    const dynamicConfigs = image.configsOf(
      ConfigResourceType.BROKER,
      String(settings.int('node.id')),
    );
    const saslConfigs = new Map([...dynamicConfigs].filter(([name]) => name.startsWith('sasl.')));
    if (saslConfigs.size === 0) return;

    const configs = this.readConfigs({ configsOf: () => saslConfigs });
    const controllerNames = settings.list('controller.listener.names');
    for (const name of this.#saslByListener.keys()) {
      if (controllerNames.some((controllerName) => controllerName.toUpperCase() === name)) continue;
      try {
        this.#saslByListener.set(name, this.#createSasl(name, configs));
      } catch (error) {
        if (!(error instanceof SettingsError)) throw error;
        this.#log.error(`Listener ${name} ignores its dynamic SASL configs: ${error.message}`);
      }
    }
  }

  /** The settings, overridden by the dynamic configs that the image has at the time of a read. */
  readConfigs(image: ConfigsByResource): BrokerConfigs {
    const { settings } = this.#options;
    const nodeId = settings.int('node.id');
    return Object.assign(
      new EffectiveBrokerConfigs(() => buildConfigLayers(image, nodeId, settings)),
      {
        systemProperties: settings.systemProperties,
        imitatesReleaseBefore: settings.imitatesReleaseBefore.bind(settings),
      },
    );
  }

  stop(): void {
    this.#stopController.abort();
  }
}
