/** A reset of offsets that fails halfway says what it has changed. */
import { expect } from 'chai';
import { fetchGroupOffsets } from '../../../src/admin/groups.ts';
import { Broker } from '../../../src/library/broker.ts';
import { runClient } from '../../support/client-command.ts';

describe('a reset that fails halfway', function () {
  this.timeout(60_000);
  let broker: Broker;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1, invoices: 1 } });
  });
  afterEach(() => broker.stop());

  async function reset(args: string): Promise<{ stdout: string; stderr: string }> {
    const { bootstrapServers } = broker;
    const line = `kafka-consumer-groups --bootstrap-server ${bootstrapServers} --reset-offsets --to-earliest --execute ${args}`;
    const { stdout, stderr } = await runClient(bootstrapServers, line.split(' '));
    return { stdout: stdout.toString(), stderr };
  }

  async function listCommittedTopics(groupId: string): Promise<string[]> {
    const offsets = await fetchGroupOffsets({ groupId }, (await broker.laboratory).kafka);
    return offsets.map(({ topic }) => topic);
  }

  it('names the groups that it has reset, and those that it has not tried', async () => {
    broker.faults.on('OffsetCommit').error('GROUP_AUTHORIZATION_FAILED').onCall(2);
    const { stdout, stderr } = await reset('--topic orders --group a --group b --group c');

    expect(await Promise.all(['a', 'b', 'c'].map(listCommittedTopics))).to.deep.equal([['orders'], [], []]);
    expect(stdout).to.match(/^a +orders +0 +0\b[^]*GroupAuthorizationException/m);
    expect(stderr).to.include('The reset failed at group b. Already reset: a. Not tried: c');
  });

  it('names the partitions that it has reset in the group at which it fails', async () => {
    broker.faults.on('OffsetCommit', { topic: 'orders' }).error('TOPIC_AUTHORIZATION_FAILED').everyTime();
    const { stderr } = await reset('--topic orders --topic invoices --group a');
    const { stderr: ownStderr } = await runClient(
      broker.bootstrapServers,
      'group reset b --to beginning --topic orders --topic invoices'.split(' '),
    );

    expect(await Promise.all(['a', 'b'].map(listCommittedTopics))).to.deep.equal([['invoices'], ['invoices']]);
    expect(stderr).to.include('Already reset: invoices-0 of a');
    expect(ownStderr).to.include('only in invoices-0');
  });
});
