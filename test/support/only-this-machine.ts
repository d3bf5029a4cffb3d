/**
 * Keeps a process from reaching another machine, a name server, or the machine's own Docker socket. The attempt is not made, and
 * causes an uncaught error, which fails the current test even if the tested code handles the failure. This covers TCP and name
 * resolution in Mocha's processes, and in the commands that get this file with `--import`.
 */
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { BlockList, isIP, isIPv6, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';

const DOCKER_SOCKET = '/var/run/docker.sock';

/** A DNS query cannot contain an empty label, so a name such as `broker..invalid` fails on this machine. */
const needsNameServer = (host: string): boolean => isIP(host) === 0 && !/^(?:localhost)?$|\w\.\.\w/i.test(host);

function isOtherMachine(host: string): boolean {
  if (isIP(host) === 0 || host.startsWith('127.')) return false;

  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const ownAddresses = new BlockList();
  ownAddresses.addSubnet('127.0.0.0', 8);
  for (const address of ['0.0.0.0', '::', '::1', ...interfaces.map((one) => one.address)]) {
    ownAddresses.addAddress(address, familyOf(address));
  }
  return !ownAddresses.check(host.replace(/%.*/, ''), familyOf(host));
}

function failTest(attempt: string): Error {
  const error = new Error(`A test has tried to ${attempt}. Use a server of the test, or a name such as broker..invalid.`);
  process.nextTick(() => {
    throw error;
  });
  return error;
}

function guardLookups(): void {
  const { lookup } = dns;
  const { lookup: lookupWithPromise } = dns.promises;

  function guardedLookup(host: string, ...rest: unknown[]): unknown {
    if (!needsNameServer(host ?? '')) return Reflect.apply(lookup, dns, [host, ...rest]);
    return process.nextTick(rest.at(-1) as () => void, failTest(`resolve ${host}`));
  }

  async function guardedLookupWithPromise(host: string, ...rest: unknown[]): Promise<unknown> {
    if (needsNameServer(host ?? '')) throw failTest(`resolve ${host}`);
    return Reflect.apply(lookupWithPromise, dns.promises, [host, ...rest]);
  }

  Object.assign(dns, { lookup: guardedLookup });
  Object.assign(dns.promises, { lookup: guardedLookupWithPromise });
  syncBuiltinESMExports();
}

/** Takes the arguments of `Socket.connect`, which `net.connect` passes as one array. */
function parseTarget(args: readonly unknown[]): { readonly host?: unknown; readonly path?: unknown } {
  const [first, second] = args.flat();
  return typeof first === 'object' && first !== null ? first : { path: first, host: second };
}

function guardConnections(): void {
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;

  function guardedConnect(this: Socket, ...args: unknown[]): Socket {
    const { host, path } = parseTarget(args);
    if (path === DOCKER_SOCKET) return this.destroy(failTest(`connect to ${path}`));
    if (typeof host !== 'string') return connect.apply(this, args);
    if (isOtherMachine(host)) return this.destroy(failTest(`connect to ${host}`));

    // The caller may bring its own addresses for a name.
    this.on('lookup', (_error, address: string | undefined) => {
      if (isOtherMachine(address ?? '')) this.destroy(failTest(`connect to ${address}`));
    });
    return connect.apply(this, args);
  }

  Object.assign(Socket.prototype, { connect: guardedConnect });
}

guardLookups();
guardConnections();
