/** Finds what other machines can use without a login, for the ready message. */
import type { BrokerConfigs } from '../../config/reader.ts';
import { decideHttpAccess, demandsLogin, hasRegistryLogin } from '../../library/http-access.ts';
import type { ControlConfig } from '../../library/laboratory/control-config.ts';
import type { OwnRegistryConfig } from '../../library/registry/own-registry-config.ts';
import {
  isLoopback,
  isWildcardHost,
  type Listener,
  parseListenerConfigs,
} from '../../server/listener-config.ts';
import type { OpenAccess } from './ready-message.ts';

/**
 * Lists the listeners and services that other machines can use without a login. `registry` and
 * `control` are undefined if the schema registry or the HTTP control API does not run.
 */
export function findOpenAccess(
  settings: BrokerConfigs,
  registry: OwnRegistryConfig | undefined,
  control: ControlConfig | undefined,
): OpenAccess {
  const { clientListeners, controllerListeners } = parseListenerConfigs(settings);
  const networkListeners = [...clientListeners, ...controllerListeners].filter(
    ({ host }) => !isLoopback(host),
  );
  const decideAt = ({ host }: Listener) =>
    decideHttpAccess(settings, { isLocal: false, hosts: [host] }, registry);

  const isRegistryOpen =
    registry !== undefined &&
    networkListeners
      .filter((listener) => registry.host !== undefined || listener === clientListeners[0])
      .map((listener) => decideAt(listener).registryListener)
      .some((listener) => listener !== undefined && !demandsLogin(listener, settings));
  const isConsoleOpen =
    control?.host !== undefined &&
    !hasRegistryLogin(control) &&
    networkListeners.some((listener) => !decideAt(listener).needsToken);

  const openListeners = networkListeners.filter((listener) => !demandsLogin(listener, settings));
  const isForAllClients = (listener: Listener): boolean =>
    isWildcardHost(listener.host) && clientListeners.includes(listener);
  return {
    isOpenToNetwork: openListeners.some(isForAllClients),
    openServices: [
      ...openListeners
        .filter((listener) => !isForAllClients(listener))
        .map(({ name }) => `listener ${name}`),
      ...(isRegistryOpen ? ['schema registry'] : []),
      ...(isConsoleOpen ? ['console', 'metrics'] : []),
    ],
  };
}
