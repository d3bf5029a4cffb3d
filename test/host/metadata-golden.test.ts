/**
 * Replays Apache Kafka's metadata logs and snapshots. A snapshot and the log up to the snapshot's end must result in the same
 * image.
 */
import { expect } from 'chai';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readSnapshot, listSnapshots } from '../../src/host/metadata/metadata-snapshot.ts';
import { MetadataState } from '../../src/host/metadata/metadata-state.ts';
import { generateImageRecords } from '../../src/machine/metadata/image-records.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { type MetadataRecord, readMetadataRecord, writeMetadataRecord } from '../../src/wire/metadata-record.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { FACTS } from '../support/protocol-data.ts';

const files = new NodeFiles();

function unpacked(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'blumfeld-golden-'));
  execFileSync('tar', ['-xzf', join(FACTS, 'disk', `${name}.tar.gz`), '-C', directory]);
  return directory;
}

/** The contents of an image, in an order that does not depend on the order of the records. */
function contents(image: MetadataImage) {
  const sorted = <V>(map: ReadonlyMap<string | number, V>) => [...map].sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    topics: sorted(image.topicsByName).map(([name, topic]) => [name, topic.id, sorted(topic.partitions)]),
    configs: [...image.listConfiguredResources()]
      .map(({ resource, configs }) => [`${resource.type} ${resource.name}`, sorted(configs)])
      .sort((a, b) => (String(a[0]) < String(b[0]) ? -1 : 1)),
    brokers: sorted(image.brokers).map(([id, broker]) => [id, { ...broker, features: sorted(broker.features) }]),
    controllers: sorted(image.controllers).map(([id, controller]) => [
      id,
      { ...controller, features: sorted(controller.features) },
    ]),
    features: sorted(image.features),
    acls: sorted(image.acls),
    scram: sorted(image.scramCredentials),
    quotas: sorted(image.clientQuotas).map(([key, quota]) => [key, sorted(quota.values)]),
    nextProducerId: image.nextProducerId,
  };
}

const shown = (record: MetadataRecord): string =>
  JSON.stringify(record, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));

function logUpTo(directory: string, endOffset: number): MetadataState {
  const state = new MetadataState();
  for (const batch of parseBatches(readFileSync(join(directory, '00000000000000000000.log')))) {
    if (batch.baseOffset < endOffset) state.load(batch, 0);
  }
  return state;
}

describe("Apache Kafka's metadata", () => {
  for (const name of ['before-cleaning', 'after-cleaning', 'killed']) {
    describe(name, () => {
      let root = '';
      let directory = '';
      before(() => {
        root = unpacked(name);
        directory = join(root, '__cluster_metadata-0');
      });
      after(() => rmSync(root, { recursive: true, force: true }));

      it('results in the same image from the log and from the snapshot', () => {
        const id = listSnapshots(files, directory).at(-1);
        if (id === undefined || id.endOffset === 0) throw new Error(`${name} has no snapshot`);
        const fromSnapshot = new MetadataState();
        for (const batch of readSnapshot(files, directory, id)) fromSnapshot.load(batch, 0);
        const fromLog = logUpTo(directory, id.endOffset);
        expect(contents(fromLog.committedImage)).to.deep.equal(contents(fromSnapshot.committedImage));
        expect(contents(fromLog.latestImage)).to.deep.equal(contents(fromLog.committedImage));
        expect([fromLog.kraftVersion, fromLog.voters]).to.deep.equal([fromSnapshot.kraftVersion, fromSnapshot.voters]);
      });

      it("is written to a snapshot with the same records as Apache Kafka's", () => {
        const id = listSnapshots(files, directory).at(-1);
        if (id === undefined || id.endOffset === 0) throw new Error(`${name} has no snapshot`);
        const state = new MetadataState();
        const kafkas: string[] = [];
        for (const batch of readSnapshot(files, directory, id)) {
          state.load(batch, 0);
          if (!batch.isControl) for (const { value } of decodeBatchRecords(batch)) kafkas.push(value?.toString('hex') ?? '');
        }
        const ours = [...generateImageRecords(state.committedImage)].map((record) =>
          writeMetadataRecord(record, 0).toString('hex'),
        );
        expect(ours[0]).to.equal(kafkas[0]);
        const readable = (records: string[]): string[] =>
          records.map((hex) => shown(readMetadataRecord(Buffer.from(hex, 'hex')))).sort();
        expect(readable(ours)).to.deep.equal(readable(kafkas));
        expect(ours.sort()).to.deep.equal(kafkas.sort());
      });

      it('contains all partitions that Apache Kafka returned to clients', () => {
        const { view } = JSON.parse(readFileSync(join(FACTS, 'disk', `${name}.json`), 'utf8')) as {
          view: { partitions: Record<string, unknown> };
        };
        const { committedImage } = logUpTo(directory, Number.MAX_SAFE_INTEGER);
        const seen = Object.keys(view.partitions).filter((partition) => !partition.startsWith('__'));
        const known = [...committedImage.topicsByName.values()].flatMap((topic) =>
          [...topic.partitions.keys()].map((i) => `${topic.name}-${i}`),
        );
        expect(known).to.include.members(seen);
        expect(committedImage.featureLevel('metadata.version')).to.equal(33);
        expect(committedImage.acls.size).to.be.above(0);
        expect(committedImage.scramCredentials.size).to.be.above(0);
        expect(committedImage.clientQuotas.size).to.be.above(0);
      });
    });
  }
});
