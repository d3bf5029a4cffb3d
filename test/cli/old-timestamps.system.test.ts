/** Retention deletes records by their timestamps, so the records of an old file can vanish soon after they were written. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { runClient } from '../support/client-command.ts';

const HOUR_MS = 3_600_000;
const linesOf = (...agesInHours: number[]): string =>
  agesInHours.map((hours) => `${JSON.stringify({ key: 'k', value: 'a', timestamp: Date.now() - hours * HOUR_MS })}\n`).join('');

describe('records with old timestamps', function () {
  this.timeout(60_000);
  let broker: Broker;
  const run = (args: readonly string[], input?: string) => runClient(broker.bootstrapServers, args, input);
  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1, stopped: 1, recent: 1, fresh: 1 } });
  });
  after(() => broker.stop());

  it('stop produce, which offers --now', async () => {
    const { code, stderr } = await run(['produce', 'stopped', '--json'], linesOf(1, 193, 1));
    expect([code, stderr]).to.deep.equal([
      1,
      "blumfeld: Line 2 is 8d 1h old, and topic stopped keeps records for 7d, so the broker would delete it; add --now to write the present time, or raise the topic's retention.ms\n" +
        'Not stored: any input after line 1\nStored: all other lines (1)\n',
    ]);
    expect(await broker.messages('stopped')).to.have.length(1);
  });

  it('cause a warning shortly before they expire, but no earlier', async () => {
    expect((await run(['produce', 'recent', '--json'], linesOf(100))).stderr).to.equal('');
    expect((await run(['produce', 'recent', '--json'], linesOf(167))).stderr).to.include('6d 23h old');
  });

  it('get the present time with --now', async () => {
    const startMs = Date.now();
    expect(await run(['produce', 'fresh', '--json', '--now'], linesOf(193))).to.include({ code: 0, stderr: '' });
    expect(Number((await broker.messages('fresh'))[0]?.timestamp)).to.be.within(startMs, Date.now());
  });

  for (const config of ['retention.ms=-1', 'cleanup.policy=compact', 'message.timestamp.type=LogAppendTime'])
    it(`cause no warning with ${config}`, async () => {
      const topic = config.replace('=', '-');
      await run(['topic', 'create', topic, '--config', config]);
      expect(await run(['produce', topic, '--json'], linesOf(193))).to.include({ code: 0, stderr: '' });
    });

  it("are compared with Kafka's default if the configs may not be read", async () => {
    broker.faults.on('DescribeConfigs').error('TOPIC_AUTHORIZATION_FAILED').once();
    const { code, stderr } = await run(['produce', 'orders', '--json'], linesOf(193));
    expect(code).to.equal(0);
    expect(stderr).to.include('topic orders, whose configs cannot be read, by default keeps records for 7d');
  });

  it('stop copy if the target has a retention of its own', async () => {
    await using source = await Broker.start({ port: 0, topics: { brief: 1 } });
    await runClient(source.bootstrapServers, ['produce', 'brief', '--json'], linesOf(25));
    await run(['topic', 'create', 'brief', '--config', `retention.ms=${HOUR_MS}`]);
    const { code, stderr } = await run(['copy', '--from', source.bootstrapServers, '--topic', 'brief', '--since', 'beginning']);
    expect(stderr).to.include('is 1d 1h old, and topic brief keeps records for 1h').and.not.include('--now');
    expect([code, await broker.messages('brief')]).to.deep.equal([1, []]);
  });
});
