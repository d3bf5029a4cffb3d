import { expect } from 'chai';
import { ConnectionFailure } from '../../../src/client/connections/connection-failure.ts';
import { Peer } from '../../../src/client/connections/peer.ts';
import type { Connection } from '../../../src/world/network.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { Scheduler, SimulatedClock } from '../../sim/scheduler.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { Trace } from '../../sim/trace.ts';

describe('Peer', () => {
  it('treats a response that it cannot decode like a lost connection', async () => {
    // The size and the correlation id, without a body.
    const response = Buffer.from('0000000400000001', 'hex');
    let receiver: Parameters<Connection['start']>[0] | undefined;
    let isDestroyed = false;
    const connection = {
      start: (given: typeof receiver) => (receiver = given),
      write: () => receiver?.data(response),
      destroy: () => (isDestroyed = true),
    } as unknown as Connection;
    const peer = new Peer({
      network: { connectTo: () => Promise.resolve(connection), lookUp: () => Promise.resolve([]) },
      clock: new VirtualClock(),
      address: { host: 'broker', port: 9092 },
      clientId: '1',
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 10_000,
      backoffMs: 50,
    });

    const failure = await peer.request('writeTxnMarkers', { markers: [] }, { version: 1 }).catch((error: unknown) => error);
    expect(failure).to.be.instanceOf(ConnectionFailure);
    expect(isDestroyed).to.equal(true);
  });

  it('retries if a connection attempt times out, and closes a connection that opens too late', async () => {
    const random = new SeededRandom(1);
    const scheduler = new Scheduler(random, new Trace());
    const tries: { readonly atMs: number; readonly connected: (connection: Connection) => void }[] = [];
    const connectTo = (): Promise<Connection> =>
      new Promise((connected) => void tries.push({ atMs: scheduler.nowMs, connected }));
    const peer = new Peer({
      network: { connectTo, lookUp: () => Promise.resolve([]) },
      clock: new SimulatedClock(scheduler, random),
      address: { host: 'controller', port: 9093 },
      clientId: '1',
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 10_000,
      backoffMs: 50,
    });
    const ask = (): Promise<unknown> =>
      peer
        .request('describeCluster', { includeClusterAuthorizedOperations: false }, { version: 0 })
        .catch((error: Error) => error);
    const first = ask();
    await new Promise(setImmediate);
    while (tries.length === 1 && (await scheduler.step()));
    expect(String(await first)).to.equal('Refusal: controller:9093 cannot be reached: no connection within 10000 ms');
    void ask();
    while (tries.length < 2) await scheduler.step();
    expect(tries[1]?.atMs).to.be.within(10_050, 10_060);
    let closed = 0;
    tries[0]?.connected({ destroy: () => closed++ } as unknown as Connection);
    await scheduler.step();
    expect(closed).to.equal(1);
  });
});
