/** Fills in the optional members of the clock and the network that a program passes. Each call still goes to its objects. */
import type { Clock, GivenClock } from './clock.ts';
import type { GivenNetwork, Network } from './network.ts';
import { NodeClock } from './node-clock.ts';
import { VirtualClock } from './virtual-clock.ts';

export function givenClock(given: GivenClock): Clock {
  // `broker.time` recognizes the clocks that it can move by their class.
  if (given instanceof NodeClock || given instanceof VirtualClock) return given;
  let steady: Clock | undefined;
  return {
    now: () => given.now(),
    monotonic: () => given.monotonic(),
    after: (delayMs, run) => given.after(delayMs, run),
    endOfTurn: (run) => given.endOfTurn(run),
    get steady() {
      return (steady ??= given.steady ? givenClock(given.steady) : this);
    },
    get sliceItems() {
      return given.sliceItems;
    },
  };
}

const NO_CONNECTIONS = 'this network cannot open connections: give world.network a method connectTo';

export const givenNetwork = (given: GivenNetwork): Network => ({
  listen: (...at) => given.listen(...at),
  // The nodes of a cluster in this process get their network in the same way as a program's broker.
  notices: (given as Network).notices,
  addressOf: (host) => given.addressOf(host),
  lookUp: async (host) => given.lookUp?.(host) ?? [],
  connectTo: (...to) => given.connectTo?.(...to) ?? Promise.reject(Object.assign(new Error(NO_CONNECTIONS), { code: 'ENOSYS' })),
});
