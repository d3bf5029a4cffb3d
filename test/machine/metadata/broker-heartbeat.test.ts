/** Brokers as the controller sees them: registration, heartbeats, expired sessions and controlled shutdown. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { BrokerRegistrationRequest } from '../../../src/wire/generated/broker-registration.ts';
import { SUPPORTED_FEATURES } from '../../../src/machine/metadata/features.ts';
import { Cluster } from './cluster.ts';

const SESSION_MS = 9000;

function registration(cluster: Cluster, brokerId: number, o: Partial<BrokerRegistrationRequest> = {}): BrokerRegistrationRequest {
  const features = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
  return {
    brokerId,
    clusterId: 'c',
    incarnationId: cluster.uuid(),
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 9090 + brokerId, securityProtocol: 0 }],
    features,
    rack: null,
    isMigratingZkBroker: false,
    logDirs: [cluster.uuid()],
    previousBrokerEpoch: -1n,
    ...o,
  };
}

const join = (cluster: Cluster, brokerId: number, o: Partial<BrokerRegistrationRequest> = {}) =>
  cluster.perform('registerRemoteBroker', registration(cluster, brokerId, o));

interface Beat {
  readonly offset?: number;
  readonly fence?: boolean;
  readonly shutDown?: boolean;
  readonly epoch?: number;
  readonly offline?: string[];
  readonly cordoned?: string[];
}

function beat(cluster: Cluster, brokerId: number, o: Beat = {}) {
  return cluster.perform('brokerHeartbeat', {
    brokerId,
    brokerEpoch: BigInt(o.epoch ?? cluster.image.brokers.get(brokerId)?.epoch ?? -1),
    currentMetadataOffset: BigInt(o.offset ?? cluster.nextOffset - 1),
    wantFence: o.fence ?? false,
    wantShutDown: o.shutDown ?? false,
    offlineLogDirs: o.offline ?? [],
    cordonedLogDirs: o.cordoned ?? null,
  });
}

/** Broker 1 belongs to the controller's own node. Brokers 2 and 3 run on other nodes and are unfenced. */
function three(): Cluster {
  const cluster = new Cluster();
  for (const id of [2, 3]) {
    join(cluster, id);
    beat(cluster, id);
  }
  return cluster;
}

const leaderOf = (cluster: Cluster): number | undefined => cluster.image.partition('t', 0)?.leader;

