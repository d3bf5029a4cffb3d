import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { FakeNetwork } from '../sim/fake-network.ts';

/** Returns the lines that a broker logs during a stop in which one sync takes this time. */
async function linesOfStop(syncMs: number, ownsProcess: boolean): Promise<string[]> {
  const clock = new VirtualClock();
  const lines: string[] = [];
  const delays: number[] = [];
  let isSlow = false;
  const files = new FakeFiles(() => 0, {
    beforeOperation: (operation, path) => void (isSlow = operation === 'sync' && path.startsWith('/data/.kafka_cleanshutdown')),
    pause: async () => {
      for (const ms of isSlow ? delays.splice(0) : []) await clock.advance(ms);
    },
  });
  const at = (level: string) => (sentence: string) => void (sentence.includes('stopping') && lines.push(`${level} ${sentence}`));
  const log = { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') };
  const sources = parseBrokerOptions({
    port: 9092,
    dataDir: '/data,/other',
    world: { clock, files, network: new FakeNetwork() },
    log,
  });
  const broker = await Broker.startFrom({ ...sources, ownsProcess });
  delays.push(syncMs);
  await broker.stop();
  expect(delays).to.deep.equal([]);
  await clock.advance(20_000);
  return lines;
}

describe('the stop of a broker', () => {
  it('logs nothing if it takes less than a second', async () => {
    expect(await linesOfStop(999, true)).to.deep.equal([]);
  });

  for (const level of ['warn', 'info'])
    it(`names its steps after a second, at the level ${level} in ${level === 'warn' ? 'its own process' : 'a program'}`, async () => {
      expect(await linesOfStop(1001, level === 'warn')).to.deep.equal(
        ['/data', '/other'].map((path) => `${level} this node is still stopping: it syncs the logs in ${path} to disk`),
      );
    });

  it('warns of its step after ten seconds, also in a program', async () => {
    const listWarnings = async (syncMs: number) => (await linesOfStop(syncMs, false)).filter((line) => line.startsWith('warn'));
    expect(await listWarnings(9999)).to.deep.equal([]);
    expect(await listWarnings(10_001)).to.deep.equal(
      ['/data', '/other'].map((path) => `warn this node is still stopping: it syncs the logs in ${path} to disk`),
    );
  });

  it('warns of a step of the library, which comes before those of the broker', async () => {
    const clock = new VirtualClock();
    const warnings: string[] = [];
    const ignore = (): void => undefined;
    const log = { error: ignore, warn: (line: string) => void warnings.push(line), info: ignore, debug: ignore };
    const world = { clock, files: new FakeFiles(), network: new FakeNetwork() };
    const broker = await Broker.start({ port: 9092, dataDir: '/data', world, log });
    const laboratory = await broker.laboratory;
    laboratory.close = () => clock.advance(10_001);

    await broker.stop();
    expect(warnings[0]).to.equal('this node is still stopping: it ends its test functions and forks');
  });
});
