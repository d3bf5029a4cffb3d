/** The Kafka tools name the exceptions of Apache Kafka's Java client. */
import { expect } from 'chai';
import { formatJavaError } from '../../../src/cli/kafka-tools/java-errors.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';

describe('the exceptions that the Kafka tools print', () => {
  it("have Java's classes, also where the name of the error differs", () => {
    const codes = [ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.INVALID_CONFIG, ErrorCode.INVALID_RECORD, 9999];
    expect(codes.map((code) => formatJavaError(code, 'why'))).to.deep.equal([
      'org.apache.kafka.common.errors.RecordTooLargeException: why',
      'org.apache.kafka.common.errors.InvalidConfigurationException: why',
      'org.apache.kafka.common.InvalidRecordException: why',
      'org.apache.kafka.common.errors.UnknownServerException: why',
    ]);
  });

  it("have Java's default text if the response has no message", () => {
    expect([ErrorCode.NOT_COORDINATOR, 9999].map((code) => formatJavaError(code, null))).to.deep.equal([
      'org.apache.kafka.common.errors.NotCoordinatorException: This is not the correct coordinator.',
      'org.apache.kafka.common.errors.UnknownServerException: The server experienced an unexpected error when processing the request.',
    ]);
  });
});
