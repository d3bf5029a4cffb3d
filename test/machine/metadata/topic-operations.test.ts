/** Creating, deleting and extending topics, with Kafka's errors and messages. */
import { expect } from 'chai';
import { runToCompletion } from '../../../src/basics/stepwise.ts';
import { createTopics, type FileSystemNameRules } from '../../../src/machine/metadata/topic-operations.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { Cluster } from './cluster.ts';

const NO_CHANGE = { timeoutMs: 0, validateOnly: false };
const plain = (name: string) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] });

describe('creating topics', () => {
  it('assigns partitions to the broker and reports one change for the whole topic', () => {
    const cluster = new Cluster();
    expect(cluster.create('orders', { partitions: 3, configs: { 'retention.ms': '5' } })).to.deep.equal([0, null]);
    expect(cluster.changes.map((change) => change.kind)).to.deep.equal(['topicCreated']);
    const topic = cluster.image.topicsByName.get('orders');
    expect([...(topic?.partitions.keys() ?? [])]).to.deep.equal([0, 1, 2]);
    expect(topic?.partitions.get(2)).to.deep.include({ replicas: [1], isr: [1], leader: 1, leaderEpoch: 0, partitionEpoch: 0 });
    expect(topic?.partitions.get(0)?.directories).to.deep.equal(cluster.image.brokers.get(1)?.logDirs);
    expect(cluster.image.configsOf(2, 'orders').get('retention.ms')).to.equal('5');
  });

  it('returns counts, ids and effective configs', () => {
    const cluster = new Cluster({ properties: { 'log.retention.hours': '2', 'num.partitions': '4' } });
    const topics = [{ ...plain('a'), numPartitions: -1, replicationFactor: -1, configs: [{ name: 'segment.ms', value: '77' }] }];
    const [reply] = cluster.perform('createTopics', { ...NO_CHANGE, topics });
    expect(reply).to.deep.include({ errorCode: 0, numPartitions: 4, replicationFactor: 1 });
    expect(reply?.topicId).to.equal(cluster.image.topicsByName.get('a')?.id);
    const byName = new Map(reply?.configs?.map((config) => [config.name, config]));
    expect(byName.get('retention.ms')).to.deep.include({ value: '7200000', configSource: 4 });
    expect(byName.get('segment.ms')).to.deep.include({ value: '77', configSource: 1 });
    expect(byName.get('cleanup.policy')).to.deep.include({ value: 'delete', configSource: 5 });
    expect(byName.has('internal.segment.bytes')).to.equal(false);
    const names = reply?.configs?.map((config) => config.name ?? '') ?? [];
    expect(names).to.deep.equal([...names].sort());
  });

  describe('when the file system of a log directory has its own rules for names', () => {
    const disk = { isCaseInsensitive: false, hasReservedDeviceNames: false };
    /**
     * Creates the topic `there`, then the topics `names` in one request. Returns the error codes and messages of this request.
     */
    const refusals = (
      there: string,
      names: readonly string[],
      diskNames?: FileSystemNameRules,
    ): readonly (readonly [number, unknown])[] => {
      const cluster = new Cluster();
      cluster.create(there);
      const { reply } = runToCompletion(
        createTopics({ ...NO_CHANGE, topics: names.map(plain) }, { ...cluster.around(), fileSystemNameRules: diskNames }),
      );
      return reply.map(({ errorCode, errorMessage }) => [errorCode ?? -1, errorMessage]);
    };
    const collision = (name: string, other: string): readonly [number, string] => [
      ErrorCode.INVALID_TOPIC_EXCEPTION,
      `Topic '${name}' collides with existing topic: ${other}; the broker's disk does not tell upper case from lower case`,
    ];

    it('rejects names that differ only in case if the file system is case-insensitive', () => {
      expect(refusals('Orders', ['orders', 'ORDER'], { ...disk, isCaseInsensitive: true })).to.deep.equal([
        collision('orders', 'Orders'),
        [ErrorCode.NONE, null],
      ]);
    });

    it('rejects names that differ only in case from another name in the request or from the metadata log', () => {
      expect(refusals('x', ['orders', 'Orders', '__Cluster_Metadata'], { ...disk, isCaseInsensitive: true })).to.deep.equal([
        [ErrorCode.NONE, null],
        collision('Orders', 'orders'),
        collision('__Cluster_Metadata', '__cluster_metadata'),
      ]);
    });

    it('refuses device names on systems that have them', () => {
      const message = "Topic name is invalid: 'Nul.x' is the name of a device on the broker's system";
      expect(refusals('x', ['Nul.x', 'nul', 'null.x', 'com10.x'], { ...disk, hasReservedDeviceNames: true })).to.deep.equal([
        [ErrorCode.INVALID_TOPIC_EXCEPTION, message],
        ...Array.from({ length: 3 }, () => [ErrorCode.NONE, null]),
      ]);
    });

    it('accepts all these names on other file systems', () => {
      for (const diskNames of [disk, undefined])
        expect(refusals('Orders', ['orders', 'nul.x'], diskNames)).to.deep.equal([
          [ErrorCode.NONE, null],
          [ErrorCode.NONE, null],
        ]);
    });
  });

  it('changes nothing if validateOnly is true', () => {
    const cluster = new Cluster();
    const [reply] = cluster.perform('createTopics', { timeoutMs: 0, validateOnly: true, topics: [plain('a')] });
    expect(reply?.errorCode).to.equal(0);
    expect(cluster.records).to.deep.equal([]);
  });

  const REFUSALS: readonly [string, string, Parameters<Cluster['create']>[1], number, string][] = [
    ['an empty name', '', {}, ErrorCode.INVALID_TOPIC_EXCEPTION, 'Topic name is invalid: the empty string is not allowed'],
    ['two dots', '..', {}, ErrorCode.INVALID_TOPIC_EXCEPTION, "Topic name is invalid: '..' is not allowed"],
    [
      'other characters',
      'a b',
      {},
      ErrorCode.INVALID_TOPIC_EXCEPTION,
      "Topic name is invalid: 'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'",
    ],
    ['a name that exists', 'old.one', {}, ErrorCode.TOPIC_ALREADY_EXISTS, "Topic 'old.one' already exists."],
    [
      'a colliding name',
      'old_one',
      {},
      ErrorCode.INVALID_TOPIC_EXCEPTION,
      "Topic 'old_one' collides with existing topic: old.one",
    ],
    [
      'no partitions',
      'a',
      { partitions: 0 },
      ErrorCode.INVALID_PARTITIONS,
      'Number of partitions was set to an invalid non-positive value.',
    ],
    [
      'no replicas',
      'a',
      { replicationFactor: 0 },
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'Replication factor must be larger than 0, or -1 to use the default value.',
    ],
    [
      'more replicas than brokers',
      'a',
      { replicationFactor: 2 },
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'Unable to replicate the partition 2 time(s): The target replication factor of 2 cannot be reached because only 1 broker(s) are ' +
        'registered or some brokers have all their log directories cordoned.',
    ],
    [
      'an assignment and a count',
      'a',
      { partitions: 2, assignments: { 0: [1] } },
      ErrorCode.INVALID_REQUEST,
      'A manual partition assignment was specified, but numPartitions was not set to -1.',
    ],
    [
      'an unknown broker',
      'a',
      { assignments: { 0: [9] } },
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'The manual partition assignment includes broker 9, but no such broker is registered.',
    ],
    [
      'a broker twice',
      'a',
      { assignments: { 0: [1, 1] } },
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'The manual partition assignment includes the broker 1 more than once.',
    ],
    [
      'gaps in an assignment',
      'a',
      { assignments: { 0: [1], 2: [1] } },
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'partitions should be a consecutive 0-based integer sequence',
    ],
    ['an unknown config', 'a', { configs: { nope: '1' } }, ErrorCode.INVALID_CONFIG, 'Unknown topic config name: nope'],
    [
      'a config of the wrong type',
      'a',
      { configs: { 'retention.ms': 'abc' } },
      ErrorCode.INVALID_CONFIG,
      'Invalid value abc for configuration retention.ms: Not a number of type LONG',
    ],
    [
      'a null config',
      'a',
      { configs: { 'retention.ms': null } },
      ErrorCode.INVALID_CONFIG,
      'Null value not supported for topic configs: retention.ms',
    ],
    [
      'a segment below a mebibyte',
      'a',
      { configs: { 'segment.bytes': '1000' } },
      ErrorCode.INVALID_CONFIG,
      'Invalid value 1000 for configuration segment.bytes: Value must be at least 1048576',
    ],
    [
      'tiered storage',
      'a',
      { configs: { 'remote.storage.enable': 'true' } },
      ErrorCode.INVALID_CONFIG,
      'Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.',
    ],
    [
      'too many partitions',
      'a',
      { partitions: 10_001 },
      ErrorCode.POLICY_VIOLATION,
      'Excessively large number of partitions per request.',
    ],
    [
      'too many records',
      'a',
      { partitions: 10_000 },
      ErrorCode.POLICY_VIOLATION,
      'Unable to perform excessively large batch operation.',
    ],
  ];
  for (const [what, name, options, error, message] of REFUSALS) {
    it(`refuses ${what}`, () => {
      const cluster = new Cluster();
      cluster.create('old.one');
      expect(cluster.create(name, options)).to.deep.equal([error, message]);
      expect(cluster.image.topicsByName.size).to.equal(1);
    });
  }

  it('refuses duplicate topics, and creates the others', () => {
    const cluster = new Cluster();
    const topics = ['a', 'b', 'a', '__cluster_metadata'].map(plain);
    const reply = cluster.perform('createTopics', { ...NO_CHANGE, topics });
    expect(reply.map(({ name, errorCode, errorMessage }) => [name, errorCode, errorMessage])).to.deep.equal([
      ['b', 0, null],
      ['a', ErrorCode.INVALID_REQUEST, 'Duplicate topic name.'],
      ['__cluster_metadata', ErrorCode.INVALID_REQUEST, 'Creation of internal topic __cluster_metadata is prohibited.'],
    ]);
  });

  it('decides on 9,999 partitions, the most that fit into a batch, within the time limit of a test', () => {
    const cluster = new Cluster();
    cluster.create('wide', { partitions: 9_999 });
    expect(cluster.image.partitionCount).to.equal(9_999);
  });

  const manual = (...assignments: [number, number[]][]) => ({
    ...plain('a'),
    numPartitions: -1,
    replicationFactor: -1,
    assignments: assignments.map(([partitionIndex, brokerIds]) => ({ partitionIndex, brokerIds })),
  });
  const sized = (name: string, numPartitions: number) => ({ ...plain(name), numPartitions });
  const causes = [
    ['a negative factor', [{ ...plain('a'), replicationFactor: -2 }], 'must be larger than 0'],
    ['a default factor of 0', [{ ...plain('a'), replicationFactor: -1 }], 'must be positive'],
    ['a negative count', [sized('a', -2)], 'invalid non-positive value'],
    ['an assignment and a factor', [{ ...manual([0, [1]]), replicationFactor: 1 }], 'replication factor was not set to -1'],
    ['a partition twice', [manual([0, [1]], [0, [2]])], 'multiple manual partition assignments'],
    ['unequal assignments', [manual([0, [1]], [1, [1, 2]])], 'not consistent with previous partitions'],
    ['the metadata topic twice', [plain('__cluster_metadata'), plain('__cluster_metadata')], 'Duplicate topic name'],
    [
      'too many partitions of all kinds',
      [manual([0, [1]], [1, [1]]), sized('b', -1), sized('c', -2), sized('d', 9998)],
      'Excessively large number',
    ],
  ] as const;
  for (const [what, topics, cause] of causes) {
    it(`refuses ${what}`, () => {
      const cluster = new Cluster({ brokers: [1, 2], properties: { 'default.replication.factor': '0' } });
      expect(cluster.perform('createTopics', { ...NO_CHANGE, topics: [...topics] }).at(-1)?.errorMessage).to.include(cause);
      expect(cluster.records).to.deep.equal([]);
    });
  }
});

