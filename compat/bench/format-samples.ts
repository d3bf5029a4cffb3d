/** Three kinds of records, each with its schema in the three formats. The same seed gives the same records. */
import { randomOf } from '../../test/support/property.ts';

export const SCHEMA_TYPES = ['JSON', 'AVRO', 'PROTOBUF'] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

export interface FormatSample {
  readonly schemas: Readonly<Record<SchemaType, string>>;
  /** The same condition for `--filter` and for jq. */
  readonly filter: string;
  readonly jqFilter: string;
  /** The field for `--mask-all-except`. */
  readonly readableField: string;
  createRecord(pick: (bound: number) => number, index: number): object;
}

const WORDS = 'the parcel came late and its box was wet so please send another one before Friday thanks größer café'.split(' ');
const FIRST_NAMES = 'Ada Ben Chloe David Elif Femi Greta Hiro Ines Jonas Kavya Luca Mei Noah Olga Pablo'.split(' ');
const LAST_NAMES = 'Adams Brown Costa Dubois Evans Fischer Garcia Haddad Ito Jensen Kowalski Lopez Müller Novak'.split(' ');
const CITIES = 'Lisbon Hamburg Osaka Toronto Nairobi Lyon Austin Gdansk Turin Leeds Porto Bergen'.split(' ');
const STATES = ['NEW', 'PAID', 'SHIPPED', 'CANCELLED'];

const choose = (pick: (bound: number) => number, texts: readonly string[]): string => texts[pick(texts.length)] ?? '';
const createUuid = (pick: (bound: number) => number): string =>
  'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replaceAll('x', () => pick(16).toString(16));

const avroRecord = (name: string, types: Readonly<Record<string, unknown>>): object => ({
  type: 'record',
  name,
  fields: Object.entries(types).map(([field, type]) => ({ name: field, type })),
});
const jsonObject = (properties: Readonly<Record<string, object>>): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  additionalProperties: false,
});
const TEXT = { type: 'string' };
const INTEGER = { type: 'integer' };
const NUMBER = { type: 'number' };

/** About 370 bytes of JSON. */
const ORDERS: FormatSample = {
  filter: 'value.total > 900',
  jqFilter: 'select(.total > 900)',
  readableField: 'value.status',
  schemas: {
    JSON: JSON.stringify(
      jsonObject({
        id: TEXT,
        createdAt: INTEGER,
        status: { enum: STATES },
        customer: jsonObject({ id: INTEGER, name: TEXT, email: TEXT, city: TEXT }),
        lines: {
          type: 'array',
          items: jsonObject({ sku: TEXT, quantity: { ...INTEGER, minimum: 1 }, price: { ...NUMBER, minimum: 0 } }),
        },
        total: NUMBER,
        gift: { type: 'boolean' },
      }),
    ),
    AVRO: JSON.stringify(
      avroRecord('Order', {
        id: 'string',
        createdAt: 'long',
        status: { type: 'enum', name: 'Status', symbols: STATES },
        customer: avroRecord('Customer', { id: 'int', name: 'string', email: 'string', city: 'string' }),
        lines: { type: 'array', items: avroRecord('Line', { sku: 'string', quantity: 'int', price: 'double' }) },
        total: 'double',
        gift: 'boolean',
      }),
    ),
    PROTOBUF: `syntax = "proto3";
      message Order {
        string id = 1; int64 created_at = 2; Status status = 3; Customer customer = 4; repeated Line lines = 5;
        double total = 6; bool gift = 7;
      }
      enum Status { ${STATES.map((state, number) => `${state} = ${number};`).join(' ')} }
      message Customer { int32 id = 1; string name = 2; string email = 3; string city = 4; }
      message Line { string sku = 1; int32 quantity = 2; double price = 3; }`,
  },
  createRecord(pick, index) {
    const id = pick(1_000_000);
    const name = `${choose(pick, FIRST_NAMES)} ${choose(pick, LAST_NAMES)}`;
    return {
      id: createUuid(pick),
      createdAt: 1_760_000_000_000 + index * 1000 + pick(1000),
      status: choose(pick, STATES),
      customer: { id, name, email: `customer${id}@example.com`, city: choose(pick, CITIES) },
      lines: Array.from({ length: 1 + pick(5) }, () => ({
        sku: `SKU-${10_000 + pick(90_000)}`,
        quantity: 1 + pick(9),
        price: pick(20_000) / 100,
      })),
      total: pick(100_000) / 100,
      gift: pick(10) === 0,
    };
  },
};

