/** Members of a group, in both protocols, with a broker in this process. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../../src/cli/client/client-config.ts';
import type { KafkaClient } from '../../../src/client/kafka-client.ts';
import { GroupMember, type GroupMemberOptions } from '../../../src/client/member/group-member.ts';
import { toPartitionKey } from '../../../src/client/partition-offsets.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Refusal } from '../../../src/wire/refusal.ts';
import { client as kafkajs } from '../../support/kafkajs.ts';

const SETTINGS = {
  'offsets.topic.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'group.consumer.min.heartbeat.interval.ms': '50',
  'group.consumer.heartbeat.interval.ms': '50',
};

async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) await new Promise((resolve) => void setTimeout(resolve, 5));
}

for (const protocol of ['classic', 'consumer'] as const) {
  describe(`a member of a group with the protocol ${protocol}`, function () {
    this.timeout(60_000);
    let broker: Broker;
    let admin: KafkaClient;
    let names = 0;
    /** The name of this test's group and topic. */
    let name: string;
    let ends: (() => Promise<unknown>)[] = [];

    const connect = () => createKafkaClient(loadClientConfig({ servers: broker.bootstrapServers, file: undefined }, {}));

    const create = (topic: string, numPartitions: number) =>
      admin.sendToAnyBroker('createTopics', {
        topics: [{ name: topic, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 30_000,
      });

    before(async () => {
      broker = await Broker.start({ port: 0, settings: SETTINGS });
      admin = connect();
    });

    beforeEach(async () => {
      name = `t${names++}`;
      await create(name, 2);
    });

    afterEach(async () => {
      await Promise.all(ends.map((end) => end()));
      ends = [];
    });

    after(async () => {
      admin.close();
      await broker.stop();
    });

    /** Each value goes to the partition of its position, in turn. */
    async function produce(values: readonly string[], topic = name, partitions = 2): Promise<void> {
      const producer = kafkajs(broker.bootstrapServers).producer();
      await producer.connect();
      await producer.send({ topic, messages: values.map((value, index) => ({ value, partition: index % partitions })) });
      await producer.disconnect();
    }

    function join(
      options: Partial<GroupMemberOptions> = {},
      beforeWrite: () => Promise<number | void> = () => Promise.resolve(),
    ) {
      const kafka = connect();
      const seen = { values: [] as string[], places: [] as string[] };
      const member = new GroupMember(kafka, {
        groupId: name,
        topics: [name],
        protocol,
        heartbeatIntervalMs: 50,
        commitIntervalMs: 600_000,
        reader: { autoOffsetReset: 'earliest', maxWaitMs: 50 },
        onAssignment: (partitions) => void (seen.places = partitions.map(toPartitionKey).toSorted()),
        ...options,
      });
      const done = member
        .read(async (records, onWritten) => {
          const count = await beforeWrite();
          seen.values.push(...records.slice(0, count ?? undefined).map(({ record }) => String(record.value)));
          if (typeof count === 'number') onWritten(count);
        })
        .finally(() => kafka.close());
      const stop = (): Promise<void> => {
        member.stop();
        return done;
      };
      const failure = done.then(
        () => undefined,
        (thrown: unknown) => thrown as Refusal,
      );
      ends.push(() => stop().catch(() => undefined));
      return { kafka, seen, stop, failure };
    }

    async function committed(): Promise<number[]> {
      const topics = [{ name, partitionIndexes: [0, 1] }];
      const answer = await admin.sendToCoordinator(name, 'offsetFetch', { groupId: name, topics });
      return answer.topics.flatMap(({ partitions }) => partitions.map(({ committedOffset }) => Number(committedOffset)));
    }

    async function memberIds(): Promise<string[]> {
      const { groups } = await (protocol === 'classic'
        ? admin.sendToCoordinator(name, 'describeGroups', { groups: [name] })
        : admin.sendToCoordinator(name, 'consumerGroupDescribe', { groupIds: [name], includeAuthorizedOperations: false }));
      return groups.flatMap(({ members }) => members.map(({ memberId }) => memberId));
    }

    it('commits again after an earlier commit has arrived late', async () => {
      const { kafka, seen, stop } = join({ commitIntervalMs: 20 });
      const send = kafka.sendToCoordinator.bind(kafka);
      let sendLate: (() => Promise<unknown>) | undefined;
      kafka.sendToCoordinator = (groupId, api, draft, o) => {
        if (api !== 'offsetCommit' || sendLate !== undefined) return send(groupId, api, draft, o);
        sendLate = () => send(groupId, api, draft);
        return Promise.reject(new Refusal('unavailable', 'no response', { subject: '', errorCode: ErrorCode.REQUEST_TIMED_OUT }));
      };
      await until(() => sendLate !== undefined);
      await produce(['a', 'b', 'c', 'd']);
      await until(async () => seen.values.length === 4 && (await committed()).every((offset) => offset === 2));
      await sendLate?.();
      await stop();
      expect(await committed()).to.deep.equal([2, 2]);
    });

    it('commits before it gives up partitions, and leaves at the end', async () => {
      await produce(['a', 'b']);
      const first = join();
      await until(() => first.seen.values.length === 2);
      const second = join();
      await until(() => first.seen.places.length === 1 && second.seen.places.length === 1);
      await produce(['c', 'd']);
      await until(() => first.seen.values.length >= 3 && second.seen.values.length >= 1);
      await first.stop();
      await until(() => second.seen.places.length === 2);
      await produce(['e', 'f']);
      await until(() => second.seen.values.includes('e') && second.seen.values.includes('f'));
      await second.stop();
      expect([...first.seen.values, ...second.seen.values].toSorted().join('')).to.equal('abcdef');
      expect([await committed(), await memberIds()]).to.deep.equal([[3, 3], []]);
    });

    it('commits only the records that were written', async () => {
      await produce(['a', 'b', 'c'], name, 1);
      expect(await join({}, () => Promise.resolve(1)).failure).to.equal(undefined);
      expect((await committed())[0]).to.equal(1);
      const full = new Error('the disk is full');
      expect(await join({}, () => Promise.reject(full)).failure).to.equal(full);
      expect((await committed())[0]).to.equal(1);
    });

    it('keeps a partition while its output is blocked', async () => {
      await produce(['a', 'b']);
      let unblock: (() => void) | undefined;
      let isBlocking = true;
      const first = join({}, () => (isBlocking ? new Promise<void>((resolve) => (unblock = resolve)) : Promise.resolve()));
      await until(() => unblock !== undefined);
      const second = join();
      await until(async () => (await memberIds()).length === 2);
      expect((await committed()).filter((offset) => offset > 0)).to.deep.equal([]);
      isBlocking = false;
      unblock?.();
      await until(() => first.seen.places.length === 1 && second.seen.places.length === 1);
      await until(() => first.seen.values.length + second.seen.values.length >= 2);
      await Promise.all([first.stop(), second.stop()]);
      expect([...first.seen.values, ...second.seen.values].toSorted()).to.deep.equal(['a', 'b']);
    });

    it('finds new topics and partitions, and repeats nothing without commits', async () => {
      await produce(['a', 'b']);
      const { seen } = join({ topics: new RegExp(`^${name}(-new)?$`), metadataMaxAgeMs: 0, commitIntervalMs: Infinity });
      await until(() => seen.values.length === 2);
      await create(`${name}-new`, 1);
      await until(() => seen.places.length === 3);
      await admin.sendToAnyBroker('createPartitions', {
        topics: [{ name, count: 3, assignments: null }],
        timeoutMs: 30_000,
        validateOnly: false,
      });
      await until(() => seen.places.length === 4);
      await produce(['c', 'd', 'e'], name, 3);
      await until(() => ['c', 'd', 'e'].every((value) => seen.values.includes(value)));
      expect([seen.values.toSorted().join(''), await committed()]).to.deep.equal(['abcde', [-1, -1]]);
    });

    async function createAgain(values: readonly string[]): Promise<void> {
      await admin.sendToAnyBroker('deleteTopics', { topicNames: [name], timeoutMs: 30_000 });
      await create(name, 2);
      await produce(values, name, 1);
    }

    it('commits the same offset again in a topic that was created again', async () => {
      await produce(['a', 'b'], name, 1);
      const { seen, stop } = join({ commitIntervalMs: 300 });
      await until(async () => (await committed())[0] === 2);
      await createAgain(['c', 'd']);
      await until(() => seen.values.length >= 4);
      await stop();
      expect([seen.values.join(''), (await committed())[0]]).to.deep.equal(['abcd', 2]);
    });

    it('commits no offset of a former topic', async () => {
      await produce(['a', 'b'], name, 1);
      let unblock: ((count: number) => void) | undefined;
      const { failure } = join({}, () => new Promise<number>((resolve) => (unblock = resolve)));
      await until(() => unblock !== undefined);
      await createAgain(['c', 'd', 'e']);
      unblock?.(1);
      await failure;
      expect((await committed())[0]).to.be.lessThan(1);
    });

    it('reads a topic that was created again once and whole, without commits and during a rebalance', async () => {
      await produce(['a', 'b'], name, 1);
      let unblock: (() => void) | undefined;
      const options = { commitIntervalMs: Infinity, topics: new RegExp(`^${name}(-new)?$`), metadataMaxAgeMs: 0 };
      const { seen } = join(options, () =>
        unblock === undefined ? new Promise<void>((resolve) => (unblock = resolve)) : Promise.resolve(),
      );
      await until(() => unblock !== undefined);
      await createAgain(['c', 'd', 'e']);
      await create(`${name}-new`, 1);
      unblock?.();
      await until(() => seen.places.length === 3);
      await produce(['f'], name, 1);
      await until(() => seen.values.includes('f'));
      expect(seen.values.join('')).to.equal('abcdef');
    });

    it('shares a group with a member of other topics', async () => {
      await create(`${name}-other`, 1);
      const first = join();
      await until(() => first.seen.places.length === 2);
      const second = join({ topics: [`${name}-other`] });
      await until(() => second.seen.places.length > 0 && first.seen.places.length > 0);
      expect([first.seen.places, second.seen.places]).to.deep.equal([[`${name}-0`, `${name}-1`], [`${name}-other-0`]]);
    });

    it('joins again after the coordinator has removed it', async () => {
      await produce(['a', 'b']);
      const { seen } = join({ instanceId: 'one', commitIntervalMs: 0 });
      await broker.waitFor({ group: name, lag: 0 });
      await until(async () => (await committed()).join() === '1,1');
      const { members } = await admin.sendToCoordinator(name, 'leaveGroup', {
        groupId: name,
        members: [{ groupInstanceId: 'one' }],
      });
      expect(members.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.NONE]);
      await until(async () => (await memberIds()).length === 1);
      await produce(['c', 'd']);
      await until(() => seen.values.includes('c') && seen.values.includes('d'));
      expect(seen.values.toSorted().join('')).to.equal('abcd');
    });

    it('keeps its place as a static member, which only one process can have', async () => {
      const first = join({ instanceId: 'one' });
      await until(() => first.seen.places.length === 2);
      await first.stop();
      expect(await memberIds()).to.have.length(1);
      const second = join({ instanceId: 'one' });
      await until(() => second.seen.places.length === 2);
      const third = join({ instanceId: 'one' });
      const refusal = await Promise.race([second.failure, third.failure]);
      expect(refusal?.error?.errorCode).to.equal(
        protocol === 'classic' ? ErrorCode.FENCED_INSTANCE_ID : ErrorCode.UNRELEASED_INSTANCE_ID,
      );
    });
  });
}
