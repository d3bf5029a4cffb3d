/** Opens the control interface, whose code is loaded with the first connection. */
import type { Actor } from '../../control/acting.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { HttpHandler } from '../../world/http.ts';
import type { ListeningSocket } from '../../world/network.ts';
import { listenHttp } from '../../world/node-http.ts';
import { parseListenerConfigs } from '../../server/listener-config.ts';
import type { ControlConfig, OpenControl } from './control-config.ts';
import type { Logger } from '../../server/logger.ts';
import { registryCa } from './registry-config.ts';
import type { Settings } from '../settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { Controlled, Shown } from './control-handler.ts';

/** If no port is configured, each broker on this machine takes the next free port of this list, or else any free port. */
const USUAL_PORTS = Array.from({ length: 20 }, (_unused, at) => 9080 + at);
const TOKEN_BYTES = 16;

/** If the port cannot be opened, rejects with SettingsError if it is configured, and otherwise resolves with undefined. */
export async function openControl(config: ControlConfig, controlled: Controlled | Shown): Promise<OpenControl | undefined> {
  const ca = registryCa(config);
  const token = config.token ?? controlled.random.bytes(TOKEN_BYTES).toString('base64url');
  const load = async () => (await import('./control-handler.ts')).controlHandler(config, token, ca, controlled);
  const listening = await listen(config, load, controlled.log);
  if (listening === undefined) return undefined;
  return { url: `http://localhost:${listening.port}`, token, close: () => listening.close() };
}

async function listen(
  { port, host = 'localhost' }: ControlConfig,
  load: () => Promise<HttpHandler>,
  log: Logger,
): Promise<ListeningSocket | undefined> {
  const wanted = port === undefined ? [...USUAL_PORTS, 0] : [port];
  for (const next of wanted) {
    try {
      return await listenHttp(host, next, load);
    } catch (error) {
      const isTaken = (error as { readonly code?: string }).code === 'EADDRINUSE';
      if (isTaken && port === undefined) continue;
      const why = isTaken ? 'is in use by another process' : `cannot be opened: ${getErrorMessage(error)}`;
      if (port !== undefined) throw new SettingsError(`Port ${port} of the control interface ${why}; choose another one, or 0`);
      log.warn(`the control interface is disabled: port ${next} ${why}`);
      break;
    }
  }
  return undefined;
}

/** Returns the brokers of this process, by id. Each function returns undefined while its broker does not run. */
export async function actorsHere(
  laboratories: ReadonlyMap<number, () => Promise<Laboratory> | undefined>,
  waitsFor?: () => string | undefined,
): Promise<readonly Actor[]> {
  const { actorWith } = await import('../../control/acting.ts');
  return [...laboratories].map(([id, laboratory]) => actorWith(id, laboratory, waitsFor));
}

export function circumstancesOf(settings: Settings): ReturnType<Controlled['circumstances']> {
  const { client, controller, advertisedByListener } = parseListenerConfigs(settings);
  // The clients of a dedicated controller are the brokers.
  const listeners = client.length > 0 ? client : controller;
  const asksClients = listeners.some(({ securityProtocol }) => securityProtocol !== SecurityProtocol.PLAINTEXT);
  return {
    isSecured: asksClients || settings.string('authorizer.class.name') !== '',
    names: [...advertisedByListener.values()].map(({ host }) => host),
  };
}
