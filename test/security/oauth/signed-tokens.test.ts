/** OAUTHBEARER with tokens that a token server has signed: signature, issuer, audience, times, and the server's keys. */
import { expect } from 'chai';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { SettingsError } from '../../../src/config/settings-error.ts';
import { NodeDocumentFetcher } from '../../../src/world/node/node-documents.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { begin, bearerMechanism, inSeconds, NOW_MS, saying, showing, unsecuredToken } from '../../support/bearer-client.ts';
import { TokenServer } from '../../support/token-server.ts';

const HANDLER = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler';
const ALLOWED = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';
const INVALID = '{"status":"invalid_token"}';
const DONE = `done alice ${NOW_MS + 60_000}`;

function mechanismFor(url: string, configs: Readonly<Record<string, string>> = {}) {
  const usual = {
    'sasl.server.callback.handler.class': HANDLER,
    'sasl.oauthbearer.jwks.endpoint.url': url,
    'sasl.oauthbearer.expected.issuer': 'issuer',
    'sasl.oauthbearer.expected.audience': 'kafka, others',
    'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': '0',
    [ALLOWED]: `https://issuer..invalid/keys, ${url}`,
  };
  return bearerMechanism({ configs: { ...usual, ...configs }, documents: new NodeDocumentFetcher() });
}

const answerTo = async (mechanism: ReturnType<typeof mechanismFor>, token: string, clock = new VirtualClock(NOW_MS)) =>
  showing(await begin(mechanism, clock).evaluateResponse(saying(token)));

