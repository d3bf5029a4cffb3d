/** Proves small applications in this process. `compat/prove` tests whole programs, and events that end them. */
import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { type Consumer, type EachMessagePayload, Kafka, logLevel, type Producer } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { PROOF_EVENTS, type ProofEvent, type StrikeContext } from '../../src/prove/events/events.ts';
import { recordBaseline } from '../../src/prove/comparing/baseline.ts';
import { type EventOutcome, runAndJudgeFaultScenario } from '../../src/prove/proof.ts';
import { sumLag } from '../../src/prove/running/lag.ts';
import { describeRecordedRisks } from '../../src/lab/needs-and-risks/recorded-risks.ts';
import { KEEP_ALL_RECORDS_SETTINGS, type ProofSetup } from '../../src/prove/setup.ts';
import { ApplicationTrialRun } from '../../src/prove/running/trial.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { client, eventually, join } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';

const INPUT = Array.from({ length: 12 }, (_unused, n) => ({
  topic: 'orders',
  key: Buffer.from(`customer ${n % 3}`),
  value: Buffer.from(String(n)),
}));

type Handle = (payload: EachMessagePayload, producer: Producer) => Promise<void>;

/** Writes each order to `invoices`. */
const bill: Handle = async ({ message }, producer) => {
  await producer.send({ topic: 'invoices', messages: [{ key: message.key, value: `${message.value?.toString()} paid` }] });
};

function setupFor(
  handle: Handle,
  options: { readonly idempotent: boolean },
  fromBeginning = true,
  readUncommitted = false,
): ProofSetup {
  return {
    input: INPUT,
    ignoredFields: new Map(),
    unorderedTopics: new Set(),
    comparisonModeByTopic: new Map(),
    seed: 1,
    strikeCount: undefined,
    strikeAtFraction: 0.5,
    excludedEventNames: [],
    outageMs: 0,
    settleTimeMs: 100,
    stuckTimeoutMs: 30_000,
    isTestCommand: false,
    reportProgress: () => undefined,
    clock: new NodeClock(),
    signal: new AbortController().signal,
    startBroker: (worstCase = false) =>
      Broker.start({ port: 0, worstCase, topics: { orders: 2, invoices: 2 }, settings: KEEP_ALL_RECORDS_SETTINGS }),
    describeRecordedRisks,
    prepareRun: async () => '',
    removeRunFolder: async () => undefined,
    readOutputTail: () => '',
    getOutputSizeBytes: () => 0,
    launch({ bootstrapServers }) {
      const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING });
      const producer = kafka.producer({ ...options, maxInFlightRequests: 1 });
      const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100, readUncommitted });
      void run(consumer, producer, handle, fromBeginning);
      let end: (status: number) => void = () => undefined;
      const status = new Promise<number>((resolve) => (end = resolve));
      return {
        exitCodePromise: status,
        signal: () => void Promise.all([consumer.disconnect(), producer.disconnect()]).then(() => end(0)),
      };
    },
  };
}

async function run(consumer: Consumer, producer: Producer, handle: Handle, fromBeginning: boolean): Promise<void> {
  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning });
  await consumer.run({ eachMessage: (payload) => handle(payload, producer) });
}

function eventNamed(name: string): ProofEvent {
  const event = PROOF_EVENTS.find((one) => one.name === name);
  if (event === undefined) throw new Error(`there is no event ${name}`);
  return event;
}

async function outcomeOf(name: string, setup: ProofSetup, isExactlyOnce = false): Promise<EventOutcome> {
  return runAndJudgeFaultScenario(setup, eventNamed(name), await recordBaseline(setup, isExactlyOnce));
}

