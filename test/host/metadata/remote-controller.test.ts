/** A broker's requests to its controller, while the broker stops, or receives no metadata. */
import { expect } from 'chai';
import { ControllerChannel } from '../../../src/host/metadata/controller-channel.ts';
import { MetadataLog } from '../../../src/host/metadata/metadata-log.ts';
import { RemoteController, type RemoteControllerOptions } from '../../../src/host/metadata/remote-controller.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { BrokerProperties } from '../../machine/metadata/cluster.ts';

/** A clock that advances by a second whenever it is read, so that even a loop without a delay reaches its timeout. */
class FastClock extends NodeClock {
  #extraMs = 0;

  override monotonic(): number {
    this.#extraMs += 1000;
    return super.monotonic() + this.#extraMs;
  }
}

describe('RemoteController', () => {
  const clock = new FastClock();

  function stopped(): RemoteController {
    const channel = new ControllerChannel({
      network: new NodeNetwork(),
      clock,
      bootstrap: [{ host: '127.0.0.1', port: 1 }],
      clientId: 'test',
      requestTimeoutMs: 1000,
      connectTimeoutMs: 10_000,
      backoffMs: 1,
    });
    channel.stop();
    return controllerOf({ clock, channel, timeoutMs: 30_000 });
  }

  /** The log of a broker that has not joined its quorum. */
  let metadata: MetadataLog;
  let directory: LogDirectory;
  beforeEach(async () => {
    const world = { files: new FakeFiles(() => 0), clock: new NodeClock(), random: new SeededRandom(1) };
    const identity = { clusterId: 'AAAAAAAAAAAAAAAAAAAABQ', nodeId: 1, directoryId: 'BBBBBBBBBBBBBBBBBBBBBQ' };
    directory = await LogDirectory.open({ ...world, path: '/data', identity });
    metadata = await MetadataLog.open({
      ...world,
      directory,
      nodeId: 1,
      isController: false,
      getLogDirIds: () => [],
      previousBrokerEpoch: -1,
      controllerEndpoint: { name: 'CONTROLLER', host: 'localhost', port: 9093 },
      endpoints: [],
      rack: null,
      brokerConfigs: new BrokerProperties(),
    });
  });
  afterEach(async () => {
    await metadata.stop();
    await directory.stop({ clean: true, brokerEpoch: -1 });
  });

  function controllerOf(o: Pick<RemoteControllerOptions, 'clock' | 'channel' | 'timeoutMs'>): RemoteController {
    return new RemoteController({ ...o, metadata, getOutageReason: () => undefined, getBrokerEpoch: () => 1 });
  }

  it('fails requests immediately while the broker shuts down, so that they do not block the shutdown', async () => {
    const asked = stopped().submit('allocateProducerIds', { brokerId: 1, brokerEpoch: 1 });
    const why = await asked.then(String, (error: Error) => error.message);
    expect(why).to.equal('this broker is stopping');
  });

  for (const [errorCode, isReturned] of [
    [ErrorCode.STALE_BROKER_EPOCH, true],
    [ErrorCode.NOT_CONTROLLER, false],
  ] as const) {
    it(`${isReturned ? 'returns' : 'backs off after'} an AlterPartition response with error ${errorCode}`, async () => {
      let backOffCount = 0;
      const channel: Partial<ControllerChannel> = {
        requestFromLeader: () => Promise.resolve({ errorCode } as never),
        backOff: async () => void backOffCount++,
        withSeparateConnections: () => channel as ControllerChannel,
      };
      const controller = controllerOf({ clock, channel: channel as ControllerChannel, timeoutMs: 1000 });

      const response = await controller.alterPartition({ brokerId: 1, brokerEpoch: 1, topics: [] });

      expect([response, backOffCount]).to.deep.equal(isReturned ? [{ errorCode }, 0] : [undefined, 1]);
    });
  }

  it('waits for changes of the metadata no longer than its timeout', async () => {
    /** The controller responds, but this broker does not fetch the metadata log. */
    const channelWith = (response: object): ControllerChannel => {
      const channel: Partial<ControllerChannel> = {
        requestFromLeader: () => Promise.resolve(response as never),
        withSeparateConnections: () => channel as ControllerChannel,
      };
      return channel as ControllerChannel;
    };
    const waiting = { clock: new NodeClock(), timeoutMs: 20 };
    const topics = [{ name: 'orders', errorCode: ErrorCode.NONE }];
    const creating = controllerOf({ ...waiting, channel: channelWith({ topics }) });
    const request = { topics: [], timeoutMs: 1000, validateOnly: false };
    expect(await creating.submit('createTopics', request)).to.deep.equal(topics);

    const responses = [{ partitions: [{ errorCode: ErrorCode.NONE, highWatermark: 5n }] }];
    const behind = controllerOf({ ...waiting, channel: channelWith({ responses }) });
    const why = await behind.upToDate().then(String, (error: Error) => error.message);
    expect(why).to.equal('this broker has not received the latest metadata for 20 ms');
  });
});
