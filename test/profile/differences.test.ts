/** What `blumfeld profile --check` counts as a change, and what as not compared. */
import { expect } from 'chai';
import { diffProfiles } from '../../src/profile/differences.ts';
import { parseProfile } from '../../src/profile/profile-file.ts';
import { NO_RESPONSE_REASON } from '../../src/profile/reading/gaps.ts';

const profileOf = (members: object) => parseProfile(Buffer.from(JSON.stringify(members)), 'p.json').profile;

function compared(file: object, cluster: object) {
  const { changes, notCompared, isInterrupted } = diffProfiles(profileOf(file), profileOf(cluster));
  return {
    changes: changes.map((one) => `${one.what}: ${one.file} > ${one.cluster}`),
    skipped: [...notCompared.keys()],
    isInterrupted,
  };
}

const aclOf = (user: string, operation = 'READ') => ({
  principal: `User:${user}`,
  resourceType: 'TOPIC',
  resourceName: 'a',
  operation,
});

const CLUSTER = {
  release: 'kafka:4.1',
  features: { 'share.version': 0 },
  brokers: 3,
  settings: { 'log.retention.ms': 3_600_000, 'num.partitions': 1 },
  topicPattern: '.*',
  topics: { a: { partitions: 1, replicationFactor: 3 }, b: { partitions: 2, configs: { 'cleanup.policy': 'compact' } } },
  acls: [aclOf('x'), aclOf('y')],
  quotas: [{ user: 'x', values: { producer_byte_rate: 1 } }],
  schemas: { compatibility: 'FULL', subjects: { s: { versions: [{ id: 1, schema: '{"type":"int"}' }] } } },
};

describe('the differences between a file and a cluster', () => {
  it('include every member', () => {
    expect(compared(CLUSTER, CLUSTER)).to.deep.equal({ changes: [], skipped: [], isInterrupted: false });
    const changed = {
      release: 'kafka:4.2',
      features: { 'share.version': 1 },
      brokers: 4,
      settings: { ...CLUSTER.settings, 'num.partitions': 2 },
      topics: { a: { partitions: 2, replicationFactor: 2, configs: { 'retention.ms': 1 } }, c: 1 },
      acls: [aclOf('x'), aclOf('z')],
      schemas: {
        compatibility: 'NONE',
        subjects: { s: { compatibility: 'FULL', versions: [{ id: 2, schema: { type: 'int' } }, { schema: '"long"' }] } },
      },
    };
    expect(compared(CLUSTER, changed).changes).to.deep.equal([
      'release: kafka:4.1 > kafka:4.2',
      'features.share.version: 0 > 1',
      'brokers: 3 > 4',
      'settings.num.partitions: 1 > 2',
      'topics.a.partitions: 1 > 2',
      'topics.a.replicationFactor: 3 > 2',
      'topics.a.configs.retention.ms: null > 1',
      'topics.b: present > null',
      'topics.c: null > present',
      'acls[User:y ALLOW READ on TOPIC a (LITERAL, host *)]: present > null',
      'acls[User:z ALLOW READ on TOPIC a (LITERAL, host *)]: null > present',
      'quotas[{ "user": "x" }].producer_byte_rate: 1 > null',
      'schemas.compatibility: FULL > NONE',
      'schemas.subjects.s.compatibility: null > FULL',
      'schemas.subjects.s.versions.1.id: 1 > 2',
      'schemas.subjects.s.versions.2: null > AVRO "long"',
    ]);
    expect(compared({ ...CLUSTER, acls: undefined }, { ...CLUSTER, acls: [] }).changes).to.deep.equal(['acls: null > present']);
  });

  it('concern only what a short file names', () => {
    const short = {
      settings: { 'log.retention.hours': 1 },
      topics: { a: { configs: { 'retention.ms': 3_600_000 } } },
      acls: [aclOf('x')],
      schemas: { subjects: { s: { versions: [{ schema: '{ "type": "int" }' }] } } },
    };
    expect(compared(short, CLUSTER)).to.deep.include({ changes: [], skipped: [] });
    expect(compared({ topics: { b: 2 } }, CLUSTER).changes).to.deep.equal(['topics.b.configs.cleanup.policy: null > compact']);
    expect(compared({ acls: [aclOf('x', 'WRITE')] }, CLUSTER).changes).to.have.length(2);
  });

  it('leave out the gaps of either side, and values that were filled in by hand', () => {
    const gaps = ['settings', 'topics.a', 'topics.b.configs', 'acls', 'quotas', 'schemas'];
    const unknown = Object.fromEntries(gaps.map((what) => [what, 'denied']));
    const partial = { ...CLUSTER, settings: {}, topics: { b: 2 }, acls: undefined, quotas: [], schemas: undefined, unknown };
    expect(compared(CLUSTER, partial)).to.deep.equal({ changes: [], skipped: gaps, isInterrupted: false });
    expect(compared(partial, CLUSTER)).to.deep.equal({ changes: [], skipped: gaps, isInterrupted: false });
    expect(compared({ settings: { 'super.users': 'User:a' } }, {})).to.deep.include({
      changes: [],
      skipped: ['settings.super.users'],
    });
  });

  it('are incomplete if a connection failed for something that the file has', () => {
    const closing = { ...CLUSTER, quotas: [], unknown: { quotas: NO_RESPONSE_REASON } };
    expect([CLUSTER, closing, { brokers: 3 }].map((file) => compared(file, closing).isInterrupted)).to.deep.equal([
      true,
      false,
      false,
    ]);
  });
});