describe('Proving an application', () => {
  it('finds that a lost answer costs an idempotent producer nothing, and others a second copy', async () => {
    const [right, wrong] = await Promise.all([
      outcomeOf('lost-answer', setupFor(bill, { idempotent: true }), true),
      outcomeOf('lost-answer', setupFor(bill, { idempotent: false }), true),
    ]);
    expect([right.verdict, right.struck?.api]).to.deep.equal(['survived', 'Produce']);
    expect([wrong.verdict, wrong.doubled.length, wrong.lost.length]).to.deep.equal(['failed', 1, 0]);
    expect(wrong.remedy).to.include('Use an idempotent');
  });

  it('finds a record whose refused write the application ignores', async () => {
    const careless: Handle = (payload, producer) => bill(payload, producer).catch(() => undefined);
    const { verdict, lost, evidence } = await outcomeOf('refused-write', setupFor(careless, { idempotent: true }));
    expect([verdict, lost.length]).to.deep.equal(['failed', 1]);
    expect(evidence.join('\n')).to.match(/Produce invoices: TOPIC_AUTHORIZATION_FAILED {3}<- here/);
  });

  it('finds a record that is skipped after three tries, but only with an outage', async () => {
    const createSetup = (outageMs: number, giveUp?: Handle): ProofSetup => {
      const handle: Handle = (payload, producer) => {
        const write = () => bill(payload, producer);
        return write()
          .catch(write)
          .catch(write)
          .catch(() => giveUp?.(payload, producer));
      };
      return { ...setupFor(handle, { idempotent: false }), outageMs };
    };
    const writeDeadLetter: Handle = async ({ message: { key, value } }, producer) => {
      await producer.send({ topic: 'orders-dlq', messages: [{ key, value }] });
    };

    const setups = [createSetup(1500), createSetup(0), createSetup(1500, writeDeadLetter)];
    const outcomes = await Promise.all(setups.map((setup) => outcomeOf('refused-write', setup)));

    expect(outcomes.map(({ verdict }) => verdict)).to.deep.equal(['failed', 'survived', 'survived']);
    expect(outcomes[0]?.about).to.include('for 1s 500ms');
    expect(outcomes[0]?.remedy).to.include('retries ran out');
  });

  it('finds a lost order beside the dead letter of an order that was stored', async () => {
    const setup = setupFor(bill, { idempotent: false });
    const launch: ProofSetup['launch'] = (...args) => {
      let dropsNextOrder = false;
      const handle: Handle = async (payload, producer) => {
        if (dropsNextOrder) {
          dropsNextOrder = false;
          return;
        }
        await bill(payload, producer).catch(async () => {
          const { key, value } = payload.message;
          await bill(payload, producer);
          await producer.send({ topic: 'orders-dlq', messages: [{ key, value }] });
          dropsNextOrder = true;
        });
      };
      return setupFor(handle, { idempotent: false }).launch(...args);
    };

    const { verdict, lost } = await outcomeOf('refused-write', { ...setup, launch });
    expect([verdict, lost.length]).to.deep.equal(['failed', 1]);
  });

  it('gives each topic an outage', async () => {
    const topics = ['invoices', 'receipts'];
    const createSetup = (carelessTopic: string): ProofSetup => {
      const handle: Handle = async ({ message: { key, value } }, producer) => {
        for (const topic of topics) {
          const maxAttempts = topic === carelessTopic ? 3 : Infinity;
          for (let attempt = 0; attempt < maxAttempts; attempt++) {
            const [result] = await Promise.allSettled([producer.send({ topic, messages: [{ key, value }] })]);
            if (result.status === 'fulfilled' || !String(result.reason).includes('Not authorized')) break;
          }
        }
      };
      const startBroker = () =>
        Broker.start({ port: 0, topics: { orders: 2, invoices: 2, receipts: 2 }, settings: KEEP_ALL_RECORDS_SETTINGS });
      return { ...setupFor(handle, { idempotent: false }), startBroker, outageMs: 1500 };
    };

    const outcomes = await Promise.all([...topics, 'none'].map((topic) => outcomeOf('refused-write', createSetup(topic))));

    expect(outcomes.map(({ verdict }) => verdict)).to.deep.equal(['failed', 'failed', 'survived']);
  });

  it('makes up for the strikes that a stalled service has missed', async () => {
    const input = [...INPUT, ...INPUT].map((record, index) => ({ ...record, value: Buffer.from(String(index)) }));
    let struckTrial: StrikeContext['trial'] | undefined;
    const stallUntilLastInput: Handle = async (payload, producer) => {
      await bill(payload, producer);
      const trial = struckTrial;
      if (trial === undefined) return;
      while (trial.inputChunks.reduce((sum, { count }) => sum + count, 0) < input.length) await trial.sleep(20);
    };
    const event: ProofEvent = {
      ...eventNamed('record-twice'),
      verifyEventOccurred: () => true,
      onStrike: async ({ trial }) => (struckTrial ??= trial),
    };
    const setup: ProofSetup = {
      ...setupFor(stallUntilLastInput, { idempotent: true }),
      input,
      strikeAtFraction: undefined,
      strikeCount: 2,
      stuckTimeoutMs: 12_000,
    };

    // With state in topics, only a commit shows that a service has caught up.
    const baseline = await recordBaseline(setup, false);
    const stats = { ...baseline.stats, hasStateTopics: true };
    const { verdict, strikes } = await runAndJudgeFaultScenario(setup, event, { ...baseline, stats });
    expect([verdict, strikes.hit]).to.deep.equal(['survived', 2]);
  });

  it('strikes often, and narrows a failure down to the strike that causes it', async () => {
    const input = [...INPUT, ...INPUT].map((one, n) => ({ ...one, value: Buffer.from(String(n)) }));
    const careless: Handle = (payload, producer) =>
      bill(payload, producer).catch(() =>
        Number(payload.message.value) < input.length / 2 ? bill(payload, producer) : undefined,
      );
    const often = (handle: Handle): ProofSetup => ({
      ...setupFor(handle, { idempotent: false }),
      input,
      strikeAtFraction: undefined,
      strikeCount: 3,
    });
    const [right, wrong] = await Promise.all([
      outcomeOf('lost-answer', often(bill)),
      outcomeOf('refused-write', often(careless)),
    ]);
    expect([right.verdict, right.doubled.length, right.strikes]).to.deep.equal(['twice', 3, { tried: 3, hit: 3 }]);
    expect([wrong.verdict, wrong.lost.length, wrong.strikes.hit]).to.deep.equal(['failed', 1, 3]);
    expect(Number.parseInt(wrong.lost[0]?.value ?? '', 10)).to.be.at.least(input.length / 2);
  });

  it('reports a failure at once, begins its search at the loss, and ends it in time', async () => {
    const input = [...INPUT, ...INPUT].map((record, index) => ({ ...record, value: Buffer.from(String(100 + index)) }));
    const steps: string[] = [];
    const refusedOrders: number[] = [];
    // Only the second refusal loses its record, so that no strike fails alone.
    const handle: Handle = (payload, producer) =>
      bill(payload, producer).catch(() =>
        refusedOrders.push(Number(payload.message.value)) === 2 ? undefined : bill(payload, producer),
      );
    const clock = new NodeClock();
    const monotonic = clock.monotonic.bind(clock);
    clock.monotonic = () => monotonic() + (steps.includes('refused-write-alone') ? 60_000 : 0);
    const setup = {
      ...setupFor(handle, { idempotent: false }),
      input,
      clock,
      strikeAtFraction: undefined,
      strikeCount: 3,
      prepareRun: async (name: string) => String(steps.push(name)),
      reportFailure: (_event: string, damage: string) => void steps.push(damage),
    };

    const { note } = await outcomeOf('refused-write', setup);
    expect(steps.slice(3)).to.deep.equal(['1 lost', 'refused-write-without', 'refused-write-alone']);
    expect(refusedOrders[3]).to.be.within(109, 115);
    expect(note).to.include('the likeliest cause is shown');
  });

  it('stops checking an order that also varies in the control run, and still finds a loss there', async () => {
    const baseline = await recordBaseline(setupFor(bill, { idempotent: true }), false);
    const swapsTwo: Handle = (payload, producer) => {
      const order = String(payload.message.value);
      const value = Buffer.from({ 0: '3', 3: '0' }[order] ?? order);
      return bill({ ...payload, message: { ...payload.message, value } }, producer);
    };
    const careless: Handle = (payload, producer) => swapsTwo(payload, producer).catch(() => undefined);

    const [right, wrong] = await Promise.all([
      runAndJudgeFaultScenario(setupFor(swapsTwo, { idempotent: true }), eventNamed('lost-answer'), baseline),
      runAndJudgeFaultScenario(setupFor(careless, { idempotent: true }), eventNamed('refused-write'), baseline),
    ]);
    expect([right.verdict, right.note]).to.deep.equal([
      'survived',
      'order is not checked in invoices, because it also varies without the event',
    ]);
    expect([wrong.verdict, wrong.lost.length, wrong.order.length]).to.deep.equal(['failed', 1, 0]);
  });

  it('compares only last values if a state store writes more updates in the control run', async () => {
    const baseline = await recordBaseline(setupFor(bill, { idempotent: true }), false);
    const updatesTwice: Handle = async (payload, producer) => {
      await bill(
        { ...payload, message: { ...payload.message, value: Buffer.from(`draft ${String(payload.message.value)}`) } },
        producer,
      );
      await bill(payload, producer);
    };

    const outcomes = [true, false].map((hasStateTopics) => {
      const stats = { ...baseline.stats, hasStateTopics };
      return runAndJudgeFaultScenario(setupFor(updatesTwice, { idempotent: true }), eventNamed('lost-answer'), {
        ...baseline,
        stats,
      });
    });
    const [stateful, stateless] = await Promise.all(outcomes);
    expect([stateful?.verdict, stateful?.compared]).to.deep.equal(['survived', '3 last values of invoices']);
    expect(stateless?.verdict).to.equal('not-judged');
  });

  it('does not judge the events that an interruption cuts short', async () => {
    const interruption = new AbortController();
    const setup = { ...setupFor(bill, { idempotent: true }), signal: interruption.signal };
    const baseline = await recordBaseline(setup, false);
    const running = runAndJudgeFaultScenario(setup, eventNamed('lost-answer'), baseline);
    interruption.abort(new Error('interrupted'));
    for (const { verdict, note } of [await running, await runAndJudgeFaultScenario(setup, eventNamed('record-twice'), baseline)])
      expect([verdict, note]).to.deep.equal(['not-judged', 'interrupted']);
  });

  it('does not wait for a commit in a compacted topic, which a group reads as its state', async () => {
    const trial = await ApplicationTrialRun.open(setupFor(bill, { idempotent: true }), 'state');
    const kafka = client(trial.broker.bootstrapServers);
    const admin = kafka.admin();
    const configEntries = [{ name: 'cleanup.policy', value: 'compact' }];
    await admin.createTopics({ topics: [{ topic: 'state', configEntries }, { topic: 'retries' }] });
    await trial.produceInput(['state', 'retries'].map((topic) => ({ topic, key: Buffer.from('a'), value: Buffer.from('1') })));
    const member = await join(kafka, 'billing', { topics: ['state', 'retries'], autoCommit: false });
    const { uncommittedSubscriptions } = await trial.measureBacklog();
    await Promise.all([member.stop(), admin.disconnect()]);
    await trial.close();
    expect(uncommittedSubscriptions).to.deep.equal([{ groupId: 'billing', topic: 'retries' }]);
  });

  it('does not wait for a commit of aborted input', async () => {
    const trial = await ApplicationTrialRun.open(setupFor(bill, { idempotent: true }), 'aborted');
    await trial.commitInitialOffsets([{ groupId: 'billing', topic: 'orders' }]);
    await trial.produceInput(INPUT.slice(0, 1));
    await trial.produceAbortedInput(INPUT);

    const backlog = await trial.measureBacklog();
    await trial.close();
    expect([sumLag(backlog), backlog.hasLagInNonInputTopics]).to.deep.equal([1, false]);
  });

  const createLargeInput = (valueBytes: number) =>
    Array.from({ length: 30 }, (_unused, index) => ({
      topic: 'orders',
      partition: 0,
      key: Buffer.from(`${index}`),
      value: Buffer.alloc(valueBytes),
    }));
  const openTrialWith = (settings: Record<string, string>, configs: Record<string, string>) =>
    ApplicationTrialRun.open(
      {
        ...setupFor(bill, { idempotent: true }),
        startBroker: () =>
          Broker.start({ port: 0, topics: { orders: { configs } }, settings: { ...KEEP_ALL_RECORDS_SETTINGS, ...settings } }),
      },
      'large',
    );

  for (const [limit, valueBytes, settings, configs] of [
    ['the default limit of a batch', 100_000, {}, {}],
    ["the broker's message.max.bytes", 1000, { 'message.max.bytes': '5000' }, {}],
    ["the topic's max.message.bytes", 1000, {}, { 'max.message.bytes': '2070' }],
  ] as const)
    it(`writes a partition's input that exceeds ${limit}, also in a transaction`, async () => {
      const input = createLargeInput(valueBytes);
      const trial = await openTrialWith(settings, configs);

      try {
        await trial.produceAbortedInput(input);
        await trial.produceInput(input);
        const messages = await trial.broker.messages('orders');

        // The aborted records and their marker come first.
        expect(messages.map(({ key, offset }) => [key, offset])).to.deep.equal(input.map((_record, i) => [`${i}`, 31 + i]));
      } finally {
        await trial.close();
      }
    });

  it('names the topic and its limit if one record of the input is too large', async () => {
    const trial = await openTrialWith({}, { 'max.message.bytes': '500' });

    const error = await trial.produceInput(createLargeInput(1000)).catch((thrown: Error) => thrown);
    await trial.close();

    // The header of a batch has 61 bytes, and the record 10 besides its value.
    expect((error as Error).message).to.equal(
      "a record of the input needs 1071 bytes, but topic orders takes at most 500; raise message.max.bytes with --override, or the topic's own max.message.bytes",
    );
  });

  it('names the topic and its limit if the results of the application are too large', async () => {
    const { inconclusiveReason } = await recordBaseline(
      {
        ...setupFor((payload, producer) => bill(payload, producer).catch(() => undefined), { idempotent: false }),
        startBroker: () =>
          Broker.start({
            port: 0,
            topics: { orders: 2, invoices: { configs: { 'max.message.bytes': '70' } } },
            settings: KEEP_ALL_RECORDS_SETTINGS,
          }),
      },
      false,
    );

    expect(inconclusiveReason).to.include(
      'Its writes got MESSAGE_TOO_LARGE: max.message.bytes of topic invoices is 70; raise it',
    );
  });

  it('judges an event with input that needs several batches', async () => {
    const input = INPUT.map((record) => ({ ...record, value: Buffer.from(record.value.toString().padEnd(1000)) }));
    const topics = { orders: { partitions: 2, configs: { 'max.message.bytes': '1500' } }, invoices: 2 };
    const startBroker = () => Broker.start({ port: 0, topics, settings: KEEP_ALL_RECORDS_SETTINGS });

    const outcomes = await Promise.all(
      [true, false].map((idempotent) =>
        outcomeOf('lost-answer', { ...setupFor(bill, { idempotent }), input, startBroker }, true),
      ),
    );

    expect(outcomes.map(({ verdict, doubled }) => [verdict, doubled.length])).to.deep.equal([
      ['survived', 0],
      ['failed', 1],
    ]);
  });

  it('does not judge a service if too few strikes hit', async () => {
    const setup = { ...setupFor(bill, { idempotent: true }), strikeAtFraction: undefined, strikeCount: 1 };
    const baseline = await recordBaseline(setup, false);
    const quiet = { ...baseline.stats, requestCountByApi: new Map([['OffsetCommit', 1_000_000]]) };
    const { verdict, note } = await runAndJudgeFaultScenario(setup, eventNamed('record-twice'), { ...baseline, stats: quiet });
    expect([verdict, note]).to.deep.equal(['not-judged', 'only 0 of 1 strike hit. Give it more work, or pass --without']);
  });

  for (const like of [undefined, 'kafka:2.8'])
    it(`feeds the same timestamps in each run, whatever the topic does with old records${like ? `, like ${like}` : ''}`, async () => {
      const configs = {
        'retention.ms': '1',
        'message.timestamp.type': 'LogAppendTime',
        'message.timestamp.before.max.ms': '1000',
      };
      const topics = {
        orders: { partitions: 2, configs },
        invoices: { configs: { ...configs, 'message.timestamp.type': 'CreateTime' } },
      };
      const dated: Handle = async ({ message: { key, timestamp } }, producer) => {
        await producer.send({ topic: 'invoices', messages: [{ key, value: timestamp, timestamp }] });
      };
      const setup = {
        ...setupFor(dated, { idempotent: false }),
        input: INPUT.map((one, index) => ({ ...one, timestamp: 1000 + index })),
        startBroker: () => Broker.start({ port: 0, topics, settings: KEEP_ALL_RECORDS_SETTINGS, ...(like && { like }) }),
      };
      const baseline = await recordBaseline(setup, false);
      expect(baseline.expected.outputs.map(({ value }) => Number(value))).to.have.members(
        setup.input.map((one) => one.timestamp),
      );
      const outcomes = await Promise.all(
        ['idle-week', 'record-twice'].map((name) => runAndJudgeFaultScenario(setup, eventNamed(name), baseline)),
      );
      expect(outcomes.map(({ verdict }) => verdict)).to.deep.equal(['survived', 'survived']);
    });

  it('finds that an exactly-once application reads aborted input', async () => {
    const outcomes = await Promise.all(
      [false, true].map((reads) => outcomeOf('aborted-input', setupFor(bill, { idempotent: true }, true, reads), true)),
    );
    expect(outcomes.map(({ verdict }) => verdict)).to.deep.equal(['survived', 'failed']);
    expect(outcomes[1]?.remedy).to.include('Read with isolation.level=read_committed');
  });

  it('finds counts in memory, even if a single commit would cover all input before the kill', async () => {
    const launch: ProofSetup['launch'] = (broker, folder) => {
      let count = 0;
      const counting: Handle = async ({ message: { key } }, producer) => {
        await producer.send({ topic: 'invoices', messages: [{ key, value: `invoice ${++count}` }] });
      };
      const program = setupFor(counting, { idempotent: false }).launch(broker, folder);
      let end: (status: number) => void = () => undefined;
      const status = new Promise<number>((resolve) => (end = resolve));
      // A killed process does not wait for its write.
      void status.then(() => program.signal('SIGKILL'));
      return {
        exitCodePromise: status,
        signal(name) {
          end(137);
          return name;
        },
      };
    };
    const input = INPUT.map((one) => ({ ...one, partition: 0 }));
    const { verdict, remedy } = await outcomeOf('killed', { ...setupFor(bill, { idempotent: false }), input, launch });
    expect(verdict).to.equal('failed');
    expect(remedy).to.include('a result in memory was lost');
  });

  it('expects one more result for a record that arrives twice', async () => {
    expect((await outcomeOf('record-twice', setupFor(bill, { idempotent: true }), true)).verdict).to.equal('survived');
  });

  it('strikes a right application with events that cost it nothing, or second copies', async () => {
    const setup = setupFor(bill, { idempotent: true });
    const baseline = await recordBaseline(setup, false);
    expect(baseline.notes).to.deep.equal([]);
    const names = ['more-partitions', 'leader-dies', 'broker-restarts', 'idle-week', 'rough-weather'];
    const outcomes = await Promise.all(names.map((name) => runAndJudgeFaultScenario(setup, eventNamed(name), baseline)));
    const failed = outcomes.filter(({ verdict, struck }) => struck === undefined || !['survived', 'twice'].includes(verdict));
    expect(failed).to.deep.equal([]);
  });

  it('shows a new partition even to clients that ignore an error because they are rebalancing', async () => {
    const trial = await ApplicationTrialRun.open(setupFor(bill, { idempotent: true }), 'widened');
    const consumer = new PlainClient(address(trial.broker.bootstrapServers));
    const input = await eventNamed('more-partitions').onCaughtUp?.({
      trial,
      recordsBefore: [],
      recordsAfter: INPUT,
    } as unknown as StrikeContext);
    expect(input?.some(({ partition }) => partition === 2)).to.equal(true);
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
    const fetch = { maxWaitMs: 10, minBytes: 1, topics: [{ topic: 'orders', partitions }] };
    let isRefreshed = false;
    for (let errors = 0; ;) {
      const { responses } = await consumer.call('fetch', fetch, 11, 'consumer');
      const isWrong = responses[0]?.partitions[0]?.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER;
      if (isRefreshed && !isWrong) break;
      if (!isWrong || ++errors === 1) continue;
      await consumer.call('metadata', { topics: [{ name: 'orders' }] }, 8, 'consumer');
      isRefreshed = true;
    }
    consumer.close();
    await trial.close();
  });

  it('follows members of share groups, which use other requests and report their lag', async () => {
    const trial = await ApplicationTrialRun.open(setupFor(bill, { idempotent: true }), 'shared');
    const member = new PlainClient(address(trial.broker.bootstrapServers));
    const ids = { groupId: 'billing', memberId: 'member' };
    await member.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'member');
    const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
    const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: 'billing', configs }];
    await member.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'member');
    const joining = { ...ids, memberEpoch: 0, subscribedTopicNames: ['orders'] };
    await eventually(
      () => member.call('shareGroupHeartbeat', joining, 1, 'member'),
      ({ errorCode }) => errorCode === ErrorCode.NONE,
    );
    const topicId = (await trial.broker.laboratory).services.image.topicsByName.get('orders')?.id ?? '';
    const limits = { maxWaitMs: 10, minBytes: 1, maxBytes: 1_000_000, maxRecords: 100, batchSize: 100, forgottenTopicsData: [] };
    let shareSessionEpoch = 0;
    const share = async (offset?: bigint): Promise<number> => {
      const batches = offset === undefined ? [] : [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] }];
      const topics = [{ topicId, partitions: [{ partitionIndex: 1, acknowledgementBatches: batches }] }];
      const request = { ...ids, ...limits, shareSessionEpoch: shareSessionEpoch++, topics };
      const { responses } = await member.call('shareFetch', request, 1, 'member');
      return responses.flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords }) => acquiredRecords)).length;
    };
    await trial.produceInput([{ topic: 'orders', partition: 1, key: null, value: Buffer.from('one') }]);
    await eventually(share, (count) => count > 0);
    await share(0n);
    await eventually(
      () => trial.measureLag(),
      (lag) => lag.lagByPartition.size > 0 && sumLag(lag) === 0,
    );
    trial.traffic.getIdleMs();
    expect([...trial.traffic.fetchedPartitions]).to.deep.equal(['orders-1']);
    expect(trial.traffic.commits.map(({ api }) => api)).to.deep.equal(['ShareFetch']);
    member.close();
    await trial.close();
  });

  it('treats an application like one that has run before, so that it may start at the end of new partitions', async () => {
    const { verdict, lost } = await outcomeOf('session-ends', setupFor(bill, { idempotent: true }, false));
    expect([verdict === 'failed', lost]).to.deep.equal([false, []]);
  });

  it('finds a record that only a leader had when it died', async () => {
    const hasty: Handle = async ({ message }, producer) => {
      await producer.send({ topic: 'invoices', acks: 1, messages: [{ key: message.key, value: message.value }] });
    };
    const setup = setupFor(hasty, { idempotent: false });
    const baseline = await recordBaseline(setup, false);
    expect(baseline.notes).to.deep.equal(['invoices: written without acks=all. If a leader dies, records may be lost']);
    const { verdict, lost, remedy } = await runAndJudgeFaultScenario(setup, eventNamed('leader-dies'), baseline);
    expect([verdict, lost.length]).to.deep.equal(['failed', 1]);
    expect(remedy).to.include('acks=all');
  });

  it('runs tests, whose exit code counts, and repeats those that fail', async () => {
    const failing = await outcomeOf('lost-answer', setupForTests({ idempotent: false }));
    expect([failing.verdict, failing.note, failing.doubled.length]).to.deep.equal(['failed', 'the test counts orders failed', 1]);
    const right = await outcomeOf('lost-answer', setupForTests({ idempotent: true }));
    expect([right.verdict, right.note, right.struck?.api]).to.deep.equal(['survived', undefined, 'Produce']);
  });

  it('strikes each topic that tests write, even one with few of the writes', async () => {
    const { verdict, struck } = await outcomeOf('lost-answer', setupForTests({ idempotent: false }, 12));
    expect(verdict).to.equal('failed');
    expect(struck?.topic).to.match(/^orders-/);
  });

  it('does not judge tests that fail only once, or that then also fail without an event', async () => {
    const notes = [[3], [3, 4, 5]].map(async (failing) => {
      const setup = setupForTests({ idempotent: true });
      let runs = 0;
      const launch: ProofSetup['launch'] = (broker, folder) => {
        const { exitCodePromise, signal } = setup.launch(broker, folder);
        return { signal, exitCodePromise: exitCodePromise.then((code) => (failing.includes(++runs) ? 1 : code)) };
      };
      const { verdict, note } = await outcomeOf('lost-answer', { ...setup, launch });
      return `${verdict}: ${note}`;
    });
    expect(await Promise.all(notes)).to.deep.equal([
      'not-judged: the command failed, but not in 2 more runs with the event at the same request',
      'not-judged: the command failed, but the tests now also fail without any event',
    ]);
  });

  it('does not judge an event whose request never comes', async () => {
    const setup = setupForTests({ idempotent: true });
    const baseline = await recordBaseline(setup, false);
    const launch = () => ({ exitCodePromise: Promise.resolve(0), signal: () => undefined });
    expect((await runAndJudgeFaultScenario({ ...setup, launch }, eventNamed('lost-answer'), baseline)).verdict).to.equal(
      'not-judged',
    );
  });

  it('names topics with random names in its notes as it compares them', async () => {
    const { notes } = await recordBaseline(setupForTests({ idempotent: false }), false);
    expect(notes.join()).to.match(/^orders-\*: written without enable\.idempotence/);
  });

  it('does not take earlier rows for new ones if the check fails at the start of a run', async () => {
    const setup = setupForTests({ idempotent: true });
    const baseline = await recordBaseline({ ...setup, runCheckCommand: rowsOf }, false);
    let checks = 0;
    const check: ProofSetup['runCheckCommand'] = async (broker) =>
      checks++ === 0 ? new Error('the database is locked') : rowsOf(broker);
    expect(
      (await runAndJudgeFaultScenario({ ...setup, runCheckCommand: check }, eventNamed('lost-answer'), baseline)).verdict,
    ).to.equal('survived');
  });

  it('runs tests in the worst case', async () => {
    const setup = setupForTests({ idempotent: true });
    const test = async ({ bootstrapServers }: Broker): Promise<number> => {
      const producer = client(bootstrapServers).producer({ idempotent: false });
      const plain = new PlainClient(address(bootstrapServers));
      const { errorCode } = await plain.call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 1, 'hasty');
      plain.close();
      await producer.connect();
      await producer.send({ topic: 'invoices', messages: [{ value: 'one' }] });
      await producer.disconnect();
      return errorCode;
    };
    const launch: ProofSetup['launch'] = (broker) => ({ exitCodePromise: test(broker), signal: () => undefined });
    const wrong = await outcomeOf('worst-case', { ...setup, launch });
    expect([wrong.verdict, (await outcomeOf('worst-case', setup)).verdict]).to.deep.equal(['failed', 'survived']);
    expect(wrong.evidence[0]).to.include('race "producer-ids": hasty');
  });

  it('does not judge tests that fail without the error of the refused write', async () => {
    const setup = { ...setupForTests({ idempotent: true }), readOutputTail: () => 'not ok 1 - counts\nexpected 4, got 3' };
    const { verdict, note } = await outcomeOf('refused-write', setup);
    expect(verdict).to.equal('not-judged');
    expect(note).to.include('the test counts failed, but not with TOPIC_AUTHORIZATION_FAILED');
  });

  it('accepts that tests fail when a write is refused', async () => {
    const { verdict, note } = await outcomeOf('refused-write', setupForTests({ idempotent: true }));
    expect([verdict, note]).to.deep.equal(['survived', 'the test writes failed, so the error was noticed']);
  });
});

