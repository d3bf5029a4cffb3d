/** `explain` names the record at which a consumer hangs only if the offsets and times show it. */
import { expect } from 'chai';
import { resetOffsets } from '../../src/admin/group-changes.ts';
import type { Explanation } from '../../src/inspect/explain/cause.ts';
import { Broker } from '../../src/library/broker.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import { SHARE_STATE_TOPIC } from '../../src/wire/topic-name.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { type Place, readNamedPlaces } from '../support/named-place.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { numbersFrom, SEED, THOROUGH } from '../support/property.ts';
import { ScriptedMember } from '../support/scripted-member.ts';

const GROUP = { group: 'billing' };
const PARTITIONS = [0, 1, 2];

let broker: Broker;
let member: ScriptedMember;
/** Runs while the broker watches the member's requests. */
let whileObserved: () => Promise<void>;

async function start(type: 'consumer' | 'share'): Promise<void> {
  broker = await Broker.start({ port: 0, topics: { orders: PARTITIONS.length }, settings: FEW_PARTITIONS });
  member = new ScriptedMember(broker, 'billing', 'orders', type);
  whileObserved = () => Promise.resolve();
  Object.assign(await broker.laboratory, { pause: () => whileObserved() });
}

const pass = (ms: number) => broker.time.advance(ms, { keepMembers: true });

async function write(partition: number, count: number, value = '{}'): Promise<void> {
  for (let index = 0; index < count; index++) await broker.produce('orders', value, { partition });
}

const explainInBothWays = async (): Promise<Explanation[]> => [await broker.explain(GROUP), await explainRemotely(broker, GROUP)];

describe('explain, for a consumer that hangs at offset 20 of partition 2', () => {
  afterEach(() => broker.stop());

  async function hangAndWriteAfter(gapMs: number): Promise<void> {
    await start('consumer');
    await member.join();
    await write(2, 25);
    await member.commit({ 2: 20 });
    await pass(gapMs);
    await write(0, 3);
    await write(1, 3);
    await pass(80_000);
  }

  it('names that record if the other partitions got theirs much later', async () => {
    await hangAndWriteAfter(80_000);
    for (const explanation of await explainInBothWays()) {
      expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([[{ partition: 2, offset: 20 }]]);
      expect(explanation.text).not.to.include('has committed no offset');
    }
  });

  for (const gapMs of [1, 20_000])
    it(`says that it cannot tell if the others got theirs ${gapMs} ms later, which a commit timer could explain`, async () => {
      await hangAndWriteAfter(gapMs);
      for (const explanation of await explainInBothWays()) {
        expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([]);
        expect(explanation.text).to.include('cannot tell').and.not.include('has committed no offset');
      }
    });

  it('does not blame an unusual record that came after the stop', async () => {
    await hangAndWriteAfter(80_000);
    await write(0, 1, 'odd');
    await write(0, 1);
    for (const { text } of await explainInBothWays()) expect(text).not.to.include('probably');
  });

  it('names only the partition that it fetches again and again', async () => {
    await hangAndWriteAfter(1);
    whileObserved = async () => {
      for (let count = 0; count < 2; count++) await member.fetch({ 0: 3, 1: 3, 2: 20 });
    };
    const explanation = await broker.explain(GROUP);
    expect(explanation.causes[0]?.cause).to.equal('A consumer reads the same records of orders-2 again and again');
    expect(readNamedPlaces(explanation)).to.deep.equal([[{ partition: 2, offset: 20 }]]);
  });
});

