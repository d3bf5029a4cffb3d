/**
 * Reports to the controller which log directory holds each replica (KIP-858). Assignments of one
 * turn of the event loop share a request, as in Kafka's AssignmentsManager.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { mustCatchUpBeforeDirAssignment } from '../../machine/metadata/lost-replicas.ts';
import type { ReplicaAssignment } from '../../partition/replica-moves.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import { type Controller, ControllerUnavailable, type Metadata } from './controller.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

type Callback = (error: ErrorCode | undefined) => void;

type AssignmentController = Controller &
  Pick<Metadata, 'isClosed' | 'nodeId' | 'image' | 'onChange'>;

export class ReplicaAssignments {
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  readonly #controller: AssignmentController;
  readonly #warn: (message: string) => void;
  #queuedByPartition = new Map<
    string,
    { readonly assignment: ReplicaAssignment; readonly callbacks: Callback[] }
  >();
  /**
   * Assignments that are not sent until the replica has caught up after the loss of its directory.
   * Apache Kafka's controller would record them at once. The incomplete replica could then be
   * elected leader instead of an intact one.
   */
  readonly #deferredByPartition = new Map<string, ReplicaAssignment>();
  #sendPromise: Promise<void> = Promise.resolve();
  #isSending = false;

  constructor(
    clock: Pick<Clock, 'endOfTurn'>,
    controller: AssignmentController,
    warn: (message: string) => void,
  ) {
    this.#clock = clock;
    this.#controller = controller;
    this.#warn = warn;

    // Check the deferred assignments again when a broker changes. `assign` is called after each
    // change of a partition, but not when the brokers of its other replicas are lost.
    controller.onChange((changes) => {
      if (this.#deferredByPartition.size === 0) return;
      if (!changes.some(({ kind }) => kind === 'brokerChanged')) return;

      for (const assignment of [...this.#deferredByPartition.values()]) {
        assertNeverRejects(this.assign(assignment));
      }
    });
  }

  /**
   * Reports the directory of a replica to the controller. Resolves with the controller's error
   * code, with REPLICA_NOT_AVAILABLE if the report is deferred, or with undefined if the metadata
   * log is closed. If no controller responds in time, resolves with that error, and goes on sending
   * the assignment until another one replaces it.
   */
  assign(assignment: ReplicaAssignment): Promise<ErrorCode | undefined> {
    const { topicId, partitionIndex, directoryId } = assignment;
    const key = formatPartitionName(topicId, partitionIndex);
    const { image, nodeId } = this.#controller;
    const partition = image.topicsById.get(topicId)?.partitions.get(partitionIndex);

    this.#deferredByPartition.delete(key);
    if (
      partition !== undefined &&
      mustCatchUpBeforeDirAssignment(image, partition, nodeId, directoryId)
    ) {
      this.#deferredByPartition.set(key, assignment);
      return Promise.resolve(ErrorCode.REPLICA_NOT_AVAILABLE);
    }

    if (!this.#isSending) this.#sendPromise = this.#sendAll();
    return new Promise((resolve) => {
      const callbacks = this.#queuedByPartition.get(key)?.callbacks ?? [];
      this.#queuedByPartition.set(key, { assignment, callbacks: [...callbacks, resolve] });
    });
  }

  /**
   * Resolves when all assignments so far, except the deferred ones, are recorded or have failed.
   */
  waitUntilSent(): Promise<void> {
    return this.#sendPromise;
  }

  /** Sends one request at a time, so that a repeated assignment does not overtake a later one. */
  async #sendAll(): Promise<void> {
    this.#isSending = true;
    try {
      do {
        await new Promise<void>((resolve) => this.#clock.endOfTurn(() => resolve(this.#send())));
      } while (this.#queuedByPartition.size > 0);
    } finally {
      this.#isSending = false;
    }
  }

  async #send(): Promise<void> {
    const sentEntries = [...this.#queuedByPartition];
    this.#queuedByPartition = new Map();
    const assignments = sentEntries.map(([, { assignment }]) => assignment);

    let errors: readonly (ErrorCode | undefined)[] = [];
    try {
      errors = await this.#controller.submit('assignReplicasToDirs', {
        brokerId: this.#controller.nodeId,
        assignments,
      });
    } catch (error) {
      // A failed or stopped metadata log is reported elsewhere.
      if (this.#controller.isClosed) return;
      if (!(error instanceof ControllerUnavailable)) throw error;

      const replicasText = formatCountWithNoun(sentEntries.length, 'replica');
      this.#warn(
        `the directories of ${replicasText} are not recorded yet, and are sent again: ${error.message}`,
      );
      errors = sentEntries.map(() => error.error);

      // Queue the assignments again, unless a newer one for the same partition was queued
      // meanwhile.
      for (const [key, { assignment }] of sentEntries) {
        this.#queuedByPartition.getOrInsertComputed(key, () => ({ assignment, callbacks: [] }));
      }
    } finally {
      for (const [i, [, { callbacks }]] of sentEntries.entries()) {
        for (const callback of callbacks) callback(errors[i]);
      }
    }
  }
}
