/** The file `quorum-state`, in the two versions that Apache Kafka writes. */
import { expect } from 'chai';
import { readQuorumState, writeQuorumState } from '../../../src/host/quorum/quorum-state.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

const STATE = { epoch: 7, leaderId: -1, votedFor: { id: 2, directoryId: 'BBBBBBBBBBBBBBBBBBBBBQ' }, voterIds: [1, 2] };

async function stored(kraftVersion: number) {
  const files = new FakeFiles();
  files.makeDirectory('/log');
  await writeQuorumState(files, '/log', STATE, kraftVersion);
  return { text: files.readFile('/log/quorum-state').toString(), state: readQuorumState(files, '/log') };
}

describe('the quorum state', () => {
  it('has the voters, and a vote without a directory, in a static quorum', async () => {
    expect(await stored(0)).to.deep.equal({
      text: '{"clusterId":"","leaderId":-1,"leaderEpoch":7,"votedId":2,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}',
      state: { ...STATE, votedFor: { id: 2, directoryId: ZERO_UUID } },
    });
  });

  it('has the directory of the vote, and no voters, in a dynamic quorum', async () => {
    expect(await stored(1)).to.deep.equal({
      text: '{"leaderId":-1,"leaderEpoch":7,"votedId":2,"votedDirectoryId":"BBBBBBBBBBBBBBBBBBBBBQ","data_version":1}',
      state: { ...STATE, voterIds: [] },
    });
  });
});
