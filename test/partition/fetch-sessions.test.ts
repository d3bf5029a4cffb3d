import { expect } from 'chai';
import type { TopicImage } from '../../src/machine/metadata/topic-image.ts';
import {
  type FetchContext,
  type FetchedData,
  type FetchedPartition,
  FetchSessions,
  type SessionRequest,
  computeSessionSlots,
} from '../../src/partition/fetch-sessions.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { randomOf, SEED } from '../support/property.ts';

const wanted = (index: number, over: Partial<FetchedPartition> = {}): FetchedPartition => ({
  topic: 'orders',
  topicId: ZERO_UUID,
  index,
  fetchOffset: 0,
  maxBytes: 100,
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
  logStartOffset: -1,
  returnedHighWatermark: -1,
  returnedLogStartOffset: -1,
  ...over,
});

const requestOf = (sessionId: number, sessionEpoch: number, over: Partial<SessionRequest> = {}): SessionRequest => ({
  sessionId,
  sessionEpoch,
  usesTopicIds: false,
  isFromFollower: false,
  partitions: [],
  forgottenPartitions: [],
  resolveTopicName: () => undefined,
  ...over,
});

const forget = (index: number): SessionRequest['forgottenPartitions'][number] => ({ topic: 'orders', topicId: ZERO_UUID, index });

const dataFor = (
  partition: FetchedPartition,
  highWatermark = 0,
  bytes = 0,
  errorCode: ErrorCode = ErrorCode.NONE,
): FetchedData => ({
  partition,
  data: { partitionIndex: partition.index, errorCode, highWatermark, logStartOffset: 0, records: Buffer.alloc(bytes) },
  sizeInBytes: bytes,
});

const indexesOf = (context: FetchContext): number[] => context.partitions.map(({ index }) => index);
const answerAll = (sessions: FetchSessions, context: FetchContext, highWatermark = 0) =>
  sessions.answer(
    context,
    context.partitions.map((partition) => dataFor(partition, highWatermark)),
  );

