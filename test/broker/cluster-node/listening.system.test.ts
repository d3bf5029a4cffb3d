/** The client port of a node that waits for other nodes. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect } from 'chai';
import { getErrorMessage } from '../../../src/basics/thrown.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { runClient } from '../../support/client-command.ts';
import { COMBINED, found, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

const HOST = '127.0.0.1';

describe('The client port of a node that waits for its controllers', function () {
  this.timeout(120_000);
  const network = new NodeNetwork();
  let cluster: VotingCluster;
  let port: number;
  let variables: Variables;
  let otherSocket: { close(): unknown } | undefined;

  beforeEach(async () => {
    variables = {};
    otherSocket = undefined;
    cluster = await VotingCluster.of({
      roles: { ...COMBINED, 4: 'broker' },
      variables: () => ({ ...cluster.staticVoters(), ...variables }),
    });
    port = cluster.port('broker', 1);
  });
  afterEach(() => Promise.all([cluster.end(), otherSocket?.close()]));

  const start = (...ids: number[]): Promise<string> => cluster.start(...ids).then(() => 'ready', getErrorMessage);
  const readNotice = (): Promise<string | undefined> => network.udpStartupNotices.read(HOST, port);
  const listTopics = () => runClient(`${HOST}:${port}`, ['topic', 'list']);
  const inUse = (): string => `Port ${port} (listener PLAINTEXT) is in use`;

  it('refuses connections until the node is ready', async () => {
    const starting = start(1);
    await found(readNotice);
    expect(await network.connectTo(HOST, port).catch(getErrorMessage)).to.contain('ECONNREFUSED');
    expect((await listTopics()).stderr).to.contain('it is still starting');

    await Promise.all([starting, start(2, 3)]);
    expect((await listTopics()).code).to.equal(0);
    expect(await readNotice()).to.equal(undefined);
  });

  it('does not name the voters if the node has an authorizer', async () => {
    variables = { KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
    void start(1);
    await found(() => cluster.warnings.some((line) => line.includes('majority')));
    expect(await readNotice()).to.equal('');
  });

  it('fails the start at once if it is in use', async () => {
    otherSocket = await network.listen(HOST, port, (connection) => connection.destroy());
    expect(await start(1)).to.contain(inUse());
  });

  it('fails the start of another node with the same port at once', async () => {
    void start(1);
    await found(readNotice);
    variables = { KAFKA_LISTENERS: `PLAINTEXT://${HOST}:${port}` };
    expect(await start(4)).to.contain(inUse());
  });

  it('fails the start if another program has taken it meanwhile', async () => {
    const starting = start(1);
    await found(readNotice);
    otherSocket = await network.listen(HOST, port, (connection) => connection.destroy());

    void start(2, 3);
    expect(await starting).to.contain(inUse());
    expect(await readNotice()).to.equal(undefined);
  });

  it('opens although another program has the UDP port', async () => {
    const echo = createSocket('udp4', (message, sender) => echo.send(message, sender.port, sender.address));
    otherSocket = echo;
    await once(echo.bind(port, HOST), 'listening');
    expect(await start(1, 2, 3)).to.equal('ready');
  });
});
