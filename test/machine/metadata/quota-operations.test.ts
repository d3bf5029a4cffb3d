/** AlterClientQuotas: stored quotas, and errors with their messages. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

type Entity = readonly (readonly [type: string, name: string | null])[];
type Values = Readonly<Record<string, number | null>>;

const ANN: Entity = [['user', 'ann']];

function alter(cluster: Cluster, entries: readonly (readonly [Entity, Values])[], validateOnly = false) {
  const results = cluster.perform('alterClientQuotas', {
    entries: entries.map(([entity, values]) => ({
      entity: entity.map(([entityType, entityName]) => ({ entityType, entityName })),
      ops: Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
    })),
    validateOnly,
    unknownHosts: new Set(['nowhere']),
  });
  return results.map(({ entity, errorCode, errorMessage }) => [
    entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).join(),
    errorCode,
    errorMessage,
  ]);
}

const kept = (cluster: Cluster) =>
  [...cluster.image.clientQuotas.values()].map(({ entity, values }) => [
    Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
    Object.fromEntries(values),
  ]);

describe('client quotas', () => {
  it('can be set, changed and removed for users, client ids, both, IP addresses and defaults', () => {
    const cluster = new Cluster();
    const both: Entity = [
      ['user', null],
      ['client-id', 'one'],
    ];
    const values = { producer_byte_rate: 1024, request_percentage: 12.5 };
    expect(alter(cluster, [[both, values]])).to.deep.equal([['client-id=one,user=null', 0, null]]);
    alter(cluster, [
      [[['ip', null]], { connection_creation_rate: 5 }],
      [ANN, { controller_mutation_rate: 0.5 }],
    ]);
    expect(kept(cluster)).to.have.deep.members([
      [{ user: null, 'client-id': 'one' }, values],
      [{ ip: null }, { connection_creation_rate: 5 }],
      [{ user: 'ann' }, { controller_mutation_rate: 0.5 }],
    ]);
    alter(cluster, [[[...both].reverse(), { producer_byte_rate: null, request_percentage: 20 }]]);
    alter(cluster, [
      [[['ip', null]], { connection_creation_rate: null }],
      [ANN, { controller_mutation_rate: null }],
    ]);
    expect(kept(cluster)).to.deep.equal([[{ user: null, 'client-id': 'one' }, { request_percentage: 20 }]]);
  });

  it('write no record if nothing changes, or if validateOnly is true', () => {
    const cluster = new Cluster();
    expect(alter(cluster, [[ANN, { consumer_byte_rate: 5 }]], true)).to.deep.equal([['user=ann', 0, null]]);
    expect(kept(cluster)).to.deep.equal([]);
    alter(cluster, [[ANN, { consumer_byte_rate: 5 }]]);
    alter(cluster, [[ANN, { consumer_byte_rate: 5, producer_byte_rate: null, nonsense: null }]]);
    expect(cluster.records).to.deep.equal([]);
  });

  const REFUSALS: readonly (readonly [string, Entity, Values, string])[] = [
    ['without an entity', [], { producer_byte_rate: 1 }, 'Invalid empty client quota entity'],
    ['for an unknown entity type', [['group', 'g']], {}, 'Unhandled client quota entity type: group'],
    ['for an empty name', [['user', '']], {}, 'Empty user not supported'],
    ['for an unknown host', [['ip', 'nowhere']], {}, 'nowhere is not a valid IP or resolvable host.'],
    ['of an unknown type', ANN, { connection_creation_rate: 1 }, 'Invalid configuration key connection_creation_rate'],
    ['of zero', ANN, { producer_byte_rate: 0 }, 'Quota producer_byte_rate must be greater than 0'],
    ['of infinity', ANN, { request_percentage: Infinity }, 'Quota request_percentage must be a finite number'],
    ['of half a byte', ANN, { consumer_byte_rate: 1.5 }, 'consumer_byte_rate cannot be a fractional value.'],
    ['beyond int64', ANN, { consumer_byte_rate: 1e19 }, 'Proposed value for consumer_byte_rate is too large for a LONG.'],
    [
      'beyond int32',
      [['ip', null]],
      { connection_creation_rate: 2 ** 31 },
      'Proposed value for connection_creation_rate is too large for an INT.',
    ],
    [
      'for an IP address and a user',
      [
        ['ip', '::1'],
        ['user', 'a'],
      ],
      {},
      'Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId',
    ],
  ];
  for (const [what, entity, values, message] of REFUSALS) {
    it(`${what} are rejected, but not the other quotas of the request`, () => {
      const cluster = new Cluster();
      const results = alter(cluster, [
        [[['client-id', 'other']], { producer_byte_rate: 1 }],
        [entity, { ...values }],
      ]);
      expect(results).to.have.deep.members([
        ['client-id=other', 0, null],
        [results.find(([, error]) => error !== 0)?.[0], ErrorCode.INVALID_REQUEST, message],
      ]);
      expect(kept(cluster).length).to.equal(1);
    });
  }

  it('keep the first value if a request repeats them, and return an error', () => {
    const cluster = new Cluster();
    const message = 'Ignoring duplicate entity ClientQuotaEntity(entries={user=ann})';
    const results = alter(cluster, [
      [ANN, { producer_byte_rate: 1 }],
      [ANN, { producer_byte_rate: 2 }],
    ]);
    expect(results).to.deep.equal([['user=ann', ErrorCode.INVALID_REQUEST, message]]);
    expect(kept(cluster)).to.deep.equal([[{ user: 'ann' }, { producer_byte_rate: 1 }]]);
  });

  it('are all rejected if they need more records than a batch can hold', () => {
    const cluster = new Cluster();
    const many = Array.from({ length: 10_001 }, (_unused, i): [Entity, Values] => [
      [['user', `u${i}`]],
      { producer_byte_rate: 1 },
    ]);
    expect(alter(cluster, many.slice(1), true)[0]?.[1]).to.equal(ErrorCode.NONE);
    const results = alter(cluster, many);
    expect(new Set(results.map(([, error]) => error))).to.deep.equal(new Set([ErrorCode.POLICY_VIOLATION]));
    expect(kept(cluster)).to.deep.equal([]);
  });

  it('accept a known address, the largest value, and a fraction within the tolerance', () => {
    for (const rate of [2 ** 31 - 1, 1e-6]) {
      expect(alter(new Cluster(), [[[['ip', '::1']], { connection_creation_rate: rate }]])).to.deep.equal([['ip=::1', 0, null]]);
    }
  });

  it('are rejected if a key is repeated, and removed without a value', () => {
    const cluster = new Cluster();
    alter(cluster, [[ANN, { producer_byte_rate: 1 }]]);
    const removal = { key: 'producer_byte_rate', value: 5, remove: true };
    const errors = [[removal, removal], [removal]].map((ops) => {
      const entries = [{ entity: [{ entityType: 'user', entityName: 'ann' }], ops }];
      return cluster.perform('alterClientQuotas', { entries, validateOnly: false, unknownHosts: new Set() })[0]?.errorCode;
    });
    expect(errors).to.deep.equal([ErrorCode.INVALID_REQUEST, ErrorCode.NONE]);
    expect(cluster.records[0]?.value).to.include({ value: 0, remove: true });
  });

  it('fail if an error message is too long for the response', () => {
    const errorAt = (bytes: number) =>
      alter(new Cluster(), [[ANN, { ['x'.repeat(bytes - 'Invalid configuration key '.length)]: 1 }]])[0]?.[1];
    expect([32_767, 32_768].map(errorAt)).to.deep.equal([ErrorCode.INVALID_REQUEST, ErrorCode.UNKNOWN_SERVER_ERROR]);
  });
});

describe('the controller mutation quota', () => {
  it('rejects new topics, new partitions and deletions', () => {
    const cluster = new Cluster();
    const asked: number[] = [];
    cluster.create('there', { partitions: 3 });
    cluster.mayChangePartitions = (partitions) => {
      asked.push(partitions);
      return false;
    };
    const refused = [ErrorCode.THROTTLING_QUOTA_EXCEEDED, null];
    expect(cluster.create('new', { partitions: 7 })).to.deep.equal(refused);
    const [grown] = cluster.perform('createPartitions', {
      topics: [{ name: 'there', count: 5, assignments: null }],
      timeoutMs: 0,
      validateOnly: false,
    });
    expect([grown?.errorCode, grown?.errorMessage]).to.deep.equal(refused);
    const [deleted] = cluster.perform('deleteTopics', { topics: [], topicNames: ['there'], timeoutMs: 0 });
    expect([deleted?.errorCode, deleted?.errorMessage]).to.deep.equal(refused);
    expect(asked).to.deep.equal([7, 2, 3]);
    expect(cluster.image.partitionCount).to.equal(3);
    cluster.create('there');
    expect(asked.length, 'asked for what is wrong anyway').to.equal(3);
  });
});
