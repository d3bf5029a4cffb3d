/** Finds the configs that would change what Java's client does, and that have no effect here. */
import type { Properties } from './client-file.ts';

/** For each config, the value that asks for nothing else than what the command does, or a test for such values. */
export type Harmless = Readonly<Record<string, string | ((value: string) => boolean)>>;

/** The size of a buffer is left to the operating system. Pauses and timeouts of connection attempts do not grow. */
export const OF_CONNECTIONS: Harmless = {
  'client.dns.lookup': 'use_all_dns_ips',
  'metadata.recovery.strategy': 'rebootstrap',
  'receive.buffer.bytes': '-1',
  'send.buffer.bytes': '-1',
  'reconnect.backoff.max.ms': '1000',
  'socket.connection.setup.timeout.max.ms': '30000',
  'security.providers': '',
};

/** Warns in one line. */
export function warnOfIgnored(configs: Properties, harmless: Harmless, warn: (text: string) => void): void {
  const ignored = Object.entries(harmless).flatMap(([name, usual]) => {
    const value = configs.get(name);
    if (value === undefined || (typeof usual === 'string' ? value.toLowerCase() === usual : usual(value))) return [];
    return [`${name}=${value}`];
  });
  if (ignored.length > 0) warn(`These client configs have no effect on this command: ${ignored.join(', ')}`);
}
