/** Quorums with Apache Kafka's default timeouts, 1 to 2 ms for a message and 1 to 5 ms for a sync. */
import { expect } from 'chai';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { SimulatedQuorum } from './simulated-quorum.ts';
import { SimulatedVoter, staticVoters, voterOf } from './simulated-voter.ts';

const TIMEOUTS = { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000, retryBackoffMs: 20 };
const ABSTENTION_MS = 10_000;
const SEEDS = Number(process.env['SEEDS'] ?? 5);

class Nodes {
  readonly world: SimulatedQuorum;
  readonly all: readonly SimulatedVoter[];

  constructor(seed: number, ids: readonly number[]) {
    this.world = new SimulatedQuorum(seed, TIMEOUTS, stepQuorum);
    const settings = { isController: true, staticVoters: staticVoters(ids), bootstrapServers: [] };
    this.all = ids.map((id) => new SimulatedVoter(this.world, { ...settings, self: voterOf(id) }));
  }

  get leader(): SimulatedVoter {
    const leader = this.all.find(({ isLeader }) => isLeader);
    if (leader === undefined) throw new Error('the quorum has no leader');
    return leader;
  }

  get followers(): readonly SimulatedVoter[] {
    return this.all.filter(({ isLeader }) => !isLeader);
  }

  /** The time until the next commit, which in an idle quorum is a new leader's first record. Infinity if none comes. */
  msUntilCommit(): number {
    const { world } = this;
    const { length } = world.auditor.committed;
    const startMs = world.nowMs;
    return world.runUntil(() => world.auditor.committed.length > length, 5000) ? world.nowMs - startMs : Infinity;
  }
}

function running(seed: number, ids: readonly number[] = [1, 2, 3]): Nodes {
  const nodes = new Nodes(seed, ids);
  for (const node of nodes.all) node.start();
  nodes.world.run(500 + nodes.world.random.below(500));
  return nodes;
}

function expectWithin(limitMs: number, measure: (seed: number) => number): void {
  for (let seed = 1; seed <= SEEDS; seed++) expect(measure(seed), `SEED=${seed}`).to.be.at.most(limitMs);
}

