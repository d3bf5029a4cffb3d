/**
 * A controlled shutdown as clients see it: every request gets a response, and producers continue without errors after the
 * restart.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { BusyProducer } from '../support/busy-producer.ts';
import { address, type NoAnswer, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const TOPIC = 'orders';
const PRODUCERS = 4;
const ROUNDS = 3;
const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };

/** Simulates a process that cannot run for a second after each turn of the event loop while `isBusy` is true. */
class BusyClock extends NodeClock {
  isBusy = false;
  #lostMs = 0;

  override monotonic(): number {
    return super.monotonic() + this.#lostMs;
  }

  override endOfTurn(run: () => void): void {
    super.endOfTurn(() => {
      if (this.isBusy) this.#lostMs += 1000;
      run();
    });
  }
}

describe('a controlled shutdown', () => {
  let directory: string;
  let broker: Broker;
  let clock: BusyClock;

  const start = async (): Promise<void> => {
    clock = new BusyClock();
    broker = await Broker.start({ port: 0, dataDir: directory, topics: { [TOPIC]: PRODUCERS }, clock });
  };
  const produced = (text: string) => ({
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: batchOf([text]) }] }],
  });

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'blumfeld-'));
    await start();
  });
  afterEach(async () => {
    await broker.stop();
    rmSync(directory, { recursive: true });
  });

  it('answers every request of a busy idempotent producer, which continues in order after the restart', async () => {
    const producers = Array.from({ length: PRODUCERS }, (_, index) => new BusyProducer({ topic: TOPIC, index }));
    for (let round = 1; round <= ROUNDS; round++) {
      const acknowledged = producers.map((producer) => producer.acknowledged);
      const ended = producers.map((producer) => producer.run(address(broker.bootstrapServers)));
      while (producers.some((producer, i) => producer.acknowledged < (acknowledged[i] ?? 0) + 20))
        await new Promise(setImmediate);
      await broker.stop();
      await Promise.all(ended);
      if (round < ROUNDS) await start();
    }
    for (const { answers, unanswered } of producers) {
      expect(unanswered).to.deep.equal(Array(ROUNDS).fill(0));
      expect([...answers.keys()].sort((a, b) => a - b)).to.deep.equal([ErrorCode.NONE, ErrorCode.NOT_LEADER_OR_FOLLOWER]);
    }
  });

  for (const machine of ['idle', 'busy']) {
    it(`answers pending requests, then returns NOT_LEADER_OR_FOLLOWER, then disconnects (${machine} machine)`, async () => {
      const client = new PlainClient(address(broker.bootstrapServers));
      await client.call('metadata', { topics: null }, 12, 'c');
      const drafts = Array.from({ length: 200 }, (_, i) => produced(`${i}`));
      const errors: (number | undefined)[] = [];
      let stopped: Promise<void> | undefined;
      for await (const { responses } of client.calls('produce', drafts, 9, 'c')) {
        errors.push(responses[0]?.partitionResponses[0]?.errorCode);
        clock.isBusy = machine === 'busy';
        stopped ??= broker.stop();
      }
      expect(errors).to.deep.equal(Array(drafts.length).fill(ErrorCode.NONE));
      let late: number | undefined;
      do {
        const { responses } = await client.call('produce', produced('late'), 9, 'c');
        late = responses[0]?.partitionResponses[0]?.errorCode;
      } while (late === ErrorCode.NONE);
      expect(late).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      const id = await client.call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 4, 'c');
      expect(id.errorCode).to.equal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
      const { topics } = await client.call('metadata', { topics: null }, 12, 'c');
      const [partition] = topics.find(({ name }) => name === TOPIC)?.partitions ?? [];
      expect([partition?.errorCode, partition?.leaderId]).to.deep.equal([ErrorCode.LEADER_NOT_AVAILABLE, -1]);
      const end = await client.next().catch((error: unknown) => error);
      expect((end as NoAnswer).message).to.equal('closed');
      await stopped;
      client.close();
    });
  }

  it('returns KAFKA_STORAGE_ERROR until the end if the disk has failed', async () => {
    let hasFailed = false;
    const files = new FakeFiles(() => Date.now(), {
      beforeOperation: (operation, path) => {
        if (hasFailed) throw new StorageFailure(operation, path, 'ENOSPC');
      },
    });
    const failing = await Broker.start({ port: 0, topics: { [TOPIC]: 1 }, logLevel: 'error', log: silent, world: { files } });
    const client = new PlainClient(address(failing.bootstrapServers));
    const produce = async (): Promise<number | undefined> => {
      const { responses } = await client.call('produce', produced('late'), 9, 'c');
      return responses[0]?.partitionResponses[0]?.errorCode;
    };
    expect(await produce()).to.equal(ErrorCode.NONE);
    hasFailed = true;
    expect(await produce()).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
    const stopped = failing.stop().catch((error: unknown) => error);
    const isLate = async (): Promise<boolean> => {
      const { topics } = await client.call('metadata', { topics: null }, 12, 'c');
      return topics[0]?.partitions[0]?.errorCode === ErrorCode.LEADER_NOT_AVAILABLE;
    };
    while (!(await isLate()));
    expect(await produce()).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
    client.close();
    expect(await stopped).to.be.instanceOf(StorageFailure);
  });

  it('does not wait for delayed fetches or idle connections', async () => {
    const [idle, parked] = [0, 1].map(() => new PlainClient(address(broker.bootstrapServers))) as [PlainClient, PlainClient];
    for (const client of [idle, parked]) await client.call('apiVersions', {}, 0, 'c');
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
    const asked = { maxWaitMs: 15_000, minBytes: 1, maxBytes: 1000, topics, forgottenTopicsData: [] };
    const answer = parked.call('fetch', asked, 12, 'c').catch((error: unknown) => error);
    await idle.call('apiVersions', {}, 0, 'c');
    await broker.stop();
    await start();
    expect(((await answer) as NoAnswer).message).to.equal('closed');
    for (const client of [idle, parked]) client.close();
  });
});
