/** What `produce` stores and says when brokers stop, refuse records, or create no topic. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { formatUnacknowledgedLines } from '../../src/cli/client/unconfirmed.ts';
import { runClient, startClient } from '../support/client-command.ts';

const numbers = (from: number, count: number): number[] => Array.from({ length: count }, (_unused, i) => from + i);
const lines = (from: number, count: number): string => `${numbers(from, count).join('\n')}\n`;

describe('blumfeld produce, after a failure,', function () {
  this.timeout(120_000);

  it('stores every line once and in order if one of three brokers shuts down', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics: { orders: 3 } });
    const { process: child, done } = startClient(cluster.bootstrapServers, ['produce', 'orders'], lines(0, 300), true);
    await cluster.waitFor({ topic: 'orders', messages: 300 }, { timeoutMs: 60_000 });
    const [stopping] = cluster.brokers;
    if (stopping === undefined) throw new Error('the cluster has no broker');
    const fault = stopping.faults.on('Produce').after().hold().once();
    child.stdin?.write(lines(300, 300));
    await cluster.waitFor(() => fault.hits.length > 0, { timeoutMs: 60_000 });
    await stopping.stop();
    child.stdin?.end(lines(600, 300));
    const { code, stderr } = await done;
    expect([code, stderr]).to.deep.equal([0, '']);
    const messages = await cluster.messages('orders');
    expect(messages.map(({ value }) => Number(value)).toSorted((a, b) => a - b)).to.deep.equal(numbers(0, 900));
    for (const partition of [0, 1, 2]) {
      const values = messages.filter((one) => one.partition === partition).map(({ value }) => Number(value));
      expect(values).to.deep.equal(values.toSorted((a, b) => a - b));
    }
  });

  it('stores no argument whose bytes Node.js has replaced, because they are not UTF-8', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const latin1AsReceived = Buffer.from('café', 'latin1').toString();
    for (const args of [[latin1AsReceived], ['--key', latin1AsReceived, 'a'], ['--header', `name=${latin1AsReceived}`, 'a']]) {
      const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'orders', '--raw', ...args]);
      expect([code, stderr.includes('is not valid UTF-8')], stderr).to.deep.equal([2, true]);
    }
    expect(await broker.messages('orders')).to.deep.equal([]);
  });

  it('names the lines that were not stored, also while its input stays open', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 }, settings: { 'message.max.bytes': '1000' } });
    const input = `a\nb\n${'x'.repeat(2000)}\nc\n`;
    const { code, stderr } = await startClient(broker.bootstrapServers, ['produce', 'orders'], input, true).done;
    expect([code, ...stderr.split('\n').slice(1)]).to.deep.equal([
      1,
      'Not stored: lines 3-4, and any input after line 4',
      'Stored: all other lines (2)',
      '',
    ]);
    expect((await broker.messages('orders')).map(({ value }) => value)).to.deep.equal(['a', 'b']);
  });

  it('names the lines that were stored before one that it refuses', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const input = '{"value":"a"}\n{"value":"b"}\n{"valeu":"c"}\n{"value":"d"}\n';
    const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'orders', '--json'], input);
    expect([code, ...stderr.split('\n')]).to.deep.equal([
      1,
      'blumfeld: Line 3 has the unknown member "valeu"; did you mean "value"?',
      'Not stored: any input after line 2',
      'Stored: all other lines (2)',
      '',
    ]);
    expect((await broker.messages('orders')).map(({ value }) => value)).to.deep.equal(['a', 'b']);
  });

  it('names the limit that a record exceeds, and its config, as the library does', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 }, settings: { 'message.max.bytes': '1000' } });
    const value = 'x'.repeat(2000);
    const limit = 'max.message.bytes of topic orders is 1000; raise it, or write smaller records';

    for (const acks of ['all', '0'])
      expect((await runClient(broker.bootstrapServers, ['produce', 'orders', '--acks', acks, value])).stderr).to.include(limit);
    // The header of a batch has 61 bytes, and the record 9 besides its value.
    expect(await broker.produce('orders', value).catch(String)).to.include(
      `MESSAGE_TOO_LARGE for a batch of 2070 bytes: ${limit}`,
    );
  });

  it('names the lines without an answer at delivery.timeout.ms', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    broker.faults.on('Produce').after().silence().everyTime();
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-produce-'));
    const file = join(folder, 'client.properties');
    writeFileSync(file, 'delivery.timeout.ms=1500\n');
    const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'orders', 'a', 'b', '--command-config', file]);
    rmSync(folder, { recursive: true });
    expect(code).to.equal(1);
    expect(stderr).to.include('not delivered within 1500 ms').and.include('\nUnknown whether stored: lines 1-2\n');
  });

  it('warns that a retry without idempotence may have stored records twice', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    broker.faults.on('Produce').after().disconnect().once();
    const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'orders', 'a', '--acks', '1']);
    expect([code, (await broker.messages('orders')).length]).to.deep.equal([0, 2]);
    expect(stderr).to.include('1 of the records may be stored twice');
  });

  for (const [why, topic, settings, exitCode] of [
    ['auto.create.topics.enable=false', 'orders', { 'auto.create.topics.enable': 'false' }, 4],
    ['replication factor', 'orders', { 'default.replication.factor': '3' }, 4],
    ['the name is invalid', 'a b', {}, 1],
    ['TOPIC_AUTHORIZATION', 'orders', { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }, 1],
  ] as const)
    it(`names a topic that cannot be created: ${why}`, async () => {
      await using broker = await Broker.start({ port: 0, settings });
      const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', topic, 'a']);
      expect(stderr).to.include(`Topic ${topic}`).and.include(why);
      expect(code).to.equal(exitCode);
    });

  it('counts the lines that are too many to list', () => {
    const text = formatUnacknowledgedLines({ 'not stored': numbers(1, 30).map((n) => 2 * n), unknown: [1] }, 29, undefined);
    expect(text).to.match(/^Not stored: lines 2, 4, .*, 40 and 10 of the lines 42-60\nUnknown whether stored: line 1\n/);
  });
});