describe('A broker on another node', () => {
  it('is fenced until it has read its own registration', () => {
    const cluster = new Cluster();
    const { brokerEpoch, error } = join(cluster, 2);
    expect([error, cluster.image.brokers.get(2)?.epoch]).to.deep.equal([ErrorCode.NONE, brokerEpoch]);
    expect(beat(cluster, 2, { offset: brokerEpoch - 1 })).to.deep.include({ isCaughtUp: false, isFenced: true });
    expect(beat(cluster, 2, { fence: true })).to.deep.include({ isCaughtUp: true, isFenced: true });
    expect(beat(cluster, 2)).to.deep.include({ isCaughtUp: true, isFenced: false, shouldShutDown: false });
    expect(cluster.image.brokers.get(2)?.fenced).to.equal(false);
  });

  it("can take the id of the controller's own broker after its session, if the quorum has other voters", () => {
    const cluster = three();
    cluster.otherVoterIds = [2, 3];
    beat(cluster, 1);
    expect(join(cluster, 1).error).to.equal(ErrorCode.DUPLICATE_BROKER_REGISTRATION);
    cluster.elapsedMs = SESSION_MS + 1;
    expect(join(cluster, 1).error).to.equal(ErrorCode.NONE);
  });

  it('cannot register with the id of a live broker, but can once the session of that broker has expired', () => {
    const cluster = three();
    cluster.elapsedMs = SESSION_MS;
    expect(join(cluster, 2).error).to.equal(ErrorCode.DUPLICATE_BROKER_REGISTRATION);
    expect(join(cluster, 1).error, "the controller's own id").to.equal(ErrorCode.DUPLICATE_BROKER_REGISTRATION);
    cluster.elapsedMs = SESSION_MS + 1;
    expect(join(cluster, 2).error).to.equal(ErrorCode.NONE);
    expect(cluster.image.brokers.get(2)?.fenced).to.equal(true);
  });

  it('is rejected if it lacks a feature, or if its log directories are invalid', () => {
    const cluster = three();
    const taken = cluster.image.brokers.get(3)?.logDirs ?? [];
    const directory = cluster.uuid();
    const OLD = { name: 'metadata.version', minSupportedVersion: 1, maxSupportedVersion: 25 };
    const cases: [Partial<BrokerRegistrationRequest>, ErrorCode, RegExp][] = [
      [{ logDirs: [] }, ErrorCode.INVALID_REGISTRATION, /No directories/],
      [{ logDirs: [...taken] }, ErrorCode.INVALID_REGISTRATION, /Broker 3 is already registered/],
      [{ logDirs: [directory, directory] }, ErrorCode.INVALID_REGISTRATION, /Duplicate/],
      [{ logDirs: ['AAAAAAAAAAAAAAAAAAAAAQ'] }, ErrorCode.INVALID_REGISTRATION, /Reserved/],
      [{ features: [] }, ErrorCode.INVALID_REGISTRATION, /do not contain 'metadata.version'/],
      [{ features: [OLD] }, ErrorCode.UNSUPPORTED_VERSION, /finalized version 33 of metadata.version/],
      [{ isMigratingZkBroker: true }, ErrorCode.BROKER_ID_NOT_REGISTERED, /ZK/],
    ];
    for (const [o, error, message] of cases) {
      const reply = join(cluster, 4, o);
      expect([reply.error, reply.brokerEpoch], String(message)).to.deep.equal([error, -1]);
      expect(reply.message).to.match(message);
    }
  });

  it('loses its leadership when its session expires, one broker at a time', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [2, 3, 1] } });
    cluster.elapsedMs = SESSION_MS;
    beat(cluster, 3);
    expect(cluster.perform('fenceStaleBroker', { intervalMs: 1 }).fencedBrokerId).to.equal(undefined);
    cluster.elapsedMs = SESSION_MS + 1;
    expect(cluster.perform('fenceStaleBroker', { intervalMs: 1 }).fencedBrokerId).to.equal(2);
    expect(cluster.image.partition('t', 0)).to.deep.include({ leader: 3, isr: [3, 1] });
    expect(cluster.perform('fenceStaleBroker', { intervalMs: 1 }).fencedBrokerId).to.equal(undefined);
  });

  it('keeps its session while the controller is stalled, and loses it if it stays silent afterwards', () => {
    const cluster = three();
    const fencedAt = (elapsedMs: number) => {
      cluster.elapsedMs = elapsedMs;
      return cluster.perform('fenceStaleBroker', { intervalMs: SESSION_MS / 2 }).fencedBrokerId;
    };
    const stalledMs = 3 * SESSION_MS;
    const times = [0, stalledMs + SESSION_MS / 2, stalledMs + SESSION_MS, stalledMs + SESSION_MS + 1];
    expect(times.map((ms) => fencedAt(ms) !== undefined)).to.deep.equal([false, false, false, true]);
  });

  it('shuts down once other brokers lead its partitions and all brokers know the new leaders', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [2, 3] } });
    beat(cluster, 3);
    expect(beat(cluster, 2, { shutDown: true })).to.deep.include({ shouldShutDown: false, isFenced: false });
    expect(leaderOf(cluster)).to.equal(3);
    expect(beat(cluster, 2, { shutDown: true }).shouldShutDown, 'broker 3 has not heard of it').to.equal(false);
    beat(cluster, 3);
    expect(beat(cluster, 2, { shutDown: true })).to.deep.include({ shouldShutDown: true, isFenced: true });
    expect(cluster.image.brokers.get(2)?.fenced).to.equal(true);
  });

  it('shuts down at once if it leads no partition, or if it is fenced', () => {
    const cluster = three();
    expect(beat(cluster, 2, { shutDown: true }).shouldShutDown).to.equal(true);
    expect(beat(cluster, 2, { shutDown: true }).shouldShutDown).to.equal(true);
  });

  it('gets an error if its broker epoch is outdated', () => {
    const cluster = three();
    expect(beat(cluster, 2, { epoch: 0 }).errorCode).to.equal(ErrorCode.STALE_BROKER_EPOCH);
    expect(beat(cluster, 7).errorCode).to.equal(ErrorCode.STALE_BROKER_EPOCH);
  });

  it('is current only with its exact broker epoch', () => {
    const cluster = new Cluster();
    const registered = join(cluster, 2).brokerEpoch;
    const epochs = [registered - 1, registered, registered + 1];
    expect(epochs.map((brokerEpoch) => cluster.perform('isCurrentBroker', { brokerId: 2, brokerEpoch }))).to.deep.equal([
      false,
      true,
      false,
    ]);
    expect(beat(cluster, 2, { epoch: registered + 1 }).errorCode).to.equal(ErrorCode.STALE_BROKER_EPOCH);
  });

  it('stays unfenced without a record, until it asks to be fenced', () => {
    for (const shutDown of [false, true]) {
      const cluster = three();
      cluster.create('t', { assignments: { 0: [2, 3] } });
      expect(beat(cluster, 2, { offset: 0 })).to.include({ isFenced: false });
      expect(cluster.records).to.deep.equal([]);
      expect(beat(cluster, 2, { fence: true, shutDown })).to.include({ isFenced: true, shouldShutDown: shutDown });
    }
  });

  it('reports failed and cordoned directories', () => {
    const cluster = new Cluster();
    const offline = [cluster.uuid()];
    const cordoned = [cluster.uuid()];
    join(cluster, 2, { logDirs: [...offline, ...cordoned] });
    beat(cluster, 2, { offline, cordoned });
    expect(cluster.image.brokers.get(2)).to.deep.include({ logDirs: cordoned, cordonedLogDirs: cordoned, fenced: false });
  });

  it('shuts down at once if other brokers lead all partitions', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [1, 2], 1: [3, 2] } });
    expect(beat(cluster, 2, { shutDown: true }).shouldShutDown).to.equal(true);
  });

  it('does not shut down while it leads a partition', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [2, 3] } });
    beat(cluster, 2, { shutDown: true });
    cluster.setPartition('t', { leader: 2, isr: [2, 3] });
    beat(cluster, 3);
    expect(beat(cluster, 2, { shutDown: true }).shouldShutDown).to.equal(false);

    cluster.sessions.remove(2);
    beat(cluster, 2, { shutDown: true });
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['PartitionChangeRecord']);
  });

  it('can repeat its registration, and keeps its epoch and its controlled shutdown', () => {
    const cluster = three();
    const request = registration(cluster, 4);
    const { brokerEpoch } = join(cluster, 4, request);
    beat(cluster, 4);
    cluster.create('t', { assignments: { 0: [4, 3] } });
    beat(cluster, 4, { shutDown: true });

    expect(join(cluster, 4, request)).to.include({ error: ErrorCode.NONE, brokerEpoch });
    expect(beat(cluster, 4, { shutDown: true, cordoned: [...request.logDirs] }).shouldShutDown).to.equal(false);
    expect(cluster.image.brokers.get(4)).to.include({ inControlledShutdown: true, fenced: false });
  });

  it('has to read the elections before its registration, and the registration itself', () => {
    const cluster = new Cluster({ brokers: [0, 1] });
    cluster.create('t', { assignments: { 0: [0, 1] } });
    const { brokerEpoch } = join(cluster, 0);
    expect([0, 1].map((distance) => beat(cluster, 0, { offset: brokerEpoch + distance }).isFenced)).to.deep.equal([true, false]);
  });

  it('can take the id of a fenced broker at once, but not the directory of another broker', () => {
    const cluster = three();
    beat(cluster, 2, { fence: true });
    expect(join(cluster, 2, { logDirs: [...(cluster.image.brokers.get(3)?.logDirs ?? [])] }).error).to.equal(
      ErrorCode.INVALID_REGISTRATION,
    );
    expect(join(cluster, 2).error).to.equal(ErrorCode.NONE);
  });

  it('needs directories from metadata.version 17 on', () => {
    const errorAt = (level: number) =>
      join(new Cluster({ elr: false }).finalize('metadata.version', level), 2, { logDirs: [] }).error;
    expect([16, 17].map(errorAt)).to.deep.equal([ErrorCode.NONE, ErrorCode.INVALID_REGISTRATION]);
  });

  it('is rejected if its lowest level of a feature is above the finalized one', () => {
    const errorAt = (minSupportedVersion: number) => {
      const cluster = new Cluster({ elr: false });
      cluster.kraftVersion = 0;
      return join(cluster, 2, { features: [{ name: 'metadata.version', minSupportedVersion, maxSupportedVersion: 40 }] }).error;
    };
    expect([33, 34].map(errorAt)).to.deep.equal([ErrorCode.NONE, ErrorCode.UNSUPPORTED_VERSION]);
  });

  it('is caught up beyond its registration, and can be unfenced after a controlled shutdown', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [2, 3] } });
    beat(cluster, 2, { shutDown: true });
    beat(cluster, 3);
    beat(cluster, 2, { shutDown: true });
    expect(beat(cluster, 2)).to.include({ isCaughtUp: true, isFenced: false, shouldShutDown: false });
  });

  it('leads no new partition during its controlled shutdown, and gets replicas again afterwards', () => {
    const cluster = three();
    cluster.create('t', { assignments: { 0: [2, 3] } });
    beat(cluster, 2, { shutDown: true });
    expect(cluster.create('u', { assignments: { 0: [2] } })[1]).to.include('are fenced or in controlled shutdown');
    expect(cluster.create('u', { replicationFactor: 3 })[1]).to.include('only 2 broker(s)');

    cluster.perform('fenceBroker', { brokerId: 2 });
    expect(cluster.create('u', { replicationFactor: 3 })).to.deep.equal([ErrorCode.NONE, null]);
  });
});
