import { expect } from 'chai';
import { buildApplicationEnvironment, buildCommandEnvironment } from '../../src/cli/run/environment.ts';
import { buildClientVariables, type KafkaAddresses } from '../../src/library/client-variables.ts';

const OPTIONS = { addressVariables: ['KAFKA_BOOTSTRAP_SERVERS'], broker: { sources: [], topics: [] } };
const BROKER = { bootstrapServers: '127.0.0.1:1', schemaRegistryUrl: 'http://127.0.0.1:2' };

describe('an inherited variable with an address', () => {
  const inherit = (name: string, value: string, broker: KafkaAddresses = BROKER, build = buildCommandEnvironment) =>
    build({ ...broker, stop: async () => undefined, containerBootstrapServers: undefined }, OPTIONS, {
      [name]: value,
    })[name];

  for (const [name, value, expected] of [
    ['KAFKA_BROKERS', 'staging:9092', BROKER.bootstrapServers],
    ['KAFKA_BROKERS', 'localhost:9092, SASL_SSL://10.0.0.1:9092', BROKER.bootstrapServers],
    ['KAFKA_BROKERS', 'localhost.example.com', BROKER.bootstrapServers],
    ['SPRING_KAFKA_BOOTSTRAP_SERVERS', '[fd00::1]:9092', BROKER.bootstrapServers],
    ['SCHEMA_REGISTRY_URL', 'https://localhost:secret@staging/registry', BROKER.schemaRegistryUrl],
    ['BLUMFELD_SCHEMA_REGISTRY', 'http://staging:8081', BROKER.schemaRegistryUrl],
    ['BLUMFELD_CONTROL', 'http://staging:9080/#token=secret', undefined],
    ['KAFKA_BROKERS', 'localhost:9092', BROKER.bootstrapServers],
  ] as const) {
    it(`is replaced: ${name}=${value}`, () => {
      expect(inherit(name, value)).to.equal(expected);
      expect(inherit(name, value, BROKER, buildApplicationEnvironment)).to.equal(expected);
    });
  }

  for (const [name, value] of [
    ['SCHEMA_REGISTRY_URL', 'http://alice:se/cret@LOCALHOST:8081/contexts/a'],
    ['SCHEMA_REGISTRY_URL', 'mock://tests'],
    ['BLUMFELD_SCHEMA_REGISTRY', '8081'],
  ] as const) {
    it(`is replaced by run, and stays under prove: ${name}=${value}`, () => {
      expect(inherit(name, value)).to.equal(BROKER.schemaRegistryUrl);
      expect(inherit(name, value, BROKER, buildApplicationEnvironment)).to.equal(value);
    });
  }

  for (const value of ['localhost:9092,[::1]:9093,PLAINTEXT://127.0.0.2:9094,:9095', 'host.docker.internal:9092', '3']) {
    it(`is replaced by run, and stays under a fixture: KAFKA_BROKERS=${value}`, () => {
      expect(inherit('KAFKA_BROKERS', value)).to.equal(BROKER.bootstrapServers);
      expect(buildClientVariables(BROKER, [], undefined, { KAFKA_BROKERS: value })).not.to.have.property('KAFKA_BROKERS');
    });
  }

  it('stays if it is not known', () => {
    expect(inherit('DATABASE_URL', 'postgres://staging:5432')).to.equal('postgres://staging:5432');
  });

  it('is removed if the broker has no such server', () => {
    expect(inherit('SCHEMA_REGISTRY_URL', 'http://staging:8081', { bootstrapServers: '127.0.0.1:1' })).to.equal(undefined);
  });
});
