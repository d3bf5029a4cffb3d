/** Lets a broker listen on the same ports after a restart, even if the system chose them. */
import type { ListenerAddress } from '../../server/listener-config.ts';
import type { Settings, SettingsSource } from '../settings/settings.ts';

/** `bound`: the listeners before the restart. */
export function samePorts(settings: Settings, bound: readonly ListenerAddress[]): SettingsSource {
  const ports = new Map(bound.map(({ name, port }) => [name, port]));
  const listeners = settings
    .string('listeners')
    .split(',')
    .map((listener) => {
      const [, name = ''] = /^\s*([^:]+):/.exec(listener) ?? [];
      return listener.replace(/:\d+\s*$/, (port) => (ports.has(name.toUpperCase()) ? `:${ports.get(name.toUpperCase())}` : port));
    });
  return { origin: 'restart', values: new Map([['listeners', listeners.join(',')]]) };
}
