import { expect } from 'chai';
import type { RequestContext } from '../../src/api/context.ts';
import { produce } from '../../src/api/produce.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type {
  ProduceRequestDraft,
  ProduceResponse,
  ProduceResponsePartitionProduceResponse,
} from '../../src/wire/generated/produce.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import {
  type Asked,
  type BatchOptions,
  batchOf,
  FakeConnection,
  idOf,
  partitionRecord,
  SmallBroker,
} from '../support/small-broker.ts';
import { type Producer, TransactionalBroker } from '../support/transactional-broker.ts';

const LATEST = 13;

function requestTo(
  topic: string,
  records: Buffer | null,
  over: Partial<ProduceRequestDraft> = {},
  index = 0,
): ProduceRequestDraft {
  return {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: topic, topicId: idOf(topic), partitionData: [{ index, records }] }],
    ...over,
  };
}

function only(response: ProduceResponse): ProduceResponsePartitionProduceResponse {
  expect(response.responses).to.have.length(1);
  const [topic] = response.responses;
  expect(topic?.partitionResponses).to.have.length(1);
  const [answer] = topic?.partitionResponses ?? [];
  if (answer === undefined) throw new Error('no partition in the answer');
  return answer;
}

describe('Produce', () => {
  let broker: SmallBroker;

  beforeEach(async () => {
    broker = new SmallBroker();
    await broker.createTopic('orders', 2);
  });

  const ask = (request: ProduceRequestDraft, version = LATEST, clientId = 'test'): Asked<'produce'> =>
    broker.ask('produce', produce, version, request, { clientId });

  async function answerOf(request: ProduceRequestDraft, version = LATEST): Promise<ProduceResponsePartitionProduceResponse> {
    const asked = ask(request, version);
    await broker.turn();
    return only(asked.answer);
  }

  for (const acks of [1, -1]) {
    it(`with acks=${acks} responds only after the batch is written`, async () => {
      // The first batch of a leader epoch also writes the leader epoch checkpoint.
      await answerOf(requestTo('orders', batchOf(['first'])));
      const before = broker.files.writtenBytes;
      const asked = ask(requestTo('orders', batchOf(['a', 'b']), { acks }));
      expect(asked.settled).to.equal(false);
      expect(broker.files.writtenBytes).to.equal(before);
      expect(broker.partition('orders').highWatermark).to.equal(1);
      await broker.turn();
      const answer = only(asked.answer);
      expect(answer.errorCode).to.equal(ErrorCode.NONE);
      expect(answer.baseOffset).to.equal(1n);
      expect(answer.logStartOffset).to.equal(0n);
      expect(answer.logAppendTimeMs).to.equal(-1n);
      expect(broker.files.writtenBytes).to.be.greaterThan(before);
      expect(broker.partition('orders').highWatermark).to.equal(3);
      expect(broker.partition('orders').waiterCount).to.equal(0);
    });
  }

  it('assigns offsets in the order of requests, even within one turn of the event loop', async () => {
    const asked = ['a', 'b', 'c'].map((value) => ask(requestTo('orders', batchOf([value, value]))));
    await broker.turn();
    expect(asked.map(({ answer }) => only(answer).baseOffset)).to.deep.equal([0n, 2n, 4n]);
  });

  it('with acks=0 gets no response', async () => {
    const asked = ask(requestTo('orders', batchOf(['a']), { acks: 0 }));
    expect(asked.unanswered).to.equal(true);
    await broker.turn();
    expect(broker.partition('orders').highWatermark).to.equal(1);
  });

  it('with acks=0 closes the connection on any error', () => {
    const asked = ask(requestTo('orders', batchOf(['a']), { acks: 0 }, 7));
    expect(asked.error).to.be.instanceOf(ProtocolViolation);
  });

  it('refuses all other values of acks', async () => {
    for (const acks of [-2, 2]) {
      const answer = await answerOf(requestTo('orders', batchOf(['a']), { acks }));
      expect(answer.errorCode).to.equal(ErrorCode.INVALID_REQUIRED_ACKS);
      expect(answer.baseOffset).to.equal(-1n);
    }
    expect(broker.partition('orders').log.logEndOffset).to.equal(0);
  });

  it('returns different errors for unknown topics and unknown partitions, by name and by id', async () => {
    expect((await answerOf(requestTo('nope', batchOf(['a'])))).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_ID);
    expect((await answerOf(requestTo('nope', batchOf(['a'])), 12)).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    expect((await answerOf(requestTo('orders', batchOf(['a']), {}, 2))).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });

  it('returns the current leader of a partition that another broker leads, from version 10 on', async () => {
    await broker.applyRecords([
      { kind: 'TopicRecord', value: { name: 'away', topicId: idOf('away') } },
      partitionRecord('away', 0, [2], 2),
    ]);
    const asked = ask(requestTo('away', batchOf(['a'])));
    const answer = only(asked.answer);
    expect(answer.errorCode).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect(answer.currentLeader).to.include({ leaderId: 2, leaderEpoch: 0 });
    expect(asked.answer.nodeEndpoints).to.deep.equal([{ nodeId: 2, host: 'node-2', port: 9092, rack: null }]);
    expect(ask(requestTo('away', batchOf(['a'])), 9).answer.nodeEndpoints).to.deep.equal([]);
  });

  it('identifies topics by name up to version 12, and by id from version 13 on', async () => {
    const byName = ask(requestTo('orders', batchOf(['a'])), 12);
    const byId = ask(requestTo('orders', batchOf(['a'])), 13);
    await broker.turn();
    expect(byName.answer.responses[0]?.name).to.equal('orders');
    expect(byId.answer.responses[0]?.topicId).to.equal(idOf('orders'));
  });

  describe('invalid records', () => {
    const oldMagic = batchOf(['a']);
    oldMagic[16] = 1;
    const torn = batchOf(['a']).subarray(0, 50);
    const absurd = batchOf(['a']);
    absurd.writeInt32BE(3, 8);
    const zstd = batchOf(['a']);
    zstd.writeUInt16BE(4, 21);
    const cases: [string, Buffer | null, number, number][] = [
      ['no records', null, LATEST, ErrorCode.INVALID_RECORD],
      ['no batch', Buffer.alloc(0), LATEST, ErrorCode.INVALID_RECORD],
      ['two batches', Buffer.concat([batchOf(['a']), batchOf(['b'])]), LATEST, ErrorCode.INVALID_RECORD],
      ['magic 1', oldMagic, LATEST, ErrorCode.INVALID_RECORD],
      ['a torn batch', torn, LATEST, ErrorCode.INVALID_RECORD],
      ['an impossible length', absurd, LATEST, ErrorCode.CORRUPT_MESSAGE],
      ['zstd before version 7', zstd, 6, ErrorCode.UNSUPPORTED_COMPRESSION_TYPE],
    ];
    for (const [what, records, version, error] of cases) {
      it(`are refused: ${what} (error ${error})`, async () => {
        expect((await answerOf(requestTo('orders', records), version)).errorCode).to.equal(error);
        expect(broker.partition('orders').log.logEndOffset).to.equal(0);
      });
    }
  });

  it('returns an error for an invalid batch, and appends the batches for other partitions', async () => {
    const corrupt = batchOf(['a']);
    corrupt[corrupt.length - 1] = (corrupt[corrupt.length - 1] ?? 0) ^ 1;
    const partitionData = [
      { index: 0, records: corrupt },
      { index: 1, records: batchOf(['a']) },
    ];
    const asked = ask(requestTo('orders', null, { topicData: [{ name: 'orders', topicId: idOf('orders'), partitionData }] }));
    await broker.turn();
    const answers = asked.answer.responses[0]?.partitionResponses ?? [];
    expect(answers.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.CORRUPT_MESSAGE, ErrorCode.NONE]);
  });

  it('appends only the last batch if a partition is repeated', async () => {
    const partitionData = [
      { index: 0, records: batchOf(['first']) },
      { index: 0, records: batchOf(['second', 'third']) },
    ];
    const asked = ask(requestTo('orders', null, { topicData: [{ name: 'orders', topicId: idOf('orders'), partitionData }] }));
    await broker.turn();
    expect(only(asked.answer).baseOffset).to.equal(0n);
    expect(broker.partition('orders').log.logEndOffset).to.equal(2);
  });

  it('refuses writes to internal topics, except from the admin client', async () => {
    await broker.createTopic('__consumer_offsets');
    const request = requestTo('__consumer_offsets', batchOf(['a']));
    expect((await answerOf(request)).errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION);
    const asked = ask(requestTo('__consumer_offsets', batchOf(['a'])), LATEST, '__admin_client');
    await broker.turn();
    expect(only(asked.answer).errorCode).to.not.equal(ErrorCode.INVALID_TOPIC_EXCEPTION);
  });

  it('refuses transactional batches that have no transactional id or are truncated', async () => {
    const records = (): Buffer => batchOf(['a'], { producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true });
    const unnamed = await answerOf(requestTo('orders', records()));
    expect(unnamed.errorCode).to.equal(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    const torn = await answerOf(requestTo('orders', records().subarray(0, -1)));
    expect(torn.errorCode).to.equal(ErrorCode.INVALID_RECORD);
  });

  it('lets a producer retry a partition that appears while the transaction is verified', async () => {
    const transactional = new TransactionalBroker();
    await transactional.small.createTopic('orders');
    await transactional.small.createTopic('refunds');
    const { transactionalId, ...producer } = await transactional.init('payments');
    const { partitions } = transactional.small;
    const find = partitions.find.bind(partitions);
    const hideRefundsBriefly = async () => {
      partitions.find = (topic, index) => (topic === 'refunds' ? undefined : find(topic, index));
      await Promise.resolve();
      partitions.find = find;
    };

    const records = () => batchOf(['a'], { ...producer, baseSequence: 0, transactional: true });
    const topicData = ['orders', 'refunds'].map((name) => ({ name, partitionData: [{ index: 0, records: records() }] }));
    const [, { responses }] = await Promise.all([
      hideRefundsBriefly(),
      transactional.ask('produce', 12, { transactionalId, acks: -1, timeoutMs: 1000, topicData }),
    ]);

    const errors = responses.map(({ partitionResponses }) => partitionResponses[0]?.errorCode);
    expect(errors).to.deep.equal([ErrorCode.NONE, ErrorCode.NOT_LEADER_OR_FOLLOWER]);
  });

  it('accepts transactional batches from only one producer, and ignores batches for unknown partitions', async () => {
    const transactional = new TransactionalBroker();
    await transactional.small.createTopic('orders', 2);
    const one = await transactional.init('payments');
    const other = await transactional.init('refunds');
    const errorsOf = async (topics: readonly [string, Producer][]): Promise<number[]> => {
      const topicData = topics.map(([name, { producerId, producerEpoch }], index) => {
        const records = batchOf(['a'], { producerId, producerEpoch, baseSequence: 0, transactional: true });
        return { name, partitionData: [{ index, records }] };
      });
      const request = { transactionalId: 'payments', acks: -1, timeoutMs: 1000, topicData };
      const { responses } = await transactional.ask('produce', 12, request);
      return responses.flatMap(({ partitionResponses }) => partitionResponses.map(({ errorCode }) => errorCode));
    };
    const { INVALID_PRODUCER_ID_MAPPING, NONE, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
    expect(
      await errorsOf([
        ['orders', one],
        ['orders', other],
      ]),
    ).to.deep.equal([INVALID_PRODUCER_ID_MAPPING, INVALID_PRODUCER_ID_MAPPING]);
    expect(
      await errorsOf([
        ['orders', one],
        ['lost', other],
      ]),
    ).to.deep.equal([NONE, UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('returns the original offset for a duplicate batch of an idempotent producer', async () => {
    const records = (baseSequence: number): Buffer => batchOf(['a', 'b'], { producerId: 9, producerEpoch: 0, baseSequence });
    expect((await answerOf(requestTo('orders', records(0)))).baseOffset).to.equal(0n);
    expect((await answerOf(requestTo('orders', records(2)))).baseOffset).to.equal(2n);
    const again = await answerOf(requestTo('orders', records(0)));
    expect([again.errorCode, again.baseOffset]).to.deep.equal([ErrorCode.NONE, 0n]);
    expect((await answerOf(requestTo('orders', records(9)))).errorCode).to.equal(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    expect(broker.partition('orders').log.logEndOffset).to.equal(4);
  });

  it('responds to a duplicate in the same turn of the event loop only once the original batch is written', async () => {
    const records = (): Buffer => batchOf(['a'], { producerId: 9, producerEpoch: 0, baseSequence: 0 });
    const asked = [ask(requestTo('orders', records())), ask(requestTo('orders', records()))];
    expect(asked.map(({ settled }) => settled)).to.deep.equal([false, false]);
    await broker.turn();
    expect(asked.map(({ answer }) => only(answer).baseOffset)).to.deep.equal([0n, 0n]);
  });

  describe('with acks=all', () => {
    const change = (isr: number[]): Promise<void> =>
      broker.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId: idOf('pair'), partitionId: 0, isr } }]);

    it('returns an error if the ISR is smaller than min.insync.replicas, unlike acks=1', async () => {
      await broker.createTopic('pair', 1, { minInsyncReplicas: 2 }, [1, 2]);
      await change([1]);
      expect((await answerOf(requestTo('pair', batchOf(['a'])))).errorCode).to.equal(ErrorCode.NOT_ENOUGH_REPLICAS);
      expect((await answerOf(requestTo('pair', batchOf(['a']), { acks: 1 }))).errorCode).to.equal(ErrorCode.NONE);
    });

    it('needs no more in-sync replicas than the partition has, even if min.insync.replicas is higher', async () => {
      await broker.createTopic('single', 1, { minInsyncReplicas: 2 });
      expect((await answerOf(requestTo('single', batchOf(['a'])))).errorCode).to.equal(ErrorCode.NONE);
    });

    it('waits for the other replicas until the timeout', async () => {
      await broker.createTopic('pair', 1, {}, [1, 2]);
      const asked = ask(requestTo('pair', batchOf(['a'])));
      await broker.turn();
      expect(asked.settled).to.equal(false);
      await broker.advance(999);
      expect(asked.settled).to.equal(false);
      await broker.advance(1);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.REQUEST_TIMED_OUT);
      expect(broker.partitions.deadlines.size).to.equal(0);
    });

    it('succeeds when the ISR shrinks to the leader, if min.insync.replicas is 1', async () => {
      await broker.createTopic('pair', 1, {}, [1, 2]);
      const asked = ask(requestTo('pair', batchOf(['a'])));
      await change([1]);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.NONE);
      expect(broker.partitions.deadlines.size).to.equal(0);
    });

    it('returns an error if the ISR shrinks below min.insync.replicas after the append', async () => {
      await broker.createTopic('pair', 1, { minInsyncReplicas: 2 }, [1, 2]);
      const asked = ask(requestTo('pair', batchOf(['a'])));
      await change([1]);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    });
  });

  it('returns an error after a disk failure, and accepts no more records', async () => {
    broker.files.failing = 'EIO';
    expect((await answerOf(requestTo('orders', batchOf(['a'])))).errorCode).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
    broker.files.failing = undefined;
    const asked = ask(requestTo('orders', batchOf(['a'])));
    expect(only(asked.answer).errorCode).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
  });

  it('returns an error if the topic is deleted while the request waits', async () => {
    await broker.createTopic('pair', 1, {}, [1, 2]);
    const asked = ask(requestTo('pair', batchOf(['a'])));
    await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('pair') } }]);
    expect(only(asked.answer).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    expect(broker.deleted).to.deep.equal(['pair-0']);
  });

  describe('of several batches', () => {
    const { NONE, INVALID_RECORD, CORRUPT_MESSAGE, UNKNOWN_SERVER_ERROR, UNKNOWN_TOPIC_OR_PARTITION, NOT_ENOUGH_REPLICAS } =
      ErrorCode;
    let warnings: string[];
    let verifications: number[][];
    let verificationError: ErrorCode;

    beforeEach(() => {
      warnings = [];
      verifications = [];
      verificationError = NONE;
      for (const { log } of broker.partitions.listAll()) log.producerState.verifiesTransactions = false;
    });

    /** Sends a batch to each partition from 0 on, and returns the errors. `services` replaces parts of the context. */
    async function send(
      batches: readonly Buffer[],
      { version = LATEST, acks = -1, topic = 'orders', services = {} } = {},
    ): Promise<number[]> {
      const verify: RequestContext['transactionVerifier']['verify'] = (_producer, _support, wanted) => {
        verifications.push(wanted.map(({ partition }) => partition.index));
        return wanted.map(() => ({ error: verificationError, guard: undefined }));
      };
      const loggers = { getLogger: () => ({ warn: (line: string) => warnings.push(line) }) };
      const context = { loggers, transactionVerifier: { verify }, ...services } as unknown as RequestContext;

      const topicData = [
        { name: topic, topicId: idOf(topic), partitionData: batches.map((records, index) => ({ index, records })) },
      ];
      const asked = broker.ask(
        'produce',
        produce,
        version,
        { transactionalId: 'payments', acks, timeoutMs: 0, topicData },
        context,
      );
      broker.clock.advanceNow(1);
      await broker.turn();
      return asked.answer.responses.flatMap(({ partitionResponses }) => partitionResponses.map(({ errorCode }) => errorCode));
    }

    const plain = (): Buffer => batchOf(['a']);
    const transactional = (fields: BatchOptions = {}): Buffer =>
      batchOf(['a'], { producerId: 1, producerEpoch: 1, baseSequence: 0, transactional: true, ...fields });
    const withUnknownCodec = (): Buffer => plain().fill(7, 22, 23);
    const withoutLength = (): Buffer => plain().fill(0, 8, 12);

    for (const [what, batches, errors, warningCount] of [
      ['no batch', () => [plain(), Buffer.alloc(0)], [NONE, INVALID_RECORD], 1],
      ['an unknown codec', () => [plain(), withUnknownCodec()], [UNKNOWN_SERVER_ERROR, UNKNOWN_SERVER_ERROR], 1],
      [
        'an unknown codec for an unknown partition',
        () => [plain(), plain(), withUnknownCodec()],
        [NONE, NONE, UNKNOWN_TOPIC_OR_PARTITION],
        0,
      ],
      [
        'an impossible length for an unknown partition',
        () => [plain(), plain(), withoutLength()],
        [CORRUPT_MESSAGE, CORRUPT_MESSAGE, CORRUPT_MESSAGE],
        1,
      ],
    ] as const) {
      it(`returns the errors ${errors.join()} if the last has ${what}`, async () => {
        expect([await send(batches(), { version: 6 }), warnings.length]).to.deep.equal([errors, warningCount]);
        expect(broker.partition('orders').log.logEndOffset).to.equal(errors[0] === NONE ? 1 : 0);
      });
    }

    for (const other of [{ producerId: 0 }, { producerId: 2 }, { producerEpoch: 0 }, { producerEpoch: 2 }]) {
      it(`refuses a second producer with ${JSON.stringify(other)}`, async () => {
        expect(await send([transactional(), transactional(other)])).to.deep.equal(
          Array(2).fill(ErrorCode.INVALID_PRODUCER_ID_MAPPING),
        );
      });
    }

    for (const [what, second, indexes] of [
      ['of the same producer', () => transactional({ producerId: 0 }), [0, 1]],
      ['outside the transaction', plain, [0]],
      ['without a producer id', () => transactional().fill(0xff, 43, 51), [0]],
      ['that is invalid', () => Buffer.concat([transactional(), plain()]), [0]],
    ] as const) {
      it(`verifies the partitions ${indexes.join()} with a second batch ${what}`, async () => {
        const [error] = await send([transactional({ producerId: 0 }), second()]);
        expect([error, verifications]).to.deep.equal([NONE, [indexes]]);
        expect(broker.partition('orders').log.logEndOffset).to.equal(1);
      });
    }

    it('verifies nothing without a transactional batch', async () => {
      expect([await send([plain()]), verifications]).to.deep.equal([[NONE], []]);
    });

    for (const error of [ErrorCode.INVALID_TXN_STATE, UNKNOWN_SERVER_ERROR]) {
      it(`refuses only the batch whose verification fails with error ${error}`, async () => {
        verificationError = error;
        expect(await send([transactional(), plain()])).to.deep.equal([error, NONE]);
      });
    }

    for (const [failure, error] of [
      [undefined, NONE],
      ['no leader', NOT_ENOUGH_REPLICAS],
    ] as const) {
      it(`returns error ${error} if the schemas ${failure ? 'cannot' : 'can'} be read`, async () => {
        const validation = { readSchemas: async () => failure, getRecordCheck: () => undefined };
        expect(await send([plain(), plain()], { services: { schemas: { validation } } })).to.deep.equal([error, error]);
      });
    }

    for (const [refusal, warningCount] of [
      [{ error: INVALID_RECORD, message: null, reason: 'no records' }, 1],
      [{ error: INVALID_RECORD, message: 'no key', recordErrors: [{ batchIndex: 0, message: 'no key' }] }, 0],
      [{ error: ErrorCode.MESSAGE_TOO_LARGE, message: 'expands too far', exceedsNonKafkaLimit: true }, 1],
    ] as const) {
      it(`logs ${warningCount} warnings for ${JSON.stringify(refusal)}`, async () => {
        broker.partition('orders').log.append = () => ({ ok: false, recordErrors: [], ...refusal });
        expect([await send([plain()]), warnings.length]).to.deep.equal([[refusal.error], warningCount]);
      });
    }

    for (const [factor, acks, leader, error] of [
      [1, -1, 1, NOT_ENOUGH_REPLICAS],
      [2, -1, 1, NONE],
      [undefined, -1, 1, NONE],
      [1, 1, 1, NONE],
      [1, -1, -1, ErrorCode.NOT_LEADER_OR_FOLLOWER],
    ] as const) {
      it(`as an older release with min.insync.replicas=2 returns ${error} for ${JSON.stringify({ factor, acks, leader })}`, async () => {
        await broker.createTopic('strict', 0, { minInsyncReplicas: 2 });
        await broker.applyRecords([partitionRecord('strict', 0, [1], leader)]);
        const services = { olderRelease: {}, settings: { imitatedBrokers: { getReplicationFactor: () => factor } } };
        expect(await send([plain()], { topic: 'strict', acks, services })).to.deep.equal([error]);
      });
    }

    it('applies the timeout only to the wait for other replicas', async () => {
      await broker.applyRecords([partitionRecord('orders', 2, [1, 2])]);
      expect(await send([plain(), plain(), plain()], { acks: 1 })).to.deep.equal([NONE, NONE, NONE]);
      expect(await send([plain(), plain()])).to.deep.equal([NONE, NONE]);
    });

    it('tells the connection whether any batch is idempotent', async () => {
      const seen: boolean[] = [];
      const connection = Object.assign(new FakeConnection(), {
        startNextProduce: (isIdempotent: boolean) => seen.push(isIdempotent),
      });
      for (const first of [plain(), transactional({ transactional: false })])
        await send([first, plain()], { services: { connection } });
      expect(seen).to.deep.equal([false, true]);
    });
  });

  it('reports the loss of the leadership rather than a small ISR, with the new leader in version 10', async () => {
    await broker.createTopic('pair', 1, { minInsyncReplicas: 2 }, [1, 2]);
    const asked = ask(requestTo('pair', batchOf(['a'])), 10);
    await broker.applyRecords([
      { kind: 'PartitionChangeRecord', value: { topicId: idOf('pair'), partitionId: 0, leader: 2, isr: [2] } },
    ]);
    expect([only(asked.answer).errorCode, only(asked.answer).currentLeader.leaderId]).to.deep.equal([
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      2,
    ]);
  });

  it('waits for the last of its batches', async () => {
    await broker.applyRecords([partitionRecord('orders', 2, [1, 2])]);
    const partitionData = [0, 2].map((index) => ({ index, records: batchOf(['a']) }));
    const asked = ask(requestTo('orders', null, { topicData: [{ topicId: idOf('orders'), partitionData }] }));
    await broker.turn();
    expect(asked.settled).to.equal(false);
  });

  it('names no leader with other results', async () => {
    for (const records of [batchOf(['a']), null])
      expect((await answerOf(requestTo('orders', records))).currentLeader.leaderId).to.equal(-1);
  });

  it('takes an empty topic name for an unknown topic, not for an unknown id', async () => {
    expect((await answerOf(requestTo('', batchOf(['a'])), 12)).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });
});
