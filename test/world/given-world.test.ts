import { expect } from 'chai';
import type { GivenClock, Timer } from '../../src/world/clock.ts';
import { adaptCustomClock, adaptCustomNetwork } from '../../src/world/given-world.ts';
import type { GivenNetwork } from '../../src/world/network.ts';

class StandingClock implements GivenClock {
  readonly #ms: number;
  constructor(ms: number) {
    this.#ms = ms;
  }
  now(): number {
    return this.#ms;
  }
  monotonic(): number {
    return this.#ms;
  }
  after(): Timer {
    return { cancel: () => undefined };
  }
  endOfTurn(run: () => void): void {
    run();
  }
}

describe('a given world', () => {
  it('uses its only clock as the steady one', () => {
    expect(adaptCustomClock(Object.freeze(new StandingClock(7))).steady.steady.now()).to.equal(7);
  });

  it('keeps a steady clock that a getter returns', () => {
    class TwoClocks extends StandingClock {
      get steady(): GivenClock {
        return new StandingClock(1);
      }
    }
    const clock = adaptCustomClock(new TwoClocks(7));
    expect([clock.now(), clock.steady.now(), clock.steady.steady.now()]).to.deep.equal([7, 1, 1]);
  });

  it('names the method that a network lacks for connections', async () => {
    const network = adaptCustomNetwork({} as GivenNetwork);
    expect(await network.lookUp('kafka')).to.deep.equal([]);
    expect(await network.connectTo('kafka', 9092).catch(String)).to.include('give world.network a method connectTo');
  });
});
