import { expect } from 'chai';
import { useCommandBroker } from '../support/command-broker.ts';

describe('blumfeld consume --readable', function () {
  this.timeout(60_000);
  const { run, runQuietly } = useCommandBroker({ schemaRegistry: true, topics: { prices: 1, copy: 1, windows: 1 } });

  before(async () => {
    const fields = [{ name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } }];
    await run('schema register prices-value -', JSON.stringify({ type: 'record', name: 'Price', fields }));
    await runQuietly('produce prices {"price":12.50} {"price":0.49}');
  });

  it('prints decimals as text, which a pipe gets as numbers', async () => {
    expect(await runQuietly('consume prices')).to.equal('{"price":12.50}\n{"price":0.49}\n');
    expect(await runQuietly('consume prices --readable')).to.equal('{"price":"12.50"}\n{"price":"0.49"}\n');
  });

  it('applies to chosen formats', async () => {
    await runQuietly('produce windows --key-format time-window --key {"key":"a","start":0} v');
    expect(await runQuietly('consume windows --key-format time-window --format %k --readable')).to.include('1970-01-01T');
  });

  it('prints lines whose bytes can be copied, but which are not encoded again', async () => {
    const lines = await runQuietly('consume prices --json --readable');
    await runQuietly('produce copy --json', lines);
    expect(await runQuietly('consume copy --readable')).to.include('"12.50"');
    expect((await run('produce prices --json --from-decoded', lines, 1)).stderr).to.include('without --readable');
  });
});
