/** Situations of three controllers that random faults would seldom reach. `SEED=n` gives them another course. */
import { expect } from 'chai';
import { decodeMetadataBatch } from '../../src/host/metadata/metadata-batch.ts';
import type { MetadataLog } from '../../src/host/metadata/metadata-log.ts';
import { listSnapshots } from '../../src/host/metadata/metadata-snapshot.ts';
import { createQuorumService } from '../../src/host/quorum/quorum-handlers.ts';
import { QuorumNetwork } from '../../src/host/quorum/quorum-network.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../../src/wire/topic-name.ts';
import { waitForEndOfTurn } from '../../src/world/slices.ts';
import { configOf, configRecord, metadataOf, QuorumWorld } from './quorum-simulation.ts';
import type { SimulatedNode } from './simulated-node.ts';

const SEED = Number(process.env['SEED'] ?? 1);

function logOf(node: SimulatedNode): MetadataLog {
  const metadata = metadataOf(node);
  if (metadata === undefined) throw new Error(`node ${node.id} does not run`);
  return metadata;
}

async function inWorld(settings: Record<string, string>, scenario: (world: QuorumWorld) => Promise<void>): Promise<void> {
  const world = new QuorumWorld({ seed: SEED, layout: 'only controllers', faults: [], settings, doClocksDiffer: true });
  await world.run(() => scenario(world));
}

const othersOf = (world: QuorumWorld, node: SimulatedNode): SimulatedNode[] => world.controllers.filter((one) => one !== node);

function isolate(world: QuorumWorld, node: SimulatedNode, forMs: number): void {
  for (const other of othersOf(world, node)) {
    world.cut(node, other, forMs);
    world.cut(other, node, forMs);
  }
}

const kindsIn = ({ metadataChecker }: QuorumWorld): string[] =>
  [...metadataChecker.batches.values()].flatMap((batch) =>
    batch.isControl ? [] : decodeMetadataBatch(batch).map(({ record }) => record.kind),
  );

