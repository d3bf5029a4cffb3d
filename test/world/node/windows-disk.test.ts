import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { client, readAll } from '../../support/kafkajs.ts';
import { batchOf } from '../../hostile/victim.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { refuseRemovals } from '../../support/refused-removals.ts';
import { asOnWindows, type Refusal } from '../../support/windows-disk.ts';

const REFUSALS: readonly Refusal[] = [
  { operation: 'sync', code: 'EPERM' },
  { operation: 'sync', code: 'EACCES' },
  { operation: 'open', code: 'EISDIR' },
  { operation: 'open', code: 'EACCES' },
];

describe('A Windows file system', () => {
  let dataDir: string;
  let restore = (): void => undefined;

  beforeEach(() => {
    dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-windows-'));
  });
  afterEach(() => {
    restore();
    rmSync(dataDir, { recursive: true, force: true });
  });

  for (const refusal of REFUSALS) {
    it(`replaces files even if the ${refusal.operation} of a directory is refused with ${refusal.code}`, async () => {
      restore = asOnWindows(refusal);
      const files = new NodeFiles();
      await files.replaceFile(`${dataDir}/f`, 'one');
      await files.syncDirectory(dataDir);
      expect(files.readFile(`${dataDir}/f`).toString()).to.equal('one');
    });
  }

  it('reports an error if a directory to sync is missing', async () => {
    restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    const failure = await new NodeFiles().syncDirectory(`${dataDir}/none`).catch((error: unknown) => error);
    expect(failure).to.have.property('code', 'ENOENT');
  });

  it('removes files and folders that are in use for a moment, and makes no hard links', async () => {
    restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    const files = new NodeFiles();
    files.makeDirectory(`${dataDir}/folder`);
    files.writeFile(`${dataDir}/file`, 'one');
    expect(files.hardLink(`${dataDir}/file`, `${dataDir}/link`)).to.equal(false);
    files.remove(`${dataDir}/file`);
    await files.removeLater(`${dataDir}/folder`);
    expect(files.list(dataDir)).to.deep.equal([]);
  });

  it('lets a broker fork and stop while its temporary folders are in use', async () => {
    const files = new NodeFiles();
    refuseRemovals(files, /./, 'ENOTEMPTY');
    const broker = await Broker.start({ port: 0, topics: { orders: 1 }, world: { files } });
    try {
      const fork = await broker.fork();
      const topics = [...fork.services.image.topicsByName.keys()];
      await fork.stop();
      expect(topics).to.include('orders');
    } finally {
      await broker.stop();
    }
  });

  it('locks a file for one owner at a time, and removes the file even while it is locked', async () => {
    restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    const files = new NodeFiles();
    const path = `${dataDir}/.lock`;
    const unlock = await files.lock(path);
    expect(unlock).not.to.equal(undefined);
    expect(await files.lock(path)).to.equal(undefined);
    files.remove(path);
    unlock?.();
    expect(files.stat(path)).to.equal(undefined);
    (await files.lock(path))?.();
  });

  it('lets a broker move a replica to another log directory', async () => {
    restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    const directories = [`${dataDir}/a`, `${dataDir}/b`];
    const fatal: Error[] = [];
    const settings = { 'log.dirs': directories.join(',') };
    const broker = await Broker.start({ port: 0, topics: { moved: 1 }, settings, onFatal: (reason) => void fatal.push(reason) });
    const plain = new PlainClient(address(broker.bootstrapServers));
    const produced = async (): Promise<number | undefined> => {
      const topicData = [{ name: 'moved', partitionData: [{ index: 0, records: batchOf(['one']) }] }];
      const { responses } = await plain.call('produce', { acks: -1, timeoutMs: 10_000, topicData }, 9, 'test');
      return responses[0]?.partitionResponses[0]?.errorCode;
    };
    try {
      expect(await produced()).to.equal(0);
      const path = directories.find((one) => !existsSync(`${one}/moved-0`)) ?? '';
      await plain.call('alterReplicaLogDirs', { dirs: [{ path, topics: [{ name: 'moved', partitions: [0] }] }] }, 2, 'test');
      while (!existsSync(`${path}/moved-0`)) expect(await produced()).to.equal(0);
      expect([await produced(), fatal]).to.deep.equal([0, []]);
    } finally {
      plain.close();
      await broker.stop();
    }
  });

  it('lets a broker create topics, store and delete records, shut down cleanly and restart', async () => {
    restore = asOnWindows({ operation: 'sync', code: 'EPERM' });
    const fatal: Error[] = [];
    const start = (): Promise<Broker> =>
      Broker.start({
        port: 0,
        dataDir,
        topics: { kept: 1, gone: 2 },
        onFatal: (reason) => void fatal.push(reason),
        settings: { 'log.segment.delete.delay.ms': 0 },
      });
    const first = await start();
    const kafka = client(first.bootstrapServers);
    const producer = kafka.producer();
    const admin = kafka.admin();
    await Promise.all([producer.connect(), admin.connect()]);
    for (const topic of ['kept', 'gone']) await producer.send({ topic, messages: [{ value: 'one' }] });
    await admin.deleteTopics({ topics: ['gone'] });
    await Promise.all([producer.disconnect(), admin.disconnect()]);
    await first.stop();
    const second = await start();
    const [record] = await readAll(client(second.bootstrapServers), ['kept'], 1);
    expect(record?.value?.toString()).to.equal('one');
    await second.stop();
    expect(fatal).to.deep.equal([]);
  });
});
