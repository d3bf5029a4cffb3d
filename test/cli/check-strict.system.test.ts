/** A green result has compared something, and the flag to paste hides no lack of the application. */
import { expect } from 'chai';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { ACLS, ADMINISTRATOR, allow, AS_BILLING, checker, LOGIN, runScript, SERVICE, TOPICS } from '../support/check-runs.ts';

describe('the exit code of blumfeld check', function () {
  this.timeout(120_000);
  const { check, writeProfile } = checker();

  it('passes after one paste, and then fails for a lost right', async () => {
    const script = `${SERVICE} await asTest(() => read('invoices', 'reader-' + Date.now()))`;
    const { code, probableTestOnlyFlag } = await check(ADMINISTRATOR, script);
    expect([code, probableTestOnlyFlag]).to.deep.equal([
      1,
      "--test-only 'orders:WRITE,invoices:READ,test-reader,group:reader-*'",
    ]);

    const flags = [...AS_BILLING, ...splitShellWords(probableTestOnlyFlag ?? '')];
    expect((await check(ADMINISTRATOR, script, flags)).code).to.equal(0);
    expect((await check({ ...ADMINISTRATOR, acls: ACLS.slice(0, 2) }, script, flags)).lacking).to.deep.equal([
      'READ on the group billing',
    ]);
  });

  describe('with a group of eight random characters', () => {
    const script =
      "await asTest(() => write('payments')); await read('payments', 'billing'); await write('invoices'); await asTest(() => read('invoices', '9f3ac01b'))";
    const withoutRead = { ...ADMINISTRATOR, topics: { payments: 1, invoices: 1 }, acls: ACLS.slice(1) };

    it('prints a flag that hides no lost right on a topic of that length', async () => {
      const healthy = { ...withoutRead, acls: [...withoutRead.acls, allow('READ', 'TOPIC', 'payments')] };
      const flags = [...AS_BILLING, ...splitShellWords((await check(healthy, script)).probableTestOnlyFlag ?? '')];

      expect((await check(healthy, script, flags)).code).to.equal(0);
      expect((await check(withoutRead, script, flags)).lacking).to.deep.equal(['READ on the topic payments']);
    });

    it('names that right as not checked if the pattern has no kind', async () => {
      const { code, notChecked } = await check(withoutRead, script, [
        ...AS_BILLING,
        '--test-only',
        'payments:WRITE,????????:READ',
      ]);
      expect([code, notChecked.join().includes('READ on the topic payments')]).to.deep.equal([0, true]);
    });
  });

  it('does not take an operation that a DENY forbids for an action of the tests', async () => {
    const acls = [...ACLS, allow('WRITE', 'TOPIC', 'orders'), { ...allow('WRITE', 'TOPIC', 'orders'), permissionType: 'DENY' }];

    const { code, probableTestOnlyFlag } = await check({ ...ADMINISTRATOR, acls }, "await write('orders')");
    expect([code, probableTestOnlyFlag]).to.deep.equal([1, null]);
  });

  it('says after the paste that a further action may be a lost right', async () => {
    const flags = [...AS_BILLING, '--test-only', 'orders:WRITE'];
    expect((await check(ADMINISTRATOR, SERVICE, flags)).notes.join()).to.include('production has lost these rights');
  });

  it('prints on the screen how production would grant a right that may be lost', async () => {
    const acls = [...ACLS.slice(1), allow('WRITE', 'TOPIC', 'orders')];
    const args = ['check', '--like', writeProfile({ ...ADMINISTRATOR, acls }), '--worst-case=0', ...AS_BILLING];
    const { stderr } = await runScript(args, "await write('orders'); await read('orders', 'billing')");

    expect(stderr).to.include('kafka-acls --add --allow-principal User:billing --operation Read --topic orders');
    expect(stderr).to.include('production may be wrong');
  });

  it('prints flags for several lacks that work as they stand', async () => {
    const script = "await write('invoices'); await write('audit'); await write('scratch-' + Date.now())";
    const { stderr } = await check(ADMINISTRATOR, script);
    const flags = splitShellWords(/^If only the tests use one of these.*?: (.*)$/m.exec(stderr)?.[1] ?? '');

    expect(flags).to.deep.equal(['--test-only', 'audit', '--test-only', 'scratch-*']);
    expect((await check(ADMINISTRATOR, script, [...AS_BILLING, ...flags])).code).to.equal(0);
  });

  describe('if production has lost a topic that the login may create', () => {
    const profile = { ...ADMINISTRATOR, acls: [...ACLS, { ...allow('ALL', 'TOPIC', 'billing-'), patternType: 'PREFIXED' }] };
    const script = "await write('invoices'); await asTest(() => create('billing-state')); await write('billing-state')";

    it('fails if only the tests create it', async () => {
      const { code, lacking } = await check(profile, script, [...AS_BILLING, '--test-only', 'billing-state:CREATE']);
      expect([code, lacking]).to.deep.equal([1, ['the topic billing-state']]);
    });

    it('passes otherwise, and names the topic and the flag as not checked', async () => {
      const { code, notChecked } = await check(profile, script);
      expect([code, notChecked.join().includes('--test-only billing-state:CREATE')]).to.deep.equal([0, true]);
    });
  });

  it('needs no right on an internal topic that production leaves out of the list of topics', async () => {
    const start = "await asTest(() => write('orders')); await read('orders', 'billing'); const admin = await open('admin');";
    const flags = [...AS_BILLING, '--test-only', 'orders:WRITE'];

    const listing = `${start} for (const topic of await admin.listTopics()) await admin.fetchTopicOffsets(topic)`;
    expect((await check(ADMINISTRATOR, listing, flags)).lacking).to.deep.equal([]);
    const naming = `${start} await admin.fetchTopicOffsets('__consumer_offsets')`;
    expect((await check(ADMINISTRATOR, naming, flags)).lacking).to.deep.equal(['DESCRIBE on the topic __consumer_offsets']);
  });

  it('says after failed tests what the profile has changed for the topics that they used', async () => {
    const topics = { orders: 3, invoices: { partitions: 1, configs: { 'compression.type': 'zstd' } }, unused: 9 };
    const settings = { 'log.message.timestamp.type': 'LogAppendTime', 'group.max.size': 100, 'log.retention.ms': 604800000 };
    const script = "await create('orders'); await write('invoices'); process.exit(3)";
    const { nextStep } = await check({ topics, settings }, script, []);

    expect(nextStep)
      .to.include('invoices has compression.type=zstd')
      .and.include('orders has 3 partitions instead of 1')
      .and.include('log.message.timestamp.type=LogAppendTime')
      .and.not.match(/unused|group.max.size|retention/);
  });

  it('names the changes for each request if the tests create a topic under several names', async () => {
    const script = `
      const admin = await open('admin');
      for (const numPartitions of [1, 2, 2]) await admin.createTopics({ topics: [{ topic: 'test-' + require('crypto').randomUUID(), numPartitions }] });
      process.exit(3)`;
    const { nextStep } = await check({ topics: { orders: 1 } }, script, ['--test-name', 'test-*=orders']);

    expect(nextStep).to.include('changed: orders has 1 partition instead of 2. ');
  });

  it("names the login's unused group if the tests have another one", async () => {
    const script = "await write('invoices'); await asTest(() => write('orders')); await read('orders', 'renamed')";
    const { notes } = await check(ADMINISTRATOR, script);
    expect(notes.join()).to.include('--test-name NAME=billing');
  });

  it('names a topic as unchecked that only an ACL of the login has, and no test used', async () => {
    const { code, notChecked } = await check({ ...ADMINISTRATOR, topics: { invoices: 1 } }, "await write('invoices')");
    expect([code, notChecked.join().includes('orders, which production lacks')]).to.deep.equal([0, true]);
  });

  it("names the application's group as unchecked if the tests have renamed it", async () => {
    const script = "await asTest(() => write('orders')); await read('orders', 'renamed')";
    const { code, notChecked } = await check(ADMINISTRATOR, script, [...AS_BILLING, '--test-only', 'orders:WRITE,renamed']);
    expect([code, notChecked.join().includes("the application's group")]).to.deep.equal([0, true]);
  });

  it('asks for no CREATE on a topic that has lost its only ACL', async () => {
    const { lacking } = await check({ ...ADMINISTRATOR, acls: ACLS.toSpliced(1, 1) }, "await write('invoices')");
    expect(lacking).to.deep.equal(['WRITE on the topic invoices']);
  });

  for (const [principal, command] of [
    ['User:billing', 'kafka-acls --remove --deny-principal User:billing --operation Write --topic invoices'],
    ['User:*', 'kafka-acls --list --resource-pattern-type match --topic invoices'],
  ]) {
    it(`prints for a DENY of ${principal}: ${command}`, async () => {
      const acls = [...ACLS, { ...allow('WRITE', 'TOPIC', 'invoices'), principal, permissionType: 'DENY' }];
      const { lacks } = await check({ ...ADMINISTRATOR, acls }, "await write('invoices')");
      expect(lacks.map((lack) => lack.command)).to.deep.equal([command]);
    });
  }

  it('prints a flag that hides no missing topic, also if a right or a group has its name', async () => {
    const profile = { ...ADMINISTRATOR, acls: [...ACLS, allow('READ', 'TOPIC', 'refunds')] };
    const script =
      "await write('invoices'); await asTest(async () => { await write('refunds'); await read('invoices', 'refunds'); })";
    const { stderr, probableTestOnlyFlag, testOnlyFlag } = await check(profile, script);
    expect(stderr).to.include(`add: ${probableTestOnlyFlag}\n`).and.not.include(`${testOnlyFlag}`);

    const { lacking } = await check(profile, script, [...AS_BILLING, ...splitShellWords(probableTestOnlyFlag ?? '')]);
    expect(lacking).to.deep.equal(['the topic refunds']);
  });

  for (const [situation, script, flags, phrase] of [
    ["the tests use none of production's topics", "await write('test')", [...AS_BILLING, '--test-only', 'test'], 'none of'],
    [
      'only an option names a topic of production',
      "await write('test')",
      [...AS_BILLING, '--test-only', 'test', '--topic', 'orders'],
      'none of',
    ],
    ['nothing names a principal', "await write('invoices')", [], '--principal'],
  ] as const) {
    it(`exits with 2 if ${situation}`, async () => {
      const { code, summary } = await check(ADMINISTRATOR, script, flags);
      expect([code, summary.includes(phrase)], summary).to.deep.equal([2, true]);
    });
  }

  for (const [situation, profile, script, flags, phrase] of [
    [
      'the ACLs are unknown',
      { topics: TOPICS, unknown: { acls: 'refused' } },
      '',
      AS_BILLING,
      'rights of User:billing on the topic',
    ],
    [
      'the rights on a group are unknown',
      LOGIN,
      "await (await open('admin')).describeGroups(['g'])",
      AS_BILLING,
      'on the group g',
    ],
    [
      "a topic is outside the profile's --topics",
      { topics: TOPICS, topicPattern: 'orders|invoices' },
      "await write('refunds')",
      [],
      'has refunds',
    ],
    [
      'only some clients log in',
      ADMINISTRATOR,
      "address = (await Broker.start({ port: 0, like: env.BLUMFELD_LIKE })).bootstrapServers; sasl = undefined; await write('orders')",
      ['--user', 'billing:secret'],
      'clients without a login',
    ],
  ] as const) {
    it(`exits with 2 if ${situation}`, async () => {
      const { code, summary } = await check(profile, `await write('invoices'); ${script}`, flags);
      expect([code, summary.includes(phrase)], summary).to.deep.equal([2, true]);
    });
  }

  it('needs no principal for a production without ACLs', async () => {
    const open = { acls: [], settings: { 'allow.everyone.if.no.acl.found': true } };
    expect((await check({ topics: TOPICS }, "await write('invoices')", [])).code).to.equal(0);
    expect((await check({ topics: TOPICS, ...open }, "await write('invoices')", [])).code).to.equal(0);
  });

  it('suggests no right on all groups for a group named *, and none for all users', async () => {
    const script = "await (await open('admin')).describeGroups(['*'])";
    expect((await check(ADMINISTRATOR, script)).lacks.map(({ command }) => command)).to.deep.equal([
      "kafka-acls --add --allow-principal User:billing --operation Describe --group '*' --resource-pattern-type prefixed",
    ]);
    const { stderr } = await check(ADMINISTRATOR, script, ['--principal', '*']);
    expect(stderr).to.include('would apply to all users').and.not.include('--allow-principal');
  });

  for (const [config, value] of [
    ['cleanup.policy', 'compact'],
    ['max.message.bytes', 100],
  ] as const) {
    it(`fails if ${config}=${value} refuses a record that no test looks for, unless --test-only names the write`, async () => {
      const profile = { ...ADMINISTRATOR, topics: { orders: 1, invoices: { configs: { [config]: value } } } };
      const script =
        "await asTest(() => write('orders')); await read('orders', 'billing'); await write('invoices', 'a'.repeat(200)).catch(() => {})";
      const flags = [...AS_BILLING, '--test-only', 'orders:WRITE'];

      const { code, summary } = await check(profile, script, flags);
      expect([code, summary]).to.deep.equal([1, 'the tests passed, but production refuses a record for invoices']);
      expect((await check(profile, script, [...flags, '--test-only', 'invoices:WRITE'])).code).to.equal(0);
    });
  }

  it("passes a record that a test's own fault or profile refuses", async () => {
    const script = `
      await write('invoices');
      const faulty = await Broker.start({ port: 0, like: env.BLUMFELD_LIKE });
      faulty.faults.on('Produce').error('MESSAGE_TOO_LARGE').once();
      const brokers = [faulty, await Broker.start({ port: 0, like: PROFILE, settings: { 'super.users': 'User:ANONYMOUS' } })];
      for (const broker of brokers) {
        address = broker.bootstrapServers;
        console.log(await write('invoices', broker === faulty ? 'a' : 'a'.repeat(2000)).catch((error) => error.type));
      }`;
    const { code, stdout } = await check(ADMINISTRATOR, script);
    expect([code, stdout]).to.deep.equal([0, 'MESSAGE_TOO_LARGE\n'.repeat(2)]);
  });
});
