/** What `run --report` and `check` say about the releases of Apache Kafka. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import type { ReleaseFinding } from '../../src/cli/run/releases/findings.ts';
import type { Harm } from '../../src/lab/harm/harm.ts';
import type { ClientUse } from '../../src/lab/needs-and-risks/release-use.ts';
import type { Api, ApiName } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { writeRequestHeader } from '../../src/wire/generated/request-header.ts';
import { Writer } from '../../src/wire/writer.ts';
import { runScript, TOPICS } from '../support/check-runs.ts';
import { MAIN } from '../support/child-broker.ts';
import { profileWriter } from '../support/profiles.ts';

interface Report {
  readonly clients: ClientUse[];
  readonly releaseFindings: ReleaseFinding[];
  readonly harms: Harm[];
}

const SINCE_4 = ['kafka:4.0.0', 'kafka:4.0', 'kafka:4.1', 'kafka:4.2', 'kafka:4.3', 'kafka:4.4'];
const FETCH = { replicaId: -1, maxWaitMs: 0, minBytes: 0, topics: [] };
const LIST_OFFSETS = { replicaId: -1, topics: [] };
const JOIN = { groupId: 'billing', sessionTimeoutMs: 10_000, memberId: '', protocolType: 'other', protocols: [] };
/** A message of format 1 without a key or a value. */
const MESSAGE = Buffer.from('000000000000000000000016cc2f79d901000000000000000000ffffffffffffffff', 'hex');
const writeAhead = (topic: string, minutes: number): string =>
  `await (await open('producer')).send({ topic: '${topic}', messages: [{ value: 'a', timestamp: Date.now() + ${minutes} * 60000 - 1 }] });`;

/** Returns a script that sends the request `count` times, and waits for each response or for the end of the connection. */
function send(
  name: ApiName,
  version: number,
  body: object,
  { clientId = 'app', count = 1, cutBytes = 0, extraSize = 0 } = {},
): string {
  const api = APIS_WITH_ALL_VERSIONS[name] as Api;
  const writer = new Writer();
  writer.int32(0);
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId: 1, clientId };
  writeRequestHeader(writer, header, getRequestHeaderVersion(api.key, version));
  api.writeRequest(writer, body, version);

  const frame = writer.concat().subarray(0, -cutBytes || undefined);
  frame.writeInt32BE(frame.length - 4 + extraSize);
  return `{
    const socket = require('net').connect(address.split(',')[0].split(':')[1], address.split(':')[0]);
    for (let i = 0; i < ${count}; i++) {
      socket.${extraSize === 0 ? 'write' : 'end'}(Buffer.from('${frame.toString('hex')}', 'hex'));
      await new Promise((resolve) => socket.removeAllListeners('close').once('data', resolve).once('close', resolve));
    }
    socket.destroy();
  }`;
}