describe('explain, for a share group that has accepted 0 to 19, and whose start offset is still 0', () => {
  beforeEach(async () => {
    await start('share');
    await member.join();
    await write(2, 3);
    await write(2, 1, 'odd');
    await write(2, 21);
    await member.acquire(25);
  });
  afterEach(() => broker.stop());

  it('names the first record that is not accepted', async () => {
    await member.accept(2, 0, 19);
    for (const explanation of await explainInBothWays()) {
      expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([[{ partition: 2, offset: 20 }]]);
    }
  });

  it('does not guess an unusual record that was accepted before an earlier one', async () => {
    await member.accept(2, 1, 19);
    for (const explanation of await explainInBothWays()) {
      expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([[{ partition: 2, offset: 0 }]]);
    }
  });

  it('names no record while it may hold the first ones of another partition', async () => {
    await member.accept(2, 0, 19);
    await write(0, 1);
    await member.acquire(1);
    for (const explanation of await explainInBothWays()) {
      expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([]);
    }
  });

  it('counts records that are accepted during the observation as progress', async () => {
    await member.accept(2, 0, 19);
    let offset = 20;
    const { text } = await explainRemotely(broker, GROUP, () => member.accept(2, offset, offset++));
    expect(text).to.match(/^The group reads about 11 records a minute/);
  });

  it('names no record if it may not read the state of the group', async () => {
    await member.accept(2, 0, 19);
    const { kafka } = await broker.laboratory;
    const sendToAnyBroker: typeof kafka.sendToAnyBroker = (api, request) =>
      api === 'metadata' && JSON.stringify(request).includes(SHARE_STATE_TOPIC)
        ? Promise.reject(new Refusal('conflict', 'not authorized'))
        : kafka.sendToAnyBroker(api, request);
    const explanation = await explainRemotely(broker, GROUP, undefined, { sendToAnyBroker });
    expect(readNamedPlaces(explanation), explanation.text).to.deep.equal([]);
    expect(explanation.text).to.include('no progress');
  });
});

describe('explain, for offsets that move back', () => {
  beforeEach(async () => {
    await start('consumer');
    await write(0, 10);
    await member.join();
    await member.commit({ 0: 10 });
  });
  afterEach(() => broker.stop());

  it('blames no consumer for the resets of a stopped group, also after it has started again', async () => {
    await member.leave();
    const { kafka } = await broker.laboratory;
    for (const offset of [8, 5, 2]) await resetOffsets('billing', { to: { offset }, validateOnly: false }, kafka);
    for (const { text } of await explainInBothWays()) expect(text).to.include('a reset').and.not.include('backwards');

    member = new ScriptedMember(broker, 'billing', 'orders', 'consumer');
    await member.join();
    await member.commit({ 0: 10 });
    for (const { text } of await explainInBothWays()) expect(text).not.to.include('backwards');
  });

  it('blames a member that commits earlier offsets', async () => {
    for (const offset of [8, 5]) await member.commit({ 0: offset });
    for (const { text } of await explainInBothWays()) expect(text).to.include('orders-0 moves backwards');
  });
});

/** How a member reports its progress. A timer of Java's consumer runs in `poll`, and that of librdkafka in the background. */
const STYLES = [
  { name: 'commits each record', type: 'consumer', step: 'record' },
  { name: 'commits each poll', type: 'consumer', step: 'poll' },
  { name: 'commits in a poll every 5 s', type: 'consumer', timerMs: 5000 },
  { name: 'commits in a poll every 60 s', type: 'consumer', timerMs: 60_000 },
  { name: 'commits every 5 s what it has begun', type: 'consumer', timerMs: 5000, commitsFirst: true },
  { name: 'accepts each record', type: 'share', step: 'record' },
  { name: 'accepts each poll', type: 'share', step: 'poll' },
] as const;

interface Style {
  readonly type: 'consumer' | 'share';
  readonly step?: 'record' | 'poll';
  readonly timerMs?: number;
  readonly commitsFirst?: boolean;
}

