import { expect } from 'chai';
import { findImageKind, selectRelease } from '../../src/containers/images.ts';

describe('--testcontainers', () => {
  it('knows images behind a prefix, and no other names', () => {
    const images = [
      'hub.example:5000/mirror/apache/kafka:4.0.0',
      'ours/broker:1',
      'notapache/kafka',
      'confluentinc/cp-kafka-connect',
    ];
    expect(images.map((image) => findImageKind(image, ['ours/broker']))).to.deep.equal([
      'broker',
      'broker',
      undefined,
      undefined,
    ]);
  });

  for (const [image, hasZooKeeper, release, warningCount] of [
    ['confluentinc/cp-kafka:7.6.1', true, 'kafka:3.6', 0],
    ['confluentinc/confluent-local:7.5.0', false, 'kafka:3.5-kraft', 0],
    ['confluentinc/cp-kafka:5.4.3', true, 'kafka:2.4', 0],
    ['confluentinc/cp-kafka:6.2.1', true, 'kafka:2.8', 0],
    ['bitnami/kafka:3.6.1-debian-11-r0', false, 'kafka:3.6-kraft', 0],
    ['apache/kafka:4.0.0', false, 'kafka:4.0.0', 0],
    ['apache/kafka:4.0.1', false, 'kafka:4.0', 0],
    ['apache/kafka', false, undefined, 0],
    ['apache/kafka:9.9.0', false, undefined, 1],
    ['ours/broker:3.1', false, undefined, 1],
  ] as const) {
    it(`serves ${image} as ${release ?? 'the newest release'}`, async () => {
      const warnings: string[] = [];
      expect(await selectRelease(image, hasZooKeeper, (warning) => void warnings.push(warning))).to.equal(release);
      expect(warnings).to.have.length(warningCount);
    });
  }
});
