/** Users, quotas, ACLs, groups and the cluster, managed with the Kafka tools. `compat/tools` compares their output. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { JOINS, subtopology } from '../../machine/group/streams/applications.ts';
import { runClient } from '../../support/client-command.ts';
import { handlersOf } from '../../support/handlers.ts';
import { eventually } from '../../support/kafkajs.ts';

describe('the Kafka tools for administration', function () {
  this.timeout(60_000);
  let broker: Broker;
  let folder: string;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-tools-'));
    broker = await Broker.start({
      port: 0,
      topics: { p: 2 },
      settings: {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:ANONYMOUS',
      },
    });
  });

  afterEach(async () => {
    await broker.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Returns standard output, or the first line of standard error. */
  const said = async (line: string): Promise<string> => {
    const [name = '', ...args] = line.split(' ');
    const { code, stdout, stderr } = await runClient('127.0.0.1:1', [
      name,
      ...args,
      '--bootstrap-server',
      broker.bootstrapServers,
    ]);
    const text = stdout.toString();
    const problem = stderr.split('\n').find((one) => one !== '') ?? '';
    return text === '' && code !== 0 ? `${code} ${problem.replace(broker.bootstrapServers, 'BROKER')}` : text;
  };

  const inOrder = async (steps: Readonly<Record<string, string>>): Promise<void> => {
    const found: Record<string, string> = {};
    for (const line of Object.keys(steps)) found[line] = await said(line);
    expect(found).to.deep.equal(steps);
  };

  it('create users, and set their quotas', async () => {
    await inOrder({
      'kafka-configs --alter --entity-type users --entity-name ann --add-config SCRAM-SHA-256=[iterations=8192,password=secret]':
        'Completed updating config for user ann.\n',
      'kafka-configs --alter --user ann --add-config consumer_byte_rate=20000000': 'Completed updating config for user ann.\n',
      'kafka-configs --describe --entity-type users':
        "Quota configs for user-principal 'ann' are consumer_byte_rate=2.0E7\n" +
        "SCRAM credential configs for user-principal 'ann' are SCRAM-SHA-256=iterations=8192\n",
      'kafka-configs --alter --ip-defaults --delete-config connection_creation_rate':
        '1 Invalid config(s): connection_creation_rate',
      'kafka-configs --alter --user nix --delete-config SCRAM-SHA-256 --add-config=SCRAM-SHA-512=[password=secret]':
        "1 Error while executing config command with args '--alter --user nix --delete-config SCRAM-SHA-256 --add-config=[hidden] --bootstrap-server BROKER'",
    });
  });

  it('add, list and remove ACLs', async () => {
    const resource = '`ResourcePattern(resourceType=TOPIC, name=p, patternType=LITERAL)`';
    const entry = '\t(principal=User:ann, host=*, operation=READ, permissionType=ALLOW)\n';
    await inOrder({
      'kafka-acls --add --allow-principal User:ann --operation Read --topic p': `Adding ACLs for resource ${resource}: \n ${entry}\n`,
      'kafka-acls --list --topic p': `Current ACLs for resource ${resource}:\n${entry}\n`,
      'kafka-acls --remove --topic p --force': '',
      'kafka-acls --list': '',
    });
  });

  it('remove an ACL for each answer, and fail if an answer is missing', async () => {
    const runAcls = async (line: string, input = '') => {
      const args = ['kafka-acls', '--bootstrap-server', broker.bootstrapServers, ...line.split(' ')];
      const { code, stdout } = await runClient('127.0.0.1:1', args, input);
      return { code, text: stdout.toString() };
    };
    const resources = '--resource-pattern-type prefixed --topic a --topic b --topic c --topic d';
    await runAcls(`--add --allow-principal User:ann --producer --idempotent ${resources}`);

    const removal = await runAcls(`--remove ${resources}`, 'y\nn\ny\n');
    expect(removal.text).to.include('add --force');
    expect(removal.code).to.equal(1);
    expect((await runAcls('--list')).text.match(/(?<=name=)[\w-]+/g)).to.have.members(['b', 'd', 'kafka-cluster']);
  });

  it('read the offsets of a group from a file, export them and delete them', async () => {
    const plan = join(folder, 'plan.csv');
    writeFileSync(plan, '"p",1,5\n');
    await inOrder({
      [`kafka-consumer-groups --reset-offsets --group g --from-file ${plan} --execute --export`]: 'p,1,0\n\n',
      'kafka-consumer-groups --delete-offsets --group g --topic p:1':
        'Request succeeded for deleting offsets from group g.\n\nTOPIC           PARTITION  STATUS         \np               1          Successful     \n',
      'kafka-share-groups --list': '',
    });
  });

  it('measure the throughput of a producer, and count its records', async () => {
    const measured = await said('kafka-producer-perf-test --topic p --num-records 3000 --record-size 100 --throughput -1');
    expect(measured).to.match(/^3000 records sent, \d+\.\d{6} records\/sec \(\d+\.\d\d MB\/sec\), .* ms 99\.9th\.\n$/);
    const counts = (await said('kafka-get-offsets --topic p')).match(/\d+$/gm)?.map(Number) ?? [];
    expect(counts.reduce((sum, count) => sum + count, 0)).to.equal(3000);
  });

  it('describe and change the feature levels', async () => {
    await inOrder({
      'kafka-features downgrade --feature share.version=1 --dry-run': 'share.version can be downgraded to 1.\n',
      'kafka-features disable --feature streams.version': 'streams.version was disabled.\n',
      'kafka-features upgrade --release-version 4.4 --feature share.version=2':
        '1 Can not specify `release-version` with other feature flags.',
      'kafka-features upgrade --release-version 4.4':
        'eligible.leader.replicas.version was upgraded to 1.\ngroup.version was upgraded to 1.\nkraft.version was upgraded to 1.\n' +
        'metadata.version was upgraded to 33.\nshare.version was upgraded to 2.\nstreams.version was upgraded to 1.\n' +
        'transaction.version was upgraded to 2.\n',
      'kafka-features upgrade --feature nix=1':
        'Could not upgrade nix to 1. The update failed for all features since the following feature had an error: Invalid update version 1 for feature nix. Local controller 1 does not support this feature.\n',
      'kafka-features describe --dry-run': "1 unrecognized arguments: '--dry-run'",
    });
    expect(await said('kafka-features describe --node-id 1')).to.match(
      /^Feature: metadata\.version {26}SupportedMinVersion: 3\.3-IV3 {10}SupportedMaxVersion: 4\.4-IV2 {10}FinalizedVersionLevel: 4\.4-IV2 {10}Epoch: \d+$/m,
    );
  });

  it("accept the short flags of Apache Kafka's kafka-metadata-quorum", async () => {
    const id = 'AAAAAAAAAAAAAAAAAAAAAQ';
    for (const line of ['-h', 'describe -h'])
      expect(await said(`kafka-metadata-quorum ${line}`)).to.equal(await said('kafka-metadata-quorum --help'));
    await inOrder({
      [`kafka-metadata-quorum remove-controller -i 7 -d ${id} --dry-run --unregister`]: `DRY RUN of removing KRaft controller 7 with directory id ${id}\nDRY RUN of unregistering KRaft controller 7\n`,
      [`kafka-metadata-quorum remove-controller -i -7 -d ${id}`]: '1 Invalid negative --controller-id: -7',
      'kafka-metadata-quorum remove-controller -i 7': '1 argument --controller-directory-id/-d is required',
      'kafka-metadata-quorum describe --status -i 7': "1 unrecognized arguments: '--controller-id'",
    });
    expect(await said('kafka-metadata-quorum remove-controller -i 7 -d x')).to.match(
      /^1 Failed to parse --controller-directory-id/,
    );
    expect(await said(`kafka-metadata-quorum remove-controller -i 7 -d ${id}`)).to.match(
      /^1 org.apache.kafka.common.errors.\w+: /,
    );
  });

  it('describe the cluster', async () => {
    expect(await said('kafka-metadata-quorum describe --status')).to.match(/^ClusterId: {14}[\w-]{22}\nLeaderId: {15}1\n/);
    expect(await said('kafka-cluster unregister --id 5 6')).to.equal("1 unrecognized arguments: '6'");
    expect(await said('kafka-cluster cluster-id')).to.match(/^Cluster ID: [\w-]{22}\n$/);
    expect(await said('kafka-leader-election --election-type preferred --topic p --partition 0')).to.equal(
      'Valid replica already elected for partitions p-0\n',
    );
  });

  it('list the versions of each API', async () => {
    expect(await said('kafka-broker-api-versions')).to.match(/\(id: 1 .*\) -> \(\n\tProduce\(0\): 0 to \d+ \[usable: \d+\],\n/);
  });

  it('delete the records before an offset', async () => {
    for (const value of ['a', 'b', 'c']) await broker.produce('p', value, { partition: 0 });
    const file = join(folder, 'offsets.json');
    writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic: 'p', partition: 0, offset: 2 }] }));

    expect(await said(`kafka-delete-records --offset-json-file ${file}`)).to.include('partition: p-0\tlow_watermark: 2\n');
    expect(await said('kafka-get-offsets --topic p --partitions 0 --time earliest')).to.equal('p:0:2\n');
  });

  it('list groups with their type', async () => {
    await said('kafka-consumer-groups --reset-offsets --group billing --topic p --to-earliest --execute');
    expect(await said('kafka-groups --list')).to.match(/^GROUP +TYPE +PROTOCOL *\nbilling +Classic *\n$/);
  });

  it('leave the offsets of a streams group to its own tool', async () => {
    const ask = handlersOf(broker);
    const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['p'] })] };
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['app'] });
    const member = { groupId: 'app', memberId: 'm', endpointInformationEpoch: -1 };
    await eventually(
      () => ask('streamsGroupHeartbeat', 1, { ...JOINS, ...member, memberEpoch: 0, topology }),
      ({ errorCode }) => errorCode === 0,
    );
    await ask('streamsGroupHeartbeat', 1, { ...member, memberEpoch: -1 });

    const output = await said('kafka-consumer-groups --reset-offsets --group app --topic p --to-earliest --execute');

    expect(output).to.include("Error: Group 'app' is a streams group. Use kafka-streams-groups.sh to reset its offsets.");
    expect(output).to.not.match(/^app +p/m);
  });

  it('describe the partitions in each log directory', async () => {
    const output = await said('kafka-log-dirs --describe --topic-list p');
    expect(output.match(/"partition":"[^"]+"/g)).to.have.members(['"partition":"p-0"', '"partition":"p-1"']);
  });
});
