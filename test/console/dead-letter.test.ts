import { expect } from 'chai';
import { decodeHeaderValue, stripDeadLetterHeaders, findRecordFailure } from '../../src/console/messages/dead-letter.ts';
import { readFailedRecords } from '../support/dead-letters.ts';

const base64 = (bytes: string | readonly number[]): string => Buffer.from(bytes as string).toString('base64');
const letter = (headers: Readonly<Record<string, string | readonly number[]>>) => ({
  timestamp: 0,
  headers: Object.entries(headers).map(([key, value]) => ({ key, value: base64(value) })),
});

const UNREADABLE = 'java.lang.IllegalArgumentException: Not an order';
const noStockIn = (topic: string): string => `java.lang.IllegalStateException: No stock in ${topic}`;

describe('a dead letter', () => {
  for (const [topic, origin, reasons] of [
    ['recoverer-dlt', 'recoverer', [noStockIn('recoverer'), UNREADABLE]],
    ['retryable-dlt', 'retryable', [UNREADABLE, UNREADABLE, noStockIn('retryable-retry-1000')]],
    ['renamed.parked', 'renamed', [noStockIn('renamed.again')]],
    ['error.cloud.shop', 'cloud', [noStockIn('cloud')]],
    ['streams-dlq', 'streams', [UNREADABLE, noStockIn('streams')]],
    ['connect-dlq', 'connect', [noStockIn('connect')]],
    ['dlq.share', 'share', ['Offset rejected by client.']],
    ['dlq.copied', 'copied', ['Offset rejected by client.']],
    [
      'dead-letter-topic-quarkus',
      'quarkus',
      ['org.apache.kafka.common.errors.RecordDeserializationException: Not an order', noStockIn('quarkus')],
    ],
    ['delayed-dlq', 'delayed', [noStockIn('delayed_retry_1000')]],
  ] as const) {
    it(`of ${topic} has its first origin, its last exception and its own headers`, () => {
      const records = readFailedRecords(topic);
      const isPartialCopy = topic.startsWith('dlq.');
      expect(records).to.have.length(reasons.length);

      for (const [offset, record] of records.entries()) {
        expect(findRecordFailure(topic, record)).to.deep.include({
          origin: { topic: origin, partition: 1, offset },
          reason: reasons[offset],
          isRetry: false,
          isPartialCopy,
        });
        expect(stripDeadLetterHeaders(record)).to.deep.equal(isPartialCopy ? [] : letter({ source: 'web' }).headers);
      }
    });
  }

  it('is not in a retry topic', () => {
    const topics = ['retryable-retry-500', 'retryable-retry-1000', 'renamed.again', 'delayed_retry_500', 'delayed_retry_1000'];
    const verdicts = topics.flatMap((topic) =>
      readFailedRecords(topic).map((record) => findRecordFailure(topic, record)?.isRetry),
    );
    expect(verdicts).to.deep.equal([true, true, true, true, true, true]);
  });

  it("differs from Spring's late retry by the time of the exception, or else by the name of the topic", () => {
    const retry = readFailedRecords('retryable-retry-500')[0] ?? expect.fail('no record');
    const late = { ...retry, timestamp: retry.timestamp + 60_000 };
    expect(findRecordFailure('again', late)?.isRetry).to.equal(true);

    const headers = late.headers.filter(({ key }) => key !== 'kafka_exception-stacktrace');
    const topics = ['orders-retry', 'orders-retry-0', 'orders-retry-dlt'];
    expect(topics.map((topic) => findRecordFailure(topic, { ...late, headers })?.isRetry)).to.deep.equal([true, true, false]);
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
    expect(
      findRecordFailure('failed', letter({ 'x-original-topic': 'orders', 'x-original-partition': '2' }))?.origin.partition,
    ).to.equal(2);
  });

  it('keeps its own headers, and other records have no origin', () => {
    const own = letter({ source: 'web' });
    expect(findRecordFailure('failed', own)).to.equal(undefined);
    const failed = letter({ source: 'web', 'kafka_dlt-original-topic': 'orders', 'kafka_dlt-exception-message': 'broken' });
    expect(stripDeadLetterHeaders(failed)).to.deep.equal(own.headers);
    expect(findRecordFailure('failed', failed)?.origin).to.deep.equal({
      topic: 'orders',
      partition: undefined,
      offset: undefined,
    });
  });
});
