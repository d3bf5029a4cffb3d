/** The client's login, with a connection that gives prepared responses. */
import { expect } from 'chai';
import { ConnectionFailure } from '../../../src/client/connections/connection-failure.ts';
import { logIn } from '../../../src/client/connections/login.ts';
import { createPlainResponder } from '../../../src/security/sasl-client.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';

const ACCEPTED = { errorCode: ErrorCode.NONE };
const LOGIN = { mechanism: 'PLAIN', createResponder: () => createPlainResponder({ username: 'alice', password: 'secret' }) };

/** `maxVersion` is the broker's version of SaslAuthenticate, if it has that API. */
async function logInWith(maxVersion: number | undefined, ...responses: object[]) {
  const sentVersions: (number | 'raw')[] = [];
  const respond = async (version: number | 'raw') => {
    sentVersions.push(version);
    const response = responses.shift();
    if (response instanceof Error) throw response;
    return response;
  };
  const context = {
    connection: {
      name: 'broker',
      request: (_: unknown, version: number) => respond(version),
      exchangeSaslToken: () => respond('raw'),
    },
    apis: { saslAuthenticate: { key: 36, minVersion: 0, maxVersion: 2 } },
    versions: new Map(maxVersion === undefined ? [] : [[36, { minVersion: 0, maxVersion }]]),
  } as unknown as Parameters<typeof logIn>[1];

  return { result: await logIn(LOGIN, context).catch((error: Error) => error.message), sentVersions };
}

describe('the login of a client', () => {
  it("uses the broker's versions, and returns the lifetime of the session", async () => {
    expect(await logInWith(1, ACCEPTED, { ...ACCEPTED, sessionLifetimeMs: 5n })).to.deep.equal({
      result: 5,
      sentVersions: [1, 1],
    });
    expect(await logInWith(undefined, ACCEPTED, Buffer.alloc(0))).to.deep.equal({ result: Infinity, sentVersions: [0, 'raw'] });
  });

  it('sends no password if the broker refuses the mechanism', async () => {
    for (const mechanisms of [['GSSAPI'], []]) {
      const { result, sentVersions } = await logInWith(2, { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms });
      expect(result).to.include(`it accepts ${mechanisms[0] ?? 'no mechanism'}`);
      expect(sentVersions).to.deep.equal([1]);
    }
  });

  it('takes a closed connection for a rejection only without SaslAuthenticate, and never a timeout', async () => {
    const closed = new ConnectionFailure('broker', 'closed');
    const timeout = new ConnectionFailure('broker', 'silent', ErrorCode.REQUEST_TIMED_OUT);

    expect((await logInWith(undefined, ACCEPTED, closed)).result).to.include('rejected the authentication');
    expect((await logInWith(2, ACCEPTED, closed)).result).to.equal(closed.message);
    expect((await logInWith(undefined, ACCEPTED, timeout)).result).to.equal(timeout.message);
  });
});
