/**
 * Makes sure that only one registry writes to the topic at a time, so that no id or version is
 * assigned twice. A registry takes over by writing a record with its name under the next epoch of a
 * producer id that all registries share. The leader of the partition then rejects records of the
 * previous writer, as it rejects an outdated producer.
 *
 * Other vendors' registries do not follow this protocol.
 */
import { tryParseJson } from '../../basics/json.ts';
import type { ProducerState } from '../../client/writer/produce-request.ts';
import { asInteger, isObject, asString } from '../json.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

/**
 * The key of the record with which a registry takes over. It is a NOOP, whose value other
 * registries ignore. The space makes the key differ from those of other NOOPs, so that compaction
 * keeps the record.
 */
const WRITER_RECORD_KEY = '{"keytype":"NOOP","magic": 0}';

/**
 * The producer id that all registries share, until its epochs are used up and the next id follows.
 * Brokers assign producer ids from 0 upwards, and never reach this one.
 */
const FIRST_PRODUCER_ID = 2 ** 52;

interface Writer {
  readonly name: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

export class TopicWriter {
  readonly #generateName: () => string;
  /**
   * The name under which this registry has taken over. Each takeover uses a new name, because a
   * restored topic may contain the earlier ones.
   */
  #name: string | undefined;
  /** The last registry that has taken over, according to the topic. */
  #currentWriter: Writer | undefined;
  #nextSequence = 0;
  /** The last attempt to take over, and the writer at that time. */
  #lastAttempt: { readonly epoch: number; readonly previousWriter: Writer | undefined } | undefined;

  /** `generateName` returns a new random name for each takeover. */
  constructor(generateName: () => string) {
    this.#generateName = generateName;
  }

  /**
   * Call it for each record of the topic, in order. A takeover record updates the current writer;
   * others are ignored.
   */
  onRecordRead(key: string, value: string | null): void {
    if (key !== WRITER_RECORD_KEY || value === null) return;
    const writer = tryParseJson(value);
    if (!isObject(writer)) return;

    const name = asString(writer['writer']);
    const producerId = asInteger(writer['producerId']);
    const producerEpoch = asInteger(writer['producerEpoch']);
    if (name === undefined || producerId === undefined || producerEpoch === undefined) return;
    this.#currentWriter = { name, producerId, producerEpoch };
  }

  /** The topic was replaced or truncated: discards the state from its records. */
  restart(): void {
    this.#currentWriter = undefined;
    this.#lastAttempt = undefined;
    this.resign();
  }

  /** Gives up being the writer, so that the next write has to take over again. */
  resign(): void {
    this.#name = undefined;
  }

  /** Whether a registry that follows this protocol has written to the topic. */
  get hasSeenBlumfeldWriter(): boolean {
    return this.#currentWriter !== undefined;
  }

  get isActiveWriter(): boolean {
    return this.#name !== undefined && this.#currentWriter?.name === this.#name;
  }

  /**
   * Returns the record that makes this registry the writer. The takeover has succeeded if the
   * registry then reads this record as the topic's last writer record.
   */
  takeOver(): {
    readonly record: { readonly key: string; readonly value: string };
    readonly state: ProducerState;
  } {
    const { producerId = FIRST_PRODUCER_ID, producerEpoch = -1 } = this.#currentWriter ?? {};

    // If the last attempt failed although no other registry has taken over, its epoch was too low:
    // the topic may have lost a record with a higher epoch. So the epoch is doubled.
    const wasEpochTooLow =
      this.#lastAttempt !== undefined && this.#lastAttempt.previousWriter === this.#currentWriter;
    const epoch = wasEpochTooLow ? 2 * (this.#lastAttempt?.epoch ?? 0) + 1 : producerEpoch + 1;
    const nextProducer =
      epoch > MAX_PRODUCER_EPOCH
        ? { producerId: producerId + 1, producerEpoch: 0 }
        : { producerId, producerEpoch: epoch };

    this.#lastAttempt = { epoch: nextProducer.producerEpoch, previousWriter: this.#currentWriter };
    this.#nextSequence = 1;
    this.#name = this.#generateName();

    const value = JSON.stringify({ writer: this.#name, ...nextProducer });
    return {
      record: { key: WRITER_RECORD_KEY, value },
      state: { ...nextProducer, baseSequence: 0 },
    };
  }

  /**
   * Returns the producer state for the next batch; undefined if another registry has taken over.
   */
  reserveSequences(recordCount: number): ProducerState | undefined {
    if (!this.isActiveWriter || this.#currentWriter === undefined) return undefined;

    const { producerId, producerEpoch } = this.#currentWriter;
    const baseSequence = this.#nextSequence;
    this.#nextSequence += recordCount;
    return { producerId, producerEpoch, baseSequence };
  }
}
