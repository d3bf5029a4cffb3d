/** Mistakes that the broker has had, and that the simulation has to find. Each replaces text in the compiled code. */

export interface Mistake {
  /** Only the seeds of this workload run. */
  readonly workload: string;
  /** Files below `src/`, each with a text that it contains once, and the replacement. */
  readonly changes: readonly (readonly [file: string, text: string, replacement: string])[];
}

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  'empty-replica-is-elected': {
    workload: 'records',
    changes: [['machine/metadata/lost-replicas.js', 'return replicas.length > 1 &&', 'return false &&']],
  },
  'leader-with-hanging-sync-stays': {
    workload: 'records',
    changes: [['machine/quorum/step.js', 'isOnlyVoter(q) ? Infinity', 'true ? Infinity']],
  },
  'stalled-broker-sends-heartbeats': {
    workload: 'records',
    changes: [['host/metadata/broker-lifecycle.js', 'this.#o.isStalled?.() === true', 'false']],
  },
  'each-connection-looks-up-its-name': {
    workload: 'records',
    changes: [['client/connections/channel.js', 'network.lookUp === undefined', 'true']],
  },
};
