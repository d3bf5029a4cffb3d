/** Logs why TLS handshakes fail, for the listeners of a broker and for its schema registry. */
import type { TlsListener } from '../world/network.ts';
import type { Logger } from './logger.ts';

/** Returns the callback `failed`, which a TLS listener calls for each failed handshake. */
export const createHandshakeFailureLogger =
  (log: Logger, listener: string): TlsListener['failed'] =>
  ({ remoteHost, remotePort }, reason) => {
    const logFields = { client: `${remoteHost}:${remotePort}`, listener };
    if (reason === undefined) {
      log.debug('SSL handshake failed: the client closed the connection', logFields);
    } else {
      log.info(`SSL handshake failed: ${reason}`, logFields);
    }
  };
