/** The share machine without a broker: its responses and records, and the invariants of SPEC.md in random histories. */
import { expect } from 'chai';
import type { ShareReply } from '../../../src/machine/share/input.ts';
import { formatShareCoordinatorKey } from '../../../src/wire/java-hash.ts';
import { combineStateBatches, type StateBatch } from '../../../src/machine/share/state-batches.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { SEED } from '../../support/property.ts';
import { INTERVAL_MS, keyOf, OTHER_TOPIC, Shares, START_MS, TOPIC } from './shares.ts';

const AVAILABLE = 0;
const ACKNOWLEDGED = 2;
const ARCHIVED = 4;

const batch = (firstOffset: number, lastOffset: number, deliveryState: number, deliveryCount: number): StateBatch => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
});

const KEY = keyOf(TOPIC);
const DONE: ShareReply = { kind: 'done' };
const errorOf = (reply: ShareReply): ErrorCode | undefined => (reply.kind === 'refused' ? reply.error : undefined);

describe('The share machine', () => {
  describe('combines state batches', () => {
    const cases: readonly (readonly [string, readonly StateBatch[], readonly StateBatch[], number, readonly StateBatch[]])[] = [
      ['that do not touch', [batch(1, 2, 0, 1)], [batch(5, 6, 0, 1)], 0, [batch(1, 2, 0, 1), batch(5, 6, 0, 1)]],
      ['that continue each other', [batch(1, 4, 2, 1)], [batch(5, 6, 2, 1)], 0, [batch(1, 6, 2, 1)]],
      [
        'with the higher count',
        [batch(1, 9, 0, 1)],
        [batch(4, 5, 0, 2)],
        0,
        [batch(1, 3, 0, 1), batch(4, 5, 0, 2), batch(6, 9, 0, 1)],
      ],
      ['with the higher state of one count', [batch(1, 4, 2, 1)], [batch(3, 6, 0, 1)], 0, [batch(1, 4, 2, 1), batch(5, 6, 0, 1)]],
      [
        'with the higher state in the later batch',
        [batch(1, 3, 0, 1)],
        [batch(2, 2, 2, 1)],
        0,
        [batch(1, 1, 0, 1), batch(2, 2, 2, 1), batch(3, 3, 0, 1)],
      ],
      ['by count before state', [batch(1, 3, 0, 2)], [batch(2, 3, 4, 1)], 0, [batch(1, 3, 0, 2)]],
      ['that begin at the same offset', [batch(1, 3, 0, 1)], [batch(1, 2, 2, 1)], 0, [batch(1, 2, 2, 1), batch(3, 3, 0, 1)]],
      ['without a start offset', [batch(-3, 2, 0, 1)], [], -1, [batch(-3, 2, 0, 1)]],
      ['after the start offset alone', [batch(1, 4, 0, 1)], [batch(6, 9, 2, 1)], 7, [batch(7, 9, 2, 1)]],
      ['and drops one that has no records', [batch(9, 1, 0, 1)], [], 0, []],
    ];
    for (const [what, earlier, later, startOffset, expected] of cases) {
      it(what, () => expect(combineStateBatches(earlier, later, startOffset)).to.deep.equal(expected));
    }
  });

  it('initializes, writes, reads and deletes the state', () => {
    const one = new Shares();
    expect(one.initialize(KEY, 5, 1)).to.deep.equal(DONE);
    const stateBatches = [batch(5, 6, ARCHIVED, 5), batch(7, 7, AVAILABLE, 1)];
    expect(one.write(KEY, { stateEpoch: 1, startOffset: 5, deliveryCompleteCount: 2, stateBatches })).to.deep.equal(DONE);
    const read = one.ask({ kind: 'read', key: KEY, leaderEpoch: 3 });
    expect(read).to.deep.nested.include({ 'state.startOffset': 5, 'state.stateEpoch': 1, 'state.stateBatches': stateBatches });
    expect(one.ask({ kind: 'readSummary', key: KEY })).to.deep.nested.include({
      'state.leaderEpoch': 3,
      'state.deliveryCompleteCount': 2,
    });
    expect(one.ask({ kind: 'delete', key: KEY })).to.deep.equal(DONE);
    expect(one.ask({ kind: 'delete', key: KEY }), 'again').to.deep.equal(DONE);
    expect(one.ask({ kind: 'readSummary', key: KEY })).to.deep.equal({
      kind: 'readSummary',
      state: { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, deliveryCompleteCount: -1 },
    });
    expect(one.log.map(({ record }) => record.kind)).to.deep.equal(['snapshot', 'update', 'update', 'snapshot']);
  });

  it('rejects requests for an uninitialized partition or with an earlier epoch', () => {
    const one = new Shares();
    expect(errorOf(one.write(KEY))).to.equal(ErrorCode.INVALID_REQUEST);
    expect(errorOf(one.ask({ kind: 'read', key: KEY, leaderEpoch: 0 }))).to.equal(ErrorCode.INVALID_REQUEST);
    one.initialize(KEY, 0, 2);
    one.ask({ kind: 'read', key: KEY, leaderEpoch: 4 });
    expect(errorOf(one.write(KEY, { leaderEpoch: 3, stateEpoch: 1 }))).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
    expect(errorOf(one.write(KEY, { leaderEpoch: 4, stateEpoch: 1 }))).to.equal(ErrorCode.FENCED_STATE_EPOCH);
    expect(errorOf(one.ask({ kind: 'read', key: KEY, leaderEpoch: 3 }))).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
    expect(errorOf(one.initialize(KEY, 0, 1))).to.equal(ErrorCode.FENCED_STATE_EPOCH);
    expect(errorOf(one.initialize(keyOf(TOPIC, 3)))).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    expect(errorOf(one.initialize(keyOf(TOPIC, -1)))).to.equal(ErrorCode.INVALID_REQUEST);
    expect(one.initialize(KEY, 7, 3), 'a new start').to.deep.equal(DONE);
    expect(errorOf(one.write(KEY, { leaderEpoch: 3, stateEpoch: 3 })), 'leaders stay fenced').to.equal(
      ErrorCode.FENCED_LEADER_EPOCH,
    );
  });

  it('writes a snapshot after the configured number of updates', () => {
    const one = new Shares({ updatesPerSnapshot: 2 });
    one.initialize(KEY);
    for (let offset = 0; offset < 6; offset++)
      one.write(KEY, { startOffset: 0, stateBatches: [batch(2 * offset, 2 * offset, ACKNOWLEDGED, 1)] });
    const kinds = one.log.map(({ record }) => record.kind);
    expect(kinds).to.deep.equal(['snapshot', 'update', 'update', 'snapshot', 'update', 'update', 'snapshot']);
    expect(one.log.at(-1)?.record).to.deep.nested.include({ 'state.snapshotEpoch': 2, 'state.stateBatches.length': 6 });
  });

  it('keeps the delivery complete count that belongs to the start offset', () => {
    const one = new Shares();
    one.initialize(KEY, 10);
    const counts = [
      [10, 4, 4],
      [10, 2, 4],
      [12, 3, 3],
      [11, 9, 3],
    ] as const;
    for (const [startOffset, deliveryCompleteCount, expected] of counts) {
      one.write(KEY, { startOffset, deliveryCompleteCount });
      expect(one.state(KEY)?.deliveryCompleteCount, `${startOffset}`).to.equal(expected);
    }
    expect(one.state(KEY)?.startOffset).to.equal(12);
  });

  it('writes old snapshots again once, and prunes the log before the oldest snapshot', () => {
    const one = new Shares();
    const busy = keyOf(TOPIC, 1);
    one.initialize(KEY);
    one.initialize(busy);
    one.advance(INTERVAL_MS);
    expect(one.effects, 'the first record says something').to.deep.equal([]);
    one.write(busy);
    one.advance(2 * INTERVAL_MS);
    expect(one.state(KEY)).to.include({ createTimestamp: START_MS, snapshotEpoch: 1 });
    const pruned = one.effects.at(-1);
    expect(pruned?.offset).to.be.greaterThan(1);
    one.reload(pruned?.offset);
    expect([...one.machine.durable.partitions.keys()]).to.have.members([KEY, busy].map(formatShareCoordinatorKey));
    const records = one.log.length;
    one.advance(20 * INTERVAL_MS);
    expect(one.log.length, 'nothing is written for ever').to.be.lessThan(records + 3);
    expect(one.machine.alarms.getDeadlineMs('snapshotCold')).to.equal(undefined);
  });

  it('writes a snapshot again after the clock was set back behind it', () => {
    const one = new Shares();
    one.initialize(KEY);
    one.clockErrorMs = -1_000_000_000;

    one.advance(one.machine.alarms.getDeadlineMs('snapshotCold') ?? 0);

    expect(one.state(KEY)?.snapshotEpoch).to.equal(1);
  });

  it('deletes the state of deleted topics, even if they were deleted before the state was loaded', () => {
    const one = new Shares();
    const other = keyOf(OTHER_TOPIC);
    one.initialize(KEY);
    one.initialize(other);
    one.topics.delete(TOPIC);
    one.ask({ kind: 'topicsDeleted' });
    expect(one.state(KEY)).to.equal(undefined);
    one.topics.delete(OTHER_TOPIC);
    one.reload();
    expect(one.state(other)).to.equal(undefined);
    expect(one.log.at(-1)?.record).to.deep.equal({ kind: 'snapshot', key: other, state: null });
  });

  it('keeps its invariants and equals its replay under random requests and delays', () => {
    for (let run = 0; run < 10; run++) {
      const seed = SEED + run;
      try {
        runRandom(seed);
      } catch (error) {
        throw new Error(`SEED=${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
      }
    }
  });

  it('accepts the current and later epochs, and rejects negative ones as invalid', () => {
    const errorsOf = (request: (shares: Shares, epoch: number) => ShareReply) =>
      [-1, 1, 2, 3].map((epoch) => {
        const shares = new Shares();
        shares.initialize(KEY, 0, 2);
        shares.ask({ kind: 'read', key: KEY, leaderEpoch: 2 });
        return errorOf(request(shares, epoch));
      });
    const ofLeader = [ErrorCode.INVALID_REQUEST, ErrorCode.FENCED_LEADER_EPOCH, undefined, undefined];
    const ofState = [ErrorCode.INVALID_REQUEST, ErrorCode.FENCED_STATE_EPOCH, undefined, undefined];
    expect(errorsOf((shares, leaderEpoch) => shares.ask({ kind: 'read', key: KEY, leaderEpoch }))).to.deep.equal(ofLeader);
    expect(errorsOf((shares, leaderEpoch) => shares.write(KEY, { leaderEpoch, stateEpoch: 2 }))).to.deep.equal(ofLeader);
    expect(errorsOf((shares, stateEpoch) => shares.write(KEY, { leaderEpoch: 2, stateEpoch }))).to.deep.equal(ofState);
    expect(errorsOf((shares, stateEpoch) => shares.initialize(KEY, 0, stateEpoch))).to.deep.equal(ofState);
  });

  it('neither deletes nor summarizes an unknown partition', () => {
    for (const kind of ['delete', 'readSummary'] as const) {
      expect(errorOf(new Shares().ask({ kind, key: keyOf(TOPIC, 3) }))).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
  });

  it('writes a snapshot for each initialization, and nothing for a read by the same leader', () => {
    const shares = new Shares();
    shares.initialize(KEY, -1);
    expect(shares.state(KEY)).to.include({ snapshotEpoch: 0, deliveryCompleteCount: -1 });
    shares.initialize(KEY, 0);
    expect(shares.state(KEY)).to.include({ snapshotEpoch: 1, deliveryCompleteCount: 0 });
    shares.ask({ kind: 'read', key: KEY, leaderEpoch: 0 });
    expect(shares.log).to.have.length(2);
  });

  it('replays updates without a snapshot, in which -1 leaves a value unchanged', () => {
    const shares = new Shares();
    for (const [offset, value] of [5, -1].entries()) {
      const update = { snapshotEpoch: 0, leaderEpoch: value, startOffset: value, deliveryCompleteCount: 0, stateBatches: [] };
      shares.machine.apply({ kind: 'update', key: KEY, update }, { offset, producerId: -1 });
    }
    expect(shares.state(KEY)).to.include({ leaderEpoch: 5, startOffset: 5 });
  });

  it('prunes up to the snapshot that updates need, or up to the last deletion', () => {
    const shares = new Shares({ pruneIntervalMs: 10 });
    shares.initialize(KEY);
    shares.initialize(KEY);
    shares.write(KEY);
    expect(shares.machine.onDeadline(shares.now).effects).to.deep.equal([]);
    shares.advance(10);
    shares.ask({ kind: 'delete', key: KEY });
    shares.advance(10);
    expect(shares.effects.map(({ offset }) => offset)).to.deep.equal([1, 3]);
  });

  it('writes only snapshots again that are a whole interval old, also after loading', () => {
    const shares = new Shares();
    const recent = keyOf(TOPIC, 1);
    expect(shares.wakeAtMs).to.equal(Infinity);
    shares.initialize(KEY);
    shares.reload();
    shares.elapsedMs = INTERVAL_MS;
    shares.initialize(recent);
    shares.advance(0);
    expect([KEY, recent].map((key) => shares.state(key)?.snapshotEpoch)).to.deep.equal([1, 0]);
  });
});

/** Random requests from partition leaders and from the group coordinator, for two groups. Some requests are late. */
function runRandom(seed: number): void {
  const random = new SeededRandom(seed);
  const one = new Shares({ updatesPerSnapshot: random.below(5) });
  const leaders = [0, 0, 0];
  for (let turn = 0; turn < 300; turn++) {
    const partition = random.below(3);
    const key = keyOf(TOPIC, partition, `g${random.below(2)}`);
    const stateEpoch = one.state(key)?.stateEpoch ?? 0;
    const leaderEpoch = Math.max(0, (leaders[partition] ?? 0) - (random.below(8) === 0 ? 1 : 0));
    const startOffset = Math.max(0, (one.state(key)?.startOffset ?? 0) + random.below(6) - 2);
    switch (random.below(12)) {
      case 0:
        one.initialize(key, random.below(20) - 1, Math.max(0, stateEpoch + random.below(3) - 1));
        break;
      case 1:
        leaders[partition] = leaderEpoch + random.below(2);
        one.ask({ kind: 'read', key, leaderEpoch });
        break;
      case 2:
        if (random.below(10) === 0) one.ask({ kind: 'delete', key });
        break;
      case 3:
        one.advance(random.below(INTERVAL_MS));
        break;
      case 4:
        if (random.below(5) === 0) reloadAndCompare(one);
        break;
      default:
        one.write(key, {
          stateEpoch,
          leaderEpoch,
          startOffset,
          deliveryCompleteCount: random.below(5),
          stateBatches: randomBatches(random, startOffset),
        });
    }
  }
  reloadAndCompare(one);
}

function randomBatches(random: SeededRandom, startOffset: number): readonly StateBatch[] {
  return Array.from({ length: random.below(4) }, () => {
    const firstOffset = startOffset + random.below(20);
    return batch(firstOffset, firstOffset + random.below(6), random.below(3) * 2, 1 + random.below(4));
  });
}

/** Replays the log from its beginning, and from the offset up to which it may be pruned. Both must give the same state. */
function reloadAndCompare(one: Shares): void {
  const stateOf = () => new Map([...one.machine.durable.partitions].map(([id, { state }]) => [id, state]));
  const before = stateOf();
  one.reload(one.effects.at(-1)?.offset);
  expect(stateOf()).to.deep.equal(before);
  one.reload();
  expect(stateOf()).to.deep.equal(before);
}
