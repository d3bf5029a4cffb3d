/** Tells from its name alone whether a host is this machine. */
import { splitAddress } from './host-and-port.ts';

/** An empty host means this machine in Java. Containers reach it as `host.docker.internal`. */
const THIS_MACHINE_PATTERN =
  /^(?:|(?:[\w-]+\.)*localhost|127(?:\.\d+){3}|0\.0\.0\.0|::1?|host\.docker\.internal)$/i;

/**
 * Whether a list of URLs or of `HOST:PORT` has a host other than this machine. A bare number is a
 * port, and a `mock://` URL selects a registry inside Confluent's serializers.
 */
export function namesOtherMachine(addresses: string): boolean {
  return addresses
    .split(/[\s,]+/)
    .filter((address) => !/^\d+$|^mock:/.test(address))
    .map((address) => address.replace(/^[\w+.-]*:\/\/(?:.*@)?/, '').replace(/[/?#].*/, ''))
    .some((hostAndPort) => !THIS_MACHINE_PATTERN.test(splitAddress(hostAndPort).host));
}
