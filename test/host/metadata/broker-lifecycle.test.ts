/** A broker whose controller rejects its registration or heartbeats. */
import { expect } from 'chai';
import { BrokerLifecycle } from '../../../src/host/metadata/broker-lifecycle.ts';
import { ControllerChannel } from '../../../src/host/metadata/controller-channel.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { Clock } from '../../../src/world/clock.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { NodeRandom } from '../../../src/world/node/node-random.ts';
import { AnsweringRelay, type Answers } from '../../support/answering-relay.ts';
import { address } from '../../support/plain-client.ts';

/** The APIs of the simulated controller: BrokerRegistration and BrokerHeartbeat. */
const SERVED = [62, 63].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: apiKey === 62 ? 4 : 2 }));

/** Runs a broker with a simulated controller that returns these responses. */
async function withController(
  answers: Answers,
  run: (lifecycle: BrokerLifecycle, logged: readonly string[], at: string) => Promise<void>,
  heartbeatIntervalMs = 10,
  clock: Clock = new NodeClock(),
): Promise<void> {
  const controller = await AnsweringRelay.start({
    apiVersions: () => ({ errorCode: ErrorCode.NONE, apiKeys: SERVED, throttleTimeMs: 0 }),
    ...answers,
  });
  const at = controller.address;
  const channel = new ControllerChannel({
    network: new NodeNetwork(),
    clock,
    bootstrap: [address(at)],
    clientId: '1',
    requestTimeoutMs: 1e4,
    connectTimeoutMs: 1e4,
    backoffMs: 1,
  });
  const logged: string[] = [];
  const lifecycle = new BrokerLifecycle({
    clock,
    random: new NodeRandom(),
    channel,
    clusterId: 'c',
    brokerId: 1,
    endpoints: [],
    rack: null,
    getLogDirIds: () => [],
    getOfflineLogDirIds: () => [],
    getCordonedLogDirIds: () => [],
    metadataOffset: () => 0,
    waitUntilUnfencedInMetadata: () => Promise.resolve(),
    previousBrokerEpoch: -1,
    heartbeatIntervalMs,
    registrationTimeoutMs: 1e4,
    log: (message) => void logged.push(message),
  });
  try {
    await run(lifecycle, logged, at);
  } finally {
    lifecycle.kill();
    await controller.stop();
  }
}

const until = async (isSo: () => boolean): Promise<void> => {
  while (!isSo()) await new Promise((resolve) => void setTimeout(resolve, 2));
};

const SKIPPED_INTERVAL_MS = 777;

/** Counts the pauses between two regular heartbeats, and ends them at once. */
class IntervalCountingClock extends NodeClock {
  intervals = 0;

  override after(delayMs: number, run: () => void): ReturnType<NodeClock['after']> {
    if (delayMs !== SKIPPED_INTERVAL_MS) return super.after(delayMs, run);

    this.intervals++;
    return super.after(0, run);
  }
}

