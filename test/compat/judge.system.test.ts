/** Tests that the comparison with Apache Kafka hides no wrong response. Two Blumfelds take part, each behind a relay. */
import { expect } from 'chai';
import { many } from '../../compat/apache-kafka/differential/case.ts';
import { faultsOfCase, runCase } from '../../compat/apache-kafka/differential/outcome.ts';
import { generateGroups } from '../../compat/apache-kafka/differential/stream/generate.ts';
import { playStreams } from '../../compat/apache-kafka/differential/stream/streams.ts';
import { warmUp } from '../../compat/apache-kafka/differential/warm-up.ts';
import { settled } from '../../compat/apache-kafka/graduation/calls.ts';
import { type Broker, FEW_INTERNAL_PARTITIONS, startBlumfeld } from '../../compat/brokers.ts';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { AnsweringRelay, type Answers } from '../support/answering-relay.ts';
import { type Address, address } from '../support/plain-client.ts';

const STREAM_LENGTH = 120;
// The result of the assignor `uniform` depends on the random ids of topics.
const SETTINGS = [
  ...FEW_INTERNAL_PARTITIONS,
  'group.consumer.assignors=range',
  'group.consumer.assignment.interval.ms=0',
  'group.initial.rebalance.delay.ms=0',
];

/** Returns the first seed whose stream has all requests that the tests spoil. */
function findSeed(): number {
  for (let seed = 1; ; seed++) {
    const apis = new Set(generateGroups(seed, STREAM_LENGTH).map(({ api }) => api));
    if (apis.has('describeGroups') && apis.has('offsetCommit')) return seed;
  }
}

/** Answers the first `count` requests with `answer`, and forwards all later ones. */
function atFirst<Request, Response>(count: number, answer: (request: Request) => Response) {
  let answered = 0;
  return (request: Request): Response | undefined => (answered++ < count ? answer(request) : undefined);
}

function closeConnection(): never {
  throw new Error('the relay closes the connection');
}

const describeWith = (errorCode: number, count: number): Answers => ({
  describeGroups: atFirst(count, ({ groups }) => ({
    groups: groups.map((groupId) => ({ errorCode, groupId, groupState: '', protocolType: '', protocolData: '', members: [] })),
  })),
});

const loseOneCommit = (): Answers => ({ offsetCommit: atFirst(1, () => ({ topics: [] })) });

const failOneListOffsets = (): Answers => ({
  listOffsets: atFirst(1, () => ({
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }] }],
  })),
});

