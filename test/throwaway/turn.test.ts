/** Fixtures take turns. The clock of each fixture sends no heartbeats by itself, and ends each pause at once. */
import { expect } from 'chai';
import type { Broker } from '../../src/broker/broker.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import type { Kafka } from '../../src/client/kafka.ts';
import { notesOf, writeNote } from '../../src/throwaway/notes.ts';
import { Turn } from '../../src/throwaway/turn.ts';
import { adminOf, errorOf, startServer } from '../support/other-kafka.ts';

const HEARTBEAT_MS = 1000;

describe('the turn of a fixture', () => {
  let server: Broker;
  let admin: KafkaClient;
  beforeEach(async () => {
    server = await startServer();
    admin = adminOf(server.bootstrapServers);
    await writeNote('mark', { value: 1 }, admin);
  });
  afterEach(async () => {
    admin.close();
    await server.stop();
  });

  /** `inPause` runs in each pause of the fixture. */
  function turnOf(thread: string, inPause: () => Promise<unknown> = () => Promise.resolve()) {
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
      any: admin.any,
      controller: admin.controller,
      broker: (...request) => admin.broker(...request),
      coordinator: (...request) => admin.coordinator(...request),
      brokerIds: () => admin.brokerIds(),
      takes: (name) => admin.takes(name),
    };
    const say = (sentence: string): void => {
      said.push(sentence);
    };
    return { turn: new Turn(kafka, 'mark', { thread, label: `process ${thread}`, say }), said };
  }

  it('belongs to one of several fixtures at a time, which arrive at the same moment', async () => {
    const events: string[] = [];
    const turns: Turn[] = [];
    let holder: Turn | undefined;
    for (const thread of ['a', 'b', 'c', 'd']) turns.push(turnOf(thread, async () => holder?.confirm()).turn);
    await Promise.all(
      turns.map(async (turn) => {
        await turn.take();
        holder = turn;
        events.push('begin');
        for (let step = 0; step < 3; step++) await turn.confirm();
        events.push('end');
        await turn.end();
      }),
    );
    expect(events.join(' ')).to.equal('begin end begin end begin end begin end');
    expect([...(await notesOf(admin)).keys()]).to.deep.equal(['mark']);
  });

  it('passes on if its fixture sends no heartbeats, and does not come back', async () => {
    const dead = turnOf('a').turn;
    await dead.take();
    const next = turnOf('b');
    await next.turn.take();
    expect(next.said).to.deep.equal([
      'a fixture waits for its turn, because a fixture of process a uses the Kafka of BLUMFELD_KAFKA',
    ]);
    expect((await errorOf(dead.confirm())).message).to.include('another fixture has taken over');
    await next.turn.confirm();
  });

  it('stays with a fixture that lives, and a second fixture of its thread gives up', async () => {
    const first = turnOf('a').turn;
    await first.take();
    const second = turnOf('a', () => first.confirm());
    const { code, message } = await errorOf(second.turn.take());
    expect(code).to.equal('needs-blumfeld');
    expect(message).to.include('a second broker at the same time');
    expect(second.said.join()).to.include('an earlier fixture of the same thread');
    await first.confirm();
  });
});
