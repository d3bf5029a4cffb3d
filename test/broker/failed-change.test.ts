/** A single broker that cannot apply a change of its metadata. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect } from 'chai';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import { writePartitionMetadata } from '../../src/log/directories/partition-metadata.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { handlersOf } from '../support/handlers.ts';
import { idOf } from '../support/small-broker.ts';

describe('a change of metadata that a single broker cannot apply', () => {
  const topics = [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  const ignore = (): void => undefined;
  let dataDir: string;
  let errors: string[];
  beforeEach(() => {
    dataDir = mkdtempSync(`${tmpdir()}/blumfeld-failed-change-`);
    errors = [];
  });
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  function start(options: BrokerOptions = {}): Promise<Broker> {
    const log = { error: (line: string) => void errors.push(line), warn: ignore, info: ignore, debug: ignore };
    return Broker.start({ port: 0, dataDir, log, ...options });
  }

  const failureOfCreation = (broker: Broker): Promise<unknown> =>
    handlersOf(broker)('createTopics', 7, { topics, timeoutMs: 30_000 }).catch((error: Error) => error.message);

  it('ends the broker with the reason, and the next start completes the change', async () => {
    await using broker = await start();
    mkdirSync(`${dataDir}/orders-0`);
    writePartitionMetadata(new NodeFiles(), `${dataDir}/orders-0`, idOf('other'));
    expect(await failureOfCreation(broker)).to.contain('belongs to topic id');
    expect(errors).to.have.length(1);
    expect(errors[0]).to.contain(`${dataDir}/orders-0 belongs to topic id`);
    expect(broker.isRunning).to.equal(false);
    await broker.stop();
    await using again = await start();
    expect(again.services.partitions.find('orders', 0)?.isLeader).to.equal(true);
  });

  it('is reported once to a program that stops the broker itself', async () => {
    const fatal: string[] = [];
    await using broker = await start({ onFatal: ({ message }) => void fatal.push(message) });
    broker.services.controller.onChange(() => Promise.reject(new Error('a defect')));
    expect(await failureOfCreation(broker)).to.equal('a defect');
    expect([fatal, broker.isRunning]).to.deep.equal([['a defect'], true]);
  });
});
