/** Converts the settings of a connection for the client library's producer and consumer. */
import { callbackify, promisify } from 'node:util';
import type { ConnectionOptions, SASLOptions } from '@platformatic/kafka';
import type { Login } from '../../client/connections/login.ts';
import type { ClientConfig } from '../../client/kafka-client.ts';
import { contextOf } from '../../world/node-tls.ts';

export function withLibraryOptions(config: Omit<ClientConfig, 'connection'>): ClientConfig {
  const { tls, login } = config;
  const hostCheck = tls?.checksHost === false ? { checkServerIdentity: () => undefined } : {};
  const connection: ConnectionOptions = {
    connectTimeout: config.connectTimeoutMs,
    requestTimeout: config.requestTimeoutMs,
    ...(tls === undefined ? {} : { tls: { secureContext: contextOf(tls.terms), ...hostCheck }, tlsServerName: true }),
    ...(login === undefined ? {} : { sasl: saslOf(login) }),
  };
  return { ...config, connection };
}

const saslOf = (login: Login): SASLOptions => ({
  mechanism: login.mechanism as SASLOptions['mechanism'],
  authenticate: (_mechanism, connection, authenticate, _username, _password, _token, callback) => {
    const exchange = async () => {
      const answerTo = await login.begin();
      let response;
      for (let bytes = answerTo(Buffer.alloc(0)); bytes !== undefined; bytes = answerTo(response?.authBytes ?? Buffer.alloc(0)))
        response = await promisify(authenticate)(connection, bytes);
      return response;
    };
    callbackify(exchange)(callback);
  },
});
