import { expect } from 'chai';
import { running, subtopology, TwoTasks } from './applications.ts';

const userEndpoint = { host: 'a', port: 1 };

describe('The endpoints of a streams group', () => {
  it('have an epoch that rises when an endpoint or its tasks change', () => {
    const streams = new TwoTasks();

    const responses = [
      streams.add('a', { userEndpoint }),
      streams.add('b'),
      streams.send('a', running(0)),
      streams.send('b'),
      streams.send('a'),
      streams.send('a', { userEndpoint: { host: 'a', port: 2 } }),
      streams.add('a'),
    ];

    expect(responses.map(({ endpointInformationEpoch }) => endpointInformationEpoch)).to.deep.equal([0, 0, 1, 1, 1, 2, 3]);
  });

  it('are sent to a member with any other epoch', () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.add('b', { userEndpoint });

    const counts = [0, 1, 2].map(
      (endpointInformationEpoch) => streams.send('a', { endpointInformationEpoch }).partitionsByUserEndpoint?.length,
    );

    expect(counts).to.deep.equal([1, undefined, 1]);
  });

  it('do not include a static member that has been replaced', () => {
    const streams = new TwoTasks();
    streams.add('a', { instanceId: 'i', userEndpoint });
    streams.send('a', { instanceId: 'i', memberEpoch: -2 });

    expect(streams.add('b', { instanceId: 'i' }).partitionsByUserEndpoint).to.deep.equal([]);
  });

  it('list only partitions that exist', () => {
    const streams = new TwoTasks();
    streams.grow('u', 1);
    const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['t', 'u'] })] };
    streams.add('a', { topology });
    streams.add('b', { topology, userEndpoint });
    streams.send('a', running(0));

    expect(streams.send('b').partitionsByUserEndpoint?.[0]?.activePartitions).to.deep.equal([{ topic: 't', partitions: [1] }]);

    streams.remove('u');
    expect(streams.send('a').partitionsByUserEndpoint).to.deep.equal([]);
  });

  it('are sent again when the topology becomes ready, even if no member with an endpoint gets a task', () => {
    const streams = new TwoTasks();
    const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['u'] })] };
    streams.add('a', { topology });
    const { endpointInformationEpoch, partitionsByUserEndpoint } = streams.add('b', { topology, userEndpoint });
    expect(partitionsByUserEndpoint).to.deep.equal([]);

    streams.grow('u', 1);

    expect(streams.send('a', { endpointInformationEpoch }).partitionsByUserEndpoint).to.have.length(1);
  });
});
