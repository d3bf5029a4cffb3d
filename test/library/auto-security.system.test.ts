/** A broker that is secured by the options `tls` and `users`, from a client's point of view. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { readEnvironmentSettings } from '../../src/broker/settings/environment.ts';
import { readStorageFormatOptionsFromEnv } from '../../src/cli/start/format-variables.ts';
import { Broker } from '../../src/library/broker.ts';
import { createLogger } from '../../src/server/logger.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';

const MECHANISMS = ['plain', 'scram-sha-256', 'scram-sha-512'] as const;

async function topicsOf(options: Omit<kafkajs.KafkaConfig, 'brokers'>, broker: Broker): Promise<string[]> {
  const retry = { retries: 0 };
  const logLevel = kafkajs.logLevel.NOTHING;
  const admin = new kafkajs.Kafka({
    ...options,
    brokers: [broker.bootstrapServers],
    retry,
    logLevel,
    connectionTimeout: 20_000,
  }).admin();
  try {
    await admin.connect();
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
}

describe('The options tls and users of a broker', () => {
  it('encrypt connections, and authenticate users with each mechanism', async () => {
    await using broker = await Broker.start({
      port: 0,
      topics: { orders: 1 },
      tls: 'auto',
      users: { alice: 'se"cret', bob: 'b' },
    });
    expect(readFileSync(broker.caFile ?? '', 'utf8')).to.equal(broker.ca);
    const ssl = { ca: broker.ca ?? '' };
    for (const mechanism of MECHANISMS) {
      const login = (username: string, password: string) => ({
        ssl,
        sasl: { mechanism, username, password } as kafkajs.SASLOptions,
      });
      expect(await topicsOf(login('alice', 'se"cret'), broker), mechanism).to.deep.equal(['orders']);
      expect(await topicsOf(login('bob', 'b'), broker), mechanism).to.deep.equal(['orders']);
      const refused = await topicsOf(login('alice', 'b'), broker).catch((error: Error) => error.name);
      expect(refused, mechanism).to.equal('KafkaJSSASLAuthenticationError');
    }
    expect(await topicsOf({ ssl }, broker).catch(() => 'refused')).to.equal('refused');
  });

  it('can be used without each other', async () => {
    await using open = await Broker.start({ port: 0, users: { alice: 'a' } });
    const sasl = { mechanism: 'scram-sha-512', username: 'alice', password: 'a' } as const;
    expect(await topicsOf({ sasl }, open)).to.deep.equal([]);
    expect(open.ca).to.equal(undefined);
    await using encrypted = await Broker.start({ port: 0, tls: 'auto' });
    expect(await topicsOf({ ssl: { ca: encrypted.ca ?? '' } }, encrypted)).to.deep.equal([]);
  });

  it('keep the CA after a restart, and remove users that are no longer configured', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-auto-'));
    try {
      const first = await Broker.start({ port: 0, dataDir, tls: 'auto', users: { alice: 'a' } });
      await first.stop();
      await using second = await Broker.start({ port: 0, dataDir, tls: 'auto', users: { bob: 'b' } });
      expect(second.ca).to.equal(first.ca);
      const ssl = { ca: first.ca ?? '' };
      const login = (username: string, password: string) => ({
        ssl,
        sasl: { mechanism: 'scram-sha-256', username, password } as const,
      });
      expect(await topicsOf(login('bob', 'b'), second)).to.deep.equal([]);
      expect(await topicsOf(login('alice', 'a'), second).catch((error: Error) => error.name)).to.equal(
        'KafkaJSSASLAuthenticationError',
      );
    } finally {
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  it('admit no client without a certificate if ssl.client.auth demands one', async () => {
    const settings = { 'ssl.client.auth': 'required' };
    await using broker = await Broker.start({ port: 0, tls: 'auto', users: { alice: 'a' }, settings, logLevel: 'error' });
    const sasl = { mechanism: 'plain', username: 'alice', password: 'a' } as const;
    const ca = broker.ca ?? '';
    const identity = readFileSync(join(broker.dataDirs[0] ?? '', 'tls-server.pem'), 'utf8');

    expect(await topicsOf({ sasl, ssl: { ca, cert: identity, key: identity } }, broker)).to.deep.equal([]);
    expect(await topicsOf({ sasl, ssl: { ca } }, broker).catch(() => 'refused')).to.equal('refused');
  });

  it('name each user whose stored SCRAM password is another one', async () => {
    const lines: string[] = [];
    const storedLogins = ['256=[name=alice,password=former]', '512=[name=alice,password=former]', '256=[name=bob,password=same]'];
    await using _broker = await Broker.startFrom({
      port: 0,
      sources: [],
      topics: [],
      users: { alice: 'newer', bob: 'same', carol: 'c' },
      formatting: readStorageFormatOptionsFromEnv({
        STORAGE_FORMAT_ARGS: storedLogins.map((login) => `--add-scram SCRAM-SHA-${login}`).join(' '),
      }),
      log: createLogger(new NodeClock(), (line) => lines.push(line)),
      logLevel: 'warn',
    });

    expect(lines).to.have.length(1);
    expect(lines[0]).to.include('--entity-name alice --delete-config SCRAM-SHA-256,SCRAM-SHA-512');
    expect(lines[0]).to.not.match(/former|newer/);
  });

  it('name the empty variable that replaces their rule for resources without ACLs', async () => {
    await using broker = await Broker.startFrom({
      port: 0,
      sources: [readEnvironmentSettings({ KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: '' })],
      topics: [],
      users: { alice: 'a' },
      logLevel: 'error',
    });
    expect(broker.settings.warnings.join()).to.include(
      'KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND is empty, and replaces the value from --user',
    );
  });
});
