/** The mistakes that MISTAKE plants in the programs. README.md describes each of them, with a public report. */
export type Form =
  | 'service'
  | 'transactional'
  | 'sink'
  | 'batch-sink'
  | 'word-count'
  | 'windows'
  | 'shared'
  | 'static'
  | 'loader'
  | 'endpoint'
  | 'store-endpoint'
  | 'store-client';

/** The forms of a billing program, which each client has. */
export const BILLING_FORMS: readonly Form[] = ['service', 'transactional', 'sink'];
/** The other programs, with their forms. */
export const OTHER_FORMS: Readonly<Record<string, readonly Form[]>> = {
  batches: ['batch-sink'],
  streams: ['word-count', 'windows'],
  'share-group': ['shared'],
  'static-member': ['static'],
  loader: ['loader'],
  endpoint: ['endpoint', 'store-endpoint'],
  store: ['store-client'],
};
/** The right programs that start or commit slowly, or that show one flag, get only these events. */
export const CHOSEN_EVENTS: Readonly<Partial<Record<Form, string>>> = {
  'batch-sink': 'killed',
  'word-count': 'killed,lost-answer',
  windows: 'killed,bad-record,idle-week',
  shared: 'killed,second-instance,more-partitions,rough-weather',
  static: 'killed',
  'store-endpoint': 'killed,dependency-away,dependency-lost-answer',
  'store-client': 'killed,deployed,dependency-away,dependency-lost-answer',
};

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
  'skips-after-retries': { form: 'service', event: 'refused-write', except: ['confluent-kafka', 'java', 'franz-go'] },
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
  'default-commits': { form: 'batch-sink', event: 'killed' },
  'at-least-once': { form: 'windows', event: 'killed' },
  'acknowledges-first': { form: 'shared', event: 'killed' },
  'logs-fatal-error': { form: 'static', event: 'killed' },
  'ignores-flush': { form: 'loader', event: 'broker-restarts' },
  'responds-first': { form: 'endpoint', event: 'killed' },
  'refuses-for-good': { form: 'endpoint', event: 'refused-write' },
  'accepts-without-row': { form: 'store-endpoint', event: 'dependency-away' },
  'logs-and-commits': { form: 'store-client', event: 'dependency-away' },
  'repeats-insert': { form: 'store-client', event: 'dependency-lost-answer' },
  'claims-first': { form: 'store-client', event: 'killed' },
};
