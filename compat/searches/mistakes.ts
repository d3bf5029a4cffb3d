/** Mistakes that the simulation has to find, most of them former ones. Each replaces text in the compiled code. */
import type { CodeChange } from '../build-copy.ts';

export interface Mistake {
  /** Only the seeds of this workload run. */
  readonly workload: string;
  /** Set if the search with all kinds of faults takes hundreds of seeds. */
  readonly onlyFault?: string;
  /** The search starts at a seed that has found the mistake. Its plan stays, even if a change gives it another course. */
  readonly firstSeed?: number;
  /** The number of seeds within which it has to be found. Default: 1,000. */
  readonly maxSeeds?: number;
  readonly changes: readonly CodeChange[];
}

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  'empty-replica-is-elected': {
    workload: 'records',
    onlyFault: 'all nodes stop, and a disk is replaced',
    firstSeed: 67,
    changes: [['machine/metadata/lost-replicas.js', 'return replicas.length > 1 &&', 'return false &&']],
  },
  'empty-disk-with-old-id-is-elected': {
    workload: 'records',
    onlyFault: 'all nodes stop, and a disk is replaced',
    firstSeed: 419,
    changes: [['broker/storage/known-directories.js', 'unusedIds.length === 0', 'true']],
  },
  'empty-voter-votes-at-once': {
    workload: 'quorum',
    firstSeed: 3117,
    changes: [['machine/quorum/empty-voter.js', 'quorum.log.endOffset === 0', 'false']],
  },
  'empty-voters-elect-each-other': {
    workload: 'quorum',
    firstSeed: 3656,
    changes: [['machine/quorum/election.js', '!deferElectionIfVoterMayHaveLog(quorum)', 'true']],
  },
  'leader-with-hanging-sync-stays': {
    workload: 'records',
    firstSeed: 287,
    changes: [['machine/quorum/step.js', 'stalledAtMs = isOnlyVoter(quorum)', 'stalledAtMs = true']],
  },
  'stalled-broker-sends-heartbeats': {
    workload: 'records',
    firstSeed: 287,
    changes: [['host/metadata/broker-lifecycle.js', 'this.#options.isStalled?.() === true', 'false']],
  },
  'each-connection-looks-up-its-name': {
    workload: 'records',
    onlyFault: 'name fails slowly',
    firstSeed: 44,
    changes: [['client/connections/channel.js', 'resolveHostAddresses(network, clock, address.host)', 'Promise.resolve()']],
  },
  'stop-leaves-topic-id-unsynced': {
    workload: 'records',
    onlyFault: 'clean stop, then a power cut',
    changes: [['log/directories/lazy-partition-folders.js', 'topicIdSync = this.#syncFile(', 'topicIdSync = String(']],
  },
  'stop-leaves-empty-replica-unsynced': {
    workload: 'records',
    onlyFault: 'clean stop, then a power cut',
    changes: [['log/directories/lazy-partition-folders.js', 'isOnlyBroker ? undefined', 'true ? undefined']],
  },
  'snapshot-forgets-unanswered-batches': {
    workload: 'pipelines',
    changes: [['log/producers/earlier-batches.js', '!log.producerState.isFromSnapshot', 'true']],
  },
  'waiting-requests-leave-with-producer': {
    workload: 'pipelines',
    firstSeed: 71,
    changes: [
      ['server/connection/machine.js', 'unreadFrames > framesBehindLastProduce || isProduce(this.#nextRequest)', 'false'],
      ['server/connection/machine.js', 'unreadFrames > 0 || this.#nextRequest !== undefined', 'false'],
    ],
  },
  'half-close-drops-responses': {
    workload: 'pipelines',
    changes: [['server/connection/machine.js', '(this.isClientSlow || isProduce(this.oldestRequest))', 'false']],
  },
  'close-keeps-only-produce-requests': {
    workload: 'pipelines',
    changes: [['server/connection/machine.js', 'unreadFrames > 0 || this.#nextRequest !== undefined', 'false']],
  },
  'freed-memory-swaps-responses': {
    workload: 'records',
    changes: [
      ['server/connection/machine.js', 'this.queueResponse(request.responseChunks);', ''],
      ['server/connection.js', 'const { header, frameBytes } =', 'const { header, frameBytes, responseChunks } ='],
      [
        'server/connection.js',
        'this.#reader.releaseMemory(frameBytes);',
        `this.#areStepsRunning = false; this.#reader.releaseMemory(frameBytes); this.#areStepsRunning = true;
          this.#machine.queueResponse(responseChunks);`,
      ],
    ],
  },
  'waiting-requests-keep-followers-out': {
    workload: 'calm',
    maxSeeds: 100,
    changes: [['server/request-memory.js', 'this.#arrivingBytes >= this.#limitBytes', 'this.#heldBytes >= this.#limitBytes']],
  },
  'successor-inherits-cleaner-offset': {
    workload: 'topics',
    firstSeed: 84,
    changes: [
      [
        'log/directories/checkpoints.js',
        'new WeakMap()',
        `Object.fromEntries(['get', 'set', 'delete'].map((method) =>
          [method, (log, offset) => this.cleanerOffsets[method](log.topic + '-' + log.partition, offset)]))`,
      ],
    ],
  },
  'successor-counts-as-lost': {
    workload: 'topics',
    firstSeed: 238,
    changes: [['log/directories/checkpoints.js', 'this.#checkpointedLogs.has(log)', 'false']],
  },
  'successor-inherits-group-offsets': {
    workload: 'topics',
    changes: [
      ['machine/group/group-machine.js', 'removeOffsetsOfDeletedTopics(context);', ''],
      ['machine/group/offsets.js', 'isTopicIdMismatch(offset, id)', 'isTopicIdMismatch(offset, topicId)'],
    ],
  },
  'fetch-sessions-hold-deleted-topics': {
    workload: 'topics',
    changes: [['partition/fetch-sessions.js', 'this.#evictionTimer !== undefined', 'true']],
  },
  'deletion-removes-name-of-successor': {
    workload: 'topics',
    firstSeed: 458,
    changes: [
      [
        'partition/partitions.js',
        'const deletedPartitions = changes',
        "changes = changes.filter((change) => change.kind === 'topicDeleted' || !this.#publishPreparedPartitions(change)); const deletedPartitions = changes",
      ],
    ],
  },
  'any-topic-takes-restored-logs': {
    workload: 'laboratory',
    firstSeed: 1218,
    changes: [
      ['lab/snapshots/restore.js', 'restoredLogsByTopicId, topicId,', 'restoredLogsByTopicId, topic,'],
      ['partition/partitions.js', 'restoredLogsByTopicId.get(change.topic.id)', 'restoredLogsByTopicId.get(change.topic.name)'],
    ],
  },
  'reset-overtakes-begun-requests': {
    workload: 'laboratory',
    firstSeed: 41,
    changes: [['lab/snapshots/holding.js', 'partitions.pendingWork.size > 0', 'false']],
  },
  'snapshot-sees-deleted-partitions': {
    workload: 'laboratory',
    firstSeed: 96,
    changes: [['partition/partitions.js', 'this.findById(partition.topicId, partition.index) === partition', 'true']],
  },
  'snapshot-syncs-deleted-partition': {
    workload: 'laboratory',
    firstSeed: 63,
    changes: [['lab/snapshots/node-snapshots.js', '!log.isClosed', 'true']],
  },
  'offset-fetch-overtakes-fetch': {
    workload: 'laboratory',
    changes: [['lab/snapshots/former-positions.js', 'await waitForEndOfTurn(this.#survivors.clock);', '']],
  },
  'truncation-changes-shared-segment': {
    workload: 'laboratory',
    changes: [['log/segments/segment.js', '?.links ?? 1) > 1', '?.links ?? 1) < 1']],
  },
  'truncation-shows-open-transactions': {
    workload: 'transactions',
    firstSeed: 299,
    changes: [['log/log-state.js', 'heldLastStableOffset ?? ', '']],
  },
  'stale-read-skips-records': {
    workload: 'records',
    firstSeed: 154,
    changes: [['log/reading/bounded-read.js', '=> readLog(log, offset,', '=> readLog(log, Math.max(offset, log.startOffset),']],
  },
  'refused-move-ends-broker': {
    workload: 'records',
    firstSeed: 22,
    changes: [['partition/replica-moves.js', ' || error instanceof RefusedBatch', '']],
  },
  'stop-drops-dead-letter': {
    workload: 'shares',
    firstSeed: 230,
    changes: [['host/share/dead-letters.js', 'if (stopSignal.aborted)', 'return false; if (false)']],
  },
  'upgrade-forgets-partitions': {
    workload: 'groups',
    firstSeed: 75,
    changes: [['machine/group/consumer/upgrade.js', '[...assignment].map(', '[].map(']],
  },
  'second-rebalance-forgets-partitions': {
    workload: 'groups',
    maxSeeds: 50,
    changes: [
      [
        'machine/group/rebalance.js',
        'if (completePendingSync(',
        'if ((member.assignment = Buffer.alloc(0)) && completePendingSync(',
      ],
      ['machine/group/consumer/upgrade.js', 'claimedPartitions, ownedPartitions)', 'claimedPartitions, [])'],
    ],
  },
  'pattern-without-topics-starts-no-rebalance': {
    workload: 'groups',
    maxSeeds: 50,
    changes: [['machine/group/consumer/expressions.js', '!group.resolvedRegexes.has(regex)', 'false']],
  },
  'downgrade-starts-no-rebalance': {
    workload: 'groups',
    firstSeed: 75,
    changes: [['machine/group/consumer/fence.js', 'shouldRebalance: true', 'shouldRebalance: false']],
  },
  'heartbeat-never-yields': {
    workload: 'records',
    changes: [['host/metadata/broker-lifecycle.js', 'async #sendHeartbeat() {', 'async #sendHeartbeat() { for (;;) await 0;']],
  },
};