/** One row that is always there, and one for each topic of orders. */
async function rowsOf(broker: Broker): Promise<string[]> {
  const topics = [...(await broker.laboratory).services.image.topicsByName.keys()];
  return ['earlier row', ...topics.filter((name) => name.startsWith('orders-')).map(() => 'new row')];
}

/** A test that writes four orders to a topic with a random name and counts them. It first writes `others` records elsewhere. */
function setupForTests(options: { readonly idempotent: boolean }, others = 0): ProofSetup {
  let printed = '';
  async function test(broker: Broker): Promise<number> {
    printed = '';
    const topic = `orders-${randomUUID()}`;
    const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ ...options, maxInFlightRequests: 1 });
    const careful = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    try {
      if (others > 0) await careful.connect();
      for (let n = 0; n < others; n++) await careful.send({ topic: 'invoices', messages: [{ key: 'a', value: `invoice ${n}` }] });
      await producer.connect();
      for (const value of ['1', '2', '3', '4']) await producer.send({ topic, messages: [{ key: 'a', value }] });
    } catch (error) {
      printed = `not ok 1 - writes\n${String(error)}`;
      return 1;
    } finally {
      await Promise.all([producer.disconnect(), careful.disconnect()]);
    }
    const count = (await broker.messages(topic)).length;
    printed = count === 4 ? 'ok 1 - counts orders' : 'not ok 1 - counts orders';
    return count === 4 ? 0 : 1;
  }
  return {
    ...setupFor(bill, options),
    input: [],
    isTestCommand: true,
    readOutputTail: () => printed,
    launch: (broker) => ({ exitCodePromise: test(broker), signal: () => undefined }),
  };
}
