/** `blumfeld produce` and `consume`: exact bytes, formats like kcat's, and closed pipes. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { escapeBytesForTerminal } from '../../src/cli/client/output.ts';
import { OutputBuffer } from '../../src/cli/client/output-buffer.ts';
import { compileRecordFormat } from '../../src/cli/client/record-format.ts';
import { type Done, runClient, startClient } from '../support/client-command.ts';
import { client } from '../support/kafkajs.ts';
import { needs } from '../support/skips.ts';

const SECONDS = 1000;

/** Escape sequences, a carriage return, invalid UTF-8 and a null byte. */
const HOSTILE = Buffer.from('\u001b[2J\u001b]0;owned\u0007a\r\u009bb\xff\xfe\0é', 'latin1');

describe('blumfeld produce and consume', function () {
  this.timeout(60 * SECONDS);
  let broker: Broker;

  beforeEach(async () => {
    broker = await Broker.start({
      port: 0,
      topics: { three: 3, group: 1, follow: 1, lines: 1, exact: 1, again: 1, long: 1, waiting: 1, full: 1 },
    });
  });

  afterEach(() => broker.stop());

  const run = (args: string[], input?: Buffer | string): Promise<Done> => runClient(broker.bootstrapServers, args, input);
  const produce = async (args: string[], input?: Buffer | string): Promise<void> => {
    const { code, stdout, stderr } = await run(['produce', ...args], input);
    expect([code, stdout.toString(), stderr]).to.deep.equal([0, '', '']);
  };

  it('report a missing topic, and suggest a similar name', async () => {
    const { code, stderr } = await run(['produce', 'folow', 'lost']);
    const asked = 'blumfeld: Topic folow does not exist, so the broker is asked to create it; did you mean follow?\n';
    expect([code, stderr]).to.deep.equal([0, asked]);
    expect((await run(['consume', 'folow'])).stdout.toString()).to.equal('lost\n');
    expect((await run(['produce', 'folow', 'again'])).stderr).to.equal('');
  });

  it('do not suggest the same name if another client has just created the topic', async () => {
    broker.faults.on('Metadata', { topic: 'follow' }).error('UNKNOWN_TOPIC_OR_PARTITION').once();

    const { stderr } = await run(['produce', 'follow', 'first']);
    expect(stderr).to.equal('blumfeld: Topic follow does not exist, so the broker is asked to create it\n');
  });

  it("suggest the flags that correspond to kcat's flags", async () => {
    const hintFor = async (...args: string[]) => {
      const { code, stderr } = await run(args);
      return `${code} ${stderr}`;
    };
    const of = (flag: string, hint: string, command: string) =>
      `2 blumfeld: Unknown option '${flag}'; did you mean ${hint}? See blumfeld ${command} --help\n`;
    expect(await hintFor('consume', '-b', '127.0.0.1:1', '-t', 'x')).to.equal(of('-b', '--bootstrap-server', 'consume'));
    expect(await hintFor('consume', '-t', 'x')).to.equal(of('-t', 'blumfeld consume TOPIC', 'consume'));
    expect(await hintFor('consume', 'x', '-o', '-10')).to.equal(of('-o', '--from', 'consume'));
    expect(await hintFor('group', 'reset', 'x', '-o', 'end')).to.equal(of('-o', '--to', 'group'));
    expect(await hintFor('produce', '-P', 'x')).to.equal(of('-P', 'blumfeld produce', 'produce'));
    expect(await hintFor('consume', '-Q', 'x')).to.equal("2 blumfeld: Unknown option '-Q'; see blumfeld consume --help\n");
  });

  it('suggest what replaces the long flags of other tools', async () => {
    expect((await run(['consume', 'x', '--from-beginning'])).stderr).to.include('--from beginning, which is the default?');
    expect((await run(['consume', 'x', '--max-messages=1'])).stderr).to.include('did you mean --max?');
    expect((await run(['produce', 'x', '--file', 'seed.jsonl'])).stderr).to.include('blumfeld produce TOPIC < FILE?');
  });

  it('warn if a value is the name of a file', async () => {
    const { code, stderr } = await run(['produce', 'file-names', 'package.json']);
    expect(code).to.equal(0);
    expect(stderr).to.include('write < package.json for its lines');

    await produce(['file-names', '--raw', 'package.json']);
    await produce(['file-names', 'src', 'package.json/x', '', 'x'.repeat(5000)]);
  });

  it('write each line as a record, and print the same lines again', async () => {
    await produce(['lines', '--raw'], 'one\ntwo\r\n\nlast');
    expect((await run(['consume', 'lines'])).stdout.toString()).to.equal('one\ntwo\r\n\nlast\n');
    await produce(['lines', 'of', 'arguments']);
    expect((await run(['consume', 'lines', '--from', '-2'])).stdout.toString()).to.equal('of\narguments\n');
  });

  for (const like of ['kafka:0.11', 'kafka:1.1', 'kafka:2.1', 'kafka:2.4', 'kafka:2.8', 'kafka:2.8-kraft']) {
    it(`work with a cluster like ${like}`, async () => {
      await using older = await Broker.start({ port: 0, like });
      const written = await runClient(older.bootstrapServers, ['produce', 'new', 'old']);
      expect(written.code, written.stderr).to.equal(0);
      const read = await runClient(older.bootstrapServers, ['consume', 'new']);
      expect([read.code, read.stdout.toString()]).to.deep.equal([0, 'old\n']);
    });
  }

  it('name the first release that has zstd', async () => {
    await using older = await Broker.start({ port: 0, like: 'kafka:2.0', topics: { old: 1 } });
    const written = await runClient(older.bootstrapServers, ['produce', 'old', 'one', '--compression', 'zstd']);
    expect(written.stderr).to.include('older than Apache Kafka 2.1, and does not know zstd');
  });

  it('preserve all bytes, with any compression and in JSON', async () => {
    const value = Buffer.concat([HOSTILE, Buffer.alloc(5000, 'a'), Buffer.from([10, 13, 0])]);
    const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
    for (const codec of codecs)
      await produce(['exact', '--compression', codec, '--delimiter', '', '--key', codec, '--header', 'h=1=2'], value);
    const { stdout } = await run(['consume', 'exact', '--format', '%s']);
    expect(stdout.equals(Buffer.concat(codecs.map(() => value)))).to.equal(true);
    const json = await run(['consume', 'exact', '--json']);
    await produce(['again', '--json'], json.stdout);
    const expected = codecs.map((key) => ({ key, value: { base64: value.toString('base64') }, headers: [['h', '1=2']] }));
    const timestamps = (json.values as { timestamp: number }[]).map(({ timestamp }) => timestamp);
    expect((await run(['consume', 'again', '--json'])).values).to.deep.equal(
      expected.map((record, offset) => ({ topic: 'again', partition: 0, offset, timestamp: timestamps[offset], ...record })),
    );
  });

  it('choose the same partition for a key as Java and kafkajs producers', async () => {
    const keys = Array.from({ length: 50 }, (_unused, i) => `key ${i}`);
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'three', messages: keys.map((key) => ({ key, value: 'kafkajs' })) });
    await producer.disconnect();
    await produce(['three', '--key-separator', '\\t'], keys.map((key) => `${key}\tblumfeld\n`).join(''));
    const { stdout } = await run(['consume', 'three', '--format', '%s %p %k\\n']);
    const lines = stdout.toString().trimEnd().split('\n');
    const of = (client: string) =>
      lines
        .filter((line) => line.startsWith(client))
        .map((line) => line.slice(client.length))
        .sort();
    expect(of('blumfeld')).to.have.length(keys.length).and.to.deep.equal(of('kafkajs'));
  });

  it('start at the given position in the given partitions', async () => {
    for (const partition of [0, 1, 2]) await broker.produce('three', 'x', { partition });
    for (const partition of ['0', '1']) await produce(['three', '--partition', partition, 'a', 'b']);
    const of = async (...args: string[]) => (await run(['consume', 'three', '--format', '%s', ...args])).stdout.toString();
    expect(await of('--partition', '0', '--from', '-2')).to.equal('ab');
    expect(await of('--partition', '0,1', '--from', '-1')).to.equal('bb');
    expect(await of('--from', 'end')).to.equal('');
    expect(await of('--partition', '1', '--from=-2', '--max', '1')).to.equal('a');
    expect((await of('--from', '1h')).split('').toSorted().join('')).to.equal('aabbxxx');
    const missing = await run(['consume', 'three', '--partition', '3']);
    expect([missing.code, missing.stderr]).to.deep.equal([4, 'blumfeld: Topic three has no partition 3\n']);
  });

  it('commit only the offsets of printed records if --group is given', async () => {
    await produce(['group'], '1\n2\n3\n');
    const next = async () => (await run(['consume', 'group', '--group', 'readers', '--max', '1'])).stdout.toString();
    expect([await next(), await next(), await next()]).to.deep.equal(['1\n', '2\n', '3\n']);
  });

  it('commit the printed records while they wait for more', async () => {
    await produce(['waiting'], '1\n2\n3\n');
    const { process: child, done } = startClient(broker.bootstrapServers, ['consume', 'waiting', '--group', 'waiters']);
    try {
      await broker.waitFor({ group: 'waiters', lag: 0 }, { timeoutMs: 40 * SECONDS });
    } finally {
      child.kill('SIGKILL');
    }
    expect((await done).stdout.toString()).to.equal('1\n2\n3\n');
  });

  it('fail and commit nothing if standard output cannot be written', async function () {
    needs(this, '/dev/full', existsSync('/dev/full'));
    await produce(['full'], '1\n2\n');
    const tool = `kafka-console-consumer --bootstrap-server ${broker.bootstrapServers} --topic full --from-beginning`;
    const env = { ...process.env, KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers };
    for (const args of [
      'consume full --group full --max 1',
      `${tool} --group full --max-messages 1`,
      'consume full',
      'topic list',
    ]) {
      const command = `"${process.execPath}" build/bin/main.cjs ${args} > /dev/full; echo $?`;
      const { stdout, stderr } = await promisify(execFile)('bash', ['-c', command], { env });
      expect(stdout, args).to.equal('1\n');
      expect(stderr, args).to.include('Standard output cannot be written: ENOSPC');
    }
    await produce(['full', '3']);
    expect((await run(['consume', 'full', '--group', 'full', '--max', '1'])).stdout.toString()).to.equal('1\n');
  });

  it('print new records with --follow, and end quietly when the pipe is closed', async () => {
    const { process: child, done } = startClient(broker.bootstrapServers, ['consume', 'follow', '--follow']);
    const first = new Promise<string>((resolve) => void child.stdout?.once('data', (chunk: Buffer) => resolve(chunk.toString())));
    await produce(['follow', 'live']);
    expect(await first).to.equal('live\n');
    child.stdout?.destroy();
    await produce(['follow', 'unread']);
    const { code, stderr } = await done;
    expect([code, stderr]).to.deep.equal([0, '']);
  });

  it('end quietly in a pipe to `head`', async () => {
    await produce(['long'], 'a line\n'.repeat(50_000));
    const command = `set -o pipefail; "${process.execPath}" build/bin/main.cjs consume long | head -1`;
    const env = { ...process.env, KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers };
    const { stdout, stderr } = await promisify(execFile)('bash', ['-c', command], { env });
    expect([stdout, stderr]).to.deep.equal(['a line\n', '']);
  });

  it('hide aborted records unless --uncommitted is given', async () => {
    for (const value of ['first', 'second']) await broker.produce('follow', value);
    const producer = client(broker.bootstrapServers).producer({
      transactionalId: 'aborts',
      idempotent: true,
      maxInFlightRequests: 1,
    });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'follow', messages: [{ value: 'aborted' }] });
    await transaction.abort();
    await producer.disconnect();
    await produce(['follow', 'after']);
    expect((await run(['consume', 'follow', '--from', '2'])).stdout.toString()).to.equal('after\n');
    expect((await run(['consume', 'follow', '--from', '2', '--uncommitted'])).stdout.toString()).to.equal('aborted\nafter\n');
    const all = (await run(['consume', 'follow'])).stdout.toString().split(/(?<=\n)/);
    for (const count of [1, 2, 3, 100])
      expect((await run(['consume', 'follow', '--from', `-${count}`])).stdout.toString()).to.equal(all.slice(-count).join(''));
  });

  it('escape control characters of records on a terminal', () => {
    const shown = '\\x1b[2J\\x1b]0;owned\\x07a\\r\\x9bb\\xff\\xfe\\x00\\xe9';
    expect(escapeBytesForTerminal(HOSTILE)).to.equal(shown);
    expect(escapeBytesForTerminal(Buffer.from('é\t\u202eabc\n'))).to.equal('é\t\\u202eabc\n');
    const record = { offset: 1, timestamp: 2, key: null, value: HOSTILE, headers: [] };
    const format = compileRecordFormat('\\x1b[1m%s\\n');
    const output = new OutputBuffer();
    format({ topic: 't', partition: 0, record }, true, output);
    expect(output.take().toString()).to.equal(`\u001b[1m${shown}\n`);
    format({ topic: 't', partition: 0, record }, false, output);
    expect(output.take().includes(HOSTILE)).to.equal(true);
  });

  it('report an invalid line, format or position', async () => {
    const line = await run(['produce', 'three', '--json'], '{"value":"a"}\n{"key":"b"}\n');
    expect([line.code, line.stderr]).to.deep.equal([
      1,
      'blumfeld: Line 2 has no value\nNot stored: any input after line 1\nStored: all other lines (1)\n',
    ]);
    expect((await run(['consume', 'three', '--format', '%s\\n'])).stdout.toString()).to.match(/^a$/m);
    const bytes = await run(['produce', 'three', '--json'], '{"value":{"base64":"AQ*ID"}}\n');
    expect([bytes.code, bytes.stderr]).to.deep.equal([1, 'blumfeld: Line 1 has a value that is not valid base64\n']);
    const format = await run(['consume', 'three', '--format', '%x']);
    expect([format.code, format.stderr]).to.match(/^2,blumfeld: --format does not support %x; use %s, /);
    for (const from of ['yesterday', '@99999999999999999999'])
      expect((await run(['consume', 'three', '--from', from])).stderr).to.include(`blumfeld: --from ${from} is not a position; `);
  });
});
