import { expect } from 'chai';
import { decodeHeaderValue, stripDeadLetterHeaders, findDeadLetterOrigin } from '../../src/console/messages/dead-letter.ts';

const base64 = (bytes: string | readonly number[]): string => Buffer.from(bytes as string).toString('base64');
const letter = (headers: Readonly<Record<string, string | readonly number[]>>) => ({
  headers: Object.entries(headers).map(([key, value]) => ({ key, value: base64(value) })),
});

describe('a dead letter', () => {
  it('names the original record in the headers of each framework', () => {
    const place = { topic: 'orders', partition: 2, offset: 258 };
    for (const prefix of ['__dlq.errors.', '__streams.errors.', '__connect.errors.', 'dead-letter-']) {
      const written = { [`${prefix}topic`]: 'orders', [`${prefix}partition`]: '2', [`${prefix}offset`]: '258' };
      expect(findDeadLetterOrigin(letter(written)), prefix).to.deep.equal(place);
    }
    for (const prefix of ['kafka_dlt-original-', 'x-original-']) {
      const partition = [0, 0, 0, 2];
      const offset = [0, 0, 0, 0, 0, 0, 1, 2];
      const written = { [`${prefix}topic`]: 'orders', [`${prefix}partition`]: partition, [`${prefix}offset`]: offset };
      expect(findDeadLetterOrigin(letter(written)), prefix).to.deep.equal(place);
    }
  });

  it('has numbers in the headers of Spring, unless an application has written text there', () => {
    const time = [0, 0, 1, 0x9b, 0x76, 0xda, 0xa8, 0];
    const { headers } = letter({
      'kafka_dlt-original-timestamp': time,
      'kafka_original-timestamp': [255, 255, 255, 255, 255, 255, 255, 255],
      'retry_topic-backoff-timestamp': time.slice(2),
      'retry_topic-attempts': [10],
      'kafka_dlt-original-timestamp-type': 'CreateTime',
      'x-original-offset': '1234',
      other: [0, 0, 0, 0x41],
    });
    expect(headers.map(decodeHeaderValue)).to.deep.equal([
      '1767225600000',
      '-1',
      '1767225600000',
      '10',
      'CreateTime',
      '1234',
      '\0\0\0A',
    ]);
    expect(findDeadLetterOrigin(letter({ 'x-original-topic': 'orders', 'x-original-partition': '2' }))?.partition).to.equal(2);
  });

  it('keeps its own headers, and other records have no origin', () => {
    const own = letter({ source: 'web' });
    expect(findDeadLetterOrigin(own)).to.equal(undefined);
    const failed = letter({ source: 'web', 'kafka_dlt-original-topic': 'orders', 'kafka_dlt-exception-message': 'broken' });
    expect(stripDeadLetterHeaders(failed)).to.deep.equal(own.headers);
    expect(findDeadLetterOrigin(failed)).to.deep.equal({ topic: 'orders', partition: undefined, offset: undefined });
  });
});
