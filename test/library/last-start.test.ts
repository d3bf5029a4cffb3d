/** The guard of a restart, with records that are written by hand. Each case differs from an accepted one in one rule. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { recordStart, refuseLostProtections, type StartRecord, startGuarded } from '../../src/library/description/last-start.ts';
import { PROTECTIONS } from '../../src/library/description/protections.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';

const NO_LEVELS = Object.fromEntries(PROTECTIONS.map(({ key }) => [key, 0]));
const DAY = { name: 'log.retention.ms', value: '86400000' };
const USER = { name: '--user', value: '' };

const recordOf = (levels: object, more: Partial<StartRecord> = {}): StartRecord => ({
  flags: [],
  files: [],
  inputs: [],
  levels: { ...NO_LEVELS, ...levels },
  ...more,
});

describe('The guard of a restart', () => {
  let folder: string;
  let dataDir: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-guard-'));
    dataDir = join(folder, 'data');
    mkdirSync(dataDir);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function judge(last: object, start: StartRecord): string {
    writeFileSync(join(dataDir, 'blumfeld.last-start'), JSON.stringify(last));
    try {
      refuseLostProtections(dataDir, start);
      return 'accepted';
    } catch (error) {
      return (error as Error).message;
    }
  }
  const isRefused = (last: StartRecord, start: StartRecord) => judge(last, start).startsWith('this start would lose');

  function createFile(name: string) {
    writeFileSync(join(folder, name), '');
    return join(folder, name);
  }

  it('refuses only a lower level', () => {
    const last = recordOf({ retentionMs: 5 }, { inputs: [DAY] });
    expect([4, 5, 6].map((retentionMs) => isRefused(last, recordOf({ retentionMs })))).to.deep.equal([true, false, false]);
  });

  it('refuses an input that has left its place, and takes a new value of a setting as intended', () => {
    const fromVariable = { ...DAY, variable: 'KAFKA_LOG_RETENTION_MS' };
    const hours = { name: 'log.retention.hours', value: '1' };
    const last = recordOf({ retentionMs: 5 }, { inputs: [fromVariable, hours] });
    const other = { name: 'log.retention.bytes', value: '1' };
    const starts = [[hours], [hours, other], [fromVariable, hours], [hours, DAY], [{ ...hours, value: '2' }]];
    expect(starts.map((inputs) => isRefused(last, recordOf({}, { inputs })))).to.deep.equal([true, true, false, false, false]);
  });

  it('looks only at the inputs of the protection that is lower', () => {
    expect(isRefused(recordOf({ retentionMs: 5 }, { inputs: [USER] }), recordOf({}))).to.equal(false);
  });

  it('takes no new setting for a waiver of the login, and no new flag for a waiver at all', () => {
    const listeners = { name: 'listeners', value: 'PLAINTEXT://:1' };
    const authorizer = { name: 'authorizer.class.name', value: 'x' };
    expect(isRefused(recordOf({ login: 2 }, { inputs: [USER] }), recordOf({}, { inputs: [listeners] }))).to.equal(true);
    expect(isRefused(recordOf({ acls: 1 }, { inputs: [authorizer] }), recordOf({}, { inputs: [USER] }))).to.equal(true);
  });

  it('wants a setting in the same place: a flag, a variable or a file', () => {
    const listeners = { name: 'listeners', value: 'x', variable: 'KAFKA_LISTENERS' };
    const last = recordOf({ login: 2 }, { inputs: [listeners] });
    const places = [
      {},
      { variable: 'KAFKA_CFG_LISTENERS' },
      { variable: 'KAFKA_X' },
      { variable: 'KAFKA_Z' },
      { file: '/a' },
      { name: '--user' },
      { name: 'listener.security.protocol.map' },
    ];
    const results = places.map((place) => isRefused(last, recordOf({}, { inputs: [{ ...listeners, ...place }] })));
    expect(results).to.deep.equal([false, true, true, true, true, true, true]);
  });

  it('takes an edit of a file that is still given as intended, but not the same line in another file', () => {
    const file = createFile('a.properties');
    const other = createFile('b.properties');
    const last = recordOf({ retentionMs: 5 }, { files: [file], inputs: [{ ...DAY, file }] });
    const starts = [{}, { files: [file] }, { projectFile: file }, { files: [other], inputs: [{ ...DAY, file: other }] }];
    expect(starts.map((start) => isRefused(last, recordOf({}, start)))).to.deep.equal([true, false, false, true]);
  });

  it('follows the files of a renamed project, unless the former ones are still given', () => {
    const former = '/former/blumfeld.json';
    const file = createFile('blumfeld.json');
    const last = recordOf({ login: 2 }, { projectFile: former, inputs: [{ ...USER, file: former }] });
    const withPath = { ...last, dataDir: '/former/data' };

    for (const record of [last, withPath]) {
      const results = [file, former, undefined].map((projectFile) => isRefused(record, recordOf({}, { projectFile })));
      expect(results).to.deep.equal([false, false, true]);
    }
    expect(judge(withPath, recordOf({}))).to.include(`--project ${file}`);
    expect(isRefused({ ...last, dataDir }, recordOf({}, { projectFile: file }))).to.equal(true);
    expect(judge({ ...withPath, files: ['/former/missing.properties'] }, recordOf({}))).to.include('/former/missing.properties');
  });

  it("does not take another project's file for a moved one while the former exists", () => {
    mkdirSync(join(folder, 'other'));
    const former = createFile('other/blumfeld.json');
    const file = createFile('blumfeld.json');
    const last = recordOf({ login: 2 }, { projectFile: former, inputs: [{ ...USER, file: former }] });
    expect(isRefused(last, recordOf({}, { projectFile: file }))).to.equal(true);
  });

  it('takes each change between two starts of a container without a project as intended', () => {
    const container = { flags: ['--in-container'] };
    const pairs = [
      [container, container],
      [container, {}],
      [{}, container],
      [container, { ...container, projectFile: '/a' }],
    ];
    const results = pairs.map(([last, start]) =>
      isRefused(recordOf({ login: 2 }, { inputs: [USER], ...last }), recordOf({}, start)),
    );
    expect(results).to.deep.equal([false, true, true, true]);
  });

  it('says what the last start had, and how to give each protection up', () => {
    const inputs = [{ ...DAY, variable: 'KAFKA_LOG_RETENTION_MS' }, USER];
    const last = recordOf({ retentionMs: 5 }, { inputs, flags: ['--user alice'] });
    expect(judge(last, recordOf({})).split('\n').slice(1)).to.deep.equal([
      'Repeat what its last start had: KAFKA_LOG_RETENTION_MS=86400000 --user alice',
      'To give that up on purpose, add --override log.retention.ms=604800000',
    ]);
    expect(judge({ ...last, levels: { ...last.levels, login: 2 } }, recordOf({}))).to.include('on purpose, delete ');
  });

  it('refuses a damaged record, and accepts none', () => {
    expect(refuseLostProtections(dataDir, recordOf({}))).to.equal(undefined);
    const damages = [{ levels: {} }, { flags: [1] }, { files: [{}] }, { inputs: [{ name: 'a' }] }, { inputs: 1 }];
    for (const record of [[], ...damages.map((damage) => ({ ...recordOf({}), ...damage }))])
      expect(judge(record, recordOf({})), JSON.stringify(record)).to.include('damaged');
  });

  it('names the flags and the ports that have changed', async () => {
    const warnings: string[] = [];
    for (const [flags, ports] of [
      [['a', 'b'], undefined],
      [['a', 'b'], { broker: 1, console: 2, registry: 3 }],
      [['a', 'c'], { broker: 1 }],
      [['a'], { console: 1, registry: 4 }],
    ] as const)
      await recordStart(dataDir, recordOf({}, { flags, ports }), (line) => warnings.push(line));

    expect(warnings).to.deep.equal([
      'unlike the last start, this one is with c, and without b',
      'unlike the last start, this one is without c',
      'port 2 (console) is no longer free, so this start has 1',
      'port 3 (registry) is no longer free, so this start has 4',
    ]);
  });

  it('does not write an unchanged record again', async () => {
    const inodes: number[] = [];
    for (const flags of [['a'], ['a'], ['b']]) {
      await recordStart(dataDir, recordOf({}, { flags }), () => undefined);
      inodes.push(statSync(join(dataDir, 'blumfeld.last-start')).ino);
    }
    expect([inodes[1] === inodes[0], inodes[2] === inodes[0]]).to.deep.equal([true, false]);
  });

  it("records a program's start once it has a protection", async () => {
    const start = (options: object) => startGuarded(dataDir, parseBrokerOptions(options), () => Promise.resolve('started'));
    for (const options of [{}, { settings: { 'log.retention.ms': 1 } }]) await start(options);
    expect(existsSync(join(dataDir, 'blumfeld.last-start'))).to.equal(false);

    await start({ port: 1, settings: { 'log.retention.hours': 1000, 'num.partitions': 2 }, users: { alice: 'secret' } });
    const refusal = await start({}).catch(String);
    expect(refusal)
      .to.include('log.retention.hours=1000')
      .and.include('--user alice')
      .and.not.match(/secret|--port/);

    rmSync(join(dataDir, 'blumfeld.last-start'));
    await start({ settings: { 'log.retention.hours': 1000 } });
    await start({ settings: { 'log.retention.hours': 1 } });
    expect(await start({})).to.equal('started');
  });
});

describe('The level of a protection', () => {
  const TWO = { listeners: 'A://:1,B://:2,CONTROLLER://:3' };
  const mapped = (a: string, b: string, controller = 'PLAINTEXT') => ({
    ...TWO,
    'listener.security.protocol.map': `A:${a},B:${b},CONTROLLER:${controller}`,
  });
  const withNodes = (a: string, nodes: string) => ({
    listeners: 'A://:1,NODES://:2',
    'listener.security.protocol.map': `A:${a},NODES:${nodes}`,
  });
  const AUTHORIZER = { 'authorizer.class.name': 'x' };
  const UNLIMITED = Number.MAX_SAFE_INTEGER;

  const cases: [key: string, settings: Record<string, string>, level: number, flags?: object][] = [
    ['login', {}, 2, { hasUsers: true }],
    ['login', mapped('SSL', 'PLAINTEXT', 'SASL_SSL'), 0],
    ['login', mapped('SASL_SSL', 'PLAINTEXT'), 1],
    ['login', mapped('SASL_SSL', 'SASL_PLAINTEXT'), 2],
    ['tls', {}, 2, { hasAutoTls: true }],
    ['tls', mapped('SASL_SSL', 'SASL_PLAINTEXT'), 1],
    ['tls', withNodes('SASL_SSL', 'SASL_PLAINTEXT'), 2],
    ['login', withNodes('SSL', 'SASL_PLAINTEXT'), 0],
    ['login', withNodes('SASL_SSL', 'PLAINTEXT'), 1],
    ['clientCertificates', { 'ssl.client.auth': 'required' }, 0],
    ['clientCertificates', { ...mapped('SSL', 'PLAINTEXT'), 'ssl.client.auth': ' Required', other: 'required' }, 1],
    ['clientCertificates', { 'ssl.client.auth': 'requested' }, 0, { hasAutoTls: true }],
    ['acls', {}, 0],
    ['acls', {}, 1, { hasUsers: true }],
    ['acls', AUTHORIZER, 1],
    ['acls', { 'authorizer.class.name': ' ' }, 0, { hasUsers: true }],
    ['denialWithoutAcl', {}, 0, { hasUsers: true }],
    ['denialWithoutAcl', AUTHORIZER, 1],
    ['denialWithoutAcl', { ...AUTHORIZER, 'allow.everyone.if.no.acl.found': 'TRUE' }, 0],
    ['denialWithoutAcl', { 'allow.everyone.if.no.acl.found': 'false' }, 0],
    ['denialWithoutAcl', { 'allow.everyone.if.no.acl.found': 'false' }, 1, { hasUsers: true }],
    ['retentionMs', {}, 604_800_000],
    ['retentionMs', { 'log.retention.hours': '1', 'log.retention.minutes': '2' }, 120_000],
    ['retentionMs', { 'log.retention.minutes': '2', 'log.retention.ms': '0' }, 0],
    ['retentionMs', { 'log.retention.ms': '-1' }, UNLIMITED],
    ['retentionBytes', { 'log.retention.bytes': '5' }, 5],
    ['noDeletion', { 'log.cleanup.policy': 'compact' }, 1],
    ['noDeletion', { 'log.cleanup.policy': 'compact,delete' }, 0],
  ];
  for (const [key, settings, level, flags = {}] of cases)
    it(`${key} is ${level} with ${JSON.stringify({ ...settings, ...flags })}`, () => {
      const setUp = { values: new Map(Object.entries(settings)), hasUsers: false, hasAutoTls: false, ...flags };
      expect(PROTECTIONS.find((protection) => protection.key === key)?.measure(setUp)).to.equal(level);
    });
});
