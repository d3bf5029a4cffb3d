/** The state of a cluster with dead and suspended nodes, from its own control interface and from `blumfeld console`. */
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import type { ClusterState, TopicReplicas } from '../../src/control/operations/cluster.ts';
import type { FaultList } from '../../src/control/operations/faults.ts';
import { parseUnresponsiveNodeTimeout, SharedProbes, detectUnresponsiveNode } from '../../src/control/silence-timeout.ts';
import { type ChildBroker, runCommand } from '../support/child-broker.ts';
import { type ConsoleCommand, startConsole } from '../support/console-command.ts';
import { type Control, controlOf } from '../support/control.ts';
import { eventually, latch } from '../support/kafkajs.ts';
import { needs } from '../support/skips.ts';

const statesOf = ({ nodes }: ClusterState): string => nodes.map(({ nodeId, state }) => `${nodeId} ${state}`).join(', ');

const stateWhen = ({ ask }: Control, satisfies: (state: ClusterState) => boolean): Promise<ClusterState> =>
  eventually(() => ask<ClusterState>('GET', 'cluster'), satisfies);

describe('the state of a cluster', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  let shown: ConsoleCommand;
  const own = controlOf(() => cluster);

  beforeEach(async () => {
    const topics = { orders: { partitions: 3, replicas: 3 }, logs: { partitions: 3, replicas: 1 } };
    cluster = await Cluster.start({ brokers: 3, controllers: 3, control: true, topics });
    shown = await startConsole(cluster.bootstrapServers);
    await own.ask('POST', 'topics/orders/messages', { value: 'first', partition: 0 });
  });
  afterEach(async () => {
    await shown?.stop();
    for (const node of [...(cluster?.brokers ?? []), ...(cluster?.controllers ?? [])]) await node.kill();
    await cluster?.stop();
  });

  async function killThirdBroker(): Promise<ClusterState> {
    await cluster.brokers[2]?.kill();
    await stateWhen(own, ({ leaderless }) => leaderless === 1);
    return stateWhen(shown, ({ nodes }) => nodes[2]?.state === 'fenced');
  }

  it('has all nodes with their roles, and the voters with their leader', async () => {
    for (const control of [own, shown]) {
      const state = await stateWhen(control, ({ nodes }) => nodes.filter((one) => one.state === 'running').length === 6);
      expect(state.nodes.map(({ roles }) => roles.join())).to.deep.equal([
        ...Array<string>(3).fill('broker'),
        ...Array<string>(3).fill('controller'),
      ]);
      expect(state.nodes[0]).to.include({ address: cluster.brokers[0]?.bootstrapServers, leaders: 2, replicas: 4 });
      expect(state).to.include({ controllerId: (await cluster.activeController()).id, partitions: 6, leaderless: 0 });
      expect(state.voters.map(({ nodeId }) => nodeId)).to.deep.equal([100, 101, 102]);
      expect(state.voters.find(({ nodeId }) => nodeId === state.controllerId)?.lag).to.equal(0);
    }
  });

  it('triggers no fault that a test has set for its clients', async () => {
    await stateWhen(shown, (state) => statesOf(state).startsWith('1 running, 2 running, 3 running'));
    await own.ask('POST', 'faults', { api: 'ListOffsets', effect: 'disconnect' });
    for (const { ask } of [own, shown])
      expect(statesOf(await ask<ClusterState>('GET', 'cluster'))).to.match(/^1 running, 2 running, 3 running/);
    expect((await own.ask<FaultList>('GET', 'faults')).faults.map(({ hits }) => hits)).to.deep.equal([[], [], []]);
  });

  it('has a fenced broker, and the partitions that lack it', async () => {
    expect(statesOf(await killThirdBroker())).to.include('2 running, 3 fenced');
    const state = await stateWhen(own, ({ leaderless }) => leaderless === 1);
    expect(statesOf(state)).to.include('2 running, 3 down');
    expect(state.affectedTopics).to.deep.equal([
      { name: 'logs', leaderless: 1, underReplicated: 0 },
      { name: 'orders', leaderless: 0, underReplicated: 3 },
    ]);
  });

  it('names the dead broker that alone could answer a request', async () => {
    await killThirdBroker();
    expect(await own.refused('GET', 'settings?kind=brokers&name=3')).to.equal(
      '503 broker 3 is not running, or still starting; only broker 3 can answer this',
    );
  });

  it('has the end offset of each replica that responds', async () => {
    await killThirdBroker();
    for (const { ask } of [own, shown]) {
      const { partitions } = await eventually(
        () => ask<TopicReplicas>('GET', 'topics/orders/replicas'),
        (answer) => answer.partitions[0]?.highWatermark === 1,
      );
      expect(partitions[0]?.replicas.toSorted((a, b) => a.nodeId - b.nodeId)).to.deep.equal([
        { nodeId: 1, isInSync: true, endOffset: 1 },
        { nodeId: 2, isInSync: true, endOffset: 1 },
        { nodeId: 3, isInSync: false, endOffset: null },
      ]);
    }
  });

  it('has a dead broker that no controller can fence', async () => {
    await killThirdBroker();
    const active = await cluster.activeController();
    await cluster.controllers.find((one) => one !== active)?.kill();
    await active.kill();
    await cluster.brokers[1]?.kill();
    for (const control of [own, shown]) {
      const state = await stateWhen(control, ({ controllerProblem }) => controllerProblem?.includes('missing: 10') === true);
      expect(state.controllerId).to.equal(-1);
      expect(statesOf(state)).to.match(/^1 running, 2 down, 3 \w+$/);
      expect(state.leaderless).to.be.at.least(3);
    }
  });
});

