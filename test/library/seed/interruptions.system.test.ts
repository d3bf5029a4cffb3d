/** Interrupts the writing of a seed at random requests, while a client writes to the same topic. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { addPartitions } from '../../../src/admin/topic-changes.ts';
import type { Kafka } from '../../../src/client/kafka.ts';
import { createInProcessClient } from '../../../src/lab/own-broker.ts';
import { Broker } from '../../../src/library/broker.ts';
import { listChangedSeeds, Seeds } from '../../../src/library/seed/seeds.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { useProjectFolder } from '../../support/project-folder.ts';
import { checked, THOROUGH } from '../../support/property.ts';

/** A batch holds a few records. */
const CONFIGS = { 'max.message.bytes': '150' };

interface Interruption {
  /** The number of batches that are written and acknowledged. */
  readonly batchCount: number;
  readonly storesNextBatch: boolean;
  readonly addsPartition: boolean;
}

describe('a seed whose start is interrupted', function () {
  this.timeout(THOROUGH ? 1_200_000 : 120_000);
  const { at, write } = useProjectFolder();
  const getDirectory = () => ({ files: new NodeFiles(), dataDir: at('data') });
  const getTopic = () => ({ name: 'prices', partitions: 3, replicationFactor: 1, configs: CONFIGS, seed: at('seed.jsonl') });

  function writeSeed(keys: readonly (string | null)[]): void {
    write('seed.jsonl', keys.map((key, index) => `${JSON.stringify({ key, value: `seed ${index}` })}\n`).join(''));
  }

  const startBroker = (seed?: string): Promise<Broker> =>
    Broker.start({
      port: 0,
      dataDir: at('data'),
      logLevel: 'error',
      topics: { prices: { partitions: 3, configs: CONFIGS, ...(seed && { seed }) } },
    });

  async function startAndInterrupt({ batchCount, storesNextBatch, addsPartition }: Interruption): Promise<void> {
    const seeds = await Seeds.read({ topics: [getTopic()] }, getDirectory(), expect.fail);
    await seeds.noteNewTopics([at('data')]);
    await using broker = await startBroker();
    await broker.produce('prices', 'of a client');

    const kafka = createInProcessClient(broker.registryHost);
    let remainingCount = batchCount;
    const sendToBroker: Kafka['sendToBroker'] = async (id, name, request) => {
      if (name !== 'produce' || remainingCount-- > 0) return kafka.sendToBroker(id, name, request);
      if (storesNextBatch) await kafka.sendToBroker(id, name, request);
      throw new Error('killed');
    };
    await seeds
      .completeNewTopics({ kafka: { ...kafka, sendToBroker }, registry: undefined })
      .catch((error: unknown) => expect(String(error)).to.contain('killed'));

    await broker.produce('prices', 'of a client');
    const { topics } = await kafka.sendToAnyBroker('metadata', { topics: [{ name: 'prices' }] });
    if (addsPartition) await addPartitions('prices', Number(topics[0]?.partitions.length) + 1, kafka);
  }

  it("is complete after the next start, once and in order, beside the client's records", () =>
    checked(
      fc.asyncProperty(
        fc.array(fc.constantFrom(null, 'a', 'b', 'c', 'd'), { minLength: 20, maxLength: 60 }),
        fc.array(fc.record({ batchCount: fc.nat(5), storesNextBatch: fc.boolean(), addsPartition: fc.boolean() }), {
          minLength: 1,
          maxLength: 3,
        }),
        async (keys, interruptions) => {
          rmSync(at('data'), { recursive: true, force: true });
          writeSeed(keys);
          for (const interruption of interruptions) await startAndInterrupt(interruption);

          await using broker = await startBroker(at('seed.jsonl'));
          const messages = await broker.messages('prices', { limit: 1000 });
          const seeded = messages
            .filter(({ value }) => value !== 'of a client')
            .map(({ value, partition, offset }) => ({ index: Number(value?.slice('seed '.length)), partition, offset }))
            .toSorted((a, b) => a.index - b.index);

          expect(seeded.map(({ index }) => index)).to.deep.equal([...keys.keys()]);
          expect(messages.length - seeded.length).to.equal(2 * interruptions.length);
          for (const [key, records] of Map.groupBy(seeded, ({ index }) => keys[index])) {
            if (key === null) continue;
            expect(new Set(records.map(({ partition }) => partition)), `partitions of ${key}`).to.have.lengthOf(1);
            expect(records).to.deep.equal(records.toSorted((a, b) => a.offset - b.offset));
          }
        },
      ) as never,
      THOROUGH ? 300 : 12,
    ));

  it('is not mixed with another file, and is completed on the way back', async () => {
    const keys = Array.from({ length: 30 }, () => 'a');
    const countRecords = async (): Promise<number> => {
      await using broker = await startBroker(at('seed.jsonl'));
      return (await broker.messages('prices')).filter(({ key }) => key !== null).length;
    };
    writeSeed(keys);
    await startAndInterrupt({ batchCount: 1, storesNextBatch: false, addsPartition: false });

    writeSeed([...keys, 'b']);
    expect(await listChangedSeeds([getTopic()], getDirectory(), 'delete it')).to.deep.equal([
      'topic prices has only a part of its former seed, because a start was interrupted; to start afresh, delete it',
    ]);
    expect(await countRecords()).to.be.within(1, 9);

    writeSeed(keys);
    expect(await countRecords()).to.equal(30);
  });
});
