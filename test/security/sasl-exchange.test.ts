/** The messages and settings that each side of a SASL exchange refuses. */
import { pbkdf2Sync } from 'node:crypto';
import { expect } from 'chai';
import { MetadataImage } from '../../src/machine/metadata/image.ts';
import { LOGIN_MODULES, selectLoginModule } from '../../src/security/login-modules.ts';
import { createNodeLogin } from '../../src/security/node-login.ts';
import { createListenerSasl } from '../../src/security/sasl.ts';
import { createScramResponder } from '../../src/security/sasl-client.ts';
import type { SaslIdentity } from '../../src/security/sasl/authentication.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { deriveScramKeys } from '../../src/wire/scram-keys.ts';
import { NodeRandom } from '../../src/world/node/node-random.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { NOW_MS, saying, unsecuredToken } from '../support/bearer-client.ts';
import { FilesInMemory } from '../support/files-in-memory.ts';
import { plainToken, ScramClient } from '../support/sasl-tokens.ts';
import { createBrokerConfigs } from '../support/security.ts';

const SCRAM = 'SCRAM-SHA-256';
const PLAIN_CONFIG = 'listener.name.client.plain.sasl.jaas.config';
const CONFIGS = {
  'sasl.enabled.mechanisms': `PLAIN,${SCRAM},OAUTHBEARER`,
  [PLAIN_CONFIG]: `${LOGIN_MODULES.PLAIN} required username="node" password="own" user_alice="secret";`,
  'listener.name.client.scram-sha-256.sasl.jaas.config': `${LOGIN_MODULES[SCRAM]} required username="alice" password="secret";`,
  'listener.name.client.oauthbearer.sasl.jaas.config': `${LOGIN_MODULES.OAUTHBEARER} required;`,
};
const ALICE: SaslIdentity = { mechanism: 'PLAIN', principal: { type: 'User', name: 'alice' }, endsAtMs: undefined };
const REFUSED = { errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED };
const NO_BYTES = Buffer.alloc(0);

const salt = Buffer.from('salt');
const keys = deriveScramKeys('sha256', pbkdf2Sync('secret', salt, 4096, 32, 'sha256'));
const image = Object.assign(new MetadataImage(), {
  scramCredential: (user: string) => ({ salt, iterations: user === 'weak' ? 4095 : 4096, ...keys }),
});
const services = { clock: new VirtualClock(NOW_MS), random: new NodeRandom(), image };
const resources = {
  documentFetcher: { read: () => expect.fail('no document is needed') },
  files: new FilesInMemory(),
  machineClock: services.clock,
};

const createSasl = (configs: Record<string, string>) => createListenerSasl('CLIENT', createBrokerConfigs(configs), resources);

function beginLogin(mechanism: string, apiVersion = 1, previous?: SaslIdentity) {
  const authentication = createSasl(CONFIGS).authenticate(previous);
  authentication.handshake({ mechanism }, { ...services, apiVersion });

  const send = async (message: Buffer | string = '') => {
    const response = await authentication.authenticate({ authBytes: Buffer.from(message) }, services);
    return { ...response, authBytes: response.authBytes as Buffer };
  };
  return Object.assign(authentication, { send });
}

describe('A login with PLAIN', () => {
  for (const [message, error] of [
    ['alice', 'expected 3 tokens, got 1'],
    ['\0alice', 'expected 3 tokens, got 2'],
    ['\0alice\0secret\0', 'expected 3 tokens, got 4'],
    ['\0\0secret', 'username not specified'],
    ['\0nobody\0', 'password not specified'],
    ['\0node\0own', 'Invalid username or password'],
    // The option `password` without its first five letters, as many as `user_` has.
    ['\0ord\0own', 'Invalid username or password'],
    ['bob\0alice\0secret', 'authorization id that is different from username'],
  ] as const) {
    it(`is refused for ${JSON.stringify(message)}`, async () => {
      const login = beginLogin('PLAIN');
      expect((await login.send(message)).errorMessage).to.include(error);
      expect(login.identity).to.equal(undefined);
    });
  }

  it('may repeat the user as the authorization id', async () => {
    const login = beginLogin('PLAIN');
    await login.send(plainToken('alice', 'secret', 'alice'));
    expect(login.identity).to.deep.equal(ALICE);
  });
});

describe('A login with SCRAM', () => {
  it('is refused for an invalid message, another authorization id, or too few iterations', async () => {
    for (const message of ['alice', 'n,a=bob,n=alice,r=a', 'n,,n=weak,r=a'])
      expect(await beginLogin(SCRAM).send(message), message).to.include(REFUSED);
    expect(await beginLogin(SCRAM).send('n,a=alice,n=alice,r=a')).to.include({ errorCode: ErrorCode.NONE });
  });

  it('is refused for an invalid final message, another nonce, or a short proof', async () => {
    const client = new ScramClient('sha256', 'alice', 'secret');
    const finishWith = async (buildFinal: (challenge: Buffer) => Buffer | string) => {
      const login = beginLogin(SCRAM);
      return login.send(buildFinal((await login.send(client.first)).authBytes)).catch(String);
    };

    expect(await finishWith(() => 'proof')).to.include(REFUSED);
    expect(await finishWith((challenge) => client.final(challenge, 'other'))).to.include(REFUSED);
    expect(await finishWith((challenge) => `c=biws,${String(challenge).split(',')[0]},p=AAAA`)).to.include('proof of 3 bytes');
  });

  it('is given up by the client unless the server repeats the nonce and knows the password', () => {
    const receive =
      (...challenges: string[]) =>
      () => {
        const respond = createScramResponder('sha256', { username: 'alice', password: 'secret' }, 'nonce');
        for (const challenge of ['', ...challenges]) respond(Buffer.from(challenge));
      };

    for (const challenge of ['r=other,s=AAAA,i=1', 'r=nonce1,s=AAAA,i=0']) expect(receive(challenge)).to.throw('not valid SCRAM');
    for (const size of [0, 32])
      expect(receive('r=nonce1,s=AAAA,i=1', `v=${Buffer.alloc(size).toString('base64')}`)).to.throw('does not prove');
  });

  it('says that its user is a delegation token', () => {
    const respond = createScramResponder('sha256', { username: 'id', password: 'hmac', isToken: true }, 'nonce');
    expect(String(respond(NO_BYTES))).to.equal('n,,n=id,r=nonce,tokenauth=true');
  });
});