describe('a quorum with the default timeouts', () => {
  it('commits within 50 ms if three new voters start at once', () => {
    expectWithin(50, (seed) => {
      const nodes = new Nodes(seed, [1, 2, 3]);
      for (const node of nodes.all) node.start();
      return nodes.msUntilCommit();
    });
  });

  it('commits within 150 ms after the first listed voter has joined the others', () => {
    expectWithin(150, (seed) => {
      const nodes = new Nodes(seed, [2, 1, 3]);
      for (const node of nodes.all.slice(1)) node.start();
      nodes.world.run(1000 + seed);
      expect(nodes.world.auditor.leaders.size).to.equal(0);
      nodes.all[0]?.start();
      return nodes.msUntilCommit();
    });
  });

  /** One voter misses an election and a record. The other two die, and one of them loses its disk. */
  function withEmptyVoter(seed: number) {
    const nodes = running(seed);
    const behind = nodes.leader;
    behind.crash('kill');
    nodes.msUntilCommit();
    const intact = nodes.leader;
    const lost = nodes.followers.find((node) => node !== behind) as SimulatedVoter;
    for (const node of [intact, lost]) node.crash('kill');
    return { nodes, behind, intact, empty: new SimulatedVoter(nodes.world, lost.settings) };
  }

  it('does not let a voter with an empty disk elect one that lacks committed records, if the third starts soon', () => {
    expectWithin(2500, (seed) => {
      const { nodes, behind, intact, empty } = withEmptyVoter(seed);
      for (const node of [behind, empty]) node.start();
      expect(nodes.msUntilCommit()).to.equal(Infinity);
      intact.start();
      const ms = nodes.msUntilCommit();
      expect(intact.isLeader).to.equal(true);
      return ms;
    });
  });

  it('elects the only voter that has a log, if it answers the two empty ones', () => {
    for (const index of [0, 1, 2])
      expectWithin(2500, (seed) => {
        const nodes = running(seed);
        for (const node of nodes.all) node.crash('kill');
        const intact = nodes.all[index] as SimulatedVoter;
        intact.start();
        nodes.world.run(1000 + seed);
        for (const node of nodes.all) if (node !== intact) new SimulatedVoter(nodes.world, node.settings).start();
        const ms = nodes.msUntilCommit();
        expect(intact.isLeader).to.equal(true);
        return ms;
      });
  });

  it('commits within 50 ms if only two of three new voters start', () => {
    expectWithin(50, (seed) => {
      const nodes = new Nodes(seed, [1, 2, 3]);
      for (const node of nodes.all.slice(0, 2)) node.start();
      return nodes.msUntilCommit();
    });
  });

  it('lets a voter with an empty disk vote after ten election timeouts', () => {
    expectWithin(3000, (seed) => {
      const { nodes, intact, empty } = withEmptyVoter(seed);
      for (const node of [intact, empty]) node.start();
      nodes.world.run(ABSTENTION_MS - 1);
      expect(intact.isLeader).to.equal(false);
      return nodes.msUntilCommit();
    });
  });

  for (const ids of [
    [1, 2, 3],
    [1, 2, 3, 4, 5],
  ]) {
    const failover = (end: (leader: SimulatedVoter) => void) => (seed: number) => {
      const nodes = running(seed, ids);
      end(nodes.leader);
      return nodes.msUntilCommit();
    };

    it(`replaces a leader of ${ids.length} that stops within 50 ms`, () => {
      expectWithin(
        50,
        failover((leader) => leader.resign(true)),
      );
    });

    it(`replaces a leader of ${ids.length} that is killed within 250 ms`, () => {
      expectWithin(
        250,
        failover((leader) => leader.crash('kill')),
      );
    });

    it(`replaces a leader of ${ids.length} that falls silent soon after the fetch timeout`, () => {
      expectWithin(
        TIMEOUTS.fetchTimeoutMs + 50,
        failover((leader) => leader.crash('power')),
      );
    });
  }

  for (const what of ['disk', 'log'] as const) {
    it(`replaces a leader whose ${what} hangs, which follows once its sync returns`, () => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const nodes = running(seed);
        const { world, leader: sick } = nodes;
        sick.hang(20_000, what);
        sick.append();
        expect(nodes.msUntilCommit(), `SEED=${seed}`).to.be.within(3000, 3050);
        const { leader } = nodes;
        const epoch = leader.quorum?.epoch;
        leader.append();
        world.run(20_000);
        expect([leader.isLeader, leader.quorum?.epoch, sick.quorum?.role]).to.deep.equal([true, epoch, 'follower']);
        expect(sick.quorum?.highWatermark).to.equal(leader.log.endOffset);
      }
    });
  }

  it('does not elect a voter again while its log hangs', () => {
    const { world, leader: sick, followers } = running(1);
    sick.hang(20_000, 'log');
    sick.append();
    world.run(100);
    // The others cannot campaign, but they would vote.
    for (const { quorum } of followers) Object.assign(quorum ?? {}, { isStopping: true });
    const epoch = sick.quorum?.epoch ?? 0;
    world.run(15_000);
    expect([sick.isLeader, sick.quorum?.epoch]).to.deep.equal([false, epoch]);
    world.run(5000);
    expect([sick.isLeader, sick.quorum?.epoch]).to.deep.equal([true, epoch + 1]);
  });

  it('keeps a leader whose syncs are slow, although it always has records to sync', () => {
    const { world, leader } = running(1);
    const epoch = leader.quorum?.epoch;
    for (let count = 0; count < 10; count++) {
      leader.hang(1500);
      leader.append();
      world.run(1000);
      leader.append();
      world.run(500);
    }
    expect([leader.isLeader, leader.quorum?.epoch]).to.deep.equal([true, epoch]);
  });

  it('keeps its only voter as leader while its disk hangs', () => {
    const { world, leader } = running(1, [1]);
    leader.hang(20_000);
    leader.append();
    expect(world.runUntil(() => !leader.isLeader, 30_000)).to.equal(false);
    expect(leader.quorum?.highWatermark).to.equal(leader.log.endOffset);
  });

  it('elects a leader although the disk of one of five voters hangs', () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const nodes = running(seed, [1, 2, 3, 4, 5]);
      const { leader, followers } = nodes;
      followers[0]?.hang(20_000);
      leader.resign(true);
      leader.pause(20_000);
      expect(nodes.msUntilCommit(), `SEED=${seed}`).to.be.below(500);
    }
  });

  it('keeps its leader while a follower restarts, pauses, or cannot reach the leader', () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { world, leader, followers } = running(seed);
      const epoch = leader.quorum?.epoch;
      const follower = world.random.pick(followers);
      follower.crash('kill');
      follower.start();
      world.run(100);
      follower.pause(2500);
      world.run(3000);
      world.cut(follower.id, leader.id);
      world.run(5000);
      world.mend([1, 2, 3]);
      world.run(2200);
      expect([leader.isLeader, leader.quorum?.epoch, follower.quorum?.role], `SEED=${seed}`).to.deep.equal([
        true,
        epoch,
        'follower',
      ]);
    }
  });

  it('has its leader resign after one and a half fetch timeouts without a majority', () => {
    const { world, leader, followers } = running(1);
    for (const follower of followers) follower.crash('power');
    const startMs = world.nowMs;
    world.runUntil(() => !leader.isLeader, 10_000);
    expect(world.nowMs - startMs).to.be.within(2500, 3000);
  });

  it('lets a stopping leader go at once, although the other voters are down', () => {
    const { world, leader, followers } = running(1);
    for (const follower of followers) follower.crash('kill');
    leader.resign(true);
    expect(leader.quorum?.role).to.equal('resigned');
    world.run(10);
    expect(leader.quorum?.role).to.equal('unattached');
  });

  it('elects with a voter that has lost its directory, while the first listed voter is down', () => {
    const nodes = new Nodes(1, [1, 2, 3]);
    for (const node of nodes.all.slice(0, 2)) node.start();
    nodes.world.run(500);
    nodes.all[0]?.crash('kill');
    nodes.all[2]?.start();
    nodes.world.run(ABSTENTION_MS - 1);
    expect(nodes.msUntilCommit()).to.be.below(2500);
  });
});

