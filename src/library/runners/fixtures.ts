/** `useBroker` and `useCluster`, which are the same for all runners. */
import { Broker } from '../broker.ts';
import { Cluster } from '../cluster.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { BrokerOptions } from '../options.ts';
import { type FixtureRules, splitFixtureRules, SuiteFixture } from './suite-fixture.ts';

export interface FixtureOptions extends FixtureRules {}

/**
 * The functions of `blumfeld/node-test`, `blumfeld/vitest`, `blumfeld/jest` and `blumfeld/mocha`.
 */
export interface Fixtures {
  /**
   * Runs a broker on a free port for the tests of this file or `describe`. Use the result only in
   * hooks and tests.
   */
  readonly useBroker: (options?: BrokerOptions & FixtureOptions) => Broker;
  /** The same for a cluster. Its stopped nodes start again before the next test. */
  readonly useCluster: (options?: ClusterOptions & FixtureOptions) => Cluster;
}

/** `register` adds the hooks of a runner. */
export function createFixtures(register: (fixture: SuiteFixture) => void): Fixtures {
  function useFixture<K extends Broker | Cluster>(
    prototype: K,
    open: () => Promise<K>,
    rules: FixtureRules,
  ): K {
    const fixture = new SuiteFixture(open, rules);
    register(fixture);

    // CommonJS and `describe` cannot wait for the start, so tests get an object that leads to the
    // later broker.
    return new Proxy(Object.create(prototype) as K, {
      get: (_target, name) => (name === 'then' ? undefined : fixture.getMember(name)),
    });
  }

  // The report contains the errors of recorded requests.
  const defaults = { requests: true };
  return {
    useBroker: (options = {}) => {
      const { rules, startOptions } = splitFixtureRules(options);
      const open = () => Broker.start({ port: 0, ...defaults, ...startOptions });
      return useFixture(Broker.prototype, open, rules);
    },
    useCluster: (options = {}) => {
      const { rules, startOptions } = splitFixtureRules(options);
      const open = () => Cluster.start({ ...defaults, ...startOptions });
      return useFixture(Cluster.prototype, open, rules);
    },
  };
}