describe('deleting topics', () => {
  const request = (topicNames: string[], topics: { name: string | null; topicId: string }[] = []) => ({
    timeoutMs: 0,
    topicNames,
    topics,
  });

  it('deletes by name or id, removes the configs, and reports unknown topics', () => {
    const cluster = new Cluster();
    for (const name of ['a', 'b', 'c']) cluster.create(name, { configs: { 'retention.ms': '9' } });
    const id = cluster.image.topicsByName.get('b')?.id ?? '';
    const idOfA = cluster.image.topicsByName.get('a')?.id ?? '';
    const unknownId = 'ZZZZZZZZZZZZZZZZZZZZZA';
    const reply = cluster.perform(
      'deleteTopics',
      request(
        ['a', 'x'],
        [
          { name: null, topicId: id },
          { name: null, topicId: unknownId },
        ],
      ),
    );
    expect(
      reply.map(({ name, topicId, errorCode, errorMessage }) => [name, topicId, errorCode, errorMessage]),
    ).to.have.deep.members([
      ['a', idOfA, 0, null],
      ['b', id, 0, null],
      ['x', ZERO_UUID, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'This server does not host this topic-partition.'],
      [null, unknownId, ErrorCode.UNKNOWN_TOPIC_ID, 'This server does not host this topic ID.'],
    ]);
    expect([...cluster.image.topicsByName.keys()]).to.deep.equal(['c']);
    expect(cluster.image.configsOf(2, 'a').size).to.equal(0);
    expect(cluster.changes.map((change) => change.kind)).to.have.members(['topicDeleted', 'topicDeleted']);
    expect(cluster.create('a')).to.deep.equal([0, null]);
  });

  it('refuses duplicates by name and id', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const id = cluster.image.topicsByName.get('a')?.id ?? '';
    const texts = (reply: readonly { readonly errorMessage?: string | null }[]) => reply.map(({ errorMessage }) => errorMessage);
    expect(texts(cluster.perform('deleteTopics', request(['a', 'a'])))).to.deep.equal(['Duplicate topic name.']);
    expect(texts(cluster.perform('deleteTopics', request(['a'], [{ name: null, topicId: id }])))).to.deep.equal([
      'The provided topic name maps to an ID that was already supplied.',
    ]);
    expect(texts(cluster.perform('deleteTopics', request([], [{ name: 'a', topicId: id }])))).to.deep.equal([
      'You may not specify both topic name and topic id.',
    ]);
    expect(texts(cluster.perform('deleteTopics', request([], [{ name: null, topicId: ZERO_UUID }])))).to.deep.equal([
      'Neither topic name nor id were specified.',
    ]);
    expect(cluster.image.topicsByName.size).to.equal(1);
  });

  it('deletes a topic without an id by its name, unless the request repeats its id', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const byName = { name: 'a', topicId: ZERO_UUID };
    const byId = { name: null, topicId: cluster.image.topicsByName.get('a')?.id ?? '' };
    const counts = [[byId, byId], [byId, byId, byName], [byName]].map((topics) => {
      cluster.perform('deleteTopics', request([], topics));
      return cluster.image.topicsByName.size;
    });
    expect(counts).to.deep.equal([1, 1, 0]);
  });
});

