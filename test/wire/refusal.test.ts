import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { getBrokerResponseError, errorCodeOf, extractErrorReason, Refusal, type RefusalKind } from '../../src/wire/refusal.ts';

const refusalWith = (kind: RefusalKind, errorCode: number) =>
  new Refusal(kind, 'refused', { subject: 'topic orders', errorCode });

describe('refusals', () => {
  it('give the reason of a broker without the dump of a request', () => {
    const messages = [
      null,
      'No such topic.',
      'Request Request(id=1) needs ALTER permission.',
      'Request Request(id=1) is not authorized.',
    ];
    expect(messages.map(extractErrorReason)).to.deep.equal([
      '',
      'No such topic',
      'it needs the permission ALTER on the cluster',
      'ACLs do not allow it',
    ]);
  });

  it('are the only thrown values with an error code', () => {
    expect([refusalWith('missing', 3), { error: { errorCode: 3 } }, undefined].map(errorCodeOf)).to.deep.equal([3, 0, 0]);
  });

  it('count as an answer only if the broker was reached', () => {
    for (const errorCode of [3, 29]) expect(getBrokerResponseError(refusalWith('invalid', errorCode))).to.include({ errorCode });
    for (const thrown of [refusalWith('unavailable', 3), refusalWith('invalid', ErrorCode.NETWORK_EXCEPTION), undefined])
      expect(getBrokerResponseError(thrown)).to.equal(undefined);
  });
});