describe('The judge', () => {
  let folder: string;
  let brokers: Broker[] = [];
  let caseCount = 0;

  before(async () => {
    folder = temporaryFolder('judge-test');
    brokers = await Promise.all(['kafka', 'blumfeld'].map((name) => startBlumfeld(`${folder}/${name}`, SETTINGS)));
    await Promise.all(brokers.map((broker) => warmUp(address(broker.address), { prefix: 'w', timestamp: Date.now() })));
  });

  after(async () => {
    await Promise.all(brokers.map((broker) => broker.kill()));
    removeFolder(folder);
  });

  async function withRelays<T>(
    answers: readonly [Answers, Answers],
    work: (kafka: Address, blumfeld: Address) => Promise<T>,
  ): Promise<T> {
    const start = (side: 0 | 1) => AnsweringRelay.start(answers[side], address(brokers[side]?.address ?? ''));
    const [kafka, blumfeld] = await Promise.all([start(0), start(1)]);
    try {
      return await work(address(kafka.address), address(blumfeld.address));
    } finally {
      await Promise.all([kafka.stop(), blumfeld.stop()]);
    }
  }

  describe('in a random stream', () => {
    async function judge(ofKafka: Answers, ofBlumfeld: Answers): Promise<{ failed: number; output: string }> {
      const options = { requests: STREAM_LENGTH, seed: findSeed(), groups: true };
      const lines: string[] = [];
      const { log } = console;
      console.log = (line: string) => lines.push(line);
      try {
        const { failed } = await withRelays([ofKafka, ofBlumfeld], (kafka, blumfeld) =>
          playStreams({ kafka, blumfeld }, options),
        );
        return { failed, output: lines.join('\n') };
      } finally {
        console.log = log;
      }
    }

    const FAULTS: readonly (readonly [title: string, answers: () => Answers, report: RegExp])[] = [
      ['five DescribeGroups with UNKNOWN_SERVER_ERROR', () => describeWith(ErrorCode.UNKNOWN_SERVER_ERROR, 5), /Blumfeld -1/],
      ['one wrong response to a read', () => describeWith(ErrorCode.NONE, 1), /not ok .*describeGroups/],
      ['an error of transactions for a group', () => describeWith(ErrorCode.CONCURRENT_TRANSACTIONS, 1), /Blumfeld 51/],
      ['one wrong response to a write', loseOneCommit, /not ok .*offsetCommit/],
      ['one closed connection', () => ({ describeGroups: atFirst(1, closeConnection) }), /Blumfeld "closed"/],
      ['one closed connection between two requests', () => ({ listOffsets: atFirst(1, closeConnection) }), /listOffsets: closed/],
      ['one error between two requests', failOneListOffsets, /listOffsets: UNKNOWN_SERVER_ERROR/],
    ];
    for (const [title, answers, report] of FAULTS) {
      it(`fails Blumfeld for ${title}`, async () => {
        const { failed, output } = await judge({}, answers());
        expect(failed, output).to.equal(1);
        expect(output).to.match(report);
      });
    }

    it('waits for a late view of Apache Kafka', async () => {
      const { failed, output } = await judge(describeWith(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 5), {});
      expect(failed, output).to.equal(0);
    });

    it("passes a difference if Apache Kafka gives Blumfeld's response in a replay", async () => {
      const { failed, output } = await judge(loseOneCommit(), {});
      expect(failed, output).to.equal(0);
      expect(output).to.match(/agrees in a replay: offsetCommit/);
    });
  });

  describe('in a written case', () => {
    const creation = many('metadata', 'of a new topic', async (x) =>
      x.call('metadata', { topics: [{ name: (await x.topic('a')).name }] }),
    );
    const mayDiffer = { ...creation, name: 'without name and id' };

    function judge(one: typeof creation, ofBlumfeld: Answers): Promise<string[]> {
      const run = { prefix: `case${caseCount++}`, timestamp: Date.now() };
      return withRelays([{}, ofBlumfeld], async (kafka, blumfeld) =>
        faultsOfCase(one, await runCase(kafka, run, one, 12, 'a'), await runCase(blumfeld, run, one, 12, 'a')),
      );
    }

    it('passes equal responses', async () => {
      expect(await judge(creation, {})).to.deep.equal([]);
    });

    it('fails Blumfeld for one error in a preparing request', async () => {
      expect((await judge(creation, failOneListOffsets())).join()).to.contain('listOffsets: UNKNOWN_SERVER_ERROR');
    });

    it('fails Blumfeld for a closed connection, even if the responses may differ', async () => {
      expect((await judge(mayDiffer, { metadata: closeConnection })).join()).to.contain('Blumfeld "closed"');
    });
  });
});

describe('A request that the other comparisons repeat', () => {
  it('is repeated while the broker is not ready', async () => {
    const outcomes = [ErrorCode.NOT_COORDINATOR, false, ErrorCode.NONE];
    await settled('the request', () => Promise.resolve(outcomes.shift() ?? true));
    expect(outcomes).to.deep.equal([]);
  });

  it('fails at the first unexpected error', async () => {
    const outcomes: number[] = [ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.NONE];
    const result = await settled('the request', () => Promise.resolve(outcomes.shift() ?? true)).catch(String);
    expect(result).to.equal('Error: the request: UNKNOWN_SERVER_ERROR');
  });
});