describe('A SASL session', () => {
  it('ends with its token', async () => {
    expect(await beginLogin('OAUTHBEARER').send(saying(unsecuredToken({ sub: 'alice' })))).to.include({
      sessionLifetimeMs: 60_000,
    });
  });

  it('cannot be renewed with another mechanism', async () => {
    expect(beginLogin('GSSAPI', 1, ALICE).failureMode).to.equal('closeImmediately');

    const login = beginLogin('OAUTHBEARER', 1, ALICE);
    expect((await login.send(saying(unsecuredToken({ sub: 'alice' })))).errorMessage).to.include('during re-authentication');
    expect(login.failureMode).to.equal('closeAfterDelay');
  });

  it('is refused without a response after SaslHandshake version 0', async () => {
    for (const [login, message, failureMode] of [
      [beginLogin('PLAIN', 0), '\0alice\0wrong', 'closeAfterDelay'],
      [beginLogin('PLAIN', 0, { ...ALICE, principal: { type: 'Group', name: 'alice' } }), '\0alice\0secret', 'closeAfterDelay'],
      [beginLogin(SCRAM, 0), 'alice', 'closeImmediately'],
    ] as const) {
      await login.send(message);
      expect(login, message).to.include({ failureMode, identity: undefined });
    }
  });
});

describe('The SASL settings of a listener', () => {
  it('need a mechanism, a module for OAUTHBEARER, and a number as the lifetime of sessions', () => {
    expect(() => createSasl({ 'sasl.enabled.mechanisms': '' })).to.throw('sasl.enabled.mechanisms is empty');
    expect(() => createSasl({ 'sasl.enabled.mechanisms': 'OAUTHBEARER' })).to.throw('needs one login module');
    expect(() => createSasl({ ...CONFIGS, 'listener.name.client.plain.connections.max.reauth.ms': '1h' })).to.throw(
      'Invalid value 1h',
    );
  });

  it('leave OAUTHBEARER to the IAM login, unless it is enabled with its own module', async () => {
    const iamConfigs = { 'listener.name.client.aws_msk_iam.sasl.jaas.config': `${LOGIN_MODULES.AWS_MSK_IAM} required;` };
    for (const configs of [
      { ...CONFIGS, 'sasl.enabled.mechanisms': 'AWS_MSK_IAM' },
      { 'sasl.enabled.mechanisms': 'AWS_MSK_IAM,OAUTHBEARER' },
    ]) {
      const login = createSasl({ ...iamConfigs, ...configs }).authenticate();
      login.handshake({ mechanism: 'OAUTHBEARER' }, { ...services, apiVersion: 1 });
      const response = await login.authenticate({ authBytes: saying(unsecuredToken({ sub: 'alice' })) }, services);
      expect(response.errorMessage).to.include('the token is not a signed URL');
    }
  });

  it('may contain modules for Kerberos', () => {
    const select = (mechanism: string, className: string) =>
      selectLoginModule(mechanism, [{ className, options: new Map() }], 'jaas.conf');
    expect(select('PLAIN', 'com.sun.security.auth.module.Krb5LoginModule')).to.equal(undefined);
    expect(select('GSSAPI', 'com.example.Kerberos')).to.equal(undefined);
  });
});

describe('The login of a node', () => {
  const SETTING = 'sasl.mechanism.inter.broker.protocol';
  const createLogin = (mechanism: string, configs = {}) =>
    createNodeLogin('CLIENT', SETTING, createBrokerConfigs({ ...CONFIGS, [SETTING]: mechanism, ...configs }), services.random);

  it('can use SCRAM', async () => {
    const respond = createLogin(SCRAM).createResponder();
    const login = beginLogin(SCRAM);
    const challenge = await login.send(respond(NO_BYTES));
    const signature = await login.send(respond(challenge.authBytes));

    expect(respond(signature.authBytes)).to.equal(undefined);
    expect(login.identity?.principal.name).to.equal('alice');
  });

  it('needs a supported mechanism, a user and a password', () => {
    expect(() => createLogin('GSSAPI')).to.throw('GSSAPI is not supported');
    for (const option of ['username', 'password']) {
      expect(() => createLogin('PLAIN', { [PLAIN_CONFIG]: `${LOGIN_MODULES.PLAIN} required ${option}="a";` })).to.throw(
        'set username and password',
      );
    }
  });
});
