/** Warnings when a broker starts with an authorizer: they name the super users, and tell whether every request will be denied. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';

const STANDARD = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

describe('Startup with an authorizer', () => {
  let dataDir = '';
  beforeEach(() => (dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-authorizer-'))));
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  /** Starts and stops a broker, and returns its warnings. */
  async function warningsWith(settings: Readonly<Record<string, string>>, topics = {}): Promise<string[]> {
    const warnings: string[] = [];
    const quiet = (): void => undefined;
    const log = { error: quiet, warn: (sentence: string) => void warnings.push(sentence), info: quiet, debug: quiet };
    await (await Broker.start({ port: 0, dataDir, settings, topics, log })).stop();
    return warnings;
  }

  it('warns once that ACLs are now enforced for existing data, and names the super users', async () => {
    const settings = { 'authorizer.class.name': STANDARD, 'super.users': 'User:admin;User:ops' };
    expect(await warningsWith({}, { orders: 1 })).to.deep.equal([]);
    expect(await warningsWith(settings)).to.deep.equal([
      'ACLs are now enforced (authorizer.class.name); before this start, every request was allowed; super.users (User:admin, User:ops) may perform any operation',
    ]);
    expect(await warningsWith(settings)).to.deep.equal([]);
  });

  it('causes no warning if no client loses access, because the data is new or every request is allowed', async () => {
    const settings = { 'authorizer.class.name': STANDARD, 'super.users': 'User:admin' };
    expect(await warningsWith(settings, { orders: 1 })).to.deep.equal([]);
    rmSync(join(dataDir, '.acls-are-enforced'));
    const generous = { 'authorizer.class.name': STANDARD, 'allow.everyone.if.no.acl.found': 'true' };
    expect(await warningsWith(generous)).to.deep.equal([]);
  });

  it('causes a warning if every request will be denied', async () => {
    const settings = { 'authorizer.class.name': STANDARD };
    expect(await warningsWith(settings)).to.deep.equal([
      'every request will be denied, and Apache Kafka would not start, since its broker needs CLUSTER_ACTION permission: there are no ACLs, and no super.users who could create them; set super.users=User:NAME (User:ANONYMOUS for clients that do not authenticate)',
    ]);
    expect(await warningsWith({ ...settings, 'allow.everyone.if.no.acl.found': 'true' })).to.deep.equal([]);
  });

  const refused = {
    'kafka.security.auth.SimpleAclAuthorizer': /kept its ACLs in ZooKeeper, .*; set it to org\.apache\.kafka\.metadata\./,
    'kafka.security.authorizer.AclAuthorizer': /kept its ACLs in ZooKeeper, .*; set it to org\.apache\.kafka\.metadata\./,
    'com.example.Mine': /cannot be loaded, since Blumfeld runs no Java; set it to org\.apache\.kafka\.metadata\./,
  };
  for (const [name, message] of Object.entries(refused)) {
    it(`fails with the authorizer ${name}`, async () => {
      const failure = await warningsWith({ 'authorizer.class.name': name }).catch((error: unknown) => error);
      expect(failure).to.be.an('error').with.property('name', 'SettingsError');
      expect(String(failure)).to.match(message).and.contain(`authorizer.class.name=${name}`);
    });
  }
});
