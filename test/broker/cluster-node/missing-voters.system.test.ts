/** What logs, commands and `/health` say while a quorum has no majority, or a controller has no vote. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../compat/free-port.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { runCommand } from '../../support/child-broker.ts';
import { runClient } from '../../support/client-command.ts';
import { COMBINED, found, VotingCluster } from '../../support/voting-cluster.ts';

describe('Three combined nodes', function () {
  this.timeout(120_000);
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  const said = (id: number, part: string): Promise<string> =>
    found(() => cluster.warnings.find((line) => line.startsWith(`${id}: `) && line.includes(part)));
  const voters = (...ids: number[]): string => ids.map((id) => `${id}@${cluster.controllerAddress(id)}`).join(', ');

  it('name the missing voters in the log and in the commands that need a controller', async () => {
    cluster = await VotingCluster.of({ roles: COMBINED });
    await cluster.start(1, 2, 3);
    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    await cluster.createTopic('orders', 1, 3);
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('orders'));
    const leader = await cluster.leader();
    const survivor = leader === 1 ? 2 : 1;
    const lost = cluster.ids.filter((id) => id !== survivor);
    await Promise.all(lost.map((id) => cluster.kill(id)));
    const sentence = `no active controller: no majority of the 3 controllers answers; missing: ${voters(...lost)}; start 1 of them`;
    await said(survivor, sentence);

    const run = (line: string) => runClient(`127.0.0.1:${cluster.port('broker', survivor)}`, line.split(' '), 'a\n');
    const lines = ['topic create late', 'topic delete orders', 'produce orders', 'produce absent', 'consume orders --group g'];
    for (const { code, stderr } of await Promise.all(lines.map(run))) {
      expect(stderr).to.contain(sentence);
      expect(code).to.equal(3);
    }
    expect((await run('topic list')).stdout.toString()).to.contain('orders');

    await cluster.start(leader);
    await said(survivor, 'a controller is active again');
    expect((await run('topic create late')).stderr).to.equal('');
  });

  it('warn while a new disk has no vote, and get the vote back with the remedy', async () => {
    const directories = ['b25lb25lb25lb25lb25lMQ', 'dHdvdHdvdHdvdHdvdHdvMg', 'dGhyZWV0aHJlZXRocmVlMw'];
    let isNewCluster = true;
    const variables = () => {
      const initial = directories.map((uuid, i) => `${voters(i + 1)}:${uuid}`).join();
      return {
        KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: cluster.ids.map((id) => cluster.controllerAddress(id)).join(),
        ...(isNewCluster ? { KAFKA_INITIAL_CONTROLLERS: initial } : {}),
      };
    };
    cluster = await VotingCluster.of({ roles: COMBINED, variables });
    await cluster.start(1, 2, 3);
    isNewCluster = false;
    await cluster.stop(3);
    rmSync(cluster.dataDir(3), { recursive: true });
    await cluster.start(3);
    const file = join(cluster.dataDir(3), 'meta.properties');
    expect(await said(3, 'this controller has no vote')).to.contain(`set directory.id=${directories[2]} in ${file}`);

    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    await cluster.createTopic('single', 3, 1);
    for (const index of [0, 1, 2]) await cluster.produce('single', index, 'a');

    await cluster.stop(3);
    writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<=directory\.id=).*/, directories[2] ?? ''));
    await cluster.start(3);
    for (const index of [0, 1, 2]) expect(await cluster.values('single', index)).to.deep.equal(['a']);
    await cluster.kill(1);
    expect(await cluster.createTopic('orders', 1, 1)).to.equal(ErrorCode.NONE);
    // On a busy machine, the warning of an outage may mention the vote, too.
    expect(cluster.warnings.filter((line) => line.includes('this controller has no vote'))).to.have.length(1);
  });
});

describe('A node that is started alone', function () {
  this.timeout(120_000);

  for (const [what, roles, clusterId] of [
    ['a formatted voter', 'broker,controller', 'one'],
    ['a voter without a cluster id', 'broker,controller', undefined],
    ['a broker', 'broker', undefined],
  ] as const) {
    it(`names the missing voters in its log, in /health and in commands, as ${what}`, async () => {
      const [port, control, ...ports] = await Promise.all([0, 1, 2, 3, 4].map(() => freePort()));
      const voters = ports.map((one, index) => `${index + 1}@127.0.0.1:${one}`);
      const isVoter = roles !== 'broker';
      const child = runCommand(['start', '--temporary', '--control', String(control)], {
        KAFKA_NODE_ID: isVoter ? '1' : '4',
        KAFKA_PROCESS_ROLES: roles,
        KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}${isVoter ? `,CONTROLLER://127.0.0.1:${ports[0]}` : ''}`,
        KAFKA_CONTROLLER_QUORUM_VOTERS: voters.join(),
        ...(clusterId === undefined ? {} : { CLUSTER_ID: clusterId }),
      });
      child.ready.catch(() => undefined);
      const health = () => fetch(`http://localhost:${control}/health`).then((response) => response.text(), String);
      const missing = voters.slice(1).join(', ');
      try {
        expect(await found(() => health().then((text) => text.includes(missing) && text))).to.contain('majority');
        const { code, stderr } = await runClient(`127.0.0.1:${port}`, ['topic', 'list']);
        expect(stderr).to.contain('majority').and.contain(missing);
        expect(code).to.equal(3);
      } finally {
        child.process.kill('SIGTERM');
      }
      expect((await child.ended).stderr).to.contain(missing);
    });
  }
});