describe('OAUTHBEARER with signed tokens', () => {
  let server: TokenServer;
  before(async () => {
    server = await TokenServer.start();
  });
  after(() => server.stop());

  const TOKENS: readonly (readonly [string, Readonly<Record<string, unknown>>, string, Readonly<Record<string, string>>?])[] = [
    ['for this cluster and others', { aud: ['x', 'kafka'] }, DONE],
    ['for another audience', { aud: 'x' }, INVALID],
    ['without an audience', { aud: undefined }, INVALID],
    ['of another issuer', { iss: 'x' }, INVALID],
    ['that expired within the clock skew', { iat: inSeconds(-60), exp: inSeconds(-29) }, `done alice ${NOW_MS - 29_000}`],
    ['that expired before', { iat: inSeconds(-60), exp: inSeconds(-30) }, INVALID],
    ['without an expiry', { exp: undefined }, INVALID],
    ['without an issue time', { iat: undefined }, INVALID],
    ['that is not valid yet', { nbf: inSeconds(31) }, INVALID],
    ['that expires before it is issued', { iat: inSeconds(20), exp: inSeconds(10) }, INVALID],
    ['that expires before it is valid', { nbf: inSeconds(20), exp: inSeconds(10) }, INVALID],
    ['without a user name', { sub: ' ' }, INVALID],
    ['with a number as user name', { sub: 7 }, INVALID],
    ['that expires when it is issued', { iat: inSeconds(60) }, DONE],
    ['with scopes', { scope: ['a', 'b'] }, DONE],
    ['with a number as scope', { scope: [7] }, INVALID],
    ['with a blank scope in another claim', { scp: ' ' }, INVALID, { 'sasl.oauthbearer.scope.claim.name': 'scp' }],
    ['with a blank scope, if no claim is configured', { scope: ' ' }, INVALID, { 'sasl.oauthbearer.scope.claim.name': '' }],
    ['with a user, if no claim is configured', {}, DONE, { 'sasl.oauthbearer.sub.claim.name': '' }],
    ['without a configured validator', {}, DONE, { 'sasl.oauthbearer.jwt.validator.class': '' }],
    ['with a duplicate scope', { scope: ['a', 'a'] }, INVALID],
    ['that names the user in another claim', { sub: 'id', email: 'alice' }, DONE, { 'sasl.oauthbearer.sub.claim.name': 'email' }],
    [
      'of any issuer for any audience, if both are allowed',
      { iss: undefined, aud: 'x' },
      DONE,
      {
        'sasl.oauthbearer.expected.issuer': '',
        'sasl.oauthbearer.expected.audience': '',
        'sasl.oauthbearer.allow.unverified.issuer': 'true',
        'sasl.oauthbearer.allow.unverified.audience': 'true',
      },
    ],
  ];
  for (const [what, claims, expected, configs] of TOKENS) {
    it(`returns the right result for a token ${what}`, async () => {
      expect(await answerTo(mechanismFor(server.url, configs), await server.sign(claims))).to.equal(expected);
    });
  }

  for (const alg of ['RS256', 'PS512', 'ES384', 'EdDSA']) {
    it(`supports the algorithm ${alg}`, async () => {
      const other = await TokenServer.start(alg);
      try {
        expect(await answerTo(mechanismFor(other.url), await other.sign())).to.equal(DONE);
      } finally {
        await other.stop();
      }
    });
  }

  it('rejects tokens that are unsigned, modified, or signed with another key', async () => {
    const mechanism = mechanismFor(server.url);
    const token = await server.sign();
    const [header, payload] = (await server.sign({ sub: 'mallory' })).split('.');
    const other = await TokenServer.start();
    const forged = await other.sign();
    await other.stop();
    for (const wrong of [unsecuredToken({ sub: 'alice' }), `${header}.${payload}.${token.split('.')[2]}`, forged]) {
      expect(await answerTo(mechanism, wrong)).to.equal(INVALID);
    }
  });

  it('requests the keys once an hour, and when a token has an unknown key', async () => {
    const clock = new VirtualClock(NOW_MS);
    const mechanism = mechanismFor(server.url);
    const before = server.asked;
    const asked = (): number => server.asked - before;
    await answerTo(mechanism, await server.sign(), clock);
    await answerTo(mechanism, await server.sign(), clock);
    expect(asked()).to.equal(1);
    await server.addKey('second');
    expect(await answerTo(mechanism, await server.sign({}, 'second'), clock)).to.equal(INVALID);
    while (asked() < 2) await new Promise((resolve) => setImmediate(resolve));
    let answer = INVALID;
    while (answer === INVALID) answer = await answerTo(mechanism, await server.sign({}, 'second'), clock);
    expect([answer, asked()]).to.deep.equal([DONE, 2]);
    await clock.advance(3_600_001);
    await answerTo(mechanism, await server.sign(), clock);
    while (asked() < 3) await new Promise((resolve) => setImmediate(resolve));
    expect(asked()).to.equal(3);
  });

  it('immediately accepts a token with a new key if the cached keys are old', async () => {
    const clock = new VirtualClock(NOW_MS);
    const mechanism = mechanismFor(server.url);
    await answerTo(mechanism, await server.sign(), clock);
    await clock.advance(3_600_001);
    await server.addKey('later');
    expect(await answerTo(mechanism, await server.sign({ exp: inSeconds(7200) }, 'later'), clock)).to.equal(
      `done alice ${NOW_MS + 7_200_000}`,
    );
  });

  it('rejects a token whose key was removed while no client connected', async () => {
    const own = await TokenServer.start();
    try {
      const clock = new VirtualClock(NOW_MS);
      const mechanism = mechanismFor(own.url);
      const token = await own.sign({ exp: inSeconds(1_000_000) });
      expect(await answerTo(mechanism, token, clock)).to.equal(`done alice ${NOW_MS + 1_000_000_000}`);
      await own.addKey('second');
      own.removeKey('first');
      await clock.advance(2 * 3_600_000 + 1);
      expect(await answerTo(mechanism, token, clock)).to.equal(INVALID);
    } finally {
      await own.stop();
    }
  });

  it('accepts cached keys of any age if the token server is unavailable, and waits for it only once', async () => {
    const clock = new VirtualClock(NOW_MS);
    const mechanism = mechanismFor(server.url);
    const token = await server.sign({ exp: inSeconds(1_000_000) });
    await answerTo(mechanism, token, clock);
    server.status = 503;
    try {
      await clock.advance(100 * 3_600_000);
      const before = server.asked;
      for (let i = 0; i < 2; i++) expect(await answerTo(mechanism, token, clock)).to.contain('done alice');
      expect(server.asked - before).to.equal(1);
    } finally {
      server.status = 200;
    }
  });

  it('does not wait for an unavailable token server if it already has keys', async () => {
    const clock = new VirtualClock(NOW_MS);
    const mechanism = mechanismFor(server.url, { 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': '10000' });
    expect(await answerTo(mechanism, await server.sign(), clock)).to.equal(DONE);
    server.status = 503;
    try {
      await clock.advance(3_600_001);
      const token = await server.sign({ exp: inSeconds(7200) });
      // The clock does not advance, so a response that waits for a retry would never arrive.
      expect(await answerTo(mechanism, token, clock)).to.equal(`done alice ${NOW_MS + 7_200_000}`);
    } finally {
      server.status = 200;
    }
  });

  it('keeps the old keys if the server returns an error, and logs the reason', async () => {
    const clock = new VirtualClock(NOW_MS);
    const mechanism = mechanismFor(server.url, { 'sasl.oauthbearer.jwks.endpoint.refresh.ms': '0' });
    expect(await answerTo(mechanism, await server.sign(), clock)).to.equal(DONE);
    server.status = 503;
    try {
      await clock.advance(1);
      expect(await answerTo(mechanism, await server.sign({ exp: inSeconds(60) }), clock)).to.equal(DONE);
      const exchange = begin(mechanismFor(`${server.url}?key=a-secret`));
      await exchange.evaluateResponse(saying(await server.sign()));
      expect(await exchange.evaluateResponse(Buffer.from([1]))).to.deep.include({
        reason: `its token is refused: the keys of the token server (sasl.oauthbearer.jwks.endpoint.url) cannot be read: ${server.url} answers with status 503`,
      });
    } finally {
      server.status = 200;
    }
  });

  it('reads keys from a file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-keys-'));
    const path = join(folder, 'keys with spaces.json');
    writeFileSync(path, server.keySet);
    try {
      expect(await answerTo(mechanismFor(pathToFileURL(path).href), await server.sign())).to.equal(DONE);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  const MISTAKES: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
    ['sasl.oauthbearer.expected.audience', { 'sasl.oauthbearer.expected.audience': '' }],
    ['sasl.oauthbearer.expected.issuer', { 'sasl.oauthbearer.expected.issuer': '' }],
    ['set sasl.oauthbearer.jwks.endpoint.url', { 'sasl.oauthbearer.jwks.endpoint.url': '' }],
    ['com.example.Handler', { 'sasl.server.callback.handler.class': 'com.example.Handler' }],
    ['clock.skew.seconds is "-1"', { 'sasl.oauthbearer.clock.skew.seconds': '-1' }],
    ['https://, which is not an http', { 'sasl.oauthbearer.jwks.endpoint.url': 'https://' }],
    ['ftp://issuer..invalid, which is not an http', { 'sasl.oauthbearer.jwks.endpoint.url': 'ftp://issuer..invalid' }],
    [`-D${ALLOWED}=`, { [ALLOWED]: 'https://issuer..invalid' }],
    ['url is [hidden], which is not allowed', { 'sasl.oauthbearer.jwks.endpoint.url': 'https://issuer..invalid/keys?key=a' }],
    ['com.example.Validator', { 'sasl.oauthbearer.jwt.validator.class': 'com.example.Validator' }],
  ];
  for (const [named, configs] of MISTAKES) {
    it(`fails on startup with an error that contains: ${named}`, () => {
      expect(() => mechanismFor('https://issuer..invalid/keys', configs)).to.throw(SettingsError, named);
    });
  }
});
