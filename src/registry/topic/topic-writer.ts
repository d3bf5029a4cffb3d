/**
 * Makes sure that only one registry writes to the topic at a time, so that no id or version is assigned twice. A registry takes
 * over by writing a record with its name under the next epoch of a producer id that all registries share. The leader of the
 * partition then rejects records of the previous writer, as it rejects an outdated producer.
 *
 * Other vendors' registries do not follow this protocol.
 */
import { tryParseJson } from '../../basics/json.ts';
import type { ProducerState } from '../../client/writer/produce-request.ts';
import { integerOf, isObject, textOf } from '../json.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

/** Registries ignore the value of a NOOP. The space makes this key differ from those of other NOOPs for compaction. */
const KEY = '{"keytype":"NOOP","magic": 0}';

/** Brokers assign producer ids from 0 upwards, and never reach this one. */
const FIRST_PRODUCER_ID = 2 ** 52;

interface Writer {
  readonly name: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

export class TopicWriter {
  readonly #newName: () => string;
  /** The name under which this registry has taken over. A restored topic may contain its earlier names. */
  #name: string | undefined;
  /** The last registry that has taken over, according to the topic. */
  #current: Writer | undefined;
  #nextSequence = 0;
  /** The last attempt to take over, and the writer at that time. */
  #attempt: { readonly epoch: number; readonly against: Writer | undefined } | undefined;

  /** `newName` returns a random text. */
  constructor(newName: () => string) {
    this.#newName = newName;
  }

  /** Receives all records of the topic. */
  observe(key: string, value: string | null): void {
    const writer = key === KEY && value !== null ? tryParseJson(value) : undefined;
    if (!isObject(writer)) return;
    const [name, producerId, producerEpoch] = [
      textOf(writer['writer']),
      integerOf(writer['producerId']),
      integerOf(writer['producerEpoch']),
    ];
    if (name === undefined || producerId === undefined || producerEpoch === undefined) return;
    this.#current = { name, producerId, producerEpoch };
  }

  /** The topic was replaced or truncated: discards the state from its records. */
  restart(): void {
    this.#current = undefined;
    this.#attempt = undefined;
    this.resign();
  }

  /** The next write has to take over again. */
  resign(): void {
    this.#name = undefined;
  }

  /** Whether a registry that follows this protocol has written to the topic. */
  get isKnown(): boolean {
    return this.#current !== undefined;
  }

  get isCurrent(): boolean {
    return this.#name !== undefined && this.#current?.name === this.#name;
  }

  /** Returns the record that makes this registry the writer. It is the writer if it then observes this record as the last one. */
  takeOver(): { readonly record: { readonly key: string; readonly value: string }; readonly state: ProducerState } {
    const { producerId = FIRST_PRODUCER_ID, producerEpoch = -1 } = this.#current ?? {};
    // If no other registry has taken over, the epoch was too low: the topic may have lost a record with a higher epoch.
    const isTooLow = this.#attempt !== undefined && this.#attempt.against === this.#current;
    const epoch = isTooLow ? 2 * (this.#attempt?.epoch ?? 0) + 1 : producerEpoch + 1;
    const next =
      epoch > MAX_PRODUCER_EPOCH ? { producerId: producerId + 1, producerEpoch: 0 } : { producerId, producerEpoch: epoch };
    this.#attempt = { epoch: next.producerEpoch, against: this.#current };
    this.#nextSequence = 1;
    this.#name = this.#newName();
    const value = JSON.stringify({ writer: this.#name, ...next });
    return { record: { key: KEY, value }, state: { ...next, baseSequence: 0 } };
  }

  /** Returns the producer state for the next batch; undefined if another registry has taken over. */
  next(records: number): ProducerState | undefined {
    if (!this.isCurrent || this.#current === undefined) return undefined;
    const { producerId, producerEpoch } = this.#current;
    const baseSequence = this.#nextSequence;
    this.#nextSequence += records;
    return { producerId, producerEpoch, baseSequence };
  }
}
