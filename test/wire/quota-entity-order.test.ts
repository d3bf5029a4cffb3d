import { expect } from 'chai';
import { sortQuotaEntitiesLikeKafka, sortQuotaKeysLikeKafka } from '../../src/wire/quota-entity-order.ts';

const KEYS = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage', 'controller_mutation_rate'];

type Names = Readonly<Record<string, string | null>>;

/** Entities in the order in which they were set, with one to four values each. */
const SET: readonly Names[] = [
  { user: 'ann' },
  { user: 'bob' },
  { user: null },
  { 'client-id': 'one' },
  { 'client-id': null },
  { ip: '10.0.0.1' },
  { user: 'carol', 'client-id': 'one' },
  { user: 'ann', 'client-id': null },
  { 'client-id': 'two' },
  { user: 'dora' },
  { 'client-id': 'three' },
  { user: 'emil' },
  { 'client-id': 'four' },
];

/** The order in which Apache Kafka 4.4 describes them. */
const DESCRIBED = [
  'client-id=one,user=carol: consumer_byte_rate,request_percentage,producer_byte_rate',
  'user=emil: producer_byte_rate,consumer_byte_rate,controller_mutation_rate,request_percentage',
  'user=dora: consumer_byte_rate,producer_byte_rate',
  'user=bob: consumer_byte_rate,producer_byte_rate',
  'client-id=four: producer_byte_rate',
  'client-id=two: producer_byte_rate',
  'client-id=three: consumer_byte_rate,request_percentage,producer_byte_rate',
  'client-id=one: producer_byte_rate,consumer_byte_rate,controller_mutation_rate,request_percentage',
  'user=null: consumer_byte_rate,request_percentage,producer_byte_rate',
  'client-id=null: producer_byte_rate',
  'ip=10.0.0.1: connection_creation_rate',
  'user=ann: producer_byte_rate',
  'client-id=null,user=ann: producer_byte_rate,consumer_byte_rate,controller_mutation_rate,request_percentage',
];

describe('the order of client quotas', () => {
  it("is Apache Kafka's iteration order", () => {
    const entries = SET.map((names, index) => ({
      entity: Object.entries(names).map(([entityType, entityName]) => ({ entityType, entityName })),
      keys: 'ip' in names ? ['connection_creation_rate'] : KEYS.slice(0, 1 + (index % 4)),
    }));
    const described = sortQuotaEntitiesLikeKafka(entries).map(({ entity, keys }) => {
      const parts = sortQuotaKeysLikeKafka(entity, ({ entityType }) => entityType);
      const names = parts.map(({ entityType, entityName }) => `${entityType}=${entityName}`);
      return `${names.join()}: ${sortQuotaKeysLikeKafka(keys, (key) => key).join()}`;
    });
    expect(described).to.deep.equal(DESCRIBED);
  });
});
