/**
 * Listens on several addresses with the same port: clients may use either address of `localhost`.
 */
import type { ListeningSocket } from './network.ts';
import { isPortInUse } from './port-failures.ts';

/** The number of attempts to find a port that is free on all addresses. */
const MAX_ATTEMPTS = 20;

/** Errors for an address or an address family that the machine does not have. */
const ADDRESS_UNAVAILABLE_CODES = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EINVAL']);

export type ListeningSocketOpener = (address: string, port: number) => Promise<ListeningSocket>;

/**
 * An additional address that the user has not asked for, so a failure to listen on it is tolerated.
 * It must not be the first address.
 */
export interface OptionalAddress {
  readonly address: string;
  onPortInUse(port: number): void;
}

/**
 * Opens the same port on all addresses. Skips an address that the machine does not have, for
 * instance because IPv6 is disabled, unless it is the only address. Any other error, such as a port
 * in use, fails the whole call, because some clients would not reach this process. Only on the
 * `optional` address are such errors tolerated.
 */
export async function listenOnAllAddresses(
  addresses: readonly string[],
  port: number,
  openSocket: ListeningSocketOpener,
  optional?: OptionalAddress,
): Promise<ListeningSocket> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await openAll(addresses, port, openSocket, optional);
    } catch (error) {
      // The system chose a port that is free on the first address, but it may be taken on another.
      const canRetry = port === 0 && attempt < MAX_ATTEMPTS && isPortInUse(error);
      if (!canRetry) throw error;
    }
  }
}

async function openAll(
  addresses: readonly string[],
  port: number,
  openSocket: ListeningSocketOpener,
  optional: OptionalAddress | undefined,
): Promise<ListeningSocket> {
  const sockets: ListeningSocket[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(sockets.map((socket) => socket.close()));
  };

  let unavailableError: unknown;
  for (const address of addresses) {
    const isOptional = address === optional?.address;
    // Skips the optional address if no other one is open. It is useless alone, because the broker
    // advertises another address to clients.
    if (isOptional && sockets.length === 0) continue;

    try {
      sockets.push(await openSocket(address, sockets[0]?.port ?? port));
    } catch (error) {
      const needsOtherPort = port === 0 && isPortInUse(error);
      const canSkip = isOptional
        ? !needsOtherPort
        : ADDRESS_UNAVAILABLE_CODES.has(errorCodeOf(error));
      if (!canSkip) {
        await close();
        throw error;
      }

      if (isPortInUse(error)) optional?.onPortInUse(port);
      unavailableError ??= error;
    }
  }

  const [firstSocket] = sockets;
  if (firstSocket === undefined) throw unavailableError;
  return { host: firstSocket.host, port: firstSocket.port, close };
}

const errorCodeOf = (error: unknown): string => (error as { readonly code?: string }).code ?? '';
