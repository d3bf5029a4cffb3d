/** What the control interface writes to the log. */
import { expect } from 'chai';
import { type ControlledBroker, createLocalControlledBroker } from '../../src/control/controlled-broker.ts';
import { createControlHandler, type ControlOptions } from '../../src/control/control.ts';
import { Failure } from '../../src/control/failure.ts';
import { METADATA_CATCH_UP_OPERATION } from '../../src/control/operations/nodes.ts';
import type { Laboratory } from '../../src/lab/laboratory.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { PendingWorkWaiter } from '../../src/lab/settling.ts';

describe('the log of the control interface', () => {
  const BUG = new Error('a bug');
  let errors: unknown[];
  let warnings: string[];
  let client: AbortController;
  beforeEach(() => {
    errors = [];
    warnings = [];
    client = new AbortController();
  });

  const actor = (id: number, act: ControlledBroker['runOperation']): ControlledBroker => ({
    id,
    isRemote: false,
    runOperation: act,
  });

  async function statusOf(method: string, target: string, actors: readonly ControlledBroker[]): Promise<number> {
    const handle = createControlHandler({
      access: { token: 'token', isSecured: false, allowedHostNames: [] },
      version: '0',
      readPageFile: {} as ControlOptions['readPageFile'],
      log: { error: (_sentence, { error }) => void errors.push(error), warn: (sentence) => void warnings.push(sentence) },
      brokers: actors,
      isCluster: actors.length > 1,
    });
    const headers = { host: 'localhost', authorization: 'Bearer token' };
    const body = () => Promise.resolve(Buffer.alloc(0));
    const answer = await handle({ method, target, headers, localHost: '127.0.0.1', signal: client.signal, body });
    if (typeof answer.body !== 'string') for await (const piece of answer.body) expect(piece).to.be.a('string');
    return answer.status;
  }

  it('has an internal failure whose client has gone', async () => {
    client.abort();
    await statusOf('GET', '/api/broker', [actor(1, () => Promise.reject(BUG))]);
    expect(errors).to.deep.equal([BUG]);
  });

  it('has nothing if an operation only ends because its client has gone', async () => {
    client.abort();
    const ending = actor(1, () => Promise.reject(client.signal.reason as Error));
    for (const actors of [[ending], [ending, ending]]) await statusOf('GET', '/api/broker', actors);
    expect(errors).to.deep.equal([]);
  });

  it('has the internal failure of one broker in a cluster, and not only its summary', async () => {
    const actors = [actor(1, () => Promise.resolve({})), actor(2, () => Promise.reject(BUG))];
    expect(await statusOf('GET', '/api/broker', actors)).to.equal(500);
    expect(errors).to.deep.equal([BUG]);
  });

  it('has the internal failure that ends the stream of one broker', async () => {
    const streaming = (id: number, last: () => Promise<object>): ControlledBroker =>
      actor(id, async () =>
        (async function* () {
          yield await last();
        })(),
      );
    const actors = [streaming(1, () => Promise.resolve({})), streaming(2, () => Promise.reject(BUG))];
    expect(await statusOf('GET', '/api/requests/live', actors)).to.equal(200);
    expect(errors).to.deep.equal([BUG]);
  });

  it('names each running broker that has not caught up with a change', async () => {
    const clock = new VirtualClock();
    const catchingUp = (id: number, upToDate: () => Promise<void>): ControlledBroker => {
      const services = { clock, controller: { upToDate } } as unknown as Laboratory['services'];
      const laboratory = {
        pendingWorkWaiter: new PendingWorkWaiter(
          () => services,
          clock,
          () => undefined,
        ),
      } as Laboratory;
      const own = createLocalControlledBroker(id, () => Promise.resolve(laboratory));
      return actor(id, (operation, input) =>
        operation === METADATA_CATCH_UP_OPERATION ? own.runOperation(operation, input) : Promise.resolve({}),
      );
    };
    const never = (): Promise<void> => new Promise(() => setImmediate(() => void clock.advance(60_000)));
    const actors = [
      catchingUp(1, () => Promise.resolve()),
      catchingUp(2, never),
      catchingUp(3, () => Promise.reject(new Error('no controller'))),
      actor(4, () => Promise.reject(new Failure('unavailable', 'broker 4 is not running'))),
    ];
    expect(await statusOf('DELETE', '/api/topics/orders', actors)).to.equal(200);
    expect(
      warnings.map((line) => /^broker \d has not caught up with DELETE \/api\/topics\/orders/.exec(line)?.[0][7]),
    ).to.deep.equal(['2', '3']);
    expect(errors).to.deep.equal([]);
  });
});
