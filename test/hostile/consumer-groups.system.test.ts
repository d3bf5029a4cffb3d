/**
 * Members of consumer groups with invalid or excessive subscriptions. The broker must return the same errors as Apache Kafka and
 * keep running, and an existing member must keep its partitions.
 */
import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ApiTypes } from '../../src/wire/generated/apis.ts';
import type { PlainClient } from '../support/plain-client.ts';
import { requestFrame } from '../support/requests.ts';
import { Victim } from './victim.ts';

type Request = ApiTypes['consumerGroupHeartbeat']['requestDraft'];

const VERSION = 1;
const MANY = 100_000;
const LONGEST = 0x7fff;
const MARK = 'QQQ';

const EXPRESSIONS: Readonly<Record<string, ErrorCode>> = {
  '(a+)+$': ErrorCode.NONE,
  '(x+x+)+y|(a|aa)+$': ErrorCode.NONE,
  'a{1000}': ErrorCode.NONE,
  'a{1001}': ErrorCode.INVALID_REGULAR_EXPRESSION,
  '((a{0,9}){0,9}){0,9}': ErrorCode.NONE,
  [`${'('.repeat(900)}a${')'.repeat(900)}`]: ErrorCode.NONE,
  [`${'(?:'.repeat(999)}a${')*'.repeat(999)}`]: ErrorCode.NONE,
  [String.raw`\pL`.repeat(1000)]: ErrorCode.NONE,
  ['a?'.repeat(LONGEST >> 1)]: ErrorCode.NONE,
  '(?=a)a': ErrorCode.INVALID_REGULAR_EXPRESSION,
  [String.raw`(a)\1`]: ErrorCode.INVALID_REGULAR_EXPRESSION,
  'a**': ErrorCode.INVALID_REGULAR_EXPRESSION,
};

describe('a consumer group member with an extreme subscription', function () {
  this.timeout(120_000);
  let victim: Victim;
  let client: PlainClient;
  let groups = 0;
  let expectedLog = /^$/;

  const join = (changes: Partial<Request>): Request => ({
    groupId: `g${groups}`,
    memberId: 'bad',
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: null,
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: [],
    ...changes,
  });

  const joined = (changes: Partial<Request>) =>
    client.call('consumerGroupHeartbeat', join(changes), VERSION, 'hostile').then(({ errorCode }) => errorCode);

  before(async () => {
    victim = await Victim.start({ settings: { 'offsets.topic.num.partitions': '1' }, topics: ['there:2'] });
  });

  after(async () => {
    const { code, stderr } = await victim.stop();
    expect(code).to.equal(0);
    expect(stderr).to.match(expectedLog);
  });

  beforeEach(async () => {
    client = victim.client();
    groups++;
    const tries = Array.from({ length: 100 });
    for (const _ of tries) {
      await client.call('findCoordinator', { keyType: 0, coordinatorKeys: ['g'] }, 4, 'hostile');
      if ((await joined({ memberId: 'old', subscribedTopicNames: ['there'] })) === ErrorCode.NONE) break;
    }
  });

  afterEach(async () => {
    const described = { groupIds: [`g${groups}`], includeAuthorizedOperations: false };
    const { groups: found } = await client.call('consumerGroupDescribe', described, 1, 'hostile');
    const old = found[0]?.members.find(({ memberId }) => memberId === 'old');
    expect(old?.assignment.topicPartitions.map(({ topicName }) => topicName)).to.deep.equal(['there']);
    client.close();
    await victim.isUnharmed();
  });

  it('can use regular expressions that take exponential time in other engines', async () => {
    for (const [subscribedTopicRegex, error] of Object.entries(EXPRESSIONS)) {
      expect(await joined({ subscribedTopicRegex }), subscribedTopicRegex.slice(0, 30)).to.equal(error);
    }
  });

  it('can subscribe to a hundred thousand topics', async () => {
    const subscribedTopicNames = Array.from({ length: MANY }, (_, index) => `n${index}`);
    expect(await joined({ subscribedTopicNames })).to.equal(ErrorCode.NONE);
  });

  it('gets UNKNOWN_SERVER_ERROR if its subscription is too large for a record', async () => {
    const subscribedTopicNames = Array.from({ length: MANY }, (_, index) => `n${index}`.padEnd(20, 'x'));
    expect(await joined({ subscribedTopicNames })).to.equal(ErrorCode.UNKNOWN_SERVER_ERROR);
  });

  it('can use texts of the maximum length, and is disconnected for longer ones', async () => {
    // The broker logs one connection for each field.
    expectedLog = /^(?:\S+ warn closing a connection: ConsumerGroupHeartbeat version 1 cannot be read at .*\n)+$/;

    expect(await joined({ memberId: 'm'.repeat(LONGEST), subscribedTopicNames: ['there'] })).to.equal(ErrorCode.NONE);
    for (const field of ['memberId', 'subscribedTopicRegex'] as const) {
      for (const length of [LONGEST + 1, 1 << 20]) {
        const other = victim.client();
        const frame = requestFrame('consumerGroupHeartbeat', VERSION, 1, join({ [field]: MARK }));
        const answer = await other.exchangeBytes(grown(frame, length)).catch(String);
        expect(answer, `${field} of ${length}`).to.equal('NoAnswer: closed');
      }
    }
  });
});

/** Replaces MARK in the request by a text of this length. */
function grown(frame: Buffer, length: number): Buffer {
  const at = frame.indexOf(MARK);
  const size: number[] = [];
  for (let rest = length + 1; rest > 0; rest >>>= 7) size.push((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
  const text = Buffer.alloc(length, MARK);
  const bytes = Buffer.concat([frame.subarray(0, at - 1), Buffer.from(size), text, frame.subarray(at + MARK.length)]);
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}
