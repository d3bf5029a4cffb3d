/** UnregisterBroker through its handler, on a whole broker. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { handlersOf } from '../support/handlers.ts';

const CORDONED = 'cordoned.log.dirs';

describe('UnregisterBroker', () => {
  let dataDir: string;
  beforeEach(() => {
    dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-unregistered-'));
  });
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  const start = (): Promise<Broker> => Broker.start({ port: 0, dataDir, topics: { orders: 1 } });

  async function produce(broker: Broker): Promise<number | undefined> {
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from('x'), timestamp: Date.now() }],
    });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const { responses } = await handlersOf(broker)('produce', 9, { transactionalId: null, acks: -1, timeoutMs: 1000, topicData });
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  async function fetched(broker: Broker, version: number): Promise<unknown> {
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }];
    const { responses } = await handlersOf(broker)('fetch', version, { maxWaitMs: 0, minBytes: 0, topics });
    const [partition] = responses[0]?.partitions ?? [];
    return [partition?.errorCode, partition?.highWatermark];
  }

  it('returns BROKER_ID_NOT_REGISTERED for an unknown broker', async () => {
    await using broker = await start();
    expect(await handlersOf(broker)('unregisterBroker', 0, { brokerId: 5 })).to.deep.equal({
      throttleTimeMs: 0,
      errorCode: ErrorCode.BROKER_ID_NOT_REGISTERED,
      errorMessage: 'Broker ID 5 is not currently registered',
    });
  });

  it('makes this node lead no partitions until it restarts, although consumers can still fetch from its replicas', async () => {
    await using broker = await start();
    const ask = handlersOf(broker);
    expect(await produce(broker)).to.equal(ErrorCode.NONE);
    expect((await ask('unregisterBroker', 0, { brokerId: 1 })).errorCode).to.equal(ErrorCode.NONE);
    expect((await ask('metadata', 12, { topics: null })).brokers).to.deep.equal([]);
    expect(await produce(broker)).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect(await fetched(broker, 10)).to.deep.equal([ErrorCode.NOT_LEADER_OR_FOLLOWER, -1n]);
    expect(await fetched(broker, 11)).to.deep.equal([ErrorCode.NONE, 1n]);
    const resources = [{ resourceType: 4, resourceName: '1', configs: [{ name: CORDONED, configOperation: 0, value: '*' }] }];
    const { responses } = await ask('incrementalAlterConfigs', 1, { resources, validateOnly: false });
    expect(responses[0]?.errorCode).to.equal(ErrorCode.NONE);
    await broker.stop();

    await using again = await start();
    expect(await produce(again)).to.equal(ErrorCode.NONE);
    expect(await fetched(again, 11)).to.deep.equal([ErrorCode.NONE, 2n]);
  });
});
