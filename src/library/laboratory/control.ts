/** Opens the control interface, whose code is loaded with the first connection. */
import type { ControlledBroker } from '../../control/controlled-broker.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { HttpHandler } from '../../world/http.ts';
import type { ListeningSocket } from '../../world/network.ts';
import { listenHttp } from '../../world/node/node-http.ts';
import { describePortFailure, isPortInUse, ReservedPortError } from '../../world/port-failures.ts';
import { CONTAINER_LISTENER_NAME, parseListenerConfigs } from '../../server/listener-config.ts';
import { loadHttpAccess } from '../http-access.ts';
import type { ControlConfig, ControlServer } from './control-config.ts';
import type { Logger } from '../../server/logger.ts';
import { readRegistryCa } from './registry-config.ts';
import type { Settings } from '../../broker/settings/settings.ts';
import { HttpPortError } from '../../config/port-in-use-error.ts';
import type {
  AccessSettings,
  BrokerControlTarget,
  ExternalControlTarget,
} from './control-handler.ts';

/**
 * If no port is configured, each broker on this machine takes the next free port of this list, or
 * else any free port.
 */
const DEFAULT_PORTS = Array.from({ length: 20 }, (_unused, index) => 9080 + index);
const TOKEN_BYTES = 16;

/**
 * Opens the port of the control interface. If that fails, rejects with SettingsError if the user
 * has chosen the port, and otherwise warns and resolves with undefined.
 */
export async function openControlServer(
  config: ControlConfig,
  target: BrokerControlTarget | ExternalControlTarget,
): Promise<ControlServer | undefined> {
  const ca = readRegistryCa(config);
  const token = config.token ?? target.random.bytes(TOKEN_BYTES).toString('base64url');
  const loadHandler = async () => {
    const { createControlRequestHandler } = await import('./control-handler.ts');
    return createControlRequestHandler(config, token, ca, target);
  };

  const socket = await listen(config, loadHandler, target.log);
  if (socket === undefined) return undefined;
  return { url: `http://localhost:${socket.port}`, token, close: () => socket.close() };
}

async function listen(
  { port, host = 'localhost' }: ControlConfig,
  loadHandler: () => Promise<HttpHandler>,
  log: Logger,
): Promise<ListeningSocket | undefined> {
  const candidatePorts = port === undefined ? [...DEFAULT_PORTS, 0] : [port];
  for (const candidatePort of candidatePorts) {
    try {
      return await listenHttp(host, candidatePort, loadHandler);
    } catch (error) {
      const isTaken = isPortInUse(error) || error instanceof ReservedPortError;
      if (isTaken && port === undefined) continue;

      const reason = describePortFailure(error);
      if (port !== undefined) throw new HttpPortError(port, 'control interface', reason);
      log.warn(`the control interface is disabled: port ${candidatePort} ${reason}`);
      break;
    }
  }

  return undefined;
}

/**
 * Wraps the brokers of this process for the control interface. The map has a function for each
 * broker id, which returns that broker's test tools, or undefined while it does not run.
 */
export async function createControlledBrokers(
  laboratoryGetterById: ReadonlyMap<number, () => Promise<Laboratory> | undefined>,
  getWaitReason?: () => string | undefined,
): Promise<readonly ControlledBroker[]> {
  const { createLocalControlledBroker } = await import('../../control/controlled-broker.ts');
  return [...laboratoryGetterById].map(([id, getLaboratory]) =>
    createLocalControlledBroker(id, getLaboratory, getWaitReason),
  );
}

export async function readControlAccessSettings(settings: Settings): Promise<AccessSettings> {
  const { advertisedByListener } = parseListenerConfigs(settings);
  const getAccessAt = await loadHttpAccess(settings);

  return {
    isSecured: (localAddress) => getAccessAt(localAddress).needsToken,
    // The advertised hosts, which requests may have in their Host header. The host name for
    // containers is left out, so that containers get no access to the console.
    names: [...advertisedByListener.values()]
      .filter(({ name }) => name !== CONTAINER_LISTENER_NAME)
      .map(({ host }) => host),
  };
}
