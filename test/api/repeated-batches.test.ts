/** A producer repeats the batches that it had in flight, after the broker has loaded the producer state from a snapshot. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { Log } from '../../src/log/log.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { handlersOf } from '../support/handlers.ts';
import { batchOf } from '../support/small-broker.ts';

const OUT_OF_ORDER = `error ${ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER}`;

describe('Repeated batches', () => {
  const timestamp = Date.now();
  let dataDir: string;
  let broker: Broker;

  const start = async (settings = {}): Promise<void> => {
    broker = await Broker.start({ port: 0, dataDir, topics: { orders: 1 }, settings });
  };
  const restart = async (settings = {}): Promise<void> => broker.stop().then(() => start(settings));
  const log = (): Log => broker.services.partitions.find('orders', 0)?.log as Log;

  beforeEach(async () => {
    dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-repeated-'));
    await start();
  });
  afterEach(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true });
  });

  /** Returns the base offset or the error. */
  async function produce(records: Buffer): Promise<number | string> {
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const { responses } = await handlersOf(broker)('produce', 9, { acks: -1, timeoutMs: 1000, topicData });
    const answer = responses[0]?.partitionResponses[0];
    return answer?.errorCode === ErrorCode.NONE ? Number(answer.baseOffset) : `error ${answer?.errorCode}`;
  }

  /** Each batch has two records. */
  async function send(sequences: readonly number[], producerEpoch = 0, producerId = 7): Promise<(number | string)[]> {
    const answers = [];
    for (const baseSequence of sequences)
      answers.push(await produce(batchOf(['a', 'b'], { timestamp, producerId, producerEpoch, baseSequence })));
    return answers;
  }

  const reloads: Record<string, () => Promise<unknown>> = {
    'a clean restart': restart,
    'two restarts': () => restart().then(() => restart()),
    'a roll and a restart': async () => {
      log().roll();
      await restart();
    },
    'a roll and a truncation': async () => {
      const { logEndOffset } = log();
      log().roll();
      await produce(batchOf(['truncated']));
      await log().truncateTo(logEndOffset);
    },
    'a roll and a restore': async () => {
      log().roll();
      await broker.snapshot('rolled');
      await broker.restore('rolled');
    },
  };
  for (const [name, reload] of Object.entries(reloads))
    it(`get their first offsets after ${name}`, async () => {
      await send([0, 2]);
      const offsets = await send([4, 6, 8, 10, 12]);
      await reload();
      expect(await send([4, 6, 8, 10, 12, 14])).to.deep.equal([...offsets, 14]);
    });

  it('are found in any order, far apart, in several segments and among those of other producers', async () => {
    const offsets = [];
    for (const sequence of [0, 2, 4, 6]) {
      offsets.push(...(await send([sequence])));
      await send([sequence], 0, 8);
      await produce(batchOf(Array.from({ length: 3000 }, String)));
      if (sequence === 2) log().roll();
    }
    await restart();
    offsets.push(...(await send([8])));
    expect(await send([8, 6, 4, 2, 0])).to.deep.equal(offsets.toReversed());
  });

  it('are found for two connections at once', async () => {
    const offsets = await send([0, 2, 4, 6, 8]);
    await restart();
    const answers = await Promise.all([send([4, 6]), send([6, 0, 2])]);
    expect(answers.flat()).to.deep.equal([2, 3, 3, 0, 1].map((index) => offsets[index]));
  });

  it('are found in a topic with LogAppendTime, and where the sequence numbers wrap', async () => {
    const settings = { 'log.message.timestamp.type': 'LogAppendTime' };
    const sequences = [2 ** 31 - 4, 2 ** 31 - 2, 0, 2];
    await restart(settings);
    await produce(batchOf(['first', 'second']));
    expect(await send(sequences)).to.deep.equal([2, 4, 6, 8]);
    await restart(settings);
    expect(await send(sequences)).to.deep.equal([2, 4, 6, 8]);
  });

  it('are refused if five later batches are stored, or if no stored batch has their sequence numbers', async () => {
    await send([0, 2, 4, 6, 8, 10]);
    await send([2, 4], 0, 8);
    await restart();
    expect(await send([0, 3])).to.deep.equal([OUT_OF_ORDER, OUT_OF_ORDER]);
    expect(await send([0, 0, 2], 0, 8)).to.deep.equal([OUT_OF_ORDER, OUT_OF_ORDER, 12]);
  });

  it('are told from new batches by their timestamps after a restore, which may bring the producer ids of another cluster', async () => {
    await send([0, 2]);
    await broker.snapshot('early');
    await broker.restore('early');
    expect(await send([0])).to.deep.equal([0]);
    const other = { timestamp: timestamp + 1, producerId: 7, producerEpoch: 0 };
    expect(await produce(batchOf(['c', 'd'], { ...other, baseSequence: 0 }))).to.equal(4);
    expect(await produce(batchOf(['e', 'f'], { ...other, baseSequence: 2 }))).to.equal(6);
  });

  it('are not mistaken for batches of an earlier epoch', async () => {
    await send([1, 3]);
    await send([0, 2, 4], 1);
    await restart();
    expect(await send([1, 0], 1)).to.deep.equal([OUT_OF_ORDER, 4]);
  });
});
