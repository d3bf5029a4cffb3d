/** The forwarder of `--dependency`, between real sockets. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { freePort } from '../../../compat/free-port.ts';
import { Dependency } from '../../../src/prove/running/dependency.ts';
import type { StrikeFault } from '../../../src/prove/events/strike.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';

const HOST = '127.0.0.1';

describe('The forwarder of a dependency', () => {
  let server: Server;
  let serverSocket: Socket;
  let dependency: Dependency;
  let port: number;

  beforeEach(async () => {
    server = createServer((socket) => {
      serverSocket = socket.on('error', () => undefined);
      socket.write('hello');
      socket.pipe(socket);
    });
    await once(server.listen(0, HOST), 'listening');

    port = await freePort();
    const serviceAddress = { host: HOST, port: (server.address() as AddressInfo).port };
    dependency = new Dependency({ name: 'DB', network: new NodeNetwork(), serviceAddress, listenAddress: { host: HOST, port } });
    await dependency.open(new AbortController().signal);
  });

  afterEach(async () => {
    await dependency.close();
    server.close();
  });

  async function connectClient(): Promise<Socket> {
    const client = connect(port, HOST);
    expect(String(await once(client, 'data'))).to.equal('hello');
    return client;
  }

  async function waitForHit(fault: StrikeFault): Promise<void> {
    while (!fault.isHit()) await nextTurn();
  }

  it('passes on a large call unchanged after it has held it', async () => {
    const client = await connectClient();
    const sentBytes = randomBytes(8_000_000);
    const fault = dependency.installFault(1, false);
    client.write(sentBytes);
    await waitForHit(fault);
    fault.remove();

    const chunks: Buffer[] = [];
    client.on('data', (chunk: Buffer) => chunks.push(chunk));
    while (client.bytesRead < 'hello'.length + sentBytes.length) await once(client, 'data');
    expect(Buffer.concat(chunks).equals(sentBytes)).to.equal(true);
  });

  it('never delivers the held call of a client that has gone', async () => {
    const client = await connectClient();
    const fault = dependency.installFault(2, false);
    client.write('BEGIN');
    await once(client, 'data');
    client.write('COMMIT');
    await waitForHit(fault);

    client.destroy();
    await once(serverSocket, 'close');
    expect(serverSocket.bytesRead).to.equal('BEGIN'.length);
  });

  it('loses the response to a call that the service has got', async () => {
    const client = await connectClient();
    const fault = dependency.installFault(1, true);
    client.write('COMMIT');
    await waitForHit(fault);

    dependency.cutHeldConnections();
    fault.remove();
    await once(client, 'close');
    expect([serverSocket.bytesRead, client.bytesRead]).to.deep.equal(['COMMIT'.length, 'hello'.length]);
  });

  it('closes and refuses connections while the service is away, and accepts them afterwards', async () => {
    const client = await connectClient();
    await dependency.stayAwayWhile(async () => {
      await once(client, 'close');
      expect(await connectClient().catch(String)).to.include('ECONNREFUSED');
    });
    await connectClient();
  });

  it('names a service that is not running', async () => {
    server.close();
    expect(await dependency.open(new AbortController().signal).catch(String)).to.match(/--dependency DB: .* start that service/);
  });
});
