import { expect } from 'chai';
import { Host, type HostResult } from '../../src/host/host.ts';
import type { Machine, MachineStep } from '../../src/machine/machine.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { flipBits } from '../log/log-fixture.ts';
import { SmallBroker } from '../support/small-broker.ts';

/**
 * A machine that adds numbers. A request with a negative number returns the sum. Any other request stores its number first. The
 * machine wakes 100 ms after it has stored a number, and then stores 1000.
 */
class Sums implements Machine<number, number, number, string> {
  sum = 0;
  wakeAtMs = Number.POSITIVE_INFINITY;
  readonly heard: string[];
  constructor(heard: string[]) {
    this.heard = heard;
  }

  #step(records: number[], requestId?: number, after: string[] = [], atomic = true): MachineStep<number, number, string> {
    const sum = records.reduce((all, one) => all + one, this.sum);
    return {
      records,
      isAtomic: atomic,
      followUps: after,
      effects: [],
      wakeAtMs: this.wakeAtMs,
      replies: requestId === undefined ? [] : [{ requestId, reply: sum }],
    };
  }

  apply(record: number): void {
    this.sum += record;
  }
  applyTransactionEnd(): void {
    this.heard.push('transaction');
  }
  onLoaded(): MachineStep<number, number, string> {
    if (Number.isNaN(this.sum)) throw new Error('no sum');
    this.heard.push(`loaded ${this.sum}`);
    return this.#step([]);
  }
  step(requestId: number, input: number, now: { monotonicMs: number }): MachineStep<number, number, string> {
    if (input < 0) return this.#step([], requestId);
    this.wakeAtMs = now.monotonicMs + 100;
    return this.#step([input], requestId, [`${input}`]);
  }
  onDeadline(): MachineStep<number, number, string> {
    this.wakeAtMs = Number.POSITIVE_INFINITY;
    return this.#step([500, 500], undefined, ['woken'], false);
  }
  onStored(after: string): MachineStep<number, number, string> {
    this.heard.push(`stored ${after}`);
    return this.#step([]);
  }
  onNotStored(after: string, error: ErrorCode): MachineStep<number, number, string> {
    this.heard.push(`not stored ${after}: ${error}`);
    return this.#step([]);
  }
}

async function hosted(replicas: readonly number[] = [1]) {
  const broker = new SmallBroker();
  await broker.createTopic('sums', 1, {}, replicas);
  const heard: string[] = [];
  const open = (overrides: Partial<Sums> = {}): Host<number, number, number, string> =>
    new Host({
      clock: broker.clock,
      partition: broker.partition('sums'),
      createMachine: () => Object.assign(new Sums(heard), overrides),
      readRecord: (_, value) => Number(value),
      writeRecord: (record) => ({ key: Buffer.from('k'), value: Buffer.from(String(record)) }),
      codec: 0,
      writeTimeoutMs: 5000,
      onLoadFailure: (failure) => heard.push(String(failure)),
    });
  return { broker, heard, open };
}