describe('BrokerLifecycle', () => {
  /** Returns the error message of a broker that tries to register in a cluster with these feature levels. */
  async function refusal(levels: Readonly<Record<string, number>>): Promise<{ readonly sentence: string; readonly at: string }> {
    const finalizedFeatures = Object.entries(levels).map(([name, level]) => ({
      name,
      maxVersionLevel: level,
      minVersionLevel: level,
    }));
    let found = { sentence: '', at: '' };
    await withController(
      {
        apiVersions: () => ({ errorCode: ErrorCode.NONE, apiKeys: SERVED, throttleTimeMs: 0, finalizedFeatures }),
        brokerRegistration: () => ({ throttleTimeMs: 0, errorCode: ErrorCode.UNSUPPORTED_VERSION, brokerEpoch: -1n }),
      },
      async (lifecycle, _logged, at) => {
        found = { sentence: await lifecycle.join().then(String, (error: Error) => error.message), at };
      },
    );
    return found;
  }

  it('logs once when heartbeats fail, and once when they succeed again', async () => {
    let error: ErrorCode = ErrorCode.NONE;
    const answers: Answers = {
      brokerRegistration: () => ({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, brokerEpoch: 7n }),
      brokerHeartbeat: () => {
        const isFenced = false;
        return { throttleTimeMs: 0, errorCode: error, isCaughtUp: true, isFenced, shouldShutDown: false };
      },
    };
    await withController(answers, async (lifecycle, logged) => {
      await lifecycle.join();
      await lifecycle.serve();
      expect(logged).to.deep.equal([]);
      for (const [i, reason] of [ErrorCode.NOT_CONTROLLER, ErrorCode.STALE_BROKER_EPOCH].entries()) {
        error = reason;
        await until(() => logged.length === 2 * i + 1);
        error = ErrorCode.NONE;
        await until(() => logged.length === 2 * i + 2);
      }
      expect(logged[0]).to.match(/^no controller accepts heartbeats: /);
      expect(logged[2]).to.match(/rejects this broker's heartbeats \(STALE_BROKER_EPOCH\)/);
      for (const one of [logged[1], logged[3]])
        expect(one).to.match(/^the controller accepts this broker's heartbeats again, after \d/);
    });
  });

  for (const [failure, errorCode, intervals] of [
    ['a closed connection', undefined, 0],
    ['NOT_CONTROLLER', ErrorCode.NOT_CONTROLLER, 0],
    ['STALE_BROKER_EPOCH', ErrorCode.STALE_BROKER_EPOCH, 1],
    ['a success', ErrorCode.NONE, 1],
  ] as const) {
    it(`${intervals === 0 ? 'does not wait' : 'waits'} for the heartbeat interval after ${failure}`, async () => {
      const clock = new IntervalCountingClock();
      const accepted = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, isCaughtUp: true, isFenced: false, shouldShutDown: false };
      const intervalsAtHeartbeat: number[] = [];
      let isServing = false;
      const answers: Answers = {
        brokerRegistration: () => ({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, brokerEpoch: 7n }),
        brokerHeartbeat: () => {
          if (!isServing) return accepted;

          intervalsAtHeartbeat.push(clock.intervals);
          return errorCode === undefined ? undefined : { ...accepted, errorCode };
        },
      };
      const serve = async (lifecycle: BrokerLifecycle): Promise<void> => {
        await lifecycle.join();
        await lifecycle.serve();
        isServing = true;
        await until(() => intervalsAtHeartbeat.length >= 4);
      };

      await withController(answers, serve, SKIPPED_INTERVAL_MS, clock);

      expect(Number(intervalsAtHeartbeat[3]) - Number(intervalsAtHeartbeat[2])).to.equal(intervals);
    });
  }

  it('reports unsupported feature levels, and the command that downgrades them', async () => {
    const { sentence, at } = await refusal({ 'metadata.version': 33, 'share.version': 3, 'streams.version': 2 });
    const levels = '--feature share.version=2 --feature streams.version=1';
    expect(sentence).to.equal(
      'the cluster has share.version=3 and streams.version=2, and this broker supports share.version 0 to 2 and streams.version 0 to 1: ' +
        `run kafka-features.sh --bootstrap-controller ${at} downgrade ${levels}, or format a new cluster with ${levels}`,
    );
  });

  it('reports a metadata.version that is too old or too new, and unknown features', async () => {
    const old = await refusal({ 'metadata.version': 6 });
    expect(old.sentence).to.match(
      /has metadata\.version=6, and this broker supports metadata\.version \d+ to (\d+): .* upgrade --feature metadata\.version=\1,/,
    );
    const recent = await refusal({ 'metadata.version': 99, 'coming.version': 1 });
    expect(recent.sentence).to.match(/ metadata\.version=99 and coming\.version=1, .* coming\.version 0 only: .* downgrade /);
  });
});
