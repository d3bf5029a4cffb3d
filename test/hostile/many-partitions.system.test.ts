/** Tests thousands of partitions: memory, startup time and the number of open files stay limited. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { Victim } from './victim.ts';
import { needsLinux } from '../support/skips.ts';

const KIB = 1024;
const PARTITIONS = 300;
/** The limit of FileHandles, plus the files that every Node.js process opens. */
const MOST_OPEN_FILES = 1100;

const openFilesOf = (pid: number | 'self'): number => readdirSync(`/proc/${pid}/fd`).length;

describe('thousands of partitions', function () {
  this.timeout(60_000);

  before(function () {
    needsLinux(this, 'the test counts open files in /proc');
  });

  it('replace their checkpoint files a few at a time', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-handles-'));
    try {
      const files = new NodeFiles();
      const before = openFilesOf('self');
      const replaced = Promise.all(
        Array.from({ length: 300 }, (_, i) => files.replaceFile(join(folder, `${i}`), `content ${i}`)),
      );
      expect(openFilesOf('self') - before).to.be.below(40);
      await replaced;
      expect(readdirSync(folder).length).to.equal(300);
      expect(files.readFile(join(folder, '299')).toString()).to.equal('content 299');
      expect(openFilesOf('self') - before).to.be.below(5);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });

  it('use little memory while idle, and few open files on startup', async () => {
    // Uses a file system in memory if the machine has one. Otherwise the test would mostly measure thousands of syncs.
    const dataDir = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'blumfeld-many-'));
    const victim = await Victim.start({ dataDir });
    const before = victim.rssBytes();
    const topics = [{ name: 'many', numPartitions: PARTITIONS, replicationFactor: 1, assignments: [], configs: [] }];
    const created = await victim.ask('createTopics', 7, { topics, timeoutMs: 60_000, validateOnly: false });
    expect(created.topics[0]?.errorCode).to.equal(0);
    expect((victim.rssBytes() - before) / PARTITIONS / KIB, 'KiB per partition').to.be.below(60);
    expect(openFilesOf(victim.pid)).to.be.below(MOST_OPEN_FILES);
    await victim.restart('SIGKILL');
    expect(openFilesOf(victim.pid), 'right after a start').to.be.below(MOST_OPEN_FILES);
    const { topics: shown } = await victim.ask('metadata', 12, { topics: [{ name: 'many' }] });
    expect(shown[0]?.partitions.length).to.equal(PARTITIONS);
    await victim.serves();
    expect((await victim.stop()).code).to.equal(0);
    rmSync(dataDir, { recursive: true, force: true });
  });
});