describe('voters whose first listed voter ran an earlier release', () => {
  const orders = [
    [0, 1, 2],
    [0, 2, 1],
    [1, 0, 2],
    [1, 2, 0],
    [2, 0, 1],
    [2, 1, 0],
  ];
  for (const roles of ['dedicated', 'combined']) {
    it(`keep its log in every order of upgrade, if they are ${roles}`, () => {
      for (const order of orders) {
        const { world, all } = new Nodes(1, [3, 1, 2]);
        const upgraded = all.map(({ settings }) => settings);
        const [first, second] = all as [SimulatedVoter, SimulatedVoter];
        for (const node of all) {
          node.settings = { ...node.settings, staticVoters: staticVoters([first.id]), isController: node === first, isOld: true };
          if (node === first || roles === 'combined') node.start();
        }
        world.run(100);
        second.crash('kill');
        for (const [count, index] of order.entries()) {
          first.append();
          world.run(100);
          all[index]?.crash('kill');
          world.run(3000);
          Object.assign(all[index] ?? {}, { settings: upgraded[index] });
          all[index]?.start();
          world.run(ABSTENTION_MS + 2500);
          const isFirstUpgraded = order.slice(0, count + 1).includes(0);
          expect(first.isLeader, `order ${order.join()}, step ${count}`).to.equal(!isFirstUpgraded || count > 0);
        }
        const { committed } = world.auditor;
        expect(committed.length).to.be.above(2);
        for (const { log } of all) expect(log.last).to.equal(committed.at(-1));
        first.crash('kill');
        expect(world.runUntil(() => all.some(({ isLeader }) => isLeader), 500)).to.equal(true);
      }
    });
  }
});
