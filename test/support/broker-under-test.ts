/**
 * The broker for the end-to-end tests: a Blumfeld broker that they start, or an existing broker at `BOOTSTRAP=host:port`. If the
 * tests also pass with Apache Kafka, their expectations are correct.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../compat/free-port.ts';
import { setPoisonReleasedBuffers } from '../../src/wire/recycled-memory.ts';

export interface BrokerUnderTest {
  readonly bootstrapServers: string;
  /**
   * Shuts the broker down cleanly, and restarts it with the same port and data. Returns false if the broker is an existing one.
   */
  restart(): Promise<boolean>;
  stop(): Promise<void>;
}

export async function startBroker(): Promise<BrokerUnderTest> {
  const other = process.env['BOOTSTRAP'];
  if (other !== undefined)
    return { bootstrapServers: other, restart: () => Promise.resolve(false), stop: () => Promise.resolve() };
  const { Broker } = await import('../../src/library/broker.ts');
  setPoisonReleasedBuffers(true);
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-e2e-'));
  // The system could give a port from `port: 0` to another test during a restart.
  const port = await freePort();
  let broker = await Broker.start({ port, dataDir });
  const bootstrapServers = broker.bootstrapServers;
  return {
    bootstrapServers,
    async restart() {
      await broker.stop();
      broker = await Broker.start({ port, dataDir });
      return true;
    },
    async stop() {
      await broker.stop();
      rmSync(dataDir, { recursive: true, force: true });
    },
  };
}