describe('a request with Prefer: wait', function () {
  this.timeout(120_000);
  let child: ChildBroker;
  let shown: ConsoleCommand;
  let url = '';
  let pid = 0;

  beforeEach(async function () {
    needs(this, 'SIGSTOP', process.platform !== 'win32');
    // The broker is never fenced, and a request to it never times out during the test.
    const overrides = ['broker.session.timeout.ms', 'request.timeout.ms'].flatMap((name) => ['--override', `${name}=600000`]);
    child = runCommand([
      'cluster',
      '--brokers',
      '2',
      '--port',
      '0',
      '--control',
      '0',
      '--schema-registry',
      '0',
      '--temporary',
      '--topic',
      'orders:2',
      ...overrides,
    ]);
    const line = await child.ready;
    [url, pid] = [/ control at (\S+)\/\?/.exec(line)?.[1] ?? '', Number(/\b1 is (\d+)/.exec(line)?.[1])];
    shown = await startConsole(/ready on (\S+),/.exec(line)?.[1] ?? '');
    await stateWhen(shown, (state) => statesOf(state).startsWith('1 running, 2 running'));
    process.kill(pid, 'SIGSTOP');
  });
  afterEach(async () => {
    if (pid > 0) process.kill(pid, 'SIGCONT');
    pid = 0;
    await shown?.stop();
    child?.process.kill('SIGTERM');
    await child?.ended;
  });

  /** The signal leaves room for a busy machine and ends before any other timeout. compat/console measures the limit. */
  const get = (address: string, path: string): Promise<Response> =>
    fetch(`${address}/api/${path}`, { headers: { prefer: 'wait=2' }, signal: AbortSignal.timeout(4000) });

  it('gives up on a suspended broker, and names it', async () => {
    for (const address of [url, shown.url]) {
      for (const path of ['topics', 'topics/orders', 'topics/orders/messages', 'topics/orders/replicas', 'groups', 'cluster']) {
        const response = await get(address, path);
        expect([response.status, response.headers.get('blumfeld-silent')], path).to.deep.equal([200, '1']);
      }
      const state = (await (await get(address, 'cluster')).json()) as ClusterState;
      expect(statesOf(state)).to.equal('1 down, 2 running, 100 running');
    }
  });

  it('gives up on the schema registry of a suspended broker', async () => {
    const response = await get(url, 'subjects');
    expect(response.status).to.equal(503);
    expect(await response.text()).to.match(/the schema registry at \S+ does not respond/);
  });

  it('does not change other requests, which wait until the broker continues', async () => {
    const patient = fetch(`${url}/api/topics/orders`);
    await get(url, 'topics/orders');
    process.kill(pid, 'SIGCONT');
    expect(await (await patient).json()).not.to.have.property('uncounted');
    await stateWhen(shown, (state) => statesOf(state).startsWith('1 running'));
  });
});

describe('the timeout of a request', () => {
  it('comes from the preference wait, if that is valid', () => {
    const headers = ['wait=2', 'respond-async, WAIT = 10; a=b', 'wait=0', 'wait=soon', 'await=2', 'wait=1e9', undefined];
    expect(headers.map((header) => parseUnresponsiveNodeTimeout(header)?.waitMs)).to.deep.equal([
      2000,
      10_000,
      ...Array<undefined>(5).fill(undefined),
    ]);
  });

  it('does not end slow work of a node that responds', async () => {
    const work = latch();
    let questions = 0;
    const isSilent = async (): Promise<boolean> => {
      if (++questions === 3) work.release();
      return false;
    };
    expect(await detectUnresponsiveNode(work.promise, { waitMs: 10, unresponsiveBrokerIds: new Set() }, isSilent)).to.equal(
      false,
    );
    expect(questions).to.equal(3);
  });

  it('asks a silent node only once, until it answers', async () => {
    const questions = new SharedProbes<string>();
    const timeout = { waitMs: 10, unresponsiveBrokerIds: new Set<number>() };
    const answer = latch<string>();
    expect(await questions.probe(1, timeout, () => answer.promise)).to.equal(undefined);
    expect(await questions.probe(1, timeout, () => Promise.resolve('second'))).to.equal(undefined);
    answer.release('first');
    await eventually(
      async () => questions.isOverdue(1, timeout),
      (isOverdue) => !isOverdue,
    );
    expect(await questions.probe(1, timeout, () => Promise.resolve('third'))).to.equal('third');
  });
});
