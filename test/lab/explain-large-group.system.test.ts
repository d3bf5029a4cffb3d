/** The work of an explanation grows with the members of a group, and not with their square. */
import { expect } from 'chai';
import type { Kafka } from '../../src/client/kafka.ts';
import { createYieldingClient } from '../../src/lab/own-broker.ts';
import { Broker } from '../../src/library/broker.ts';
import type { Clock } from '../../src/world/clock.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { buildLargeGroupOptions, joinLargeGroup, LARGE_GROUP_ID } from '../support/large-group.ts';
import type { PlainClient } from '../support/plain-client.ts';
import { countSearchedElements } from '../support/searched-elements.ts';

describe('explain, for a large group', () => {
  let broker: Broker;
  let clients: readonly PlainClient[];

  afterEach(stopBroker);

  async function stopBroker(): Promise<void> {
    for (const client of clients) client.close();
    await broker.stop();
  }

  async function startGroup(memberCount: number, requests = false): Promise<void> {
    broker = await Broker.start({ port: 0, requests, ...buildLargeGroupOptions(memberCount) });
    Object.assign(await broker.laboratory, { pause: () => Promise.resolve() });
    clients = await joinLargeGroup(broker, memberCount);
  }

  async function measureWork(memberCount: number) {
    await startGroup(memberCount);
    const { kafka } = await broker.laboratory;

    let metadataRequestCount = 0;
    const sendToAnyBroker: Kafka['sendToAnyBroker'] = (name, request) => {
      if (name === 'metadata') metadataRequestCount++;
      return kafka.sendToAnyBroker(name, request);
    };

    const searchedCount = await countSearchedElements(async () => {
      const { text } = await explainRemotely(broker, { group: LARGE_GROUP_ID }, undefined, { sendToAnyBroker });
      expect(text, text).to.match(new RegExp(`^The group reads about .*, and has ${memberCount} unread records`));
      await broker.explain({ group: LARGE_GROUP_ID });
    });
    return { metadataRequestCount, searchedCount };
  }

  it('fetches metadata as often as for a small one, and searches no list for each member', async () => {
    const small = await measureWork(10);
    await stopBroker();
    const large = await measureWork(50);

    expect(large.metadataRequestCount).to.equal(small.metadataRequestCount);
    expect(large.searchedCount).to.be.below(6 * small.searchedCount);
  });

  const MEMBER_COUNT = 150;

  it('searches no list of connections for each connection, also through a reset', async () => {
    await startGroup(MEMBER_COUNT);
    const steps = {
      explain: () => broker.explain({ group: LARGE_GROUP_ID }),
      reset: () => broker.reset(),
      report: () => broker.report({ explainMs: 0 }),
    };

    for (const [name, step] of Object.entries(steps)) {
      expect(await countSearchedElements(step), name).to.be.below(MEMBER_COUNT ** 2);
    }
  });

  it('does not sort the waits of all members for each member that has not started', async () => {
    await startGroup(MEMBER_COUNT, true);

    let text = '';
    const sortedCount = await countSearchedElements(async () => (text = await broker.report({ explainMs: 0 })), ['toSorted']);

    expect(text).to.include('never started');
    expect(sortedCount).to.be.below(MEMBER_COUNT ** 2 / 4);
  });

  /** Each item of work on this clock is a slice. */
  async function countTurns(clock: Clock, work: () => Promise<unknown>): Promise<number> {
    let turnCount = 0;
    const endOfTurn = clock.endOfTurn.bind(clock);
    Object.defineProperty(clock, 'maxItemsPerSlice', { value: 1 });
    clock.endOfTurn = (callback) => {
      turnCount++;
      endOfTurn(callback);
    };

    await work();
    return turnCount;
  }

  it('serves other clients between its requests', async () => {
    await startGroup(2);
    const { running } = await broker.laboratory;
    const { sendToAnyBroker } = createYieldingClient(running);

    const turnCount = await countTurns(running.services.clock, async () => {
      for (let index = 0; index < 5; index++) await sendToAnyBroker('listGroups', {});
    });
    expect(turnCount).to.be.at.least(5);
  });

  it('serves other clients while a report decodes the recorded requests', async () => {
    await startGroup(10, true);
    const requestCount = (await broker.requests()).length;

    const { machineClock } = await broker.laboratory;
    expect(await countTurns(machineClock, () => broker.report({ explainMs: 0 }))).to.be.at.least(2 * requestCount);
  });
});
