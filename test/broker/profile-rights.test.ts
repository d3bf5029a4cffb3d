/** The rights of clients with a profile, and what the start and the report say about them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ERROR_NAMES } from '../../src/wire/generated/errors.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { plainToken } from '../support/sasl-tokens.ts';

const READS = { principal: 'User:billing', operation: 'READ', resourceType: 'TOPIC', resourceName: 'orders' };
const users = { billing: 'secret' };
const REFUSED = 'TOPIC_AUTHORIZATION_FAILED';

describe('The rights with a profile', function () {
  this.timeout(120_000);
  let folder: string;
  let kafka: Broker | Cluster;
  let client: PlainClient;
  let warnings: string[];
  before(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-rights-'))));
  after(() => rmSync(folder, { recursive: true }));
  afterEach(async () => {
    client.close();
    await kafka.stop();
  });

  async function start(profile: object, more: object): Promise<void> {
    const like = join(folder, 'profile.json');
    writeFileSync(like, JSON.stringify({ topics: { orders: 1, salaries: 1 }, ...profile }));
    warnings = [];
    const ignore = () => undefined;
    const warn = (line: string) => void (/ACL|rights/.test(line) && warnings.push(line));
    const options = { like, log: { debug: ignore, info: ignore, warn, error: warn }, ...more };
    kafka = await ('brokers' in more ? Cluster.start(options) : Broker.start({ ...options, port: 0 }));
    client = new PlainClient(address(kafka.bootstrapServers.split(',')[0] ?? ''));
    if (!('users' in more)) return;
    await client.call('saslHandshake', { mechanism: 'PLAIN' }, 0, 'app');
    await client.exchange(plainToken('billing', users.billing));
  }

  async function errorOf(name: string): Promise<string | undefined> {
    const { topics } = await client.call('metadata', { topics: [{ name }] }, 9, 'app');
    return ERROR_NAMES.get(topics[0]?.errorCode ?? -1);
  }
  const report = (): Promise<string> => kafka.report({ explainMs: 0 });

  for (const [kind, more] of Object.entries({ 'a broker': {}, 'a cluster': { brokers: 2 } }))
    it(`are those of the user in ${kind}, also after a reset`, async () => {
      await start({ acls: [READS] }, { users, ...more });
      await kafka.reset();
      expect([await errorOf('orders'), await errorOf('salaries')]).to.deep.equal(['NONE', REFUSED]);
      expect(await report()).to.include('User:billing may not describe the topic salaries');
      expect(await kafka.messages('salaries')).to.deep.equal([]);
      await errorOf('salaries');
      expect(warnings.map((line) => line.split('. ')[0])).to.deep.equal(['User:billing may not describe the topic salaries']);
    });

  it('are those of User:ANONYMOUS without users', async () => {
    await start({ acls: [READS] }, {});
    expect(await errorOf('orders')).to.equal(REFUSED);
    expect(warnings.join()).to.include('clients do not log in').and.include('the ACLs name User:billing; add --user');
    expect(await report()).to.include('The client has not logged in');
  });

  it('get a warning for a user without ACLs, a super user, and the ACLs of users for certain hosts', async () => {
    const acls = [
      READS,
      { ...READS, permissionType: 'DENY', host: '10.0.0.5' },
      { ...READS, principal: 'User:other', host: '10.0.0.6' },
    ];
    await start({ acls, settings: { 'super.users': 'User:root' } }, { users: { ...users, biling: 'secret', root: 'secret' } });
    expect(await errorOf('orders')).to.equal('NONE');
    expect(warnings).to.have.length(3);
    expect(warnings.join()).to.match(
      /no ACL names User:biling.*User:root is in super.users.*1 DENY ACL for certain hosts \(10.0.0.5\)/,
    );
  });

  const UNCHECKED = {
    'the ACLs are unknown': [{ unknown: { acls: 'refused' } }, { users }],
    'a setting turns the authorizer off': [{ acls: [READS] }, { settings: { 'authorizer.class.name': '' } }],
  } as const;
  for (const [why, [profile, more]] of Object.entries(UNCHECKED))
    it(`are said to be unchecked if ${why}`, async () => {
      await start(profile, more);
      expect(await errorOf('salaries')).to.equal('NONE');
      for (const text of [warnings.join(), await report()]) expect(text).to.include('rights are NOT checked');
    });

  it('to delete a missing topic are checked first in a release with ZooKeeper', async () => {
    await start({ release: 'kafka:2.8', acls: [{ ...READS, resourceName: 'missing' }] }, { users });
    const { responses } = await client.call('deleteTopics', { topicNames: ['missing'], timeoutMs: 1000 }, 4, 'app');
    expect(responses.map(({ errorCode }) => ERROR_NAMES.get(errorCode))).to.deep.equal([REFUSED]);
  });
});
