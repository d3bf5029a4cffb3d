import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Excuses, findFault } from './leaving-outcomes.ts';

const { NONE, NOT_ENOUGH_REPLICAS, NOT_LEADER_OR_FOLLOWER, UNKNOWN_SERVER_ERROR } = ErrorCode;
const BATCHES = [['a'], ['b', 'c'], ['d']];
const NO_EXCUSE: Excuses = { hasSlowFollowers: false, hasLackedReplicas: false, hasLostLeadership: false };

function judge(excuses: Excuses, errorCodes: readonly number[], stored: string): string | undefined {
  const requests = BATCHES.map((values, index) => ({ values, errorCode: errorCodes[index] }));
  return findFault({ acks: -1, isHalfClose: true, requests, storedValues: stored.split('') }, excuses);
}

describe('the check of a producer that has left', () => {
  for (const [excuse, refusal] of [
    ['hasLackedReplicas', NOT_ENOUGH_REPLICAS],
    ['hasLostLeadership', NOT_LEADER_OR_FOLLOWER],
  ] as const) {
    const excuses = { ...NO_EXCUSE, [excuse]: true };

    it(`allows a refusal only with ${excuse}`, () => {
      expect(judge(excuses, [NONE, refusal, NONE], 'ad')).to.equal(undefined);
      expect(judge(NO_EXCUSE, [NONE, refusal, NONE], 'ad')).to.equal(`request 1 gets error ${refusal}`);
    });

    it(`demands order, whole batches and no duplicates with ${excuse}`, () => {
      for (const stored of ['dabc', 'abcdd', 'abd']) expect(judge(excuses, [NONE, NONE, NONE], stored)).to.match(/out of order/);
    });

    it(`demands each response and each acknowledged record with ${excuse}`, () => {
      expect(judge(excuses, [NONE, NONE], 'abcd')).to.equal('request 2 is not answered');
      expect(judge(excuses, [NONE, UNKNOWN_SERVER_ERROR, NONE], 'ad')).to.equal('request 1 gets error -1');
      expect(judge(excuses, [NONE, NONE, NONE], 'ad')).to.equal('request 1 is not stored');
    });
  }
});