describe('adding partitions', () => {
  const grow = (cluster: Cluster, name: string, count: number, assignments: number[][] | null = null) => {
    const topics = [{ name, count, assignments: assignments === null ? null : assignments.map((brokerIds) => ({ brokerIds })) }];
    const [reply] = cluster.perform('createPartitions', { ...NO_CHANGE, topics });
    return [reply?.errorCode, reply?.errorMessage];
  };

  it('adds partitions and reports only the new ones', () => {
    const cluster = new Cluster();
    cluster.create('a', { partitions: 2 });
    expect(grow(cluster, 'a', 5)).to.deep.equal([0, null]);
    const [change] = cluster.changes;
    expect(change?.kind === 'partitionsAdded' && change.partitions.map((p) => p.index)).to.deep.equal([2, 3, 4]);
    expect(grow(cluster, 'a', 6, [[1]])).to.deep.equal([0, null]);
  });

  it('returns an error if partitions cannot be added', () => {
    const cluster = new Cluster();
    cluster.create('a', { partitions: 2 });
    expect(grow(cluster, 'x', 3)).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, null]);
    const tooMany = 'Excessively large number of additional partitions per request.';
    expect(grow(cluster, 'a', 2_147_483_647)).to.deep.equal([ErrorCode.POLICY_VIOLATION, tooMany]);
    expect(grow(cluster, 'a', 10_003)).to.deep.equal([ErrorCode.POLICY_VIOLATION, tooMany]);
    expect(grow(cluster, 'a', 2)).to.deep.equal([ErrorCode.INVALID_PARTITIONS, 'Topic already has 2 partition(s).']);
    expect(grow(cluster, 'a', 1)).to.deep.equal([
      ErrorCode.INVALID_PARTITIONS,
      'The topic a currently has 2 partition(s); 1 would not be an increase.',
    ]);
    expect(grow(cluster, 'a', 4, [[1]])).to.deep.equal([
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'Attempted to add 2 additional partition(s), but only 1 assignment(s) were specified.',
    ]);
    expect(cluster.image.partitionCount).to.equal(2);
  });

  it('needs registered and unfenced brokers', () => {
    const cluster = new Cluster();
    cluster.create('a');
    expect(grow(cluster, 'a', 2, [[9]])[0]).to.equal(ErrorCode.INVALID_REPLICA_ASSIGNMENT);
    cluster.perform('fenceBroker', { brokerId: 1 });
    expect(grow(cluster, 'a', 2)[0]).to.equal(ErrorCode.INVALID_REPLICATION_FACTOR);
  });

  it('counts neither duplicate nor unknown topics for the limit of 10,000, and can only validate', () => {
    const cluster = new Cluster();
    cluster.create('a');
    cluster.mayChangePartitions = (partitions) => partitions === 1;
    const errorsOf = (names: string[], count: number) => {
      const topics = names.map((name) => ({ name, count, assignments: null }));
      return cluster.perform('createPartitions', { timeoutMs: 0, validateOnly: true, topics }).map(({ errorCode }) => errorCode);
    };
    expect(errorsOf(['a', 'a'], 10_002)).to.deep.equal([ErrorCode.INVALID_REQUEST]);
    expect(errorsOf(['a', 'x'], 10_001)).to.deep.equal([
      ErrorCode.THROTTLING_QUOTA_EXCEEDED,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    expect(errorsOf(['a', 'x'], 10_002)).to.deep.equal([ErrorCode.POLICY_VIOLATION, ErrorCode.POLICY_VIOLATION]);
    expect(errorsOf(['a'], 2)).to.deep.equal([ErrorCode.NONE]);
    expect(cluster.image.partitionCount).to.equal(1);
  });
});