describe('The report on releases', function () {
  this.timeout(120_000);
  const writeProfile = profileWriter();

  async function report(args: readonly string[], script: string) {
    const file = `${writeProfile({})}.out`;
    const ended = await runScript([...args, `--report=${file}`], script);
    return { ...ended, ...(JSON.parse(readFileSync(file, 'utf8')) as Report) };
  }
  const check = (likes: readonly string[], script: string) =>
    runScript(['check', '--worst-case=0', ...likes.flatMap((like) => ['--like', like])], script);

  it('prints the section of its guide, and counts each request', async () => {
    const as = { clientId: 'orders-service' };
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: MESSAGE }] }];
    const script = [
      send('metadata', 1, { topics: [] }, as),
      send('listOffsets', 0, LIST_OFFSETS, as),
      send('joinGroup', 0, JOIN, as),
      // From the 50th on, equal requests are no longer decoded.
      send('produce', 2, { acks: -1, timeoutMs: 1000, topicData }, { ...as, count: 70 }),
      send('fetch', 2, FETCH, as),
    ];
    const { stderr, code, clients, releaseFindings } = await report(
      ['check', '--like', 'kafka:3.9', '--topic', 'orders', '--worst-case=0'],
      script.join(''),
    );

    expect(stderr).to.include(/^What releases[^`]+/m.exec(readFileSync('docs/upgrade.md', 'utf8'))?.[0]);
    expect(releaseFindings.map(({ refusedBy }) => refusedBy)).to.deep.equal([SINCE_4, ['kafka:4.0.0'], SINCE_4]);
    expect(clients.map(({ requests }) => requests.map(({ api, version, count }) => `${count} ${api} ${version}`))).to.deep.equal([
      ['1 Metadata 1', '1 ListOffsets 0', '1 JoinGroup 0', '70 Produce 2', '1 Fetch 2'],
    ]);
    expect(code).to.equal(0);
  });

  it('has no finding for a current client, and adds up the nodes of a cluster and the fixtures', async () => {
    const script = `await write('orders'); await read('orders', 'billing');
      address = (await Broker.start({ port: 0 })).bootstrapServers; await write('orders')`;
    const { stderr, clients, releaseFindings } = await report(['run', '--like', 'kafka:3.9', '--brokers', '2'], script);

    expect(releaseFindings).to.deep.equal([]);
    expect(stderr).to.include('The run shows nothing that a later release of Apache Kafka refuses');
    expect(clients.map(({ clientId }) => clientId)).to.deep.equal(['billing']);
    expect(clients[0]?.requests.find(({ api }) => api === 'Produce')?.count).to.be.at.least(2);
  });

  it('blames a version only if the imitated release has offered a newer one', async () => {
    const script = send('describeConfigs', 0, { resources: [] });
    const onlyVersion = await report(['run', '--like', 'kafka:1.0'], script);
    expect(onlyVersion.releaseFindings).to.deep.equal([]);
    expect(onlyVersion.stderr).to.include('Later releases refuse DescribeConfigs 0, but').and.not.include('shows nothing');

    const { stderr } = await report(['run', '--like', 'kafka:1.1'], script);
    expect(stderr).to.include('Apache Kafka 4.0 and later refuse this version. They need DescribeConfigs 1.');
  });

  it('names the topic configs and timestamps that only later releases refuse', async () => {
    const configs = {
      'message.timestamp.difference.max.ms': '9000000',
      'segment.bytes': '1000',
      'compression.gzip.level': '3',
      'retention.ms': '-1',
    };
    const create = (topic: string, entries: object): string =>
      `await (await open('admin')).createTopics({ topics: [{ topic: '${topic}', configEntries: ${JSON.stringify(
        Object.entries(entries).map(([name, value]: [string, unknown]) => ({ name, value })),
      )} }] });`;
    const alter = {
      resources: [
        {
          resourceType: 2,
          resourceName: 'near',
          configs: [
            { name: 'message.format.version', configOperation: 0, value: '2.8' },
            { name: 'misspelt', configOperation: 0, value: '1' },
            { name: 'message.downconversion.enable', configOperation: 1, value: '' },
          ],
        },
      ],
      validateOnly: true,
    };
    const script = [
      create('legacy', configs),
      create('lenient', { 'message.timestamp.after.max.ms': '9000000' }),
      create('stamped', { 'message.timestamp.type': 'LogAppendTime' }),
      ...['far', 'lenient', 'stamped'].map((topic) => writeAhead(topic, 120)),
      writeAhead('near', 59),
      send('incrementalAlterConfigs', 0, alter),
    ];
    const { releaseFindings } = await report(['run', '--like', 'kafka:3.9'], script.join(''));

    expect(releaseFindings.map(({ evidence, refusedBy }) => [evidence, refusedBy[0]])).to.deep.equal([
      ['billing set message.timestamp.difference.max.ms=9000000 for the topic legacy', 'kafka:4.0.0'],
      ['billing set segment.bytes=1000 for the topic legacy', 'kafka:4.1'],
      ['app set message.format.version=2.8 for the topic near', 'kafka:4.0.0'],
      ['The topic far got a record whose timestamp was 120 minutes ahead', 'kafka:4.0.0'],
    ]);
  });

  it('names @EmbeddedKafka among the causes of an unused broker', async () => {
    expect((await runScript(['run'], '')).stderr).to.match(/no Kafka client used the broker.*@EmbeddedKafka/);
  });

  describe('with a patch release', () => {
    const join = send('joinGroup', 1, JOIN);

    it('refuses JoinGroup 1 like 4.0.0, also with a profile that was read from that release', async () => {
      const { stdout } = await runScript(
        ['run', '--like', 'kafka:4.0.0'],
        `require('child_process').execFileSync(process.execPath, [${JSON.stringify(MAIN)}, 'profile'], { stdio: 'inherit' })`,
      );

      for (const like of ['kafka:4.0.0', writeProfile(JSON.parse(stdout) as object)]) {
        const { code, stderr } = await check([like], join);
        expect(stderr).to.include('but kafka:4.0.0 refuses JoinGroup version 1').and.include('It needs JoinGroup 2');
        expect(code).to.equal(1);
      }
    });

    it('names no patch release that it has not imitated', async () => {
      for (const like of ['kafka:4.0.1', writeProfile({ release: '4.0.1', topics: TOPICS })]) {
        const { code, stderr } = await check([like], `${join} await write('orders')`);
        expect(stderr).to.include('the release kafka:4.0.\n').and.not.include('4.0.1');
        expect(code).to.equal(0);
      }
    });
  });

  it('fails for a request that the release does not have, and advises no update', async () => {
    const describeCluster = send('describeCluster', 0, { includeClusterAuthorizedOperations: false });
    const { code, stderr } = await check(['kafka:2.7'], `${describeCluster} await write('orders')`);

    expect(stderr).to.include('but kafka:2.7 refuses DescribeCluster version 0').and.include('2.8 has it');
    expect(stderr).not.to.match(/unknown API key|update/i);
    expect(code).to.equal(1);
  });

  it('fails for a topic config that the release refuses, unless production does too or the topic is of the tests', async () => {
    const set = (resourceName: string, name: string, value: string): string =>
      send('alterConfigs', 1, {
        resources: [{ resourceType: 2, resourceName, configs: [{ name, value }] }],
        validateOnly: false,
      });
    const file = writeProfile({ release: 'kafka:3.9', topics: { orders: 1 } });
    const args = ['check', '--worst-case=0', '--like', file, '--like', 'kafka:4.4', '--test-only', 'scratch'];
    const harmless = `await write('orders'); ${set('orders', 'misspelt', '1')} ${set('orders', 'retention.ms', '-5')} ${set('scratch', 'segment.bytes', '10000')}`;
    expect((await runScript(args, harmless)).code).to.equal(0);

    const { code, stderr } = await runScript(
      args,
      harmless + set('orders', 'segment.bytes', '10000') + set('orders', 'message.format.version', '2.8'),
    );
    expect(stderr)
      .to.include('but kafka:4.4 refuses')
      .and.include('segment.bytes=10000 for orders')
      .and.include('message.format.version=2.8 for orders');
    expect(code).to.equal(1);
  });

  it('fails for a request that cannot be read, or that states too large a size', async () => {
    const cut = await check(['kafka:4.4'], `${send('metadata', 4, { topics: [] }, { cutBytes: 1 })} await write('orders')`);
    expect(cut.stderr).to.include('but kafka:4.4 refuses a malformed request of app');
    expect(cut.code).to.equal(1);

    const short = await check(['kafka:4.4'], send('metadata', 4, { topics: [] }, { extraSize: 4 }));
    expect(short.stderr).to.include('Metadata version 4 states the size').and.not.include('no Kafka client used');
    expect(short.code).to.equal(1);
  });

  describe('with a consumer that never starts', () => {
    const joinAndSync = `{
      const consumer = await open('consumer', { groupId: 'billing' });
      await consumer.subscribe({ topic: 'orders' });
      const hasJoined = new Promise((resolve) => consumer.on(consumer.events.GROUP_JOIN, () => resolve(consumer.pause([{ topic: 'orders' }]))));
      await consumer.run({ eachMessage: async () => {} });
      await hasJoined;
    }`;
    const lookUp = send('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['billing'] });
    const fail = 'process.exitCode = 1';
    const run = (like: string, script: string) => runScript(['run', '--like', like, '--topic', 'orders'], script);

    it('advises a longer timeout only if none of its requests was refused', async () => {
      expect((await run('kafka:4.4', joinAndSync + fail)).stderr).to.include('longer timeout');

      const refusedFetch = send('fetch', 2, FETCH, { clientId: 'billing' });
      const { stderr } = await run('kafka:4.4', joinAndSync + refusedFetch + fail);
      expect(stderr).to.include('Fetch version 2 is not served').and.not.include('longer timeout').and.not.include('kafka:2.8');
    });

    it('names the group protocols that the release lacks, unless the group has got a request', async () => {
      const cause = 'The broker serves no group.protocol=consumer';
      for (const like of ['kafka:3.6', 'kafka:3.9']) expect((await run(like, lookUp + fail)).stderr).to.include(cause);

      const describeGroup = send('describeGroups', 0, { groups: ['billing'] });
      expect((await run('kafka:3.6', lookUp + describeGroup + fail)).stderr).not.to.include(cause);
      expect((await run('kafka:4.4', lookUp + fail)).stderr).to.include('saw no harm');
    });
  });

  describe('with a profile and a release', () => {
    const production = {
      release: 'kafka:3.9',
      settings: {
        'auto.create.topics.enable': false,
        'log.message.timestamp.after.max.ms': '9223372036854775807',
        'log.message.timestamp.difference.max.ms': '9223372036854775807',
      },
      topics: { orders: { configs: { 'segment.bytes': 1000, 'message.timestamp.difference.max.ms': 9_000_000 } }, invoices: 1 },
    };

    it("applies the defaults of that release to production's topics, in either order of the flags", async () => {
      const file = writeProfile(production);
      const present = await check([file], writeAhead('invoices', 120));
      expect(present.stderr).to.include('Apache Kafka 4.0 and later refuse more than 60 minutes by default');
      expect(present.code).to.equal(0);

      for (const likes of [
        [file, 'kafka:4.4'],
        ['kafka:4.4', file],
      ]) {
        const { code, stderr } = await check(
          likes,
          `await write('orders'); await write('refunds'); try { ${writeAhead('invoices', 120)} } catch {}`,
        );
        expect(stderr)
          .to.include('production refuses a record for invoices')
          .and.include('the topic refunds')
          .and.include('log.message.timestamp.after.max.ms=3600000')
          .and.include('the release kafka:4.4')
          .and.match(/Not checked: .*segment\.bytes of orders/)
          .and.not.include('more than once');
        expect(code).to.equal(1);
      }
    });

    it('does not list a default that --override has replaced', async () => {
      const override = ['--override', 'log.message.timestamp.after.max.ms=9223372036854775807'];
      const args = ['check', '--worst-case=0', '--like', writeProfile(production), '--like', 'kafka:4.4', ...override];
      const { code, stderr } = await runScript(args, writeAhead('invoices', 120));
      expect(stderr).not.to.include('The defaults of');
      expect(code).to.equal(0);
    });

    it('keeps a value that is not the former default', async () => {
      const file = writeProfile({ ...production, settings: { 'log.message.timestamp.after.max.ms': 9_000_000 } });
      expect((await check([file, 'kafka:4.4'], writeAhead('invoices', 120))).code).to.equal(0);
    });

    it('warns of two releases, and refuses an unknown one', async () => {
      const file = writeProfile(production);
      const { code, stderr } = await check([file, 'kafka:4.3', 'kafka:9.9'], '');
      expect(stderr).to.include('one profile and one release').and.include('is not a release that Blumfeld imitates');
      expect(code).to.equal(2);
    });
  });
});
