/**
 * Fills in the optional members of the clock and the network that a program passes to the broker.
 * The adapters forward each call to the program's own objects.
 */
import type { Clock, GivenClock } from './clock.ts';
import type { GivenNetwork, Network } from './network.ts';
import { NodeClock } from './node/node-clock.ts';
import { VirtualClock } from './virtual-clock.ts';

export function adaptCustomClock(customClock: GivenClock): Clock {
  // Returns the built-in clocks unwrapped, because `broker.time` recognizes the clocks that it can
  // move by their class.
  if (customClock instanceof NodeClock || customClock instanceof VirtualClock) return customClock;

  let steadyClock: Clock | undefined;
  return {
    now: () => customClock.now(),
    monotonic: () => customClock.monotonic(),
    after: (delayMs, run) => customClock.after(delayMs, run),
    endOfTurn: (run) => customClock.endOfTurn(run),
    get steady() {
      steadyClock ??= customClock.steady ? adaptCustomClock(customClock.steady) : this;
      return steadyClock;
    },
    // How many items a long loop may process before it yields to the event loop.
    get maxItemsPerSlice() {
      return customClock.maxItemsPerSlice;
    },
  };
}

const CONNECT_UNSUPPORTED_MESSAGE =
  'this network cannot open connections: give world.network a method connectTo';

function createConnectUnsupportedError(): Error {
  return Object.assign(new Error(CONNECT_UNSUPPORTED_MESSAGE), { code: 'ENOSYS' });
}

export const adaptCustomNetwork = (customNetwork: GivenNetwork): Network => ({
  listen: (...args) => customNetwork.listen(...args),
  // Passes on internal members that `GivenNetwork` lacks. The nodes of a cluster in this process
  // get a full `Network` through the same option as a program's own network.
  udpStartupNotices: (customNetwork as Network).udpStartupNotices,
  get maxSockets() {
    return (customNetwork as Network).maxSockets;
  },
  addressOf: (host) => customNetwork.addressOf(host),
  lookUp: async (host) => customNetwork.lookUp?.(host) ?? [],
  connectTo: (...args) =>
    customNetwork.connectTo?.(...args) ?? Promise.reject(createConnectUnsupportedError()),
});
