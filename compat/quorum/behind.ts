/**
 * Suspends a Blumfeld broker until the controller has deleted the part of the metadata log that the broker needs next. After the
 * broker resumes, it must load a snapshot while clients send requests to it.
 */
import { readMetadataCopy } from '../../src/host/metadata/quorum-export.ts';
import { listSnapshots } from '../../src/host/metadata/metadata-snapshot.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { PlainClient } from '../../test/support/plain-client.ts';
import type { Checks } from '../checks.ts';
import { Admin } from './admin.ts';
import { nodesOf } from './shape.ts';
import { until } from '../until.ts';

const SLOW = 3;
/** So long because the controller looks for old segments only once a minute. */
const PATIENCE_MS = 240_000;
const SETTINGS = ['metadata.log.max.record.bytes.between.snapshots=2000', 'metadata.max.retention.bytes=1'];

export async function behind(checks: Checks, jars: string, folder: string): Promise<void> {
  const brokers = ['Blumfeld', 'Blumfeld', 'Blumfeld'] as const;
  const nodes = await nodesOf(jars, folder, { controllers: 1, brokers, settings: SETTINGS }).open();
  const admin = new Admin(nodes);
  const files = new NodeFiles();
  const metadataOf = (id: number): string => `${nodes.directoryOf(id).dataDirs[0]}/${METADATA_DIRECTORY}`;
  const snapshotsOf = (id: number): readonly number[] => listSnapshots(files, metadataOf(id)).map(({ endOffset }) => endOffset);
  const [controller = 0] = nodes.controllerIds;
  try {
    await admin.create('deleted', [[SLOW, 1, 2]]);
    await admin.create('again', [[SLOW, 1, 2]], { 'cleanup.policy': 'compact' });
    await admin.write({ topic: 'deleted', index: 0 }, 'soon gone');
    await admin.allInSync();
    nodes.signal(SLOW, 'SIGSTOP');
    const { offset } = readMetadataCopy(files, metadataOf(SLOW)).state.committedImage;
    await admin.delete(['deleted', 'again']);
    await admin.create('again', [[1, SLOW, 2]], { 'cleanup.policy': 'compact' });
    await admin.create('new', [[2, SLOW, 1]]);
    await admin.write({ topic: 'new', index: 0 }, 'while one is away');
    // Waits until the metadata log begins at a snapshot that is newer than the end of the broker's own log.
    await until(
      'a metadata log that begins later',
      () => Math.min(...snapshotsOf(controller)) > offset + 1,
      Boolean,
      PATIENCE_MS,
    );
    nodes.signal(SLOW, 'SIGCONT');
    await admin.allInSync();
    const [newest = 0] = snapshotsOf(SLOW).toReversed();
    checks.check('the broker has taken a snapshot', newest > offset + 1 ? undefined : `its newest one ends at ${newest}`);
    const client = new PlainClient(nodes.addressOf(SLOW));
    const { topics } = await client.call('metadata', { topics: null }, 12, 'behind');
    const resources = [{ resourceType: 2, resourceName: 'again', configurationKeys: ['cleanup.policy'] }];
    const { results } = await client.call('describeConfigs', { resources }, 4, 'behind');
    client.close();
    const names = topics.map(({ name }) => name ?? '').sort((a, b) => (a < b ? -1 : 1));
    checks.check('it knows the topics of the others', names.join() === 'again,new' ? undefined : names.join());
    const policy = results[0]?.configs[0]?.value;
    checks.check('a topic that was created again has its configs', policy === 'compact' ? undefined : String(policy));
    await admin.preferLeaders();
    await nodes.stopAll();
  } finally {
    nodes.signal(SLOW, 'SIGCONT');
    admin.close();
    await nodes.end();
  }
}
