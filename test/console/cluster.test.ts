import { expect } from 'chai';
import { type ClusterNode, mergeKnownNodes } from '../../src/console/brokers/known-nodes.ts';
import { BOXES_PER_REPLICA, countBoxesBefore, computeOffsetScale } from '../../src/console/brokers/log-boxes.ts';
import { findClusterProblems } from '../../src/console/shell/health.ts';
import type { ClusterState } from '../../src/control/operations/cluster.ts';

const node = (nodeId: number, state: ClusterNode['state'], ...roles: ClusterNode['roles']): ClusterNode => ({
  nodeId,
  roles,
  state,
  address: null,
  rack: null,
  leaders: 0,
  replicas: 0,
});

const clusterWith = (state: Partial<ClusterState>): ClusterState => ({
  clusterId: 'id',
  controllerId: 1,
  nodes: [node(1, 'running', 'broker', 'controller')],
  voters: [],
  partitions: 2000,
  leaderless: 0,
  underReplicated: 0,
  affectedTopics: [],
  ...state,
});

describe('the problems in the header', () => {
  const textsOf = (state: Partial<ClusterState>): string[] =>
    findClusterProblems(clusterWith(state)).map(({ text, level }) => `${level}: ${text}`);

  it('are none if all nodes run, or if the cluster does not tell', () => {
    expect(textsOf({})).to.deep.equal([]);
    expect(
      textsOf({ controllerId: null, nodes: [node(1, 'running', 'broker'), node(9, 'unknown', 'controller')] }),
    ).to.deep.equal([]);
  });

  it('begin with the causes', () => {
    const nodes = [node(1, 'running', 'broker'), node(2, 'fenced', 'broker'), node(3, 'down', 'broker')];
    expect(textsOf({ controllerId: -1, nodes, leaderless: 1, underReplicated: 1999 })).to.deep.equal([
      'bad: no active controller',
      'warn: 1 of 3 brokers',
      'bad: 1 partition without a leader',
      'warn: 1,999 under-replicated',
    ]);
  });

  it('name a node with both roles once', () => {
    const first = node(1, 'running', 'broker', 'controller');
    expect(textsOf({ nodes: [first, node(2, 'down', 'broker', 'controller')] })).to.deep.equal(['warn: 1 of 2 brokers']);
    expect(textsOf({ nodes: [first, node(2, 'down', 'controller')] })).to.deep.equal(['warn: 1 of 2 controllers']);
  });
});

describe('the nodes on the page of the cluster', () => {
  const withoutVoters = clusterWith({ controllerId: -1, nodes: [node(1, 'down', 'broker')] });
  const earlier = [node(1, 'running', 'broker', 'controller'), node(9, 'running', 'controller')];

  it('keep their roles, but not their states, while no controller names the voters', () => {
    expect(mergeKnownNodes(withoutVoters, earlier, [])).to.deep.equal([
      node(1, 'down', 'broker', 'controller'),
      node(9, 'unknown', 'controller'),
    ]);
  });

  it('lose a role that has moved', () => {
    expect(mergeKnownNodes(clusterWith({}), earlier, [])).to.deep.equal([node(1, 'running', 'broker', 'controller')]);
  });

  it('have the state that Blumfeld knows of its own controllers', () => {
    const own = { nodeId: 9, address: 'localhost:9093', isRunning: false, isActive: false };
    expect(mergeKnownNodes(withoutVoters, earlier, [own])[1]).to.include({ nodeId: 9, state: 'down', address: own.address });
    const suspended = clusterWith({ nodes: [node(9, 'down', 'controller')] });
    expect(mergeKnownNodes(suspended, [], [{ ...own, isRunning: true }])[0]?.state).to.equal('down');
  });
});

describe('the boxes of a log', () => {
  const boxesOf = (...offsets: number[]): number[] =>
    offsets.map((offset) => countBoxesBefore(offset, computeOffsetScale(offsets)));

  it('are one for each record of a short log', () => {
    expect(boxesOf(5, 3, 0)).to.deep.equal([5, 3, 0]);
  });

  it('show both a follower that lacks one record, and one that lacks a million', () => {
    const [leader, near, far] = boxesOf(9_000_000, 8_999_999, 8_000_000);
    expect([leader, near]).to.deep.equal([BOXES_PER_REPLICA, BOXES_PER_REPLICA - 1]);
    expect(far).to.be.within(BOXES_PER_REPLICA / 2, (BOXES_PER_REPLICA * 3) / 4);
  });
});
