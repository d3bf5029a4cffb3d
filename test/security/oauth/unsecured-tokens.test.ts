/** OAUTHBEARER with unsecured tokens: required claims, and responses to clients. */
import { expect } from 'chai';
import { SettingsError } from '../../../src/config/settings-error.ts';
import {
  begin,
  bearerMechanism,
  type BearerSettings,
  inSeconds,
  NOW_MS,
  saying,
  showing,
  unsecuredToken,
} from '../../support/bearer-client.ts';

const INVALID = '{"status":"invalid_token"}';
const DONE = `done alice ${NOW_MS + 60_000}`;

const answerTo = async (message: Buffer, settings?: BearerSettings): Promise<string> =>
  showing(await begin(bearerMechanism(settings)).evaluateResponse(message));

describe('OAUTHBEARER with unsecured tokens', () => {
  const TOKENS: readonly (readonly [string, Readonly<Record<string, unknown>>, string, Readonly<Record<string, string>>?])[] = [
    ['with a user name', { sub: 'alice' }, DONE],
    ['without a user name', {}, INVALID],
    ['with a number as user name', { sub: 7 }, INVALID],
    ['with a blank user name', { sub: ' ' }, INVALID],
    ['that has expired', { sub: 'alice', exp: inSeconds(0) }, INVALID],
    ['without an expiry', { sub: 'alice', exp: null }, INVALID],
    ['issued in the future', { sub: 'alice', iat: inSeconds(1) }, INVALID],
    ['that expires before it is issued', { sub: 'alice', iat: inSeconds(-1), exp: inSeconds(-1) }, INVALID],
    [
      'that expired within the clock skew',
      { sub: 'alice', exp: inSeconds(0) },
      `done alice ${NOW_MS}`,
      { AllowableClockSkewMs: '1' },
    ],
    ['issued just now', { sub: 'alice', iat: inSeconds(0) }, DONE],
    ['with a text as issue time', { sub: 'alice', iat: '1' }, INVALID],
    [
      'that expires when it is issued',
      { sub: 'alice', iat: inSeconds(0), exp: inSeconds(0) },
      INVALID,
      { AllowableClockSkewMs: '1' },
    ],
    ['with an object as user name', { sub: {} }, INVALID],
    ['with null as user name', { sub: null }, `done null ${NOW_MS + 60_000}`],
    ['with a number as scope', { sub: 'alice', scope: 7 }, INVALID],
    ['with the scopes in another claim', { sub: 'alice', scp: [7] }, DONE, { ScopeClaimName: 'scp', RequiredScope: '7' }],
    ['with the user name in another claim', { user: 'alice' }, DONE, { PrincipalClaimName: 'user' }],
    ['with the required scopes', { sub: 'alice', scope: ['a', 'b'] }, DONE, { RequiredScope: 'a b' }],
    [
      'without a required scope',
      { sub: 'alice', scope: 'a b' },
      '{"status":"insufficient_scope", "scope":"[a, b]"}',
      { RequiredScope: 'a b' },
    ],
  ];
  for (const [what, claims, expected, options = {}] of TOKENS) {
    it(`returns the right result for a token ${what}`, async () => {
      const prefixed = Object.fromEntries(Object.entries(options).map(([name, value]) => [`unsecuredValidator${name}`, value]));
      expect(await answerTo(saying(unsecuredToken(claims)), { options: prefixed })).to.equal(expected);
    });
  }

  it('rejects tokens that have a signature or an algorithm', async () => {
    const token = unsecuredToken({ sub: 'alice' });
    expect(await answerTo(saying(`${token}c2ln`))).to.equal(INVALID);
    expect(await answerTo(saying(unsecuredToken({ sub: 'alice' }, { alg: 'HS256' })))).to.equal(INVALID);
    expect(await answerTo(saying('a.b.'))).to.equal(INVALID);
  });

  it('lets a client acknowledge the error about its token, or send another token', async () => {
    const exchange = begin(bearerMechanism());
    expect(showing(await exchange.evaluateResponse(saying('a.b.')))).to.equal(INVALID);
    expect(showing(await exchange.evaluateResponse(saying(unsecuredToken({ sub: 'alice' }))))).to.equal(DONE);
    expect(showing(await exchange.evaluateResponse(saying('a.b.')))).to.equal(INVALID);
    expect(showing(await exchange.evaluateResponse(Buffer.from([1])))).to.equal(`refused ${INVALID}`);
  });

  it("accepts extensions, and rejects an authorization id other than the token's principal", async () => {
    const token = unsecuredToken({ sub: 'alice' });
    expect(await answerTo(saying(token, 'alice', 'traceId=1 2\x01'))).to.equal(DONE);
    expect(await answerTo(saying(token, 'bob'))).to.equal(
      "refused Authentication failed: Client requested an authorization id (bob) that is different from the token's principal name (alice)",
    );
    for (const message of ['', '\x01', 'n,,\x01\x01', `n,,\x01auth=Basic ${token}\x01\x01`, `n,,\x01auth=Bearer ${token}\x01`]) {
      expect(await answerTo(Buffer.from(message))).to.equal('refused undefined');
    }
  });

  it('rejects invalid options on startup', () => {
    for (const [name, value] of [
      ['AllowableClockSkewMs', '-1'],
      ['RequiredScope', 'a"b'],
    ] as const) {
      const options = { [`unsecuredValidator${name}`]: value };
      expect(() => bearerMechanism({ options })).to.throw(SettingsError, `unsecuredValidator${name}`);
    }
  });

  it('rejects a fourth part, and characters outside of base64url', async () => {
    const token = unsecuredToken({ sub: 'alice' });
    for (const invalidToken of [`${token}.`, `~${token}`]) expect(await answerTo(saying(invalidToken))).to.equal(INVALID);
  });

  it("may be selected by the name of Kafka's handler", async () => {
    const handler =
      'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler';
    const configs = { 'sasl.server.callback.handler.class': handler };
    expect(await answerTo(saying(unsecuredToken({ sub: 'alice' })), { configs })).to.equal(DONE);
  });
});
