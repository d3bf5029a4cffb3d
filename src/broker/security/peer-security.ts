/** Authentication and TLS for connections to other nodes. Loaded only if the listeners of these nodes do not use PLAINTEXT. */
import type { PeerOptions } from '../../client/connections/peer.ts';
import { type NodeMechanism, nodeLogin } from '../../security/node-login.ts';
import { tlsToNodes } from '../../security/tls-caller.ts';
import { type SecurityProtocol, usesSasl, usesTls } from '../../wire/security-protocol.ts';
import { NodeFiles } from '../../world/node-files.ts';
import type { StorageOptions } from '../clusters/cluster-node.ts';

export type PeerSecurity = Pick<PeerOptions, 'login' | 'tls'>;

/** The same failure is logged again only after this interval, since nodes reconnect several times a second. */
const REPEATED_AFTER_MS = 60_000;

/** Returns the security settings for connections to other nodes. Throws SettingsError. */
export function peerSecurity(
  listenerName: string,
  securityProtocol: SecurityProtocol,
  mechanism: NodeMechanism,
  { settings, world, loggers }: StorageOptions,
): PeerSecurity {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  const toldAtMs = new Map<string, number>();
  const tell = (sentence: string): void => {
    const nowMs = world.clock.monotonic();
    if (nowMs - (toldAtMs.get(sentence) ?? Number.NEGATIVE_INFINITY) < REPEATED_AFTER_MS) return;
    toldAtMs.set(sentence, nowMs);
    log.error(sentence);
  };
  return {
    login: usesSasl(securityProtocol)
      ? { ...nodeLogin(listenerName, mechanism, settings, world.random), refused: tell }
      : undefined,
    tls: usesTls(securityProtocol) ? tlsToNodes(listenerName, settings, new NodeFiles(), tell) : undefined,
  };
}
