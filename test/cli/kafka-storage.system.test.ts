/** `kafka-storage format` with Apache Kafka's flags, and a cluster that starts from the formatted directory. */
import { expect } from 'chai';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Broker } from '../../src/library/broker.ts';
import {
  formatFeatureDependencies,
  computeInitialFeatureLevels,
  formatVersionMapping,
} from '../../src/cli/kafka-storage/format-features.ts';
import { runKafkaStorage } from '../../src/cli/kafka-storage/kafka-storage.ts';
import { readMetadataCopy } from '../../src/host/metadata/quorum-export.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { runCommand } from '../support/child-broker.ts';

describe('kafka-storage format', () => {
  /** The levels that Apache Kafka 4.4 writes for the same flags. */
  const LEVELS: readonly (readonly [string | undefined, readonly string[], string, Readonly<Record<string, number>>])[] = [
    ['3.9', [], '3.9-IV0', { 'metadata.version': 21 }],
    ['3.7', [], '3.7-IV4', { 'metadata.version': 19 }],
    [undefined, ['metadata.version=20'], '3.8-IV0', { 'metadata.version': 20 }],
    ['4.0', ['transaction.version=0'], '4.0-IV3', { 'metadata.version': 25, 'group.version': 1 }],
  ];
  for (const [release, features, version, levels] of LEVELS) {
    it(`sets the feature levels of ${release ?? ''} ${features.join(' ')}`, () => {
      const found = computeInitialFeatureLevels({ release, features, hasStaticVoters: false });
      expect([found.version, Object.fromEntries(found.levels)]).to.deep.equal([version, levels]);
    });
  }

  it('rejects the same arguments as Apache Kafka', () => {
    const refusal =
      (release: string | undefined, ...features: string[]) =>
      () =>
        computeInitialFeatureLevels({ release, features, hasStaticVoters: false });
    expect(refusal('9.9')).to.throw("Unknown metadata.version '9.9'. Supported metadata.version are: 3.3-IV3, 3.4-IV0");
    expect(refusal('3.9', 'metadata.version=20')).to.throw('Use --release-version instead');
    expect(refusal(undefined, 'nosuch=1')).to.throw('Unsupported feature: nosuch. Supported features are: eligible.leader');
    expect(refusal(undefined, 'share.version=9')).to.throw('No feature:share.version with feature level 9');
    expect(refusal(undefined, 'share.version')).to.throw("Can't parse feature=level string share.version");
    expect(refusal(undefined, 'kraft.version=0')).to.throw('Cannot set kraft.version to 0');
  });

  it('describes the features of a release like Apache Kafka', () => {
    expect(formatVersionMapping('4.0')).to.equal(
      'metadata.version=25 (4.0)\nkraft.version=1\ntransaction.version=2\ngroup.version=1\neligible.leader.replicas.version=0\nshare.version=0\nstreams.version=0\n',
    );
    expect(formatVersionMapping(undefined)).to.match(/^metadata\.version=33 \(4\.4-IV2\)\n/);
    expect(formatFeatureDependencies(['eligible.leader.replicas.version=1', 'metadata.version=21'])).to.equal(
      'eligible.leader.replicas.version=1 requires:\n    metadata.version=23 (4.0-IV1)\nmetadata.version=21 (3.9-IV0) has no dependencies.\n',
    );
    expect(() => formatFeatureDependencies(['metadata.version=99'])).to.throw('Unknown metadata.version 99');
  });

  describe('--standalone', () => {
    let folder: string;
    let dataDir: string;

    beforeEach(() => {
      folder = mkdtempSync(join(tmpdir(), 'blumfeld-format-'));
      dataDir = join(folder, 'data');
      writeFileSync(join(folder, 'config'), `listeners=PLAINTEXT://:9092,CONTROLLER://:9093\nlog.dirs=${dataDir}\n`);
    });
    afterEach(() => rmSync(folder, { recursive: true }));

    const listArguments = () => ['format', '-s', '-t', 'one', '-c', join(folder, 'config')];
    const hasCheckpoint = () => existsSync(join(dataDir, '__cluster_metadata-0', '00000000000000000000-0000000000.checkpoint'));

    async function startLikeOlderRelease(metadataDir = dataDir) {
      const settings = { listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0', 'metadata.log.dir': metadataDir };
      const broker = await Broker.start({ dataDir, like: 'kafka:4.0', settings, logLevel: 'error' });
      const { image } = broker.services;
      await broker.stop();
      const { state } = readMetadataCopy(new NodeFiles(), join(metadataDir, '__cluster_metadata-0'));
      return { level: image.featureLevel('metadata.version'), voterPort: state.voters?.[0]?.endpoints?.[0]?.port };
    }

    it("writes a voter for Apache Kafka, and leaves the levels and the port to Blumfeld's first start", async () => {
      const { stdout } = await runCommand(['kafka-storage', ...listArguments()]).ended;
      expect(hasCheckpoint()).to.equal(true);
      expect(await runCommand(['verify', dataDir]).ended).to.include({ code: 0 });

      const { level, voterPort } = await startLikeOlderRelease();
      expect(level).to.equal(25);
      expect(voterPort).to.be.a('number').and.not.to.equal(9093);
      expect(stdout).to.contain('Formatting metadata directory');
    });

    it('refuses a value that belongs to no option, without showing it', async () => {
      const args = ['kafka-storage', ...listArguments(), '--feature', 'group.version=1', 'share.version=0'];
      const { code, stderr } = await runCommand(args).ended;

      expect([code, hasCheckpoint()]).to.deep.equal([1, false]);
      expect(stderr).to.include('a value belongs to no option').and.not.include('share.version');
    });

    it('keeps the levels that a flag has chosen', async () => {
      await runKafkaStorage([...listArguments(), '-r', '3.9']);
      expect(await startLikeOlderRelease()).to.include({ level: 21 });
    });

    it('lets the first start choose another metadata.log.dir', async () => {
      await runKafkaStorage(listArguments());
      expect(await startLikeOlderRelease(join(folder, 'metadata'))).to.include({ level: 25 });
    });

    it('keeps the voter once Apache Kafka has begun a log', async () => {
      await runKafkaStorage(listArguments());
      writeFileSync(join(dataDir, '__cluster_metadata-0', '00000000000000000000.log'), '');
      expect(await startLikeOlderRelease()).to.include({ voterPort: 9093 });
    });

    it('writes no metadata log beside existing partitions', async () => {
      mkdirSync(join(dataDir, 'orders-0'), { recursive: true });
      expect(await runKafkaStorage(listArguments())).to.equal(0);
      expect(existsSync(join(dataDir, '__cluster_metadata-0'))).to.equal(false);
    });
  });

  it('accepts any cluster id, which the broker uses with the feature levels when it first starts', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-format-'));
    try {
      const data = join(folder, 'data');
      const config = join(folder, 'server.properties');
      writeFileSync(config, `node.id=1\nlog.dirs=${data}\n`);
      const clusterId = 'my cluster: #1\\ü';
      expect(
        await runKafkaStorage(['format', '-s', '-t', clusterId, '-c', config, '-r', '4.0', '-f', 'group.version=0']),
      ).to.equal(0);
      for (let start = 0; start < 2; start++) {
        const broker = await Broker.start({ port: 0, dataDir: data, logLevel: 'error' });
        const { image, clusterId: known } = broker.services;
        await broker.stop();
        expect([known, image.featureLevel('metadata.version'), image.featureLevel('group.version')]).to.deep.equal([
          clusterId,
          25,
          0,
        ]);
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
