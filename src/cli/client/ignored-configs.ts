/** Finds the configs that would change what Java's client does, and that have no effect here. */
import type { Properties } from './client-file.ts';

/**
 * For each ignored config, the value that matches what the command does anyway and so needs no
 * warning, or a function that tests for such values.
 */
export type NoOpConfigValues = Readonly<Record<string, string | ((value: string) => boolean)>>;

/**
 * Connection configs that have no effect, with the values that cause no warning. This client leaves
 * buffer sizes to the operating system, and its reconnect backoff and connection timeout do not
 * grow.
 */
export const IGNORED_CONNECTION_CONFIGS: NoOpConfigValues = {
  'client.dns.lookup': 'use_all_dns_ips',
  'metadata.recovery.strategy': 'rebootstrap',
  'receive.buffer.bytes': '-1',
  'send.buffer.bytes': '-1',
  'reconnect.backoff.max.ms': '1000',
  'socket.connection.setup.timeout.max.ms': '30000',
  'security.providers': '',
};

/** Prints one warning that lists the configs of `noOpValues` that are set to another value. */
export function warnAboutIgnoredConfigs(
  configs: Properties,
  noOpValues: NoOpConfigValues,
  warn: (text: string) => void,
): void {
  const ignoredConfigs = Object.entries(noOpValues).flatMap(([name, noOpValue]) => {
    const value = configs.get(name);
    if (value === undefined) return [];

    const isNoOp =
      typeof noOpValue === 'string' ? value.toLowerCase() === noOpValue : noOpValue(value);
    return isNoOp ? [] : [`${name}=${value}`];
  });

  if (ignoredConfigs.length > 0) {
    warn(`These client configs have no effect on this command: ${ignoredConfigs.join(', ')}`);
  }
}
