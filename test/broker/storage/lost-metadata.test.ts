import { expect } from 'chai';
import type { DataDirectories } from '../../../src/broker/storage/data-directories.ts';
import { refuseLostMetadata } from '../../../src/broker/storage/lost-metadata.ts';
import type { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

const DIRECTORIES = { logDirs: [{ path: '/data' }], metadata: { path: '/data' } } as unknown as DataDirectories;
const TOPIC_ID_TEXT = 'version: 0\ntopic_id: lAUzRX3ZRWiZ95BSMdX_Dw';

describe('The check for a lost metadata log', () => {
  for (const [path, text, lastOffset, isRefused] of [
    ['orders-0/partition.metadata', TOPIC_ID_TEXT, -1, true],
    ['orders-0/partition.metadata', TOPIC_ID_TEXT, 0, false],
    [`orders-0.${'0'.repeat(32)}-stray/partition.metadata`, TOPIC_ID_TEXT, -1, false],
    ['orders-0/00000000000000000000.log', '', -1, false],
    ['replication-offset-checkpoint', '0\n0\n', -1, true],
    ['replication-offset-checkpoint', '', -1, false],
  ] as const)
    it(`${isRefused ? 'refuses' : 'accepts'} the last offset ${lastOffset} beside ${path} of ${text.length} bytes`, () => {
      const files = new FakeFiles();
      files.makeDirectory(`/data/${path}`.replace(/\/[^/]+$/, ''));
      files.writeFile(`/data/${path}`, text);

      const check = () => refuseLostMetadata(files, DIRECTORIES, { offset: lastOffset } as MetadataImage);
      if (isRefused) expect(check).to.throw('has lost its records');
      else expect(check).not.to.throw();
    });
});
