/** Authentication with the settings of a client's properties file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { isRetriableRequestError } from '../../src/client/retries.ts';
import { startDelay } from '../../src/world/pause.ts';

const MODULES = 'org.apache.kafka.common.security';
const PLAIN = `${MODULES}.plain.PlainLoginModule required`;
const SCRAM = `${MODULES}.scram.ScramLoginModule required`;
const BEARER = `${MODULES}.oauthbearer.OAuthBearerLoginModule required`;

describe('a client with SASL', () => {
  let folder: string;
  let broker: Broker;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-login-'));
    const of = (mechanism: string): string => `listener.name.sasl_plaintext.${mechanism}.sasl.jaas.config`;
    broker = await Broker.start({
      settings: {
        listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
        'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
        [of('plain')]: `${PLAIN} user_ann="secret";`,
        [of('scram-sha-256')]: `${SCRAM};`,
        [of('scram-sha-512')]: `${SCRAM};`,
        [of('oauthbearer')]: `${BEARER} unsecuredLoginStringClaim_sub="broker";`,
        'delegation.token.secret.key': 'sesame',
      },
    });
  });

  after(async () => {
    await broker.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  async function loggedIn<T>(mechanism: string, module: string, use: (client: KafkaClient) => Promise<T>): Promise<T> {
    const file = join(folder, 'client.properties');
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=${mechanism}\nsasl.jaas.config=${module}\n`);
    const config = loadClientConfig({ servers: broker.bootstrapServers, file }, {});
    const client = createKafkaClient(config);
    try {
      return await use(client);
    } finally {
      client.close();
    }
  }

  const brokers = (client: KafkaClient) => client.listBrokerIds();

  it('authenticates with an unsecured token', async () => {
    expect(await loggedIn('OAUTHBEARER', `${BEARER} unsecuredLoginStringClaim_sub="ann";`, brokers)).to.deep.equal([1]);
    const expired = `${BEARER} unsecuredLoginStringClaim_sub="ann" unsecuredLoginLifetimeSeconds="-100";`;
    const refused = await loggedIn('OAUTHBEARER', expired, brokers).catch(String);
    expect(refused).to.contain('rejected this client').and.to.contain('invalid_token');
  });

  const lasting = (seconds: number): string =>
    `${BEARER} unsecuredLoginStringClaim_sub="ann" unsecuredLoginLifetimeSeconds="${seconds}";`;

  it('authenticates with a token for 90 days', async () => {
    expect(await loggedIn('OAUTHBEARER', lasting(90 * 86_400), brokers)).to.deep.equal([1]);
  });

  it('renews its session with a new token', async () => {
    await loggedIn('OAUTHBEARER', lasting(2), async (client) => {
      // Fetch is never repeated, so a connection that the broker closes would fail the test.
      const fetch = () => client.sendToBroker(1, 'fetch', { replicaId: -1, maxWaitMs: 0, minBytes: 0, topics: [] });
      await fetch();
      await startDelay(client.clock, 2100).promise;
      const answers = await Promise.all([fetch(), fetch()]);
      expect(answers.map(({ errorCode }) => errorCode)).to.deep.equal([0, 0]);
    });
  });

  it('names a login that is missing, and does not retry', async () => {
    const config = loadClientConfig({ servers: broker.bootstrapServers, file: undefined }, {});
    const client = createKafkaClient({ ...config, unreachableTimeoutMs: 600_000 });
    const refusal = await client.listBrokerIds().catch((error: unknown) => error);
    client.close();
    expect(String(refusal)).to.match(
      /rejected this client: it requires a login \(PLAIN, .*\); set security\.protocol=SASL_PLAINTEXT/,
    );
    expect(isRetriableRequestError(refusal)).to.equal(false);
  });

  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'])
    it(`authenticates with a delegation token and ${mechanism}`, async () => {
      const { tokenId, hmac } = await loggedIn('PLAIN', `${PLAIN} username="ann" password="secret";`, (client) =>
        client.sendToAnyBroker('createDelegationToken', { renewers: [], maxLifetimeMs: -1n }),
      );
      const login = (password: string): string => `${SCRAM} username="${tokenId}" password="${password}" tokenauth="true";`;
      expect(await loggedIn(mechanism, login(hmac.toString('base64')), brokers)).to.deep.equal([1]);
      expect(await loggedIn(mechanism, login('wrong'), brokers).catch(String)).to.contain('rejected this client');
    });
});
