import { expect } from 'chai';
import { ControllerUnavailable } from '../../src/host/metadata/controller.ts';
import { appendEndMarker } from '../../src/partition/transaction-end.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { allowingOnly } from '../support/small-authorizer.ts';
import { acquiredIn, partsOf, ShareBroker, ShareMember, valuesIn } from '../support/share-group.ts';
import { batchOf } from '../support/small-broker.ts';

const ACCEPT = 1;
const RELEASE = 2;
const REJECT = 3;
const RENEW = 4;
const range = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]) => [
  { firstOffset, lastOffset, acknowledgeTypes },
];

describe('ShareFetch', () => {
  let broker: ShareBroker;
  let anna: ShareMember;
  let ben: ShareMember;

  beforeEach(async () => {
    broker = new ShareBroker();
    await broker.enable();
    await broker.createTopic('orders', 2);
    await broker.configure('workers', 'share.auto.offset.reset', 'earliest');
    anna = new ShareMember(broker, 'anna', 'orders');
    ben = new ShareMember(broker, 'ben', 'orders');
  });

  it('delivers each record to a single member until the record is acknowledged', async () => {
    await broker.append('orders', ['a', 'b', 'c']);
    const first = anna.fetch();
    const second = ben.fetch({ maxWaitMs: 100 });
    await broker.turn();
    expect(valuesIn(first.answer)).to.deep.equal(['a', 'b', 'c']);
    expect(acquiredIn(first.answer)).to.deep.equal(['0-2x1']);
    expect(first.answer.acquisitionLockTimeoutMs).to.equal(30_000);
    expect(second.settled).to.equal(false);
    await broker.advance(101);
    expect(acquiredIn(second.answer)).to.deep.equal([]);
    const next = anna.fetch({ maxWaitMs: 0 }, range(0, 2, ACCEPT));
    await broker.turn();
    expect(partsOf(next.answer).map(({ acknowledgeErrorCode }) => acknowledgeErrorCode)).to.deep.equal([ErrorCode.NONE]);
    broker.restart();
    const later = new ShareMember(broker, 'cleo', 'orders').fetch();
    await broker.append('orders', ['d']);
    expect(acquiredIn(later.answer)).to.deep.equal(['3-3x1']);
  });

  it("begins at the group's start offset, even if this broker's metadata is not up to date", async () => {
    const late = new ShareMember(broker, 'late', 'orders', [0], 'new');
    let isUpToDate: () => void = () => undefined;
    broker.upToDate = () => new Promise((resolve) => (isUpToDate = resolve));
    await broker.append('orders', ['a', 'b']);
    const fetched = late.fetch();
    await broker.turn();
    await broker.configure('new', 'share.auto.offset.reset', 'earliest');
    isUpToDate();
    await broker.turn();
    expect(acquiredIn(fetched.answer)).to.deep.equal(['0-1x1']);
  });

  it('does not initialize the start offset while no controller responds', async () => {
    broker.upToDate = () => Promise.reject(new ControllerUnavailable('none answers'));
    await broker.append('orders', ['a', 'b']);
    const refused = anna.fetch({ maxWaitMs: 0 });
    await broker.turn();
    broker.upToDate = () => Promise.resolve();
    const fetched = anna.fetch();
    await broker.turn();
    expect([acquiredIn(refused.answer), acquiredIn(fetched.answer)]).to.deep.equal([[], ['0-1x1']]);
  });

  it('delivers released records to waiting members, and increments the delivery count', async () => {
    await broker.append('orders', ['a', 'b', 'c']);
    anna.fetch();
    const waiting = ben.fetch();
    await broker.turn();
    anna.acknowledge(range(0, 2, ACCEPT, RELEASE, REJECT));
    await broker.turn();
    expect(acquiredIn(waiting.answer)).to.deep.equal(['1-1x2']);
  });

  it('responds when records arrive, or when maxWaitMs has passed', async () => {
    const waiting = anna.fetch();
    await broker.turn();
    expect(waiting.settled).to.equal(false);
    await broker.append('orders', ['a']);
    expect(valuesIn(waiting.answer)).to.deep.equal(['a']);
    const idle = anna.fetch();
    await broker.turn();
    await broker.advance(499);
    expect(idle.settled).to.equal(false);
    await broker.advance(2);
    expect(idle.answer.responses).to.deep.equal([]);
    const patient = anna.fetch({ minBytes: 150 });
    await broker.append('orders', ['b']);
    expect(patient.settled).to.equal(false);
    await broker.append('orders', ['c'.repeat(100)]);
    expect(acquiredIn(patient.answer)).to.deep.equal(['1-2x1']);
  });

  it('makes records available again when their acquisition lock expires, up to the delivery count limit', async () => {
    await broker.append('orders', ['a']);
    await broker.configure('workers', 'share.delivery.count.limit', '2');
    anna.fetch();
    await broker.turn();
    const waiting = ben.fetch({ maxWaitMs: 100_000 });
    await broker.turn();
    await broker.advance(29_999);
    expect(waiting.settled).to.equal(false);
    await broker.advance(2);
    expect(acquiredIn(waiting.answer)).to.deep.equal(['0-0x2']);
    const last = anna.fetch({ maxWaitMs: 40_000 });
    await broker.turn();
    await broker.advance(40_001);
    expect(acquiredIn(last.answer)).to.deep.equal([]);
  });

  it('renews acquisition locks instead of fetching records', async () => {
    await broker.append('orders', ['a']);
    anna.fetch();
    await broker.advance(20_000);
    const nothing = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 };
    const renewed = anna.fetch({ ...nothing, isRenewAck: true }, range(0, 0, RENEW));
    await broker.turn();
    expect(partsOf(renewed.answer).map(({ acknowledgeErrorCode }) => acknowledgeErrorCode)).to.deep.equal([ErrorCode.NONE]);
    const waiting = ben.fetch({ maxWaitMs: 100_000 });
    await broker.advance(20_000);
    expect(waiting.settled).to.equal(false);
    await broker.advance(10_001);
    expect(acquiredIn(waiting.answer)).to.deep.equal(['0-0x2']);
    const both = anna.fetch({ isRenewAck: true });
    await broker.turn();
    expect(both.answer.errorCode).to.equal(ErrorCode.INVALID_REQUEST);
  });

  it('returns whole batches, or exactly the requested number of records', async () => {
    await broker.append('orders', ['a', 'b', 'c']);
    await broker.append('orders', ['d', 'e']);
    const whole = anna.fetch({ maxRecords: 1 });
    await broker.turn();
    expect(acquiredIn(whole.answer)).to.deep.equal(['0-2x1']);
    expect(valuesIn(whole.answer)).to.deep.equal(['a', 'b', 'c']);
    const strict = anna.fetch({ maxRecords: 1, shareAcquireMode: 1 });
    await broker.turn();
    expect(acquiredIn(strict.answer)).to.deep.equal(['3-3x1']);
    const rest = ben.fetch();
    await broker.turn();
    expect(acquiredIn(rest.answer)).to.deep.equal(['4-4x1']);
  });

  for (const fields of [{ maxRecords: -1 }, { shareAcquireMode: 2 }]) {
    it(`refuses ${JSON.stringify(fields)}`, async () => {
      const refused = anna.fetch({ ...fields, maxWaitMs: 0 });
      await broker.turn();

      expect(refused.answer.errorCode).to.equal(ErrorCode.INVALID_REQUEST);
    });
  }

  it('skips small batches and records of other members until it has enough records', async () => {
    const many = Array.from({ length: 150 }, (_, index) => String(index).padEnd(1000, '.'));
    await broker.append('orders', ['small']);
    await broker.append('orders', many);
    const first = anna.fetch({ maxRecords: 151 });
    await broker.turn();
    expect(acquiredIn(first.answer)).to.deep.equal(['0-150x1']);
    anna.acknowledge(range(0, 0, RELEASE));
    await broker.append('orders', many);
    const next = ben.fetch({ maxRecords: 151 });
    await broker.turn();
    expect(acquiredIn(next.answer)).to.deep.equal(['0-0x2', '151-300x1']);
    expect(valuesIn(next.answer)).to.have.length(301);
  });

  it('stops at the limit of acquired records', async () => {
    await broker.configure('workers', 'share.partition.max.record.locks', '100');
    for (let n = 0; n < 3; n++) await broker.append('orders', Array.from({ length: 60 }, String));
    const first = anna.fetch({ maxRecords: 500 });
    await broker.turn();
    expect(acquiredIn(first.answer)).to.deep.equal(['0-119x1']);
    const full = ben.fetch();
    await broker.turn();
    expect(full.settled).to.equal(false);
    anna.acknowledge(range(0, 59, ACCEPT));
    await broker.turn();
    expect(acquiredIn(full.answer)).to.deep.equal(['120-179x1']);
  });

  it("skips aborted transactions if the group's isolation level is read_committed", async () => {
    await broker.configure('workers', 'share.isolation.level', 'read_committed');
    const partition = broker.partition('orders');
    const producer = { producerId: 7, producerEpoch: 0 };
    const verification = partition.startVerification({ ...producer, baseSequence: 0, supportsEpochBump: false });
    const verificationGuard = 'guard' in verification ? verification.guard : undefined;
    const aborted = batchOf(['a', 'b'], { ...producer, baseSequence: 0, transactional: true });
    partition.append(aborted, { requiredAcks: -1, origin: 'client', verificationGuard });
    await broker.append('orders', ['c']);
    const waiting = anna.fetch();
    await broker.turn();
    expect(waiting.settled).to.equal(false);
    appendEndMarker(partition, { ...producer, coordinatorEpoch: 0, committed: false, transactionVersion: 0 }, 1);
    await broker.turn();
    expect(acquiredIn(waiting.answer)).to.deep.equal(['2-3x1']);
    expect(valuesIn(waiting.answer).slice(0, 1)).to.deep.equal(['c']);
  });

  it('releases the records of a member whose connection closes', async () => {
    await broker.append('orders', ['a']);
    anna.fetch();
    await broker.turn();
    const waiting = ben.fetch();
    await broker.turn();
    anna.connection.close();
    await broker.turn();
    expect(acquiredIn(waiting.answer)).to.deep.equal(['0-0x2']);
    ben.connection.close();
    await broker.turn();
    expect([broker.shares.size, broker.shares.sessions.size]).to.deep.equal([0, 0]);
  });

  it('ends the session if the epoch is -1', async () => {
    await broker.append('orders', ['a', 'b']);
    anna.fetch();
    await broker.turn();
    const waiting = ben.fetch();
    await broker.turn();
    const last = anna.fetch({ shareSessionEpoch: -1, maxWaitMs: 0 }, range(0, 0, ACCEPT));
    await broker.turn();
    expect(partsOf(last.answer).map(({ acknowledgeErrorCode }) => acknowledgeErrorCode)).to.deep.equal([ErrorCode.NONE]);
    expect(acquiredIn(waiting.answer)).to.deep.equal(['1-1x2']);
  });

  it('validates the session epoch', async () => {
    broker.settings.set('group.share.max.share.sessions', '3');
    broker.restart();
    const errorOf = async (member: ShareMember, over: Parameters<ShareMember['fetch']>[0], ...rest: never[]): Promise<number> => {
      const asked = member.fetch({ maxWaitMs: 0, ...over }, ...rest);
      await broker.turn();
      return asked.answer.errorCode;
    };
    expect(await errorOf(anna, { shareSessionEpoch: 3 })).to.equal(ErrorCode.SHARE_SESSION_NOT_FOUND);
    expect(await errorOf(anna, { shareSessionEpoch: -1 })).to.equal(ErrorCode.SHARE_SESSION_NOT_FOUND);
    expect(await errorOf(anna, { shareSessionEpoch: 0 })).to.equal(ErrorCode.NONE);
    expect(await errorOf(anna, { shareSessionEpoch: 2 })).to.equal(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
    expect(await errorOf(anna, { shareSessionEpoch: 1 })).to.equal(ErrorCode.NONE);
    expect(await errorOf(anna, { memberId: '' })).to.equal(ErrorCode.INVALID_REQUEST);
    expect(await errorOf(anna, { memberId: 'x'.repeat(37) })).to.equal(ErrorCode.INVALID_REQUEST);
    expect(await errorOf(anna, { groupId: null })).to.equal(ErrorCode.INVALID_REQUEST);
    const acknowledging = ben.fetch({ shareSessionEpoch: 0 }, range(0, 0, ACCEPT));
    await broker.turn();
    expect(acknowledging.answer.errorCode).to.equal(ErrorCode.INVALID_REQUEST);
    await errorOf(new ShareMember(broker, 'cleo', 'orders'), {});
    await errorOf(new ShareMember(broker, 'dora', 'orders'), {});
    const tooMany = new ShareMember(broker, 'emil', 'orders').fetch({ maxWaitMs: 300 });
    await broker.turn();
    await broker.advance(299);
    expect(tooMany.settled).to.equal(false);
    await broker.advance(2);
    expect(tooMany.answer.errorCode).to.equal(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    await broker.enable(0);
    expect(await errorOf(anna, { shareSessionEpoch: 2 })).to.equal(ErrorCode.UNSUPPORTED_VERSION);
  });

  it('returns UNKNOWN_TOPIC_ID for a deleted topic, even if ACLs apply', async () => {
    const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
    const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: 1, maxRecords: 1, batchSize: 1 };
    const request = { groupId: 'workers', memberId: 'anna', shareSessionEpoch: 0, ...limits, topics, forgottenTopicsData: [] };

    const asked = broker.share('shareFetch', 2, request, {
      connection: anna.connection,
      authorizer: allowingOnly(['GROUP', 'workers', 'READ']),
    });
    await broker.turn();

    expect(partsOf(asked.answer).map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_ID]);
  });

  it('returns errors per partition, and can remove partitions from the session', async () => {
    const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
    const unknown = anna.fetch({ topics });
    await broker.turn();
    expect(partsOf(unknown.answer).map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_ID]);
    const forgotten = anna.fetch({
      maxWaitMs: 0,
      forgottenTopicsData: topics.map(({ topicId }) => ({ topicId, partitions: [0] })),
    });
    await broker.turn();
    expect(forgotten.answer.responses).to.deep.equal([]);
    broker.stored.error = ErrorCode.GROUP_ID_NOT_FOUND;
    const unread = ben.fetch();
    await broker.turn();
    await broker.advance(501);
    expect(partsOf(unread.answer).map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.GROUP_ID_NOT_FOUND]);
  });
});
