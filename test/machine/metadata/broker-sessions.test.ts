import { expect } from 'chai';
import { Cluster } from './cluster.ts';

/** The controller takes over at time 0. Broker 4 is fenced, and sessions last 9 s. */
function takenOver(): Cluster {
  const cluster = new Cluster({ brokers: [1, 2, 3] });
  cluster.register(4, -1);
  cluster.sessions.start(cluster.image, 0);
  return cluster;
}

describe('the sessions of brokers', () => {
  it('start only for unfenced brokers', () => {
    const { sessions } = takenOver();
    sessions.beginShutdown(4, 7);
    sessions.endShutdown(4);
    expect([3, 4].map((id) => sessions.hasValidSession(id, 0))).to.deep.equal([true, false]);
  });

  it('expire in the order of their last heartbeats', () => {
    const { sessions, image } = takenOver();
    sessions.touch(1, 0, 5);
    expect(sessions.findOldestSession(image)).to.deep.equal({ brokerId: 2, expiresAtMs: 9000 });
    expect(new Cluster().perform('fenceStaleBroker', { intervalMs: 1 }).fencedBrokerId).to.equal(undefined);
  });

  it('are extended if a check is late by more than a quarter of a session', () => {
    for (const [lateMs, expiresAtMs] of [
      [2250, 9000],
      [2251, 11_251],
    ] as const) {
      const { sessions, image } = takenOver();
      sessions.extendSessionsAfterStall(lateMs, 1000);
      expect(sessions.findOldestSession(image)).to.include({ expiresAtMs });
    }
  });

  it('keep the offset of the first request to shut down', () => {
    const { sessions } = takenOver();
    for (const offset of [0, 7]) sessions.beginShutdown(1, offset);
    expect(sessions.getShutdownOffset(1)).to.equal(0);
    sessions.endShutdown(1);
    expect(sessions.getShutdownOffset(1)).to.equal(-1);
  });

  it('delay a shutdown only for active brokers', () => {
    const { sessions, image } = takenOver();
    for (const id of [1, 2, 3, 4]) sessions.touch(id, 10 - id, 0);
    sessions.beginShutdown(3, 0);
    expect(sessions.getLowestActiveOffset(image)).to.equal(8);
  });
});
