/** The mistakes that MISTAKE plants in the programs. README.md describes each of them, with a public report. */
export const FORMS = ['service', 'transactional', 'sink'] as const;
export type Form = (typeof FORMS)[number];

export interface Mistake {
  /** The right program in which it is planted. */
  readonly form: Form;
  /** The event that has to find it. */
  readonly event: string;
  /** The clients in which it cannot be planted. */
  readonly except?: readonly string[];
  /** Whether it is only a mistake with `--promise exactly-once`. */
  readonly needsPromise?: true;
}

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  'not-awaited': { form: 'service', event: 'killed' },
  'commits-first': { form: 'service', event: 'killed' },
  'total-in-memory': { form: 'service', event: 'killed' },
  'leaves-batch': { form: 'service', event: 'deployed' },
  'no-flush': { form: 'service', event: 'deployed' },
  'counts-twice': { form: 'service', event: 'record-twice' },
  'ignores-errors': { form: 'service', event: 'refused-write' },
  'acks-one': { form: 'service', event: 'leader-dies' },
  'not-idempotent': { form: 'service', event: 'lost-answer', needsPromise: true },
  'dies-of-bad-record': { form: 'service', event: 'bad-record' },
  'drops-batch': { form: 'service', event: 'bad-record' },
  'dies-of-tombstone': { form: 'service', event: 'tombstone' },
  'assigns-by-hand': { form: 'service', event: 'more-partitions', except: ['kafkajs'] },
  'starts-at-end': { form: 'service', event: 'more-partitions' },
  'reads-uncommitted': { form: 'transactional', event: 'aborted-input' },
  'offsets-outside': { form: 'transactional', event: 'killed' },
  'stays-alive': { form: 'transactional', event: 'idle-week' },
  'marks-first': { form: 'sink', event: 'killed' },
  'commits-on-timer': { form: 'sink', event: 'killed' },
  'inserts-twice': { form: 'sink', event: 'killed' },
};
