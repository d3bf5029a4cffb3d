/** Lets a broker of Blumfeld play the Kafka in BLUMFELD_KAFKA. */
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import { parseBootstrapServers, createKafkaClient } from '../../src/cli/client/client-config.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';

/** Starts a broker, whatever the variable contains. */
export const startServer = (options: BrokerOptions = {}): Promise<Broker> =>
  Broker.startFrom(parseBrokerOptions({ port: 0, ...options }));

/** Calls `start` while the variable has this value. Fixtures read it before their first pause. */
export function withVariable<T>(value: string, start: () => T): T {
  const before = process.env['BLUMFELD_KAFKA'];
  process.env['BLUMFELD_KAFKA'] = value;
  try {
    return start();
  } finally {
    if (before === undefined) delete process.env['BLUMFELD_KAFKA'];
    else process.env['BLUMFELD_KAFKA'] = before;
  }
}

export const fixtureOn = (address: string, options: BrokerOptions = {}): Promise<Broker> =>
  withVariable(address, () => Broker.start({ port: 0, ...options }));

const TIMEOUT_MS = 30_000;

export const adminOf = (address: string): KafkaClient =>
  createKafkaClient({
    brokers: parseBootstrapServers(address),
    clientId: 'admin',
    connectTimeoutMs: TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
    timeoutMs: TIMEOUT_MS,
    properties: new Map(),
  });

/** Resolves with the error of a call that has to fail. */
export const errorOf = (call: Promise<unknown> | (() => unknown)): Promise<Error & { readonly code?: string }> =>
  Promise.resolve()
    .then(() => (typeof call === 'function' ? call() : call))
    .then(
      () => Promise.reject(new Error('the call has not failed')),
      (error: unknown) => error as Error,
    );