describe('three simulated controllers', function () {
  this.timeout(600_000);

  it('write the bootstrap records once, register themselves, and write NoOp records while they are idle', () =>
    inWorld({}, async (world) => {
      await (await world.agree()).stop();
      await world.until(() => world.activeNodes.length > 0);
      await world.scheduler.sleep(1500);
      const { image } = logOf(await world.agree());
      await world.checkCounts();
      expect(world.metadataChecker.leaders.size).to.be.at.least(2);
      expect(kindsIn(world).filter((kind) => kind === 'FeatureLevelRecord')).to.have.length(image.features.size);
      expect([...image.controllers.keys()]).to.have.members(world.controllers.map(({ id }) => id));
      expect(kindsIn(world)).to.include('NoOpRecord');
    }));

  it('drop the decisions of a leader that is cut off, and end its tasks', () =>
    inWorld({}, async (world) => {
      const node = await world.agree();
      const former = logOf(node);
      const events: string[] = [];
      former.runWhileActive(() => {
        events.push('starts');
        return () => void events.push('ends');
      });
      isolate(world, node, 4000);
      expect(await world.increment(former, [configRecord('lost', 'yes')])).to.equal(false);
      expect([former.isActive, events]).to.deep.equal([false, ['starts', 'ends']]);
      await world.agree();
      // The former leader leads again, without a restart.
      while (!former.isActive) {
        await (await world.agree()).stop();
        await world.agree();
      }
      expect(await former.submitInternalChange(({ image }) => ({ records: [], reply: configOf(image, 'lost') }))).to.equal(
        undefined,
      );
      expect(events).to.deep.equal(['starts', 'ends', 'starts']);
      await world.checkCounts();
    }));

  it('stay equal if the leader resigns between two slices of an operation', () =>
    inWorld({}, async (world) => {
      const many = Array.from({ length: 9 }, (_, index) => configRecord(`${index}`, 'x'));
      for (let turns = 0; turns < 8; turns++) {
        const leader = logOf(await world.agree());
        const outcomes = Promise.all([world.increment(leader, many), world.increment(leader)]);
        for (let turn = 0; turn < turns; turn++) await waitForEndOfTurn(leader.quorum.options.clock);
        QuorumNetwork.getOrCreate(leader.quorum).handleInput({ kind: 'resign', isStopping: false });
        expect(await outcomes).to.deep.equal([false, false]);
        expect(await world.increment(logOf(await world.agree()))).to.equal(true);
      }
      await world.checkCounts();
    }));

  it('prepare a new topic without the uncommitted changes that follow it', () =>
    inWorld({}, async (world) => {
      const node = await world.agree();
      const leader = logOf(node);
      const seen: unknown[] = [];
      leader.beforeChange(async (changes, image) => {
        if (!changes.some(({ kind }) => kind === 'topicCreated')) return;
        isolate(world, node, 4000);
        void world.supervise(world.increment(leader));
        await world.scheduler.sleep(10);
        seen.push(image.topicsByName.has('orders'), configOf(image, 'count'));
      });
      const value = { name: 'orders', topicId: 'BBBBBBBBBBBBBBBBBBBBBQ' };
      await leader.submitInternalChange(() => ({ records: [{ kind: 'TopicRecord', value }], reply: null }));
      expect(seen).to.deep.equal([true, undefined]);
    }));

  it('give a preparation no later changes when its follower stops', () =>
    inWorld({}, async (world) => {
      const node = await world.agree();
      const follower = logOf(othersOf(world, node)[0] ?? node);
      const seen: unknown[] = [];
      follower.beforeChange(async (_changes, image) => {
        await world.until(() => follower.quorum.isStopped);
        await world.scheduler.sleep(100);
        seen.push(configOf(image, 'count'));
      });

      for (let i = 0; i < 2; i++) await world.increment(logOf(node));
      await world.scheduler.sleep(1000);
      await follower.stop();
      expect(seen).to.deep.equal(['1 1']);
    }));

  it('refuse the whole Vote request while they stop, so that the candidate learns no epoch from it', () =>
    inWorld({}, async (world) => {
      const { quorum } = logOf(await world.agree());
      await QuorumNetwork.getOrCreate(quorum).resign();

      const topics = [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
      const response = await createQuorumService(quorum).vote({ clusterId: null, topics } as never, { apiVersion: 0 } as never);
      expect(response).to.deep.equal({ errorCode: ErrorCode.BROKER_NOT_AVAILABLE, topics: [] });
    }));

  it('abort the transaction of a leader that has died in the middle of it', () =>
    inWorld({ 'controller.quorum.fetch.max.bytes': '1' }, async (world) => {
      const node = await world.agree();
      const begin = { kind: 'BeginTransactionRecord', value: {}, version: 0 } as const;
      await logOf(node).submitInternalChange(() => ({ records: [begin, configRecord('half', 'yes')], reply: null }));
      node.die('kill');
      await world.until(() => world.activeNodes.length > 0);
      const leader = logOf(await world.agree());
      expect(await world.increment(leader)).to.equal(true);
      await world.checkCounts();
      expect(kindsIn(world).filter((kind) => kind.endsWith('TransactionRecord'))).to.deep.equal([
        'BeginTransactionRecord',
        'AbortTransactionRecord',
      ]);
      expect(configOf(leader.image, 'half')).to.equal(undefined);
    }));

  it('reply while the image of the leader is held', () =>
    inWorld({}, async (world) => {
      const leader = logOf(await world.agree());
      await leader.withMetadataFrozen(async () => {
        expect(await world.increment(leader)).to.equal(true);
        expect(configOf(leader.image, 'count')).to.equal(undefined);
      });
      await world.checkCounts();
    }));

  it("send a snapshot in parts to a voter whose records the leader's log no longer reaches, which can then lead", () => {
    const settings = {
      'metadata.log.max.record.bytes.between.snapshots': '200',
      'metadata.max.retention.bytes': '1',
      'metadata.max.idle.interval.ms': '0',
      'controller.quorum.fetch.snapshot.max.bytes': '100',
    };
    return inWorld(settings, async (world) => {
      const node = await world.agree();
      const behind = logOf(node);
      // Old snapshots and records are deleted once a minute.
      isolate(world, node, 63_000);
      expect(await world.increment(behind)).to.equal(false);
      const { logEndOffset } = behind.log;
      await world.until(() => world.activeNodes.length > 0);
      const leader = logOf(world.activeNodes[0] ?? node);
      for (let i = 0; i < 10; i++) await world.increment(leader);
      await world.until(() => leader.log.logStartOffset > logEndOffset);
      await world.agree();
      expect(behind.log.logStartOffset).to.be.greaterThan(logEndOffset);
      expect(listSnapshots(behind.quorum.log.files, behind.log.directory).at(-1)?.endOffset).to.be.greaterThan(logEndOffset);
      node.die('power cut');
      for (let next = await world.agree(); next !== node; next = await world.agree()) await next.stop();
      expect(await world.increment(logOf(node))).to.equal(true);
      expect(configOf(logOf(node).image, 'count')).to.match(/^11 /);
      await world.checkCounts();
    });
  });

  it('raise kraft.version once all of them have reported their directories, and then elect by the voters in the log', () =>
    inWorld({}, async (world) => {
      const featureUpdates = [{ feature: 'kraft.version', maxVersionLevel: 1, allowDowngrade: false, upgradeType: 1 }];
      const upgrade = async (node: SimulatedNode) =>
        logOf(node).submit('updateFeatures', { timeoutMs: 0, featureUpdates, validateOnly: false });
      await world.agree();
      await world.scheduler.sleep(1000);
      const first = await world.agree();
      await first.stop();
      await world.until(() => world.activeNodes.length > 0);
      expect((await upgrade(world.activeNodes[0] ?? first)).message).to.include('not all voters have told the leader');
      await world.agree();
      await world.scheduler.sleep(1000);
      expect((await upgrade(await world.agree())).message).to.equal(null);
      (await world.agree()).die('power cut');
      await world.checkCounts();
      for (const node of world.controllers) {
        const metadata = logOf(node);
        expect(metadata.kraftVersion).to.equal(1);
        expect(new Set(metadata.voters().map(({ voterDirectoryId }) => voterDirectoryId)).size).to.equal(3);
      }
    }));
});