/** About 1,300 bytes of JSON, with long texts, escapes, a map, floats and fields that may be null. */
const TICKETS: FormatSample = {
  filter: 'value.author.city == "Lyon"',
  jqFilter: 'select(.author.city == "Lyon")',
  readableField: 'value.priority',
  schemas: {
    JSON: JSON.stringify({
      ...jsonObject({
        id: TEXT,
        priority: { ...INTEGER, minimum: 0, maximum: 9 },
        title: { ...TEXT, maxLength: 200 },
        assignee: { type: ['string', 'null'] },
        author: { $ref: '#/definitions/person' },
        labels: { type: 'object', additionalProperties: TEXT },
        scores: { type: 'array', items: NUMBER },
        comments: { type: 'array', items: jsonObject({ author: { $ref: '#/definitions/person' }, at: INTEGER, text: TEXT }) },
      }),
      definitions: { person: jsonObject({ name: { ...TEXT, pattern: '^\\S+ \\S+$' }, city: TEXT }) },
    }),
    AVRO: JSON.stringify(
      avroRecord('Ticket', {
        id: 'string',
        priority: 'int',
        title: 'string',
        assignee: ['null', 'string'],
        author: avroRecord('Person', { name: 'string', city: ['null', 'string'] }),
        labels: { type: 'map', values: 'string' },
        scores: { type: 'array', items: 'float' },
        comments: { type: 'array', items: avroRecord('Comment', { author: 'Person', at: 'long', text: 'string' }) },
      }),
    ),
    PROTOBUF: `syntax = "proto3";
      message Ticket {
        string id = 1; int32 priority = 2; string title = 3; optional string assignee = 4; Person author = 5;
        map<string, string> labels = 6; repeated float scores = 7; repeated Comment comments = 8;
      }
      message Person { string name = 1; optional string city = 2; }
      message Comment { Person author = 1; int64 at = 2; string text = 3; }`,
  },
  createRecord(pick, index) {
    const createText = (wordCount: number): string => Array.from({ length: wordCount }, () => choose(pick, WORDS)).join(' ');
    const createPerson = () => ({ name: `${choose(pick, FIRST_NAMES)} ${choose(pick, LAST_NAMES)}`, city: choose(pick, CITIES) });
    return {
      id: createUuid(pick),
      priority: pick(10),
      title: createText(8),
      assignee: pick(3) === 0 ? null : choose(pick, FIRST_NAMES),
      author: createPerson(),
      labels: Object.fromEntries(Array.from({ length: 4 }, () => [`label${pick(50)}`, createText(1)])),
      scores: Array.from({ length: 8 }, () => pick(1000) / 1000),
      comments: Array.from({ length: 2 + pick(5) }, () => ({
        author: createPerson(),
        at: 1_760_000_000_000 + index * 60_000 + pick(60_000),
        text: `${createText(10 + pick(30))}\n"${createText(5)}"`,
      })),
    };
  },
};

const VISIT_TEXTS = ['sessionId', 'time', 'address', 'url', 'browser', 'language', 'country', 'search'];
const VISIT_COUNTS = ['status', 'width', 'height', 'loadMs', 'bytes', 'depth'];
const VISIT_FLAGS = ['isMobile', 'isReturning', 'hasConsent'];
const BROWSERS = [
  'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
  'Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) AppleWebKit/605.1.15 Mobile/15E148',
  'Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/138.0.0.0 Safari/537.36',
];
const SEARCHES = ['', 'rain coat', 'зонт', '傘 折りたたみ', 'botas de água'];

const giveType = <T>(names: readonly string[], type: T): Record<string, T> =>
  Object.fromEntries(names.map((name) => [name, type]));
const VISIT_TYPES = {
  ...giveType(VISIT_TEXTS, 'string'),
  ...giveType(VISIT_COUNTS, 'int'),
  ...giveType(VISIT_FLAGS, 'boolean'),
  latitude: 'double',
  longitude: 'double',
};
const PROTOBUF_TYPES: Readonly<Record<string, string>> = { int: 'int32', boolean: 'bool' };

/**
 * About 520 bytes of JSON: a flat record with many fields, long fractions and other scripts. This is the control, so do not
 * tune the code with it.
 */
const VISITS: FormatSample = {
  filter: 'value.status >= 500',
  jqFilter: 'select(.status >= 500)',
  readableField: 'value.status',
  schemas: {
    JSON: JSON.stringify(
      jsonObject({
        ...giveType(VISIT_TEXTS, TEXT),
        ...giveType(VISIT_COUNTS, INTEGER),
        ...giveType(VISIT_FLAGS, { type: 'boolean' }),
        latitude: NUMBER,
        longitude: NUMBER,
      }),
    ),
    AVRO: JSON.stringify(avroRecord('Visit', VISIT_TYPES)),
    PROTOBUF: `syntax = "proto3";
      message Visit {
        ${Object.entries(VISIT_TYPES)
          .map(([name, type], index) => `${PROTOBUF_TYPES[type] ?? type} ${name} = ${index + 1};`)
          .join(' ')}
      }`,
  },
  createRecord: (pick, index) => ({
    sessionId: createUuid(pick),
    time: new Date(1_760_000_000_000 + index * 50 + pick(50)).toISOString(),
    address: `198.51.100.${pick(256)}`,
    url: `https://shop.example.com/products/${pick(100_000)}?page=${pick(20)}&from=${choose(pick, CITIES)}`,
    browser: choose(pick, BROWSERS),
    language: choose(pick, ['en-US', 'de-DE', 'ja-JP', 'pt-BR']),
    country: choose(pick, ['US', 'DE', 'JP', 'BR', 'KE', 'PL']),
    search: choose(pick, SEARCHES),
    status: pick(20) === 0 ? 500 : 200,
    width: 320 + pick(2240),
    height: 480 + pick(960),
    loadMs: pick(5000),
    bytes: pick(3_000_000),
    depth: pick(30),
    isMobile: pick(2) === 0,
    isReturning: pick(3) === 0,
    hasConsent: pick(5) > 0,
    latitude: pick(180_000_000) / 1_000_000 - 90,
    longitude: pick(360_000_000) / 1_000_000 - 180,
  }),
};

export const FORMAT_SAMPLES = { orders: ORDERS, tickets: TICKETS, visits: VISITS };

export function createJsonLines(sample: FormatSample, count: number): string[] {
  const random = randomOf(1);
  const pick = (bound: number): number => Math.floor(random() * bound);
  return Array.from({ length: count }, (_unused, index) => JSON.stringify(sample.createRecord(pick, index)));
}
