/**
 * Authentication and TLS for connections to other nodes. Loaded only if the listeners of these
 * nodes do not use PLAINTEXT.
 */
import { LogLineLimit } from '../../basics/log-line-limit.ts';
import type { PeerOptions } from '../../client/connections/peer.ts';
import type { SaslLogin } from '../../client/connections/login.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { ConfigsByResource } from '../../config/sources.ts';
import {
  type NodeLogin,
  type NodeMechanismSetting,
  createNodeLogin,
} from '../../security/node-login.ts';
import { createInterNodeTls } from '../../security/tls-caller.ts';
import { type SecurityProtocol, usesSasl, usesTls } from '../../wire/security-protocol.ts';
import type { StorageOptions } from '../cluster-node/cluster-node.ts';
import type { NodeSecurity } from './security.ts';

export type PeerSecurity = Pick<PeerOptions, 'login' | 'tls'>;

export interface PeerSecurityState {
  /**
   * True if the cluster has no other node so far. A missing login then does not prevent the start,
   * and is reported only when this node connects to another broker.
   */
  readonly isAlone?: boolean;
  /**
   * The metadata with the dynamic configs for the login. Absent for the login to controllers, to
   * which dynamic configs do not apply, as in Apache Kafka.
   */
  readonly image?: ConfigsByResource;
}

/**
 * Returns the SASL login and TLS options for connections to the listener `listenerName` of other
 * nodes. Throws SettingsError.
 */
export function createPeerSecurity(
  listenerName: string,
  securityProtocol: SecurityProtocol,
  mechanism: NodeMechanismSetting,
  { settings, world, loggers, security }: StorageOptions & { readonly security: NodeSecurity },
  { isAlone = false, image }: PeerSecurityState,
): PeerSecurity {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  // Repeated errors are throttled, because nodes reconnect several times a second.
  const logLimit = new LogLineLimit(world.clock);

  const logThrottled = (message: string): void => {
    if (logLimit.claim(message)) log.error(message);
  };

  // If the dynamic configs give an invalid login, use the static settings. The node must start, so
  // that an operator can correct those configs.
  const createEffectiveLogin = (): NodeLogin => {
    const createFrom = (configs: BrokerConfigs): NodeLogin =>
      createNodeLogin(listenerName, mechanism, configs, world.random);

    try {
      return createFrom(image === undefined ? settings : security.readConfigs(image));
    } catch (error) {
      if (!(error instanceof SettingsError)) throw error;

      const staticLogin = createFrom(settings);
      log.error(`The login to other brokers ignores its dynamic configs: ${error.message}`);
      return staticLogin;
    }
  };

  const createLogin = (): SaslLogin => {
    try {
      return { ...createEffectiveLogin(), onRejected: logThrottled };
    } catch (error) {
      if (!isAlone || !(error instanceof SettingsError)) throw error;

      return {
        mechanism: settings.string(mechanism),
        createResponder: (host) => {
          logThrottled(
            `This node cannot log in to another broker at ${host} until it restarts with other settings. ${error.message}`,
          );
          throw error;
        },
      };
    }
  };

  return {
    login: usesSasl(securityProtocol) ? createLogin() : undefined,
    tls: usesTls(securityProtocol)
      ? createInterNodeTls(security.getOutgoingTls(listenerName), logThrottled)
      : undefined,
  };
}
