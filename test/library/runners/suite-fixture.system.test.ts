/** The core of the fixtures for Node.js. `compat/package` runs them in the real runners. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { formatTestSummary } from '../../../src/library/runners/test-summary.ts';
import { createFixtures } from '../../../src/library/runners/fixtures.ts';
import { findNeedsBlumfeldError, SuiteFixture } from '../../../src/library/runners/suite-fixture.ts';
import { NeedsBlumfeld } from '../../../src/other-kafka/needs-blumfeld.ts';
import { controlOf } from '../../support/control.ts';
import { errorOf, fixtureOn, startServer } from '../../support/other-kafka.ts';

describe('the fixture of a suite', () => {
  let fixture: SuiteFixture;
  // A declared fixture is global until it stops, so `getBroker` would find it in a later file.
  const declaredFixtures: SuiteFixture[] = [];
  const { useBroker, useCluster } = createFixtures((created) => {
    fixture = created;
    declaredFixtures.push(created);
  });
  const first = {};
  const second = {};
  afterEach(async () => {
    for (const usedFixture of new Set([fixture, ...declaredFixtures.splice(0)])) await usedFixture.stop();
  });

  async function offsetsAfterSend(broker: Broker): Promise<readonly number[]> {
    await controlOf(() => broker).ask('POST', 'topics/orders/messages', { value: 'one' });
    return (await broker.messages('orders')).map(({ offset }) => offset);
  }

  for (const [beforeEach, offsets] of [
    [undefined, [0]],
    ['clear', [2]],
    ['keep', [0, 1, 2]],
  ] as const)
    it(`applies beforeEach: ${beforeEach} only while no other test runs`, async () => {
      const broker = useBroker({ topics: { orders: 1 }, control: true, beforeEach });
      await fixture.beginTest(first);
      await offsetsAfterSend(broker);
      await fixture.beginTest(second);
      expect(await offsetsAfterSend(broker)).to.deep.equal([0, 1]);
      for (const test of [first, second]) expect(await fixture.endTest(test, 'passed')).to.equal('');
      await fixture.beginTest(first);
      expect(await offsetsAfterSend(broker)).to.deep.equal(offsets);
    });

  it('starts the stopped brokers of a cluster again', async () => {
    const cluster = useCluster({ brokers: 2 });
    await fixture.beginTest(first);
    await cluster.brokers[1]?.stop();
    await fixture.endTest(first, 'passed');
    await fixture.beginTest(second);
    expect(cluster.brokers.map(({ isRunning }) => isRunning)).to.deep.equal([true, true]);
  });

  async function captureStandardError(run: () => Promise<unknown>): Promise<string> {
    const write = process.stderr.write.bind(process.stderr);
    const chunks: unknown[] = [];
    process.stderr.write = (chunk) => chunks.push(chunk) > 0;
    await run().finally(() => (process.stderr.write = write));
    return chunks.join('');
  }

  for (const kind of ['a cluster', 'another Kafka'])
    it(`returns to the data of the set-up in ${kind}`, async () => {
      await using server = await startServer();
      const options = { beforeEach: 'restore' } as const;
      const kafka = kind === 'a cluster' ? await Cluster.start({ brokers: 2 }) : await fixtureOn(server.bootstrapServers);
      fixture = new SuiteFixture(async () => kafka, options);
      await fixture.start();
      await kafka.createTopic('prices');
      await kafka.produce('prices', 'seed');

      for (const test of [first, second]) {
        await fixture.beginTest(test);
        expect(kafka.faults.list()).to.deep.equal([]);
        expect(await kafka.produce('prices', 'one')).to.deep.equal({ partition: 0, offset: 1 });
        if (kind === 'a cluster') kafka.faults.on('Heartbeat').disconnect().once();
        await fixture.endTest(test, 'passed');
      }
      await fixture.stop();
    });

  it('warns if it deletes the data of a set-up, but not that of a test', async () => {
    const broker = useBroker({ topics: { orders: 1, unused: 1 }, users: { alice: 'secret' } });
    const beginTest = () => captureStandardError(() => fixture.beginTest(first));
    await fixture.start();
    await broker.produce('orders', 'seed');
    expect(await beginTest()).to.include('has prepared: records in orders. Set');

    await broker.createTopic('of-test');
    await fixture.endTest(first, 'passed');
    expect(await beginTest()).to.equal('');

    await fixture.endTest(first, 'passed');
    await broker.createTopic('of-describe');
    expect(await beginTest()).to.include('between two tests: the topic of-describe.');
  });

  it('ends the tails and hanging functions of a failed test, but not the waits of the set-up', async () => {
    const broker = useBroker({ topics: { orders: 1 } });
    await fixture.start();
    const setUpWait = broker.waitFor({ topic: 'orders', messages: 1 }, { timeoutMs: 60_000 });
    await fixture.beginTest(first);
    const tailError = errorOf(broker.tail('orders').next());
    void broker.waitFor(() => new Promise(() => undefined));

    const report = await fixture.endTest(first, 'failed');
    expect(report).to.include('the next message in orders').and.include('it has not returned');
    expect((await tailError).message).to.equal('the test that began this wait has ended');

    await broker.produce('orders', 'one');
    expect(await setUpWait).to.have.length(1);
  });

  it('keeps a wait that may belong to a concurrent test', async () => {
    const broker = useBroker({ topics: { orders: 1 } });
    await Promise.all([fixture.beginTest(first), fixture.beginTest(second)]);
    const wait = broker.waitFor({ topic: 'orders', messages: 1 }, { timeoutMs: 60_000 });
    expect(await fixture.endTest(first, 'failed')).to.include('1 message in orders; there is none');

    await broker.produce('orders', 'one');
    expect(await wait).to.have.length(1);
  });

  for (const endWaits of [undefined, true, false])
    it(`applies endWaits: ${endWaits} to the wait that a passed test leaves`, async () => {
      const broker = useBroker({ topics: { orders: 1 }, endWaits });
      await fixture.beginTest(first);
      const wait = broker.waitFor({ topic: 'orders', messages: 1 }, { timeoutMs: 60_000 });
      await fixture.endTest(first, 'passed');
      const warning = await captureStandardError(() => fixture.beginTest(second));
      expect(warning.includes('Set endWaits')).to.equal(endWaits === undefined);

      await broker.produce('orders', 'one');
      const [{ status }] = await Promise.allSettled([wait]);
      expect(status).to.equal(endWaits ? 'rejected' : 'fulfilled');
    });

  it('skips for its own like on another Kafka, and fails for that of the run unless it is told to skip', async () => {
    await using server = await startServer();
    const findSkipReason = async (options: Parameters<typeof useBroker>[0]) => {
      useBroker(options);
      await fixture.start();
      await fixture.stop();
      return fixture.skipError?.need;
    };

    process.env['BLUMFELD_KAFKA'] = server.bootstrapServers;
    try {
      expect(await findSkipReason({ like: 'kafka:3.0' })).to.equal('the option like');

      process.env['BLUMFELD_LIKE'] = 'kafka:2.8';
      const error = await errorOf(findSkipReason({}));
      expect(error.message).to.include('set skipOnOtherKafka').and.include('BLUMFELD_LIKE');
      expect(findNeedsBlumfeldError(error)).to.equal(undefined);
      expect(await findSkipReason({ skipOnOtherKafka: true })).to.equal('the option like');
      expect(await findSkipReason({ like: 'kafka:3.0' })).to.equal('the option like');
    } finally {
      delete process.env['BLUMFELD_KAFKA'];
      delete process.env['BLUMFELD_LIKE'];
    }
  });

  it('skips for other options on another Kafka, unless it has its own thread', async () => {
    await using server = await startServer();
    const start = (thread: boolean): Promise<void> => {
      useBroker({ tls: 'auto', thread });
      return fixture.start();
    };

    process.env['BLUMFELD_KAFKA'] = server.bootstrapServers;
    try {
      await start(false);
      expect(fixture.skipError?.need).to.equal('the option tls');
      await fixture.stop();
      expect((await errorOf(start(true))).message).to.include('set skipOnOtherKafka');
    } finally {
      delete process.env['BLUMFELD_KAFKA'];
    }
  });

  it('names a use before the start, and a wrong option', () => {
    const broker = useBroker();
    expect(broker instanceof Broker).to.equal(true);
    expect(() => broker.bootstrapServers).to.throw('has not started; use it in tests and in later hooks');
    expect(() => useBroker({ beforeEach: 'wipe' as 'clear' })).to.throw('beforeEach is "wipe"');
  });
});

describe('the skipped tests of another Kafka', () => {
  it('include those that wrap the error', () => {
    const cause = new NeedsBlumfeld('fork()');
    expect([
      findNeedsBlumfeldError(new Error('failed', { cause })),
      findNeedsBlumfeldError(new Error(cause.message)),
    ]).to.deep.equal([cause, undefined]);
  });

  it('are counted by their needs, the most frequent one first', () => {
    expect(formatTestSummary('localhost:9092', 1, [])).to.equal('1 test ran on Apache Kafka at localhost:9092');
    expect(formatTestSummary('localhost:9092', 38, ['the clock', 'faults', 'a cluster', 'faults'])).to.equal(
      '38 tests ran on Apache Kafka at localhost:9092; 4 were skipped: 2 need faults, 1 needs a cluster, 1 needs the clock',
    );
  });
});
