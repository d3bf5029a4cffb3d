/** Lets a broker listen on the same ports after a restart, even if the system chose them. */
import type { ListenerAddress } from '../../server/listener-config.ts';
import type { Settings, SettingsSource } from '../../broker/settings/settings.ts';

/**
 * Returns a source that sets `listeners` to the ports of `boundListeners`, which the broker had
 * before the restart.
 */
export function pinListenerPorts(
  settings: Settings,
  boundListeners: readonly ListenerAddress[],
): SettingsSource {
  const portByListener = new Map(boundListeners.map(({ name, port }) => [name, port]));
  const listeners = settings
    .string('listeners')
    .split(',')
    .map((listener) => {
      const [, name = ''] = /^\s*([^:]+):/.exec(listener) ?? [];
      const boundPort = portByListener.get(name.toUpperCase());
      return boundPort === undefined ? listener : listener.replace(/:\d+\s*$/, `:${boundPort}`);
    });

  return { origin: 'restart', values: new Map([['listeners', listeners.join(',')]]) };
}
