/** The core of the fixtures for Node.js. `compat/package` runs them in the real runners. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { formatTestSummary } from '../../../src/library/runners/test-summary.ts';
import { createFixtures } from '../../../src/library/runners/fixtures.ts';
import { findNeedsBlumfeldError, type SuiteFixture } from '../../../src/library/runners/suite-fixture.ts';
import { NeedsBlumfeld } from '../../../src/other-kafka/needs-blumfeld.ts';
import { controlOf } from '../../support/control.ts';

describe('the fixture of a suite', () => {
  let fixture: SuiteFixture;
  const { useBroker, useCluster } = createFixtures((created) => (fixture = created));
  const first = {};
  const second = {};
  afterEach(() => fixture.stop());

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
