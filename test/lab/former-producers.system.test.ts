/** Producers that were made once, through resets and restores. They recover from no error that a client could not retry. */
import { expect } from 'chai';
import { markInterruptedTransactions, type PreResetProducer } from '../../src/lab/snapshots/former-producers.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import type { Partition } from '../../src/partition/partition.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../support/plain-client.ts';

type Whole = Broker | Cluster;
type Kind = 'idempotent' | 'version 1' | 'version 2';

const PATIENCE_MS = 30_000;
const RETRIED: readonly number[] = [
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
];

/** Keeps its id, epoch and sequence number as clients do, and retries only what all of them retry. */
class Producer {
  readonly #whole: Whole;
  readonly #kind: Kind;
  readonly #transactionalId: string;
  identity = { producerId: -1n, producerEpoch: -1 };
  sequence = 0;
  #isAdded = false;

  constructor(whole: Whole, kind: Kind, transactionalId: string) {
    this.#whole = whole;
    this.#kind = kind;
    this.#transactionalId = transactionalId;
  }

  /** Tries one broker after another. */
  async #ask<N extends ApiName>(
    name: N,
    version: number,
    request: ApiTypes[N]['requestDraft'],
    errorOf: (response: ApiTypes[N]['response']) => number | undefined,
  ): Promise<ApiTypes[N]['response']> {
    const servers = this.#whole.bootstrapServers.split(',');
    const deadlineMs = Date.now() + PATIENCE_MS;
    for (let attempt = 0; ; attempt++) {
      const plain = new PlainClient(address(servers[attempt % servers.length] ?? ''));
      const response = await plain.call(name, request, version, 'producer').finally(() => plain.close());
      const error = errorOf(response) ?? -1;
      if (error === ErrorCode.NONE) return response;
      if (!RETRIED.includes(error) || Date.now() > deadlineMs) throw new Error(`${name} failed with error ${error}`);
    }
  }

  async init(): Promise<this> {
    const transactionalId = this.#kind === 'idempotent' ? null : this.#transactionalId;
    if (transactionalId !== null) await this.#ask('findCoordinator', 3, { key: transactionalId, keyType: 1 }, (r) => r.errorCode);
    const request = { transactionalId, transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = await this.#ask('initProducerId', 4, request, (r) => r.errorCode);
    this.identity = { producerId, producerEpoch };
    return this;
  }

  async send(value: string): Promise<void> {
    const transactional = this.#kind !== 'idempotent';
    if (this.#kind === 'version 1' && !this.#isAdded) {
      const request = {
        v3AndBelowTransactionalId: this.#transactionalId,
        v3AndBelowProducerId: this.identity.producerId,
        v3AndBelowProducerEpoch: this.identity.producerEpoch,
        v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
      };
      await this.#ask(
        'addPartitionsToTxn',
        3,
        request,
        (r) => r.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode,
      );
      this.#isAdded = true;
    }
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from(value), timestamp: Date.now() }],
      producerId: Number(this.identity.producerId),
      producerEpoch: this.identity.producerEpoch,
      baseSequence: this.sequence,
      transactional,
    });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: transactional ? this.#transactionalId : null, acks: -1, timeoutMs: 30_000, topicData };
    await this.#ask(
      'produce',
      this.#kind === 'version 2' ? 12 : 9,
      request,
      (r) => r.responses[0]?.partitionResponses[0]?.errorCode,
    );
    this.sequence++;
  }

  async end(committed = true): Promise<void> {
    if (this.#kind === 'idempotent') return;
    const request = { transactionalId: this.#transactionalId, ...this.identity, committed };
    const { producerId, producerEpoch } = await this.#ask(
      'endTxn',
      this.#kind === 'version 2' ? 5 : 3,
      request,
      (r) => r.errorCode,
    );
    this.#isAdded = false;
    if (this.#kind !== 'version 2') return;
    this.identity = { producerId, producerEpoch };
    this.sequence = 0;
  }

  async write(...values: readonly string[]): Promise<void> {
    for (const value of values) await this.send(value);
    await this.end();
  }
}

const failureOf = (act: Promise<unknown>): Promise<string> =>
  act.then(
    () => 'no failure',
    (error: Error) => error.message,
  );

const settings = { 'transaction.state.log.num.partitions': 2 };
const STARTS: Readonly<Record<string, () => Promise<Whole>>> = {
  'a broker': () => Broker.start({ port: 0, topics: { orders: 1 }, settings }),
  'a cluster': () => Cluster.start({ brokers: 3, topics: { orders: { partitions: 1, replicas: 3 } }, settings }),
};

for (const [name, start] of Object.entries(STARTS))
  describe(`producers that outlive a reset or a restore of ${name}`, function () {
    this.timeout(60_000);
    let whole: Whole;
    let count = 0;
    before(async () => {
      whole = await start();
      await whole.snapshot('empty');
    });
    beforeEach(() => whole.reset());
    after(() => whole.stop());

    const expectValues = async (...values: readonly string[]): Promise<void> => {
      expect((await whole.messages('orders')).map(({ value }) => value)).to.deep.equal(values);
    };

    for (const kind of ['idempotent', 'version 1', 'version 2'] as const) {
      const started = (id = `payments-${count++}`): Promise<Producer> => new Producer(whole, kind, id).init();

      it(`${kind}: continues after a reset, and after snapshots from before and after its start`, async () => {
        const producer = await started();
        await producer.write('seed');
        await whole.snapshot('seeded');
        for (const round of ['a', 'b']) {
          await producer.write('lost', 'lost too');
          await whole.restore('seeded');
          await producer.write(round, 'next');
          await expectValues('seed', round, 'next');
        }
        for (const replace of [() => whole.reset(), () => whole.restore('empty')]) {
          await replace();
          await replace();
          await producer.write('only');
          await expectValues('only');
        }
      });

      it(`${kind}: is checked as strictly as before from its first batch on`, async () => {
        const producer = await started();
        await producer.write('seed');
        await whole.snapshot('seeded');
        await producer.write('lost');
        await whole.restore('seeded');
        await producer.send('once');
        producer.sequence++;
        expect(await failureOf(producer.send('gap'))).to.contain(`error ${ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER}`);
        producer.sequence -= 2;
        await producer.write('once', 'last');
        await expectValues('seed', 'once', 'last');
      });

      if (kind === 'idempotent') continue;

      const lost = `endTxn failed with error ${kind === 'version 2' ? ErrorCode.TRANSACTION_ABORTABLE : ErrorCode.UNKNOWN_PRODUCER_ID}`;

      it(`${kind}: cannot commit a transaction whose records are gone, and continues after an abort`, async () => {
        const producer = await started();
        for (const commit of [() => producer.end(), () => producer.write('credit'), undefined]) {
          await producer.send('debit');
          await whole.reset();
          await whole.restore('empty');
          if (commit !== undefined) expect(await failureOf(commit())).to.equal(lost);
          await producer.end(false);
          await producer.write('after');
          await expectValues('after');
        }
      });

      it(`${kind}: cannot commit a transaction of which the snapshot has only a part`, async () => {
        const producer = await started();
        await producer.send('in the snapshot');
        await whole.snapshot('part');
        await producer.send('debit');
        await whole.restore('part');
        expect(await failureOf(producer.write('credit'))).to.equal(lost);
        await producer.end(false);
        await producer.write('after');
        await expectValues('after');
      });

      it(`${kind}: finds a transaction of the snapshot open, and can end it each time`, async () => {
        const producer = await started();
        await producer.send('open');
        await whole.snapshot('open');
        for (const round of ['a', 'b']) {
          await whole.restore('open');
          expect(await whole.messages('orders')).to.deep.equal([]);
          await producer.write(round);
          await expectValues('open', round);
        }
      });

      it(`${kind}: stays fenced, and is fenced by a new producer`, async () => {
        const id = `payments-${count++}`;
        const zombie = await started(id);
        await whole.snapshot('zombie');
        const producer = await started(id);
        await whole.restore('zombie');
        const fenced = new RegExp(`error (${ErrorCode.PRODUCER_FENCED}|${ErrorCode.INVALID_PRODUCER_EPOCH})$`);
        expect(await failureOf(zombie.write('zombie'))).to.match(fenced);
        await producer.send('open');
        await whole.reset();
        const successor = await started(id);
        expect(await failureOf(producer.write('fenced'))).to.match(fenced);
        expect(await failureOf(successor.end())).to.contain(`error ${ErrorCode.INVALID_TXN_STATE}`);
        await successor.write('last');
        await expectValues('last');
      });
    }

    it('lists a transactional id from before only once it is used again, or if the snapshot has it', async () => {
      const listIds = async (): Promise<readonly string[]> => {
        const ids: string[] = [];
        for (const server of whole.bootstrapServers.split(',')) {
          const plain = new PlainClient(address(server));
          const request = { stateFilters: [], producerIdFilters: [] };
          const listing = await plain.call('listTransactions', request, 0, 'admin').finally(() => plain.close());
          expect(listing.errorCode).to.equal(ErrorCode.NONE);
          ids.push(...listing.transactionStates.map(({ transactionalId }) => transactionalId));
        }
        return ids;
      };
      const producer = await new Producer(whole, 'version 2', 'listed').init();
      for (const replace of [() => whole.reset(), () => whole.restore('empty')]) {
        await replace();
        expect(await listIds()).to.deep.equal([]);
        await replace();
        expect(await listIds()).to.deep.equal([]);
        await producer.write('again');
        expect(await listIds()).to.deep.equal(['listed']);
      }

      await whole.snapshot('listed');
      await new Producer(whole, 'version 2', 'later').init();
      await whole.restore('listed');
      expect(await listIds())
        .to.include('listed')
        .and.not.include('later');
    });

    it('assigns no producer id twice', async () => {
      const ids: bigint[] = [];
      for (const replace of [() => whole.reset(), () => whole.restore('empty'), () => whole.reset()]) {
        for (const kind of ['idempotent', 'version 2'] as const)
          ids.push((await new Producer(whole, kind, `payments-${count++}`).init()).identity.producerId);
        await replace();
      }
      expect(new Set(ids).size).to.equal(6);
    });
  });

describe('a reset of a broker after many transactional ids', function () {
  this.timeout(60_000);

  it('writes only the partitions that were used since the last one, and all producers continue', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 }, settings });
    const { topic } = broker.services.transactions;
    const ids = Array.from({ length: 12 }, (_, index) => `test-${index}`);
    const producers: Producer[] = [];
    for (const [index, id] of ids.entries())
      producers.push(await new Producer(broker, index % 3 === 0 ? 'version 2' : 'version 1', id).init());
    for (const producer of producers) await producer.write('before');
    await broker.reset();

    const appendCounts = [0, 0];
    for (const index of appendCounts.keys()) {
      const partition = topic.partition(index) as Partition;
      const append = partition.append.bind(partition);
      partition.append = (...parameters) => {
        appendCounts[index] = (appendCounts[index] ?? 0) + 1;
        return append(...parameters);
      };
    }
    await broker.reset();
    expect(appendCounts).to.deep.equal([0, 0]);

    await producers[0]?.write('between');
    // This waits for the last record of the transaction, which follows the response.
    expect(await broker.messages('orders')).to.have.length(1);
    appendCounts.fill(0);
    await broker.reset();
    const usedIndex = topic.partitionOf('test-0');
    expect(appendCounts[usedIndex]).to.equal(1);
    expect(appendCounts[1 - usedIndex]).to.equal(0);

    for (const producer of producers.slice(0, 6)) await producer.write('after');
    expect(await broker.messages('orders')).to.have.length(6);
  });

  it('searches no list of all writes for each open transaction', () => {
    const writes = Array.from({ length: 100 }, (_, producerId) => ({ producerId, mark: `write ${producerId}` }));
    const producers = writes.map(
      ({ producerId }) => ({ producerId, state: 'Ongoing', isInterrupted: false }) as PreResetProducer,
    );
    let readCount = 0;
    const countedWrites = writes.map(({ producerId, mark }) => ({
      mark,
      get producerId() {
        readCount++;
        return producerId;
      },
    }));

    const markedProducers = markInterruptedTransactions(producers, countedWrites, writes.slice(1));

    expect(markedProducers.filter(({ isInterrupted }) => isInterrupted).map(({ producerId }) => producerId)).to.deep.equal([0]);
    expect(readCount).to.be.below(3 * writes.length);
  });

  it('keeps the unused ids through a restart', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 }, settings });
    const producer = await new Producer(broker, 'version 2', 'payments').init();
    await producer.write('before');
    await broker.reset();
    await broker.reset();
    await broker.restart();
    await producer.write('after');
    expect((await broker.messages('orders')).map(({ value }) => value)).to.deep.equal(['after']);
  });
});
