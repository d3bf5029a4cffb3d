/** Every call of the library refuses an option that it would ignore or misread. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';

/** Hides the type of options, as JavaScript does. */
const untyped = (options: unknown): never => options as never;

async function catchError(call: () => unknown): Promise<Error> {
  let result: unknown;
  try {
    result = await call();
  } catch (error) {
    return error as Error;
  }

  if (result instanceof Broker || result instanceof Cluster) await result.stop();
  return expect.fail('the call is accepted');
}

describe('An unknown option', () => {
  let broker: Broker;
  let cluster: Cluster;
  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 2 } });
    cluster = await Cluster.start({ brokers: 1 });
  });
  after(() => Promise.all([broker.stop(), cluster.stop()]));

  const start = (options: object) => Broker.start(untyped({ port: 0, ...options }));
  const callByMessage: Readonly<Record<string, () => unknown>> = {
    'Broker.start has no option user; did you mean users?': () => start({ user: { alice: 'secret' } }),
    'Broker.start has no option partitions; there are port, dataDir, topics, ': () => start({ partitions: 3 }),
    'world has no option disk; there are clock, files, ': () => start({ world: { disk: {} } }),
    'control has no option prot; did you mean port?': () => start({ control: { prot: 0 } }),
    'topic a has no option partition; did you mean partitions?': () => start({ topics: { a: { partition: 3 } } }),
    'Cluster.start has no option broker; did you mean brokers?': () => Cluster.start(untyped({ broker: 1 })),
    'topic b has no option config; did you mean configs?': () => broker.createTopic('b', untyped({ config: {} })),
    'fork has no option setting; did you mean settings?': () => broker.fork(untyped({ setting: {} })),
    'restart has no option pause; did you mean pauseMs?': () => broker.restart(untyped({ pause: 1 })),
    'produce has no option header; did you mean headers?': () => broker.produce('orders', 'a', untyped({ header: {} })),
    'messages has no option partiton; did you mean partition?': () => broker.messages('orders', untyped({ partiton: 1 })),
    'messages takes its options as an object, not as a number': () => broker.messages('orders', untyped(3)),
    'The option to of messages takes an offset, not a Date': () => broker.messages('orders', untyped({ to: new Date(5) })),
    'tail has no option limit; there are partition, from, ': () => broker.tail('orders', untyped({ limit: 2 })).next(),
    'The option isolation of tail takes read_committed or ': () => broker.tail('orders', untyped({ isolation: 'x' })).next(),
    'requests has no option topik; did you mean topic?': () => broker.requests(untyped({ topik: 'orders' })),
    'followRequests has no option client; did you mean clientId?': () => broker.followRequests(untyped({ client: 'a' })),
    'waitFor has no option timeout; did you mean timeoutMs?': () => broker.waitFor(() => true, untyped({ timeout: 5 })),
    'The condition { messages } of waitFor has no option partitions; did you mean partition?': () =>
      cluster.waitFor(untyped({ topic: 'orders', messages: 0, partitions: 1 })),
    'timeoutMs is no part of a condition; write waitFor(condition, { timeoutMs })': () =>
      broker.waitFor(untyped({ topic: 'orders', messages: 0, timeoutMs: 5 })),
    'explain has no option groupId; did you mean group?': () => broker.explain(untyped({ topic: 'orders', groupId: 'a' })),
    'report has no option since; did you mean sinceMs?': () => broker.report(untyped({ since: 0 })),
    'advance has no option keepMember; did you mean keepMembers?': () => broker.time.advance(1, untyped({ keepMember: true })),
    'moveCoordinator has no option broker; there are group, ': () =>
      cluster.moveCoordinator(untyped({ group: 'a', broker: 1 }), 1),
    "restart of a cluster's node has no option pauseMs; there are none": () =>
      (cluster.controller as { restart(options: object): unknown }).restart({ pauseMs: 1 }),
  };

  for (const [message, call] of Object.entries(callByMessage)) {
    it(`is refused: ${message}`, async () => {
      expect((await catchError(call)).message).to.include(message);
    });
  }

  it('is named in fields of the error, which does not show its value', async () => {
    const error = await catchError(() => start({ user: 'alice:hunter2' }));

    expect(error).to.include({ name: 'SettingsError', option: 'user', suggestion: 'users' });
    expect(error.message).to.not.include('hunter2');
  });

  it('cannot limit reset or clear, which would empty the other topics, too', async () => {
    await broker.createTopic('kept');
    await broker.produce('kept', 'one');
    for (const name of ['reset', 'clear'] as const)
      for (const argument of ['other', ['other'], { keep: ['kept'] }]) {
        const failure = await (broker[name] as (argument: unknown) => Promise<void>)(argument).catch(String);
        expect(failure).to.include(`${name} takes no arguments`);
      }
    expect((await broker.messages('kept')).map(({ value }) => value)).to.deep.equal(['one']);
  });

  it('counts as left out if it is undefined', async () => {
    expect(await broker.messages('orders', untyped({ other: undefined }))).to.deep.equal([]);
  });
});
