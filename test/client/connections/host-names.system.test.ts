import { expect } from 'chai';
import { Peer } from '../../../src/client/connections/peer.ts';
import type { Connection, Network } from '../../../src/world/network.ts';
import { Scheduler, SimulatedClock } from '../../sim/scheduler.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { Trace } from '../../sim/trace.ts';

interface Name {
  /** Undefined if the name is missing. */
  readonly address?: string;
  readonly takesMs: number;
}

const GONE: Name = { takesMs: 8000 };

/** As in Node.js, two look-ups run at once and the others wait. Every address refuses connections, with its own name. */
class Machine {
  readonly random = new SeededRandom(1);
  readonly scheduler = new Scheduler(this.random, new Trace());
  readonly clock = new SimulatedClock(this.scheduler, this.random);
  readonly names = new Map<string, Name>();
  readonly lookedUp: string[] = [];
  readonly #threads: Promise<unknown>[] = [];
  #isOver = false;

  readonly network = {
    lookUp: async (host: string): Promise<readonly string[]> => {
      this.lookedUp.push(host);
      while (this.#threads.length === 2) await Promise.race(this.#threads);
      const { address, takesMs } = this.names.get(host) ?? { takesMs: 1 };
      const thread: Promise<unknown> = this.scheduler
        .sleep(takesMs)
        .then(() => this.#threads.splice(this.#threads.indexOf(thread), 1));
      this.#threads.push(thread);
      await thread;
      if (address === undefined) throw new Error(`${host} is unknown`);
      return [address];
    },
    connectTo: async (
      host: string,
      _port: number,
      _tls?: unknown,
      _signal?: unknown,
      addresses?: readonly string[],
    ): Promise<Connection> => {
      throw new Error((addresses ?? (await this.network.lookUp(host))).join());
    },
  } satisfies Partial<Network>;

  /** The address that a new connection has reached, or why it has reached none. */
  reach(host: string): Promise<string> {
    const { network, clock } = this;
    const timeouts = { requestTimeoutMs: 2000, connectTimeoutMs: 2000, backoffMs: 0 };
    const peer = new Peer({ network, clock, address: { host, port: 9093 }, clientId: '1', ...timeouts });
    return peer.getApiVersions().then(String, (error: { reason: string }) => error.reason);
  }

  async keepCalling(host: string): Promise<void> {
    while (!this.#isOver) await this.reach(host).then(() => this.scheduler.sleep(50));
  }

  async run(test: () => Promise<void>): Promise<void> {
    const testing = test().finally(() => (this.#isOver = true));
    testing.catch(() => undefined);
    while (!this.#isOver) await this.scheduler.step();
    return testing;
  }
}

describe('The look-up of host names', () => {
  let machine: Machine;
  beforeEach(() => {
    machine = new Machine();
  });

  it('asks once a second for a missing name, however many connections need it, and finds it when it appears', () =>
    machine.run(async () => {
      for (let count = 0; count < 4; count++) void machine.keepCalling('late');
      await machine.scheduler.sleep(10_000);
      expect(machine.lookedUp.length).to.be.within(9, 11);
      expect(await machine.reach('late')).to.equal('late is unknown');
      machine.names.set('late', { address: '10.0.0.1', takesMs: 1 });
      await machine.scheduler.sleep(1100);
      expect(await machine.reach('late')).to.equal('10.0.0.1');
    }));

  it('reaches a healthy node at all times, while the names of dead nodes take 8 s to fail', () =>
    machine.run(async () => {
      const dead = ['one', 'two', 'three'];
      for (const host of ['healthy', ...dead]) machine.names.set(host, { address: '10.0.0.1', takesMs: 1 });
      for (const host of [...dead, ...dead]) void machine.keepCalling(host);
      await machine.reach('healthy');
      for (const host of dead) machine.names.set(host, GONE);
      while (machine.scheduler.nowMs < 40_000) {
        const startMs = machine.scheduler.nowMs;
        expect(await machine.reach('healthy')).to.equal('10.0.0.1');
        expect(machine.scheduler.nowMs - startMs).to.be.below(300);
        await machine.scheduler.sleep(500);
      }
      machine.names.set('new', { address: '10.0.0.2', takesMs: 1 });
      expect(await machine.reach('new')).to.equal('10.0.0.2');

      machine.names.set('three', { address: '10.0.0.3', takesMs: 1 });
      await machine.scheduler.sleep(dead.length * GONE.takesMs + 1100);
      expect(await machine.reach('three')).to.equal('10.0.0.3');
    }));

  it('uses the new address of a name for the first connection after a second', () =>
    machine.run(async () => {
      machine.names.set('moved', { address: '10.0.0.1', takesMs: 20 });
      expect(await machine.reach('moved')).to.equal('10.0.0.1');
      machine.names.set('moved', { address: '10.0.0.2', takesMs: 20 });
      await machine.scheduler.sleep(1100);
      expect(await machine.reach('moved')).to.equal('10.0.0.2');
    }));
});
