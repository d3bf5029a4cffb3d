import { expect } from 'chai';
import { toCommandFailure } from '../../src/cli/client/failure.ts';
import { formatCaughtErrorLikeJava } from '../../src/cli/kafka-tools/java-errors.ts';
import { toFailure as httpFailureOf } from '../../src/control/failure.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { Refusal } from '../../src/wire/refusal.ts';

describe('a Refusal at the edge', () => {
  for (const name of ['NETWORK_EXCEPTION', 'REQUEST_TIMED_OUT', 'SASL_AUTHENTICATION_FAILED'] as const)
    it(`keeps its message if the broker is unavailable with ${name}`, () => {
      const message = 'No Kafka broker answers at localhost:1';
      const refusal = new Refusal('unavailable', message, { subject: 'broker 1', errorCode: ErrorCode[name] });
      expect(toCommandFailure(refusal)).to.include({ message, exitCode: 3 });
      expect(httpFailureOf(refusal)).to.include({ message, code: 'unavailable' });
      expect(formatCaughtErrorLikeJava(refusal)).to.equal(message);
    });
});
