/** Tests that `meta.properties` is written and read like java.util.Properties. */
import { expect } from 'chai';
import {
  formatMetaProperties,
  type MetaProperties,
  readMetaProperties,
  ensureMetaProperties,
} from '../../../src/log/directories/meta-properties.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { FilesInMemory } from '../../support/files-in-memory.ts';

const IDENTITY = { clusterId: '4L6g3nShT-eMCtK--X86sw', nodeId: 1, directoryId: 'U0NSzs5MRFCWG_YBqsIJvA' };

describe('meta.properties', () => {
  it('has the same format as in Apache Kafka', () => {
    expect(formatMetaProperties(IDENTITY, Date.UTC(2026, 10, 22, 14, 25, 35))).to.equal(
      '#\n#Sun Nov 22 14:25:35 UTC 2026\nnode.id=1\ndirectory.id=U0NSzs5MRFCWG_YBqsIJvA\nversion=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n',
    );
  });

  const read = (content: string | undefined) => {
    const files = new FilesInMemory();
    if (content !== undefined) files.writeFile('/data/meta.properties', content);
    return readMetaProperties(files, '/data');
  };

  it('may have its lines in any order, with spaces, comments and both kinds of line endings', () => {
    expect(read(formatMetaProperties(IDENTITY, 0))).to.deep.equal(IDENTITY);
    const text = `# a\r\n! b\r\ncluster.id = ${IDENTITY.clusterId} \r\nversion:1\r\nnode.id=1\r\nother=x\r\ndirectory.id=${IDENTITY.directoryId}`;
    expect(read(text)).to.deep.equal(IDENTITY);
  });

  it('gets a directory id if Apache Kafka before 3.7 has written the file without one', async () => {
    const files = new FilesInMemory();
    files.makeDirectory('/data');
    files.writeFile('/data/meta.properties', formatMetaProperties(IDENTITY, 0).replace(/directory\.id=.*\n/, ''));
    expect(readMetaProperties(files, '/data')).to.deep.equal({ ...IDENTITY, directoryId: '' });
    expect(await ensureMetaProperties(files, '/data', IDENTITY, 0)).to.deep.equal(IDENTITY);
    expect(files.readFile('/data/meta.properties').toString()).to.equal(formatMetaProperties(IDENTITY, 0));
  });

  it('is undefined if the file does not exist', () => {
    expect(read(undefined)).to.equal(undefined);
  });

  for (const [what, [from, to, sentence]] of Object.entries({
    'another version': [
      'version=1',
      'version=2',
      '/data/meta.properties is of version 2, and only version 1 is supported; restore the file',
    ],
    'that of ZooKeeper': ['version=1', 'version=0', '/data belongs to a broker in ZooKeeper mode'],
    'no cluster': ['cluster.id=', 'x=', '/data/meta.properties has no cluster.id; restore the file, or remove it and run'],
    'a node that is none': [
      'node.id=1',
      'node.id=one',
      '/data/meta.properties has node.id "one", which is not a valid node id; restore the file',
    ],
  } as const)) {
    it(`causes an error that gives the reason (${what})`, () => {
      expect(() => read(formatMetaProperties(IDENTITY, 0).replace(from, to))).to.throw(sentence);
    });
  }
});

describe('The identity of a log directory', () => {
  function formatted(identity: MetaProperties): FakeFiles {
    const files = new FakeFiles();
    files.makeDirectory('/data');
    files.writeFile('/data/meta.properties', formatMetaProperties(identity, 0));
    return files;
  }

  it('keeps node id 0, escaped characters and the stored directory id', async () => {
    const identity = { ...IDENTITY, nodeId: 0, clusterId: 'a=ü' };
    expect(await ensureMetaProperties(formatted(identity), '/data', { ...identity, directoryId: 'new' }, 0)).to.deep.equal(
      identity,
    );
  });

  it('has no negative node id and no empty cluster id', () => {
    expect(() => readMetaProperties(formatted({ ...IDENTITY, nodeId: -1 }), '/data')).to.throw('not a valid node id');
    expect(() => readMetaProperties(formatted({ ...IDENTITY, clusterId: '' }), '/data')).to.throw('has no cluster.id');
  });

  it('is created only if there is no folder of a partition', async () => {
    const files = new FakeFiles();
    files.makeDirectory('/data/lost+found');
    files.writeFile('/data/notes-1', '');
    expect(await ensureMetaProperties(files.copy(), '/data', IDENTITY, 0)).to.deep.equal(IDENTITY);
    files.makeDirectory('/data/orders-0');
    expect(await ensureMetaProperties(files, '/data', IDENTITY, 0).catch(String)).to.include(
      'holds orders-0 but no meta.properties',
    );
  });
});
