/** Writes markers to partitions of other brokers. All markers of one turn for a broker share a WriteTxnMarkers request. */
import type { EndTransactionMarker } from '../../partition/transaction-end.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import type { Clock } from '../../world/clock.ts';
import type { OtherBrokers } from '../other-brokers.ts';

interface Marker {
  readonly end: EndTransactionMarker;
  readonly topic: string;
  readonly index: number;
  readonly written: (error: ErrorCode) => void;
}

/** A change of leaders takes less time. */
const WARNS_AFTER_MS = 10_000;
/** Retries follow each other faster, even if each waits for its timeout. A later failure has a new cause. */
const FORGETS_AFTER_MS = 120_000;

/** An unbroken series of failed requests to one broker. */
interface Failures {
  readonly firstMs: number;
  lastMs: number;
  isLogged: boolean;
}

export class RemoteMarkers {
  readonly #clock: Clock;
  readonly #brokers: Pick<OtherBrokers, 'peer'>;
  readonly #warn: (message: string) => void;
  readonly #failures = new Map<number, Failures>();
  readonly #waiting = new Map<number, Marker[]>();

  constructor(clock: Clock, brokers: Pick<OtherBrokers, 'peer'>, warn: (message: string) => void) {
    this.#warn = warn;
    this.#clock = clock;
    this.#brokers = brokers;
  }

  /** Resolves with NONE once the marker is committed. */
  write(brokerId: number, topic: string, index: number, end: EndTransactionMarker): Promise<ErrorCode> {
    return new Promise((written) => {
      const marker = { end, topic, index, written };
      const waiting = this.#waiting.get(brokerId);
      if (waiting !== undefined) {
        waiting.push(marker);
        return;
      }
      this.#waiting.set(brokerId, [marker]);
      this.#clock.endOfTurn(() => void this.#send(brokerId));
    });
  }

  async #send(brokerId: number): Promise<void> {
    const markers = this.#waiting.get(brokerId) ?? [];
    this.#waiting.delete(brokerId);
    // The response identifies a marker by its producer id, and a producer has only one marker at a time.
    const producers = groupedBy(markers, ({ end }) => end.producerId);
    const errors = await this.#request(brokerId, [...producers.values()]);
    for (const { end, topic, index, written } of markers)
      written(errors.get(`${end.producerId} ${topic} ${index}`) ?? ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  async #request(brokerId: number, producers: readonly (readonly Marker[])[]): Promise<ReadonlyMap<string, ErrorCode>> {
    const errors = new Map<string, ErrorCode>();
    const request = {
      markers: producers.flatMap((markers) => {
        const [first] = markers;
        if (first === undefined) return [];
        const { producerId, producerEpoch, coordinatorEpoch, committed, transactionVersion } = first.end;
        const named = [...groupedBy(markers, ({ topic }) => topic)].map(([name, those]) => {
          return { name, partitionIndexes: those.map(({ index }) => index) };
        });
        return [{ producerId, producerEpoch, transactionResult: committed, topics: named, coordinatorEpoch, transactionVersion }];
      }),
    };
    try {
      const answer = await this.#brokers.peer(brokerId)?.request('writeTxnMarkers', request);
      for (const { producerId, topics } of answer?.markers ?? []) {
        for (const { name, partitions } of topics) {
          for (const { partitionIndex, errorCode } of partitions)
            errors.set(`${producerId} ${name} ${partitionIndex}`, errorCode as ErrorCode);
        }
      }
      const refusal = [...errors.values()].find((error) => error !== ErrorCode.NONE);
      if (answer === undefined) this.#failed(brokerId, 'it has no address for the listener between brokers');
      else if (refusal === undefined) this.#failures.delete(brokerId);
      else this.#failed(brokerId, `it returns ${ERROR_NAMES.get(refusal) ?? refusal}`);
    } catch (error) {
      // The coordinator retries until every partition has its marker.
      if (!(error instanceof ConnectionFailure)) throw error;
      this.#failed(brokerId, error.message);
    }
    return errors;
  }

  #failed(brokerId: number, reason: string): void {
    const nowMs = this.#clock.monotonic();
    const known = this.#failures.get(brokerId);
    if (known === undefined || nowMs - known.lastMs > FORGETS_AFTER_MS) {
      this.#failures.set(brokerId, { firstMs: nowMs, lastMs: nowMs, isLogged: false });
      return;
    }
    known.lastMs = nowMs;
    if (known.isLogged || nowMs - known.firstMs < WARNS_AFTER_MS) return;
    known.isLogged = true;
    const seconds = Math.round((nowMs - known.firstMs) / 1000);
    this.#warn(`transactions cannot end, because broker ${brokerId} has not stored their markers for ${seconds} s: ${reason}`);
  }
}
