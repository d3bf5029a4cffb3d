/** The addresses in BLUMFELD_KAFKA. */
import { expect } from 'chai';
import { parseKafkaAddresses } from '../../src/other-kafka/variable.ts';

describe('A fixture for another Kafka', () => {
  it('reads the variable as people type it', () => {
    const both = [
      { host: 'localhost', port: 9092 },
      { host: '::1', port: 9093 },
    ];
    for (const text of [
      'PLAINTEXT://localhost:9092, plaintext://[::1]:9093,',
      ' "localhost:9092 [::1]:9093"\r',
      ':9092/,::1:9093',
    ])
      expect(parseKafkaAddresses(text)).to.deep.equal(both);
    for (const text of ['true', 'localhost', '9092', 'localhost:0', 'localhost:99999', ','])
      expect(() => parseKafkaAddresses(text)).to.throw('write HOST:PORT');
    expect(() => parseKafkaAddresses('SASL_SSL://localhost:9092')).to.throw('neither TLS nor SASL');
    expect(() => parseKafkaAddresses('alice:secret@localhost:9092')).to.throw(/^(?!.*secret).*contains a login/);
  });
});
