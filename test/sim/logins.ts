/** Logins that Blumfeld's own client does not make. A request behind a login is answered only if the password was right. */
import { holdRequests } from '../../src/lab/snapshots/holding.ts';
import { type ClientWorld, SASL_PORTS, USER } from './client-world.ts';
import { Link } from './link.ts';
import { demand } from './violation.ts';

export const LOGIN_EVENTS = ['login accepted', 'login refused'];

/** Call it while no fault happens, and no other client works. */
export async function tryLogins(world: ClientWorld): Promise<void> {
  for (const handshakeVersion of [0, 1]) for (const isRight of [true, false]) await logIn(world, handshakeVersion, isRight);
}

async function logIn(world: ClientWorld, handshakeVersion: number, isRight: boolean): Promise<void> {
  const random = world.random.fork();
  const { broker, port } = random.pick(world.brokers);
  if (broker === undefined) return;

  const { running } = await broker.laboratory;
  const link = new Link(world, port + SASL_PORTS, 'login', random).requireAnswers();

  // A snapshot holds each step of a login, too.
  const holdSometimes = async <T>(answer: Promise<T>): Promise<T | undefined> => {
    const settled = answer.catch(() => undefined);
    if (random.oneIn(2)) return settled;

    const { ready, release } = holdRequests(running, false);
    await Promise.all([ready, world.scheduler.sleep(random.below(100))]);
    release();
    return settled;
  };
  await holdSometimes(link.request('apiVersions', 0, {}));
  await holdSometimes(link.request('saslHandshake', handshakeVersion, { mechanism: 'PLAIN' }));

  const authBytes = Buffer.from(['', USER.username, isRight ? USER.password : 'wrong'].join('\0'));
  const login = handshakeVersion === 0 ? link.requestWithToken(authBytes) : link.request('saslAuthenticate', 1, { authBytes });
  const [, served] = (await holdSometimes(Promise.allSettled([login, link.request('metadata', 9, { topics: [] })]))) ?? [];
  link.close();

  const isServed = served?.status === 'fulfilled';
  demand(isServed === isRight, () => `a client with the ${isRight ? 'right password is not' : 'wrong password is'} served`);
  world.count(isServed ? 'login accepted' : 'login refused');
}