describe('Host', () => {
  it('replies once the records are committed, even to reads that follow them', async () => {
    const { broker, heard, open } = await hosted();
    const host = open();
    const answers: HostResult<number>[] = [];
    for (const input of [1, 2, -1]) void host.submit(input).then((answer) => answers.push(answer));
    await Promise.resolve();
    expect(answers).to.deep.equal([]);
    await broker.turn();
    expect(answers).to.deep.equal([1, 3, 3].map((reply) => ({ ok: true, reply })));
    expect(heard).to.deep.equal(['loaded 0', 'stored 1', 'stored 2']);
    expect(await host.submit(-1)).to.deep.equal({ ok: true, reply: 3 });
  });

  it('returns COORDINATOR_LOAD_IN_PROGRESS while it loads the log', async () => {
    const { broker, heard, open } = await hosted();
    const first = open();
    void first.submit(5);
    await broker.turn();
    first.close(ErrorCode.NOT_COORDINATOR);
    expect(await first.submit(1)).to.deep.equal({ ok: false, error: ErrorCode.NOT_COORDINATOR });
    const second = open();
    expect(await second.submit(-1)).to.deep.equal({ ok: false, error: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS });
    for (let turn = 0; second.state === 'loading' && turn < 20; turn++) await broker.turn();
    expect(heard.at(-1)).to.equal('loaded 5');
    expect(await second.submit(-1)).to.deep.equal({ ok: true, reply: 5 });
  });

  it('fails the load if the machine cannot start from the stored records', async () => {
    const { broker, heard, open } = await hosted();
    void open().submit(Number.NaN);
    await broker.turn();

    const host = open();
    for (let turn = 0; host.state === 'loading' && turn < 20; turn++) await broker.turn();

    expect(heard.at(-1)).to.equal('Error: no sum');
    expect(await host.submit(-1)).to.deep.equal({ ok: false, error: ErrorCode.NOT_COORDINATOR });
  });

  const violateInvariant = (): never => {
    throw new Error('impossible state');
  };

  for (const method of ['step', 'onStored', 'onDeadline']) {
    it(`closes if ${method} throws after the replay of a damaged batch`, async () => {
      const { broker, heard, open } = await hosted();
      void open({ onDeadline: () => new Sums([]).onLoaded() }).submit(4);
      await broker.turn();
      for (const { files, path, size } of broker.partition('sums').log.segmentList()) flipBits(files, path, size - 2, 1);

      const host = open({ [method]: violateInvariant });
      while (host.state === 'loading') await broker.turn();
      expect(heard.at(-1)).to.equal('loaded 5');

      void host.submit(1);
      await broker.advance(100);
      expect([host.state, heard.at(-1)]).to.deep.equal(['closed', 'Error: impossible state']);
    });
  }

  it('passes on an error of a machine that has replayed no damage', async () => {
    const { open } = await hosted();
    expect(await open({ step: violateInvariant }).submit(1).catch(String)).to.equal('Error: impossible state');
  });

  it('yields to other requests while it loads a large batch', async () => {
    const { broker, open } = await hosted();
    await broker.append(
      'sums',
      Array.from({ length: 1000 }, () => '1'),
    );
    const turns = broker.clock.endOfTurn.bind(broker.clock);
    let paused = 0;
    let elapsedMs = 0;
    broker.clock.monotonic = () => (elapsedMs += 4);
    broker.clock.endOfTurn = (run) => {
      paused++;
      turns(run);
    };
    const host = open();
    for (let turn = 0; host.state === 'loading' && turn < 50; turn++) await broker.turn();
    expect(host.state).to.equal('active');
    expect(paused).to.be.greaterThan(1);
  });

  it('loads records that are appended but not written to disk yet', async () => {
    const { broker, heard, open } = await hosted();
    const first = open();
    void first.submit(5);
    first.close(ErrorCode.NOT_COORDINATOR);
    const second = open();
    for (let turn = 0; second.state === 'loading' && turn < 20; turn++) await broker.turn();
    expect(heard.at(-1)).to.equal('loaded 5');
  });

  it('delays replies after loading until all loaded records are committed', async () => {
    const { broker, open } = await hosted([1, 2]);
    const first = open();
    void first.submit(5);
    await broker.turn();
    first.close(ErrorCode.NOT_COORDINATOR);
    const second = open();
    for (let turn = 0; second.state === 'loading' && turn < 20; turn++) await broker.turn();
    const answers: HostResult<number>[] = [];
    void second.submit(-1).then((answer) => answers.push(answer));
    await broker.turn();
    expect(answers).to.deep.equal([]);
    const { topicId } = broker.partition('sums');
    await broker.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId, partitionId: 0, isr: [1] } }]);
    await broker.turn();
    expect(answers).to.deep.equal([{ ok: true, reply: 5 }]);
  });

  it('wakes the machine at its deadline', async () => {
    const { broker, heard, open } = await hosted();
    const host = open();
    void host.submit(1);
    await broker.turn();
    await broker.advance(99);
    expect(heard).to.not.include('stored woken');
    await broker.advance(1);
    expect(heard).to.include('stored woken');
    expect(await host.submit(-1)).to.deep.equal({ ok: true, reply: 1001 });
  });

  it('returns the error of a failed append, and passes the mapped error to the machine', async () => {
    const { broker, heard, open } = await hosted();
    const host = open();
    const { log } = broker.partition('sums');
    log.updateConfig({ ...log.config, maxMessageBytes: 10 });
    expect(await host.submit(1)).to.deep.equal({ ok: false, error: ErrorCode.MESSAGE_TOO_LARGE });
    expect(heard).to.include(`not stored 1: ${ErrorCode.UNKNOWN_SERVER_ERROR}`);
    expect(await host.submit(-1)).to.deep.equal({ ok: true, reply: 0 });
  });

  it('discards the machine when a commit fails', async () => {
    const { broker, open } = await hosted();
    const host = open();
    const answer = host.submit(1);
    broker.partition('sums').fail(ErrorCode.KAFKA_STORAGE_ERROR);
    expect(await answer).to.deep.equal({ ok: false, error: ErrorCode.KAFKA_STORAGE_ERROR });
    expect(host.state).to.equal('closed');
    expect(host.pendingRequestCount).to.equal(0);
  });

  it('returns REQUEST_TIMED_OUT if records are not committed in time', async () => {
    const { broker, heard, open } = await hosted();
    const partition = broker.partition('sums');
    partition.applyLeaderAndIsr({ leader: 1, leaderEpoch: 0, partitionEpoch: 1, replicas: [1, 2], isr: [1, 2] });
    const host = open();
    let answer: HostResult<number> | undefined;
    void host.submit(1).then((one) => {
      answer = one;
    });
    await broker.advance(4999);
    expect(answer).to.equal(undefined);
    await broker.advance(1);
    expect(answer).to.deep.equal({ ok: false, error: ErrorCode.REQUEST_TIMED_OUT });
    expect(heard).to.deep.equal(['loaded 0']);
  });
});
