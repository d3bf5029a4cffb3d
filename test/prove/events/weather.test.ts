/** Runs one strike of rough weather in virtual time. A simulated service sends its requests to a real broker. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import type { Strike } from '../../../src/prove/events/strike.ts';
import type { RequestFault, WeatherFault } from '../../../src/prove/events/weather-faults.ts';
import { produceInputInRoughWeather } from '../../../src/prove/events/weather.ts';
import type { BaselineStats } from '../../../src/prove/running/run.ts';
import type { OffsetAtRequest } from '../../../src/prove/running/traffic.ts';
import type { ApplicationTrialRun } from '../../../src/prove/running/trial.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

const INPUT = Array.from({ length: 4 }, () => ({ topic: 'orders', key: null, value: Buffer.from('tea') }));
const PARTITION_NAME = 'orders-0';
const REQUEST_INTERVAL_MS = 200;
const LIST_OFFSETS = { replicaId: -1, topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1n }] }] };

const refuseListOffsets = (durationMs: number): RequestFault => ({
  kind: 'request',
  api: 'ListOffsets',
  effect: { text: 'was refused', configureFault: (point) => point.error('NOT_LEADER_OR_FOLLOWER') },
  startDelayMs: 0,
  durationMs,
});

interface Service {
  /** It fetches and writes all its input, but commits only up to this offset. */
  readonly lastCommittedOffset?: number;
  readonly commitIntervalMs?: number;
}

describe('A strike of rough weather', () => {
  let broker: Broker;
  let client: PlainClient;

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    client = new PlainClient(address(broker.bootstrapServers));
  });

  after(async () => {
    client.close();
    await broker.stop();
  });

  /** Each strike gets an equal part of the input. */
  async function runStrikes(
    faultsByStrike: WeatherFault[][],
    { lastCommittedOffset = Infinity, commitIntervalMs = 0 }: Service = {},
  ) {
    const clock = new VirtualClock();
    const inputEnds: OffsetAtRequest[] = [];
    const commits: object[] = [];
    const fetchOffsetByPartition = new Map<string, number>();
    const caveats: string[] = [];
    const requests: { readonly timeMs: number; readonly isRefused: boolean; readonly isDelayed: boolean }[] = [];
    const hasRequestFaults = faultsByStrike.flat().length > 0;
    let endOffset = 0;

    async function sendRequest(): Promise<void> {
      const delays = broker.faults.list().filter(({ effect }) => effect.kind === 'delay');
      const countDelays = (): number => delays.flatMap(({ hits }) => hits).length;
      const previousDelayCount = countDelays();

      const { topics } = await client.call('listOffsets', LIST_OFFSETS, 2, 'service');
      const isRefused = topics[0]?.partitions[0]?.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER;
      requests.push({ timeMs: clock.monotonic(), isRefused, isDelayed: countDelays() > previousDelayCount });
    }

    let lastSleep = Promise.resolve();
    const sleep = (durationMs: number): Promise<void> => {
      const endMs = clock.monotonic() + durationMs;
      lastSleep = lastSleep.then(async () => {
        while (hasRequestFaults && requests.length * REQUEST_INTERVAL_MS < endMs) {
          await clock.advance(requests.length * REQUEST_INTERVAL_MS - clock.monotonic());
          await sendRequest();
        }
        await clock.advance(Math.max(0, endMs - clock.monotonic()));
      });
      return lastSleep;
    };

    const trial = {
      broker,
      kafka: (await broker.laboratory).kafka,
      setup: { clock, excludedEventNames: [], settleTimeMs: 200, stuckTimeoutMs: 2000, reportProgress: () => undefined },
      traffic: { commits, fetchOffsetByPartition, getIdleMs: () => 1000, markActivity: () => undefined },
      outage: { during: (disrupt: () => Promise<void>) => disrupt() },
      observations: { caveats },
      inputEnds,
      strikeHits: [],
      attemptedStrikeCount: 0,
      hasWrittenSinceInput: true,
      sleep,
      listGroupMembers: async () => [],
      measureLag: async () => ({ isRebalancing: false }),
      // The service never looks drained, so only the strike's own test can find a recovery.
      measureBacklog: async () => ({
        hasCommittedInput: true,
        lagByPartition: new Map([[PARTITION_NAME, 1]]),
        uncommittedSubscriptions: [],
        memberCount: 1,
      }),
      async produceInput(records: readonly unknown[]) {
        endOffset += records.length;
        inputEnds.push({ requestId: 0, partitionName: PARTITION_NAME, offset: endOffset });
        fetchOffsetByPartition.set(PARTITION_NAME, endOffset);

        const partitions = [{ partitionIndex: 0, committedOffset: Math.min(endOffset, lastCommittedOffset) }];
        commits.push({ request: { topics: [{ name: 'orders', partitions }] } });
      },
    };

    const stats = {
      requestCountByApi: new Map([['ListOffsets', 1]]),
      subscriptions: [{ groupId: 'shop', topic: 'orders' }],
      commitIntervalMs,
      longestPauseMs: 0,
      durationMs: 0,
    };
    const strikes = faultsByStrike.map((weatherFaults, index) => ({
      weatherFaults,
      startWorkFraction: index / faultsByStrike.length,
      endWorkFraction: (index + 1) / faultsByStrike.length,
      randomFraction: 0,
    }));
    await produceInputInRoughWeather(
      trial as unknown as ApplicationTrialRun,
      stats as unknown as BaselineStats,
      strikes as unknown as Strike[],
      INPUT,
    );
    await lastSleep;

    return { requests, caveats, strikeCount: trial.attemptedStrikeCount };
  }

  const listRefusalTimesMs = async (durationMs: number): Promise<number[]> => {
    const { requests } = await runStrikes([[refuseListOffsets(durationMs)]]);
    return requests.filter(({ isRefused }) => isRefused).map(({ timeMs }) => timeMs);
  };

  it('refuses each request for as long as its fault lasts', async () => {
    expect(await listRefusalTimesMs(500)).to.deep.equal([0, 200, 400]);
  });

  it('refuses only one request with a fault that has no duration', async () => {
    expect(await listRefusalTimesMs(0)).to.deep.equal([0]);
  });

  it('delays each response, and leaves no fault behind', async () => {
    const { requests } = await runStrikes([[{ kind: 'latency' }]]);

    expect(requests.slice(0, 3).map(({ isDelayed }) => isDelayed)).to.deep.equal([true, true, true]);
    expect(broker.faults.list()).to.deep.equal([]);
  });

  it('is followed by the next one once the service has committed its last record', async () => {
    expect(await runStrikes([[], []], { lastCommittedOffset: 2 })).to.deep.include({ strikeCount: 2, caveats: [] });
  });

  it('is the last one if the service fetches and writes, but does not commit its last record', async () => {
    expect(await runStrikes([[], []], { lastCommittedOffset: 1 })).to.deep.include({
      strikeCount: 1,
      caveats: ['the service stalled for a while, so 1 strike was left out'],
    });
  });

  it('needs only a write from a service that commits on a slow timer', async () => {
    const service = { lastCommittedOffset: 1, commitIntervalMs: 5000 };
    expect(await runStrikes([[], []], service)).to.deep.include({ strikeCount: 2, caveats: [] });
  });
});