describe('Fetch sessions', () => {
  let clock: VirtualClock;
  let sessions: FetchSessions;
  let chance: number;
  const image = { topicsByName: new Map([['orders', {} as TopicImage]]), topicsById: new Map<string, TopicImage>() };
  const random = { bytes: (size: number) => Buffer.alloc(size), below: (bound: number) => chance++ % bound };

  beforeEach(() => {
    clock = new VirtualClock();
    chance = 100;
    sessions = new FetchSessions({ clock, random, image, slots: 2 });
  });

  const open = (indexes: readonly number[], over: Partial<SessionRequest> = {}): number => {
    const context = sessions.open(requestOf(0, 0, { partitions: indexes.map((index) => wanted(index)), ...over }));
    expect(context.kind).to.equal('full');
    return answerAll(sessions, context).sessionId;
  };

  describe('resolve a request by session id and epoch', () => {
    const cases: [string, (live: number) => [number, number], string, boolean][] = [
      ['no session, epoch 0: opens one', () => [0, 0], 'full', true],
      ['no session, epoch -1: uses none', () => [0, -1], 'sessionless', true],
      ['a live session, epoch 0: closes it and opens another', (live) => [live, 0], 'full', false],
      ['a live session, epoch -1: closes it', (live) => [live, -1], 'sessionless', false],
      ['a dead session, epoch 0: opens one', (live) => [live + 1, 0], 'full', true],
      ['a live session, its current epoch: continues it', (live) => [live, 1], 'incremental', true],
      ['a live session, another epoch: is refused', (live) => [live, 2], 'refused', true],
      ['a dead session: is refused', (live) => [live + 1, 1], 'refused', true],
    ];
    for (const [what, ids, kind, lives] of cases) {
      it(what, () => {
        const live = open([0]);
        const [id, epoch] = ids(live);
        expect(sessions.open(requestOf(id, epoch, { partitions: [wanted(1)] })).kind).to.equal(kind);
        const after = sessions.open(requestOf(live, kind === 'incremental' ? 2 : 1));
        expect(after.kind === 'incremental', 'the session lives').to.equal(lives);
      });
    }
  });

  it('move a partition without records to the end only if they do as older releases', () => {
    const orders = [false, true].map((movesEmpty) => {
      sessions = new FetchSessions({ clock, random, image, slots: 2, rotatesEmptyPartitions: movesEmpty });
      const id = open([0, 1, 2]);
      const context = sessions.open(requestOf(id, 1));
      sessions.answer(
        context,
        context.partitions.map((partition) => dataFor(partition, partition.index === 0 ? 5 : 0)),
      );
      return indexesOf(sessions.open(requestOf(id, 2)));
    });
    expect(orders).to.deep.equal([
      [0, 1, 2],
      [1, 2, 0],
    ]);
  });

  it('add, change and forget partitions', () => {
    const id = open([0, 1, 2]);
    const context = sessions.open(
      requestOf(id, 1, { partitions: [wanted(1, { fetchOffset: 7, maxBytes: 9 }), wanted(5)], forgottenPartitions: [forget(0)] }),
    );
    expect(indexesOf(context)).to.deep.equal([1, 2, 5]);
    expect(context.partitions[0]).to.include({ fetchOffset: 7, maxBytes: 9 });
  });

  it('remember the name of a deleted topic, even if its partition is fetched again', () => {
    const topicId = 'bm8tc3VjaC10b3BpYy0xMg';
    const usesTopicIds = true;
    const first = sessions.open(requestOf(0, 0, { usesTopicIds, partitions: [wanted(0, { topicId })] }));
    const { sessionId } = answerAll(sessions, first);
    const again = [wanted(0, { topicId, topic: undefined })];
    const second = sessions.open(requestOf(sessionId, 1, { usesTopicIds, partitions: again }));
    expect(second.partitions.map(({ topic }) => topic)).to.deep.equal(['orders']);
  });

  it('close when their last partition is removed', () => {
    const id = open([0]);
    const context = sessions.open(requestOf(id, 1, { forgottenPartitions: [forget(0)] }));
    expect(context.kind).to.equal('sessionless');
    expect(sessions.answer(context, []).sessionId).to.equal(0);
    expect(sessions.size).to.equal(0);
  });

  it('reject the response to a request if a later request has arrived', () => {
    const id = open([0]);
    const slow = sessions.open(requestOf(id, 1));
    const quick = sessions.open(requestOf(id, 2));
    expect(answerAll(sessions, quick).error).to.equal(ErrorCode.NONE);
    const late = answerAll(sessions, slow);
    expect([late.error, late.sessionId, late.results.length]).to.deep.equal([ErrorCode.INVALID_FETCH_SESSION_EPOCH, id, 0]);
  });

  it('keep changes for a throttled client until its next request', () => {
    const id = open([0, 1]);
    const changes = (context: FetchContext) => context.partitions.map((partition) => dataFor(partition, partition.index * 5));
    const waiting = sessions.open(requestOf(id, 1));
    expect(sessions.preview(waiting, changes(waiting)).map(({ partition }) => partition.index)).to.deep.equal([1]);
    expect(sessions.answerNothing(waiting, changes(waiting))).to.deep.equal({
      error: ErrorCode.NONE,
      sessionId: id,
      results: [],
    });
    const next = sessions.open(requestOf(id, 2));
    expect(sessions.preview(waiting, changes(waiting)), 'overtaken').to.deep.equal([]);
    expect(sessions.answerNothing(waiting, changes(waiting)).error).to.equal(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
    expect(sessions.answer(next, changes(next)).results.map(({ partition }) => partition.index)).to.deep.equal([1]);
    const full = sessions.open(requestOf(0, 0, { partitions: [wanted(0)] }));
    expect(sessions.preview(full, changes(full))).to.have.length(1);
    expect(sessions.answerNothing(full, changes(full))).to.deep.equal({ error: ErrorCode.NONE, sessionId: 0, results: [] });
    expect(sessions.size, 'a session is opened by an answer alone').to.equal(1);
  });

  it('return a partition if it has records, a new high watermark or an error, and again after the error is resolved', () => {
    const id = open([0, 1, 2, 3]);
    const respond = (epoch: number, data: (partition: FetchedPartition) => FetchedData): number[] => {
      const context = sessions.open(requestOf(id, epoch));
      return sessions.answer(context, context.partitions.map(data)).results.map(({ partition }) => partition.index);
    };
    expect(respond(1, (p) => dataFor(p))).to.deep.equal([]);
    expect(respond(2, (p) => (p.index === 1 ? dataFor(p, 0, 5) : dataFor(p)))).to.deep.equal([1]);
    expect(respond(3, (p) => (p.index === 2 ? dataFor(p, 9) : dataFor(p)))).to.deep.equal([2]);
    expect(
      respond(4, (p) => (p.index === 3 ? dataFor(p, 0, 0, ErrorCode.FENCED_LEADER_EPOCH) : dataFor(p, p.index === 2 ? 9 : 0))),
    ).to.deep.equal([3]);
    expect(respond(5, (p) => dataFor(p, p.index === 2 ? 9 : 0))).to.deep.equal([3]);
    expect(respond(6, (p) => dataFor(p, p.index === 2 ? 9 : 0))).to.deep.equal([]);
  });

  for (const [errorName, isFromFollower, isKept] of [
    ['TOPIC_AUTHORIZATION_FAILED', true, false],
    ['UNKNOWN_TOPIC_OR_PARTITION', false, false],
    ['UNKNOWN_TOPIC_ID', false, false],
    ['UNKNOWN_TOPIC_ID', true, true],
  ] as const) {
    it(`of a ${isFromFollower ? 'follower' : 'consumer'} ${isKept ? 'outlast' : 'end with'} ${errorName}`, () => {
      const failAll = (context: FetchContext) => context.partitions.map((one) => dataFor(one, 0, 0, ErrorCode[errorName]));
      const full = sessions.open(requestOf(0, 0, { isFromFollower, partitions: [wanted(0)] }));
      const openedId = sessions.answer(full, failAll(full)).sessionId;
      const incremental = sessions.open(requestOf(open([0], { isFromFollower }), 1));

      const { sessionId, results } = sessions.answer(incremental, failAll(incremental));

      expect([openedId !== 0, sessionId !== 0, sessions.size, results.length]).to.deep.equal([isKept, isKept, isKept ? 2 : 0, 1]);
    });
  }

  it('end with an unknown partition even if the client is throttled', () => {
    const context = sessions.open(requestOf(open([0]), 1));
    const results = context.partitions.map((one) => dataFor(one, 0, 0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));

    expect([sessions.answerNothing(context, results).sessionId, sessions.size]).to.deep.equal([0, 0]);
  });

  it('continue with epoch 1 after the largest int32', () => {
    const id = open([0]);
    const context = sessions.open(requestOf(id, 1));
    if (context.kind !== 'incremental') throw new Error(context.kind);
    context.session.epoch = 0x7fffffff;
    expect(sessions.open(requestOf(id, 0x7fffffff)).kind).to.equal('incremental');
    expect(sessions.open(requestOf(id, 1)).kind).to.equal('incremental');
  });

  it('use either topic ids or topic names, but not both', () => {
    const id = open([0]);
    const context = sessions.open(requestOf(id, 1, { usesTopicIds: true }));
    expect(context.kind === 'refused' && context.error).to.equal(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
  });

  for (const [configured, sessionsAtMost] of [
    [1000, 1000],
    [0, 0],
    [7, 0],
    [8, 8],
    [15, 8],
    [17, 16],
  ] as const) {
    it(`are limited to ${sessionsAtMost} if ${configured} slots are configured`, () => {
      expect(computeSessionSlots(configured)).to.equal(sessionsAtMost);
    });
  }

  describe('if all slots are in use', () => {
    it('reject a new session while all others were used recently', () => {
      open([0, 1]);
      open([0, 1]);
      expect(open([0, 1, 2])).to.equal(0);
      expect(sessions.size).to.equal(2);
    });

    it('evict a session that was idle for more than two minutes', async () => {
      const old = open([0, 1, 2]);
      await clock.advance(60_000);
      open([0]);
      await clock.advance(60_001);
      expect(open([0])).to.be.greaterThan(0);
      expect(sessions.open(requestOf(old, 1)).kind).to.equal('refused');
    });

    it('evict a smaller session that was created more than two minutes ago, even if it is in use', async () => {
      const small = open([0]);
      const large = open([0, 1, 2]);
      await clock.advance(120_001);
      for (const id of [small, large]) answerAll(sessions, sessions.open(requestOf(id, 1)));
      expect(open([0]), 'no larger than the smallest').to.equal(0);
      expect(open([0, 1]), 'larger').to.be.greaterThan(0);
      expect(sessions.open(requestOf(small, 2)).kind).to.equal('refused');
      expect(sessions.open(requestOf(large, 2)).kind).to.equal('incremental');
    });

    it("evict a consumer's session for a follower immediately, but not vice versa", () => {
      const consumer = open([0, 1, 2]);
      open([0], { isFromFollower: true });
      expect(open([0], { isFromFollower: true })).to.be.greaterThan(0);
      expect(sessions.open(requestOf(consumer, 1)).kind).to.equal('refused');
      expect(open([0, 1, 2])).to.equal(0);
    });

    it('reject every new session if the number of slots is 0', () => {
      sessions = new FetchSessions({ clock, random, image, slots: 0 });
      expect(open([0])).to.equal(0);
    });
  });

  it('refuse an epoch that was used before, and negative epochs other than -1', () => {
    const id = open([0]);
    sessions.open(requestOf(id, 1));
    for (const epoch of [1, -2]) {
      const context = sessions.open(requestOf(id, epoch));
      expect(sessions.answer(context, []).error).to.equal(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
      expect(sessions.preview(context, [dataFor(wanted(0))])).to.deep.equal([]);
    }
  });

  it('reject an overtaken response also when the epoch wraps', () => {
    const id = open([0]);
    const first = sessions.open(requestOf(id, 1));
    if (first.kind !== 'incremental') throw new Error(first.kind);
    first.session.epoch = 0x7fffffff;
    sessions.open(requestOf(id, 0x7fffffff));
    expect(answerAll(sessions, first).error).to.equal(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
  });

  it('learn the name of a topic that was unknown when they began', () => {
    const id = open([], { usesTopicIds: true, partitions: [wanted(0, { topicId: 'id', topic: undefined })] });
    const context = sessions.open(requestOf(id, 1, { usesTopicIds: true, resolveTopicName: () => 'late' }));
    expect(context.partitions[0]?.topic).to.equal('late');
  });

  it('move a partition with records to the end', () => {
    const id = open([0, 1]);
    const context = sessions.open(requestOf(id, 1));
    sessions.answer(
      context,
      context.partitions.map((partition) => dataFor(partition, 0, 1 - partition.index)),
    );
    expect(indexesOf(sessions.open(requestOf(id, 2)))).to.deep.equal([1, 0]);
  });

  it('get different ids, even from equal random numbers', () => {
    const first = open([0]);
    chance--;
    expect(open([0])).to.not.equal(first);
  });

  it('keep the last entry of a repeated partition, and tell topics apart by name or id', () => {
    const distinct = (...partitions: FetchedPartition[]) => sessions.open(requestOf(0, -1, { partitions })).partitions;
    expect(distinct(wanted(0), wanted(0, { fetchOffset: 7 }))).to.deep.equal([wanted(0, { fetchOffset: 7 })]);
    expect(distinct(wanted(0), wanted(0, { topic: 'other' }), wanted(0, { topicId: 'id' }))).to.have.length(3);
  });

  for (const [change, counts] of [
    [{ preferredReadReplica: -1 }, [0, 0]],
    [{ preferredReadReplica: 0 }, [1, 0]],
    [{ divergingEpoch: { epoch: 0, endOffset: 0 } }, [1, 0]],
    [{ highWatermark: 1 }, [1, 1]],
    [{ logStartOffset: 1 }, [1, 1]],
    [{ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }, [1, 1]],
  ] as const) {
    it(`return ${counts.join(' and then ')} partitions if ${JSON.stringify(change)} comes and goes`, () => {
      const id = open([0]);
      const returned = [change, {}].map((fields, index) => {
        const context = sessions.open(requestOf(id, index + 1, { partitions: [wanted(0)] }));
        const results = context.partitions.map((partition) => ({
          ...dataFor(partition),
          data: { ...dataFor(partition).data, ...fields },
        }));
        return sessions.answer(context, results).results.length;
      });
      expect(returned).to.deep.equal(counts);
    });
  }

  // A session is written as its client, a consumer or a follower, and its number of partitions.
  for (const [existing, ageMs, added, evicted] of [
    [['c1', 'c1'], 120_000, 'c2', -1],
    [['c1', 'c1'], 120_001, 'c2', 0],
    [['c2', 'c1'], 120_001, 'c3', 1],
    [['c1', 'c2'], 120_001, 'c3', 0],
    [['f1', 'c2'], 120_001, 'c3', 1],
    [['f1', 'f1'], 120_001, 'c3', -1],
    [['f1', 'f1'], 120_000, 'f2', -1],
    [['f2', 'f1'], 120_001, 'f2', 1],
  ] as const) {
    it(`${existing.join(' and ')}, used at the age of ${ageMs} ms, give up ${existing.find((_, index) => index === evicted) ?? 'none'} for ${added}`, () => {
      const openAs = (name: string): number =>
        open([0, 1, 2].slice(0, Number(name[1])), { isFromFollower: name.startsWith('f') });
      const ids = existing.map(openAs);
      clock.advanceNow(ageMs);
      for (const id of ids.toReversed()) sessions.open(requestOf(id, 1));
      clock.advanceNow(120_000);
      openAs(added);
      expect(ids.findIndex((id) => sessions.partitionsOf(id).length === 0)).to.equal(evicted);
    });
  }

  it('end after 30 idle seconds if their topic id is gone', () => {
    const ids = [open([0]), open([], { partitions: [wanted(0, { topicId: 'deleted' })] })];
    clock.advanceNow(30_000);
    expect(ids.map((id) => sessions.partitionsOf(id).length)).to.deep.equal([1, 0]);
  });

  it('have no timer before the first session and after they are stopped', () => {
    sessions.scheduleAbandonedSessionCheck();
    expect(clock.nextAt()).to.equal(undefined);

    open([0]);
    open([0]);
    sessions.stop();
    expect(clock.nextAt()).to.equal(undefined);

    sessions = new FetchSessions({ clock, random, image, slots: 2 });
    sessions.stop();
    open([0]);
    expect(clock.nextAt()).to.equal(undefined);
  });

  it('remain while their client still fetches a deleted topic', async () => {
    const id = open([], { partitions: [wanted(0, { topic: 'deleted' })] });
    for (let epoch = 1; epoch < 10; epoch++) {
      await clock.advance(29_000);
      expect(sessions.open(requestOf(id, epoch)).kind).to.equal('incremental');
    }
    await clock.advance(60_000);
    expect(sessions.size).to.equal(0);
  });

  it("keep the client's view correct during random requests", () => {
    const chanceOf = randomOf(SEED);
    const below = (bound: number): number => Math.floor(chanceOf() * bound);
    for (let run = 0; run < 50; run++) converse(below, `SEED=${SEED} run ${run}`);
  });

  /**
   * Simulates a client with one session. It sends incremental requests while the partitions change at random. Its view of the
   * partitions must stay correct.
   */
  function converse(below: (bound: number) => number, what: string): void {
    sessions = new FetchSessions({ clock, random, image, slots: 2 });
    const highWatermarks = Array.from({ length: 8 }, () => below(3));
    const fetched = new Map<number, number>();
    const known = new Map<number, number>();
    let id = 0;
    let epoch = 0;
    for (let step = 0; step < 40; step++) {
      const changed = Array.from({ length: below(3) }, () => below(8));
      const dropped = id === 0 ? [] : [...fetched.keys()].filter((index) => !changed.includes(index) && below(6) === 0);
      for (const index of changed) fetched.set(index, below(100));
      for (const index of dropped) {
        fetched.delete(index);
        known.delete(index);
      }
      const sent = id === 0 ? [...fetched.keys()] : changed;
      const partitions = sent.map((index) => wanted(index, { fetchOffset: fetched.get(index) ?? 0 }));
      const context = sessions.open(requestOf(id, epoch, { partitions, forgottenPartitions: dropped.map(forget) }));
      expect(new Map(context.partitions.map((one) => [one.index, one.fetchOffset])), what).to.deep.equal(new Map(fetched));
      for (const [index, highWatermark] of highWatermarks.entries())
        highWatermarks[index] = highWatermark + (below(4) === 0 ? 1 : 0);
      const results = context.partitions.map((one) => dataFor(one, highWatermarks[one.index] ?? 0, below(5) === 0 ? 1 : 0));
      const answer = sessions.answer(context, results);
      expect(answer.error, what).to.equal(ErrorCode.NONE);
      for (const { partition, data } of answer.results) known.set(partition.index, Number(data.highWatermark));
      for (const index of fetched.keys())
        expect(known.get(index), `${what} step ${step} partition ${index}`).to.equal(highWatermarks[index]);
      const withRecords = results.filter(({ sizeInBytes }) => sizeInBytes > 0).map(({ partition }) => partition.index);
      if (context.kind === 'incremental') {
        const order = [...context.session.partitions.values()].map(({ index }) => index);
        expect(order.slice(order.length - withRecords.length), what).to.deep.equal(withRecords);
      }
      if (answer.sessionId === 0) epoch = 0;
      else epoch = context.kind === 'incremental' ? epoch + 1 : 1;
      id = answer.sessionId;
      if (below(10) !== 0) continue;
      [id, epoch] = [0, 0];
      known.clear();
    }
  }
});