/** Writes to random partitions at random times. The member joins at some point, and hangs at one of the records. */
async function playRandomHang({ type, step, timerMs = Infinity, commitsFirst }: Style, below: (bound: number) => number) {
  const endOffsets = PARTITIONS.map(() => 0);
  const positions = PARTITIONS.map(() => 0);
  const reportedOffsets = PARTITIONS.map(() => 0);
  let planted: Place | undefined;
  let isHanging = false;
  let timerLeftMs = timerMs;

  async function report(): Promise<void> {
    const moved = PARTITIONS.filter((partition) => positions[partition] !== reportedOffsets[partition]);
    if (type === 'consumer' && moved.length > 0) {
      await member.commit(Object.fromEntries(moved.map((partition) => [partition, positions[partition] ?? 0])));
    }
    for (const partition of moved) {
      const position = positions[partition] ?? 0;
      if (type === 'share') await member.accept(partition, reportedOffsets[partition] ?? 0, position - 1);
      reportedOffsets[partition] = position;
    }
  }

  async function poll(): Promise<void> {
    const unreadCount = PARTITIONS.reduce((sum, index) => sum + (endOffsets[index] ?? 0) - (positions[index] ?? 0), 0);
    if (type === 'share') await member.acquire(unreadCount);

    const firstPartition = below(PARTITIONS.length);
    for (const partition of PARTITIONS.map((index) => (index + firstPartition) % PARTITIONS.length)) {
      for (let offset = positions[partition] ?? 0; offset < (endOffsets[partition] ?? 0); offset++) {
        isHanging = partition === planted?.partition && offset === planted.offset;
        if (!isHanging || commitsFirst === true) positions[partition] = offset + 1;
        if (isHanging) return;
        if (step === 'record') await report();
      }
    }
    if (step === 'poll') await report();
  }

  async function wait(ms: number): Promise<void> {
    const isTimerDue = timerLeftMs <= ms && (!isHanging || commitsFirst === true);
    if (isTimerDue) {
      await pass(timerLeftMs);
      await report();
    }
    await pass(isTimerDue ? ms - timerLeftMs : ms);
    timerLeftMs = timerMs === Infinity ? Infinity : (((timerLeftMs - ms) % timerMs) + timerMs) % timerMs;
  }

  const writeCount = 2 + below(5);
  const joinIndex = below(2) * below(writeCount);
  const plantedIndex = below(writeCount);
  for (let index = 0; index < writeCount; index++) {
    const partition = below(PARTITIONS.length);
    const count = 1 + below(3);
    const endOffset = endOffsets[partition] ?? 0;
    if (index === plantedIndex) planted = { partition, offset: endOffset + below(count) };
    await write(partition, count);
    endOffsets[partition] = endOffset + count;

    if (index === joinIndex) await member.join();
    if (index >= joinIndex && !isHanging) await poll();
    await wait([0, 2000, 20_000, 100_000][below(4)] ?? 0);
  }
  await wait([6000, 76_000, 200_000][below(3)] ?? 0);

  whileObserved = async () => {
    if (commitsFirst === true) await member.fetch(endOffsets);
  };
  return { planted: planted as Place, reportedOffsets };
}

describe(`explain, for random groups with one record at which the member hangs (SEED=${SEED})`, () => {
  const runCount = THOROUGH ? 50 : 5;

  for (const [styleIndex, { name, ...style }] of STYLES.entries())
    it(`names that place or none if the member ${name}`, async () => {
      const below = numbersFrom(SEED * STYLES.length + styleIndex);
      let namedCount = 0;

      for (let run = 0; run < runCount; run++) {
        await start(style.type);
        try {
          const { planted, reportedOffsets } = await playRandomHang(style, below);
          // The broker sees only how far the member has reported its progress in the partition.
          const isPlanted = ({ partition, offset }: Place): boolean =>
            partition === planted.partition && [planted.offset, reportedOffsets[partition]].includes(offset);

          for (const explanation of await explainInBothWays()) {
            const claims = readNamedPlaces(explanation);
            const message = `run ${run}, planted ${JSON.stringify(planted)}: ${explanation.text}`;
            for (const places of claims) expect(places.some(isPlanted), message).to.equal(true);
            if (claims.some((places) => places.length === 1)) namedCount++;
          }
        } finally {
          await broker.stop();
        }
      }
      if (THOROUGH) console.log(`      a place was named in ${namedCount} of ${2 * runCount} explanations`);
    });
});
