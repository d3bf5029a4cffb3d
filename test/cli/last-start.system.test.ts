/** A restart keeps the login, TLS, the ACLs and the retention of the last start. */
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { describeStart, recordStart, refuseLostProtections } from '../../src/library/description/last-start.ts';
import { parseStartWords } from '../support/described-start.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { CHECKOUT } from '../support/locations.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const AUTHORIZER = '--override authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const FOREVER = '--override log.retention.ms=-1';
const USER = '--user admin:hunter2';

describe('a restart', function () {
  this.timeout(60_000);
  const { at, read, write, run } = useProjectFolder();

  it('without its login is refused, until the record is deleted', async () => {
    await run(`start ${USER} --override ssl.key.password=hunter3 --override num.partitions=2`);
    expect(read('data/blumfeld.last-start')).to.not.include('hunter');

    for (const line of ['start', 'start -d'])
      expect((await run(line, 1)).stderr.split('\n')).to.deep.equal([
        `blumfeld: this start would lose the login and the authorizer of the data in ${at('data')}`,
        "Repeat what its last start had: --user admin --override 'ssl.key.password=[hidden]' --override num.partitions=2 --port 0 --no-control",
        `To give that up on purpose, delete ${at('data/blumfeld.last-start')}`,
        '',
      ]);

    rmSync(at('data/blumfeld.last-start'));
    expect((await run('start')).stderr).to.equal('');
  });

  it('without its retention is refused, and other changes get one line', async () => {
    await run(`start ${FOREVER} --topic a`);
    expect((await run('start', 1)).stderr).to.include('on purpose, add --override log.retention.ms=604800000\n');
    expect((await run('start --override log.retention.ms=604800000')).stderr).to.equal(
      `blumfeld: unlike the last start, this one is with --override log.retention.ms=604800000, and without ${FOREVER}\n`,
    );
    await run('start');
  });

  for (const command of ['start', 'cluster --brokers 1'])
    for (const [file, flag] of [
      ['blumfeld.json', ''],
      ['profile.json', ' --like profile.json'],
    ] as const)
      it(`by ${command} is refused without the flag that overrode the retention of ${file}`, async () => {
        const setShortRetention = (ms: number) => write(file, JSON.stringify({ settings: { 'log.retention.ms': `${ms}` } }));
        setShortRetention(60_000);
        await run(`${command}${flag} ${FOREVER}`);
        expect((await run(`${command}${flag}`, 1)).stderr).to.include('would lose the longer retention');

        setShortRetention(90_000);
        await run(`${command}${flag}`);
      });

  it('is advised with an equals sign where the flag needs one', () => {
    const { flags } = describeLine('--for-containers=kafka:1 --worst-case=leader --port 1');
    expect(flags).to.deep.equal(['--for-containers=kafka:1', '--worst-case=leader', '--port 1']);
  });

  it('of a container may lack a variable', async () => {
    const start = 'start --in-container --host 127.0.0.1 --data-dir data';
    await run(start, 0, { KAFKA_LOG_RETENTION_MS: '-1' });
    expect((await run('start', 1)).stderr).to.include('had: KAFKA_LOG_RETENTION_MS=-1 --in-container');
    await run(start);
  });

  it('in a container is refused without the login of a start outside', async () => {
    await run(`start ${USER}`);
    expect((await run('start --in-container --host 127.0.0.1 --data-dir data', 1)).stderr).to.include('would lose the login');
  });

  it('keeps the protections in the file of --write-settings, unless that is deleted', async () => {
    await run(`start ${USER} ${FOREVER} --write-settings out`);
    const text = read('out');

    const { stderr } = await run('start --override num.partitions=3 --write-settings out', 1);
    expect(stderr).to.include('out would lose the login, the authorizer and the longer retention; repeat');
    expect(read('out')).to.equal(text);
    await run(`start ${USER} ${FOREVER} --override num.partitions=3 --write-settings out`);
  });

  it('of a cluster is refused without its login or the retention of its profile', async () => {
    write('profile.json', JSON.stringify({ settings: { 'log.retention.ms': '-1' } }));
    await run(`cluster --brokers 1 ${USER} --like profile.json`);
    expect((await run('cluster --brokers 1 --like profile.json', 1)).stderr).to.include('would lose the login');
    expect((await run(`cluster --brokers 1 ${USER}`, 1)).stderr).to.include('would lose the longer retention');
    expect(existsSync(at('cluster/broker-1/blumfeld.last-start'))).to.equal(false);
  });

  /** A word in braces is the content of a properties file, and one in upper case is a variable. */
  function describeLine(line: string) {
    const words = line.split(' ').filter(Boolean);
    const variables = words.filter((word) => word.startsWith('KAFKA_'));
    const args = words
      .filter((word) => !variables.includes(word))
      .map((word) => {
        if (!word.startsWith('{')) return word;
        write('server.properties', word.slice(1, -1).replaceAll(';', '\n'));
        return at('server.properties');
      });

    const options = parseStartWords(args, Object.fromEntries(variables.map((word) => word.split('=') as [string, string])));
    return describeStart(
      options,
      args.find((word) => word.endsWith('.properties')),
    );
  }

  const SASL_FILE = '{listeners=A://:1;listener.security.protocol.map=A:SASL_SSL}';
  const DENY = '--override allow.everyone.if.no.acl.found=false';
  for (const [first, second, loss] of [
    ['--tls auto', '', 'TLS'],
    [`--tls auto ${USER}`, USER, 'TLS'],
    [`${USER} --user b:c`, '--user b:d', undefined],
    [USER, '--override listeners=PLAINTEXT://:1', 'the login and the authorizer'],
    [`{listeners=PLAINTEXT://:1} ${USER}`, '{listeners=PLAINTEXT://:2}', 'the login and the authorizer'],
    [USER, `${USER} --override authorizer.class.name=`, undefined],
    [USER, `${SASL_FILE} ${AUTHORIZER}`, undefined],
    [SASL_FILE, '', 'the login and TLS'],
    [SASL_FILE, '{num.partitions=1}', undefined],
    [`${SASL_FILE} --host localhost`, '{listeners=PLAINTEXT://:1}', undefined],
    ['--tls auto --override ssl.client.auth=required', '--tls auto', 'the login with certificates'],
    [`${USER} ${DENY}`, USER, 'the refusal of what no ACL allows'],
    [AUTHORIZER, '', 'the authorizer and the refusal of what no ACL allows'],
    [AUTHORIZER, '--override authorizer.class.name=', undefined],
    ['--override log.retention.hours=169', '', 'the longer retention'],
    ['--override log.retention.hours=168', '', undefined],
    ['--override log.retention.minutes=10', '', undefined],
    [FOREVER, '--override log.retention.hours=1', undefined],
    [FOREVER, '{log.retention.hours=-1}', undefined],
    [`{log.retention.hours=1} ${FOREVER}`, '{log.retention.hours=1}', 'the longer retention'],
    ['{log.retention.ms=-1}', '', 'the longer retention'],
    ['{log.retention.ms=-1}', '{num.partitions=1}', undefined],
    ['KAFKA_LOG_RETENTION_MS=-1', '', 'the longer retention'],
    ['KAFKA_LOG_RETENTION_MS=-1', 'KAFKA_LOG_RETENTION_MS=5', undefined],
    ['{log.retention.bytes=9} --override log.retention.bytes=-1', '{log.retention.bytes=9}', 'the larger retention'],
    ['--property log.cleanup.policy=compact', '', 'the cleanup policy that keeps old records'],
    ['--override offsets.retention.minutes=99999', '', 'the longer retention of committed offsets'],
  ] as const)
    it(`after "${first}" with "${second}" ${loss === undefined ? 'is allowed' : `would lose ${loss}`}`, async () => {
      await recordStart(at(''), describeLine(first), () => undefined);
      const check = () => refuseLostProtections(at(''), describeLine(second));
      if (loss === undefined) expect(check).to.not.throw();
      else expect(check).to.throw(`would lose ${loss} of the data`);
    });

  it('reads the record as it was first stored, and refuses a damaged one', () => {
    mkdirSync(at('data'));
    copyFileSync(join(CHECKOUT, 'test/fixtures/last-start.json'), at('data/blumfeld.last-start'));
    const check = () => refuseLostProtections(at('data'), describeLine(''));
    expect(check).to.throw(/the login, TLS, the authorizer and the longer retention of .*\n.*KAFKA_LOG_RETENTION_MS=-1 /);

    const text = read('data/blumfeld.last-start');
    const record = JSON.parse(text) as object;
    const changes = [{ levels: {} }, { levels: null }, { inputs: [null] }, { files: [1] }, { flags: undefined }];
    for (const damaged of [
      '',
      '\0'.repeat(9),
      text.slice(0, 99),
      ...changes.map((change) => JSON.stringify({ ...record, ...change })),
    ]) {
      write('data/blumfeld.last-start', damaged);
      expect(check, damaged).to.throw('the record of the last start is damaged');
    }
  });

  for (const release of ['this release', '2.0'])
    it(`follows a project that was renamed since a start of ${release}`, async () => {
      write('old/blumfeld.json', JSON.stringify({ users: { ann: 'a' }, settings: { 'log.retention.ms': 60_000 } }));
      await run(`start --project old/blumfeld.json ${FOREVER}`);
      if (release === '2.0')
        write('old/data/blumfeld.last-start', read('old/data/blumfeld.last-start').replace(/,"dataDir":"[^"]*"/, ''));
      renameSync(at('old'), at('new'));

      const { stderr } = await run('start --project new/blumfeld.json', 1);
      expect(stderr).to.include('would lose the longer retention of').and.not.include(at('old'));
      write('new/blumfeld.json', '{}');
      await run(`start --project new/blumfeld.json ${FOREVER}`);
    });

  it('in the same process keeps a relative data directory, although the working directory has changed', async () => {
    const formerFolder = process.cwd();
    mkdirSync(at('other'));
    try {
      process.chdir(at(''));
      await using broker = await Broker.start({ port: 0, settings: { 'log.dirs': 'data' } });
      process.chdir(at('other'));
      await broker.restart();
    } finally {
      process.chdir(formerFolder);
    }
    expect(existsSync(at('other/data'))).to.equal(false);
  });

  const PROTECTED = { users: { admin: 'hunter2' }, settings: { 'log.retention.ms': -1 } };
  const findRefusal = (start: Promise<{ stop(): Promise<void> }>): Promise<string> =>
    start.then((kafka) => kafka.stop()).then(() => 'started', String);

  it('by the library is refused as one by the command', async () => {
    await run(`start ${USER} ${FOREVER}`);
    const start = (options: object) => findRefusal(Broker.start({ port: 0, ...options }));
    const dataDir = at('data');

    expect(await start({ dataDir })).to.include('would lose the login, the authorizer and the longer retention');
    expect(await start({ settings: { 'log.dirs': dataDir } })).to.include('would lose the login');
    expect(await start({ dataDir, users: PROTECTED.users })).to.include(
      "on purpose, add settings['log.retention.ms'] = '604800000'",
    );
    expect(await start({ dataDir, ...PROTECTED })).to.equal('started');
    expect(await start({ dataDir, ...PROTECTED, settings: { 'log.retention.ms': 604_800_000 } })).to.equal('started');
    expect(await start({ dataDir, users: PROTECTED.users })).to.equal('started');
  });

  for (const [command, start] of Object.entries({
    start: (options: object) => Broker.start({ port: 0, dataDir: at('own'), ...options }),
    'cluster --brokers 1': (options: object) => Cluster.start({ brokers: 1, dataDir: at('own'), ...options }),
  }))
    it(`by ${command} or the library keeps what the library's start had`, async () => {
      expect(await findRefusal(start({}))).to.equal('started');
      expect(existsSync(at('own/blumfeld.last-start'))).to.equal(false);

      expect(await findRefusal(start(PROTECTED))).to.equal('started');
      expect(read('own/blumfeld.last-start')).to.not.include('hunter2');
      expect(await findRefusal(start({}))).to.include('would lose the login, the authorizer and the longer retention');
      expect((await run(`${command} --data-dir own`, 1)).stderr).to.include(`had: ${FOREVER} --user admin\n`);
    });
});
