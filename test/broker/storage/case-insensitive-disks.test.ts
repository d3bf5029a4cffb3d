/** Brokers on case-insensitive file systems. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import {
  isFileSystemCaseInsensitive,
  removeTopicsWithoutDirectories,
} from '../../../src/broker/storage/case-insensitive-disks.ts';
import { createLogger } from '../../../src/server/logger.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { FoldingFiles } from '../../support/folding-files.ts';

const DATA = '/data';

describe('A broker on a case-insensitive disk', () => {
  const TOPICS = { Orders: 2, orders: 3, other: 1 };

  /** Creates the state that an earlier release left when it failed to create the second topic's directories. */
  async function ruined(files: FakeFiles): Promise<FakeFiles> {
    const disk = files.copy();
    for (const partition of [0, 1]) await disk.removeLater(`${DATA}/orders-${partition}`);
    return disk;
  }

  const mend = (disk: FakeFiles, { services }: Broker): Promise<string[]> =>
    removeTopicsWithoutDirectories(new FoldingFiles(disk), services.logDirectories, services.controller);

  it('detects the disk by means of an existing file', async () => {
    const files = new FakeFiles(() => 0);
    await using broker = await Broker.start({ port: 0, dataDir: DATA, world: { files } });
    expect(broker.dataDirs.map((path) => isFileSystemCaseInsensitive(files, path))).to.deep.equal([false]);
    expect(broker.dataDirs.map((path) => isFileSystemCaseInsensitive(new FoldingFiles(files), path))).to.deep.equal([true]);
  });

  it('does not report an error if the disk fails meanwhile, because other disks can still be used', () => {
    const beforeOperation = (operation: string, path: string): void => {
      throw new StorageFailure(operation, path, 'EIO');
    };
    expect(isFileSystemCaseInsensitive(new FakeFiles(() => 0, { beforeOperation }), DATA)).to.equal(false);
  });

  it('removes only the topic whose directories could not be created', async () => {
    const files = new FakeFiles(() => 0);
    await using broker = await Broker.start({ port: 0, dataDir: DATA, topics: TOPICS, world: { files } });
    const disk = await ruined(files);
    const [sentence, ...more] = await mend(disk, broker);
    expect(sentence).to.contain('the topic orders is removed').and.to.contain('Orders-0');
    expect(more).to.deep.equal([]);
    expect([...broker.services.image.topicsByName.keys()]).to.deep.equal(['Orders', 'other']);
    expect(await mend(disk, broker)).to.deep.equal([]);
  });

  it('removes no topic that has records, and the error names the remedy', async () => {
    const files = new FakeFiles(() => 0);
    await using broker = await Broker.start({ port: 0, dataDir: DATA, topics: TOPICS, world: { files } });
    const disk = await ruined(files);
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value: null, timestamp: 0 }] });
    disk.open(`${DATA}/orders-2/${'0'.repeat(20)}.log`, 'write').write([records], 0);
    const refusal = await mend(disk, broker).catch((error: unknown) => error);
    expect(refusal)
      .to.be.instanceOf(Error)
      .with.property('message')
      .that.contains('both topics have records: copy the data directory');
    expect(broker.services.image.topicsByName.has('orders')).to.equal(true);
  });

  it('refuses two topics whose names differ only in case, but starts if an earlier release created them', async () => {
    const files = new FakeFiles(() => 0);
    const start = (disk: FakeFiles, topics = {}): Promise<Broker> =>
      Broker.start({
        port: 0,
        dataDir: DATA,
        topics,
        world: { files: new FoldingFiles(disk) },
        log: createLogger(new VirtualClock(0), () => undefined),
      });
    const refusal = await start(files, { Orders: 1, orders: 1 }).catch((error: unknown) => error);
    expect(refusal)
      .to.be.instanceOf(Error)
      .with.property('message')
      .that.contains("Topic 'orders' collides with existing topic: Orders");
    const other = new FakeFiles(() => 0);
    await (await Broker.start({ port: 0, dataDir: DATA, topics: TOPICS, world: { files: other } })).stop();
    const broker = await start(await ruined(other));
    expect([...broker.services.image.topicsByName.keys()]).to.deep.equal(['Orders', 'other']);
    await broker.stop();
  });
});
