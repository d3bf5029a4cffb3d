/** A broker with temporary data never syncs its files. A broker with a configured data directory does. */
import fs, { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';

const SYNCS = ['fsync', 'fdatasync'] as const;

/** Returns the number of syncs from startup to shutdown. */
async function syncsOf(options: BrokerOptions): Promise<number> {
  const before = SYNCS.map((name) => fs[name]);
  let count = 0;
  for (const [i, name] of SYNCS.entries()) {
    const sync = before[i] as typeof fs.fsync;
    Object.assign(fs, {
      [name]: (...args: Parameters<typeof fs.fsync>) => {
        count++;
        sync(...args);
      },
    });
  }
  syncBuiltinESMExports();
  try {
    const broker = await Broker.start({ port: 0, topics: { orders: 3 }, ...options });
    await broker.stop();
    return count;
  } finally {
    for (const [i, name] of SYNCS.entries()) Object.assign(fs, { [name]: before[i] });
    syncBuiltinESMExports();
  }
}

describe('A broker', () => {
  it('does not sync its files if their directory is temporary', async () => {
    expect(await syncsOf({})).to.equal(0);
  });

  it('syncs its files if a data directory is configured', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-kept-'));
    try {
      expect(await syncsOf({ dataDir })).to.be.greaterThan(3);
      expect(existsSync(join(dataDir, 'orders-2'))).to.equal(true);
    } finally {
      rmSync(dataDir, { recursive: true });
    }
  });
});
