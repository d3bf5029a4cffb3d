/** The data directory of the image, depending on mounted volumes. */
import { expect } from 'chai';
import { findDataDirectory, buildVolumeWarnings } from '../../../src/broker/settings/data-volumes.ts';
import { FilesInMemory } from '../../support/files-in-memory.ts';

const USUAL = '/var/lib/kafka/data';

describe('the data directory in a container', () => {
  const machine = (mounts: readonly string[], withData: readonly string[] = []): FilesInMemory => {
    const files = new FilesInMemory();
    files.makeDirectory('/proc/self');
    const lines = mounts.map((mount) => (mount.includes(' ') ? mount : `/dev/sda ${mount} ext4 rw 0 0`));
    files.writeFile('/proc/self/mounts', ['overlay / overlay rw 0 0', 'proc /proc proc rw 0 0', ...lines, ''].join('\n'));
    for (const directory of withData) {
      files.makeDirectory(directory);
      files.writeFile(`${directory}/meta.properties`, 'version=1\n');
    }
    return files;
  };

  const mounted: Record<string, string> = {
    '/bitnami': '/bitnami/kafka/data',
    '/bitnami/kafka': '/bitnami/kafka/data',
    '/bitnami/kafka/data': '/bitnami/kafka/data',
    '/tmp/kraft-combined-logs': '/tmp/kraft-combined-logs',
    '/tmp/kafka-logs': '/tmp/kafka-logs',
    '/var/lib/kafka': USUAL,
    '/var/lib/kafka/data': USUAL,
    '/kafka': '/kafka/data',
    '/bitnami/kafka/config': USUAL,
    '/var/lib/kafka/data-of-others': USUAL,
    'tmpfs /tmp tmpfs rw 0 0': USUAL,
    'tmpfs /tmp/kafka-logs tmpfs rw 0 0': '/tmp/kafka-logs',
  };
  for (const [mount, directory] of Object.entries(mounted)) {
    it(`is ${directory} if a volume is mounted at ${mount}`, () => {
      expect(findDataDirectory(machine([mount]), USUAL)).to.equal(directory);
    });
  }

  it('is on the volume that contains data', () => {
    const mounts = ['/var/lib/kafka/data', '/bitnami', '/tmp/kafka-logs'];
    expect(findDataDirectory(machine(mounts), USUAL)).to.equal(USUAL);
    for (const directory of ['/bitnami/kafka/data', '/tmp/kafka-logs', USUAL])
      expect(findDataDirectory(machine(mounts, [directory]), USUAL)).to.equal(directory);
  });

  it('must be configured if several volumes contain data', () => {
    const files = machine(['/bitnami', '/tmp/kafka-logs'], ['/bitnami/kafka/data', '/tmp/kafka-logs']);
    expect(() => findDataDirectory(files, USUAL)).to.throw(
      'several volumes contain data: /bitnami/kafka/data, /tmp/kafka-logs; set log.dirs (KAFKA_LOG_DIRS) to one of them, or unmount the others',
    );
  });

  it('causes a warning if it is not on a volume', () => {
    const files = machine(['/var/lib/kafka/data', '/mnt/with\\040blank']);
    const warningsOf = (settings: Record<string, string>, on = files) =>
      buildVolumeWarnings(on, [{ origin: 'environment', values: new Map(Object.entries(settings)) }]).warnings;
    expect(warningsOf({ 'log.dirs': '/var/lib/kafka/data/a, /mnt/with blank/b' })).to.deep.equal([]);
    expect(warningsOf({ 'log.dirs': '/var/lib/kafka/data,/other', 'metadata.log.dir': '/mnt' })).to.deep.equal([
      'no volume is mounted at /other, /mnt: the data there is lost when the container is removed',
    ]);
    expect(warningsOf({ 'log.dir': '/other' }, new FilesInMemory())).to.deep.equal([]);
  });
});
