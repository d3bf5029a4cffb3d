/** The clock of each fixture sends no heartbeats by itself, and ends each pause at once. */
import { expect } from 'chai';
import type { Broker } from '../../src/library/broker.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import type { Kafka } from '../../src/client/kafka.ts';
import { fetchFixtureNotes, writeFixtureNote } from '../../src/other-kafka/notes.ts';
import { ClusterLock } from '../../src/other-kafka/lock.ts';
import { adminOf, errorOf, startServer } from '../support/other-kafka.ts';

const HEARTBEAT_MS = 1000;

describe('the lock of a fixture', () => {
  let server: Broker;
  let admin: KafkaClient;
  beforeEach(async () => {
    server = await startServer();
    admin = adminOf(server.bootstrapServers);
    await writeFixtureNote('mark', { value: 1 }, admin);
  });
  afterEach(async () => {
    admin.close();
    await server.stop();
  });

  /** `inPause` runs in each pause of the fixture. */
  function lockOf(thread: string, inPause: () => Promise<unknown> = () => Promise.resolve()) {
    const said: string[] = [];
    const clock: Kafka['clock'] = {
      now: () => admin.clock.now(),
      monotonic: () => admin.clock.monotonic(),
      endOfTurn: (run) => admin.clock.endOfTurn(run),
      steady: admin.clock.steady,
      after: (ms, run) => {
        if (ms < HEARTBEAT_MS) void inPause().then(run, run);
        return { cancel: () => undefined };
      },
    };
    const kafka: Kafka = {
      clock,
      random: admin.random,
      sendToAnyBroker: admin.sendToAnyBroker,
      sendToController: admin.sendToController,
      sendToBroker: (...request) => admin.sendToBroker(...request),
      sendToCoordinator: (...request) => admin.sendToCoordinator(...request),
      listBrokerIds: () => admin.listBrokerIds(),
      supportsApi: (name) => admin.supportsApi(name),
    };
    const say = (sentence: string): void => {
      said.push(sentence);
    };
    return { lock: new ClusterLock(kafka, 'mark', { threadId: thread, label: `process ${thread}`, log: say }), said };
  }

  it('belongs to one of several fixtures at a time, which arrive at the same moment', async () => {
    const events: string[] = [];
    const locks: ClusterLock[] = [];
    let holder: ClusterLock | undefined;
    for (const thread of ['a', 'b', 'c', 'd']) locks.push(lockOf(thread, async () => holder?.assertHeldOnAllBrokers()).lock);
    await Promise.all(
      locks.map(async (lock) => {
        await lock.acquire();
        holder = lock;
        events.push('begin');
        for (let step = 0; step < 3; step++) await lock.assertHeldOnAllBrokers();
        events.push('end');
        await lock.release();
      }),
    );
    expect(events.join(' ')).to.equal('begin end begin end begin end begin end');
    expect([...(await fetchFixtureNotes(admin)).keys()]).to.deep.equal(['mark']);
  });

  it('passes on if its fixture sends no heartbeats, and does not come back', async () => {
    const dead = lockOf('a').lock;
    await dead.acquire();
    const next = lockOf('b');
    await next.lock.acquire();
    expect(next.said).to.deep.equal([
      'a fixture waits for its turn, because a fixture of process a uses the Kafka of BLUMFELD_KAFKA',
    ]);
    expect((await errorOf(dead.assertHeldOnAllBrokers())).message).to.include('another fixture has taken over');
    await next.lock.assertHeldOnAllBrokers();
  });

  it('stays with a fixture that lives, and a second fixture of its thread gives up', async () => {
    const first = lockOf('a').lock;
    await first.acquire();
    const second = lockOf('a', () => first.assertHeldOnAllBrokers());
    const { code, message } = await errorOf(second.lock.acquire());
    expect(code).to.equal('needs-blumfeld');
    expect(message).to.include('a second broker at the same time');
    expect(second.said.join()).to.include('an earlier fixture of the same thread');
    await first.assertHeldOnAllBrokers();
  });
});
