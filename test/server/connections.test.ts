/** Listeners and connections on a simulated network. The test controls the clock and the responses. */
import { expect } from 'chai';
import type { ResponseChunks, MutableConnection } from '../../src/server/dispatch.ts';
import { ResponseWriter } from '../../src/server/connection/response-writer.ts';
import { Listeners } from '../../src/server/listeners.ts';
import type { Facts, Logger } from '../../src/server/logger.ts';
import { Settings } from '../../src/broker/settings/settings.ts';
import { SettingsError } from '../../src/config/settings-error.ts';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { APIS } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { Reader } from '../../src/wire/reader.ts';
import { readProduceRequest } from '../../src/wire/generated/produce.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../src/wire/header.ts';
import { ProtocolViolation } from '../../src/wire/protocol-violation.ts';
import { allocatePooledBuffer, releaseBuffer, retainBuffer } from '../../src/wire/recycled-memory.ts';
import { StorageFailure } from '../../src/world/files.ts';
import type { Connection } from '../../src/world/network.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { FakeNetwork, type FakeNetworkOptions, type FakeSide } from '../sim/fake-network.ts';
import { correlationIdsIn, requestFrame } from '../support/requests.ts';

interface Started {
  readonly correlationId: number;
  readonly api: string;
  readonly connection: MutableConnection;
  /** The request's own memory, not a copy. */
  readonly frame: Buffer;
  answer(bytes?: number): void;
  send(answer: ResponseChunks): void;
  fail(error: Error): void;
}

const turns = async (count = 20): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
};

function answerOf(head: ParsedRequestHeader, bytes: number): ResponseChunks {
  const body: Parameters<typeof head.servedApi.api.writeResponse>[1] = { errorCode: 0, responses: [] };
  return encodeResponseFrame(head.servedApi.api, head.apiVersion, head.correlationId, body).concat(
    bytes > 0 ? [Buffer.alloc(bytes)] : [],
  );
}

/** Collects log lines with their level and the client id. */
function withFacts(): { readonly lines: string[]; readonly log: Logger } {
  const lines: string[] = [];
  const at = (level: string) => (sentence: string, facts?: Facts) =>
    void lines.push(`${level} ${sentence} (${String(facts?.['clientId'])})`);
  return { lines, log: { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') } };
}

async function started(
  settings: Record<string, string> = {},
  quotas = { hasAnyQuota: false },
  o: FakeNetworkOptions = {},
  loggedTo?: Logger,
) {
  const network = new FakeNetwork(o);
  const clock = new VirtualClock();
  const lines: string[] = [];
  const note = (sentence: string): void => void lines.push(sentence);
  const warnings: string[] = [];
  const warn = (sentence: string): void => void warnings.push(sentence);
  const log: Logger = loggedTo ?? {
    error: note,
    warn: (sentence) => [note, warn].forEach((tell) => tell(sentence)),
    info: note,
    debug: note,
  };
  const view = new Settings([{ origin: 'test', values: new Map(Object.entries(settings)) }]);
  const listeners = new Listeners({ network, clock, settings: view, log });
  await listeners.configure(view);
  const { port } = await listeners.bind({ name: 'PLAINTEXT', host: '', port: 0, securityProtocol: 0 });
  const requests: Started[] = [];
  const serve = (): void =>
    listeners.serve(
      (head, connection) =>
        new Promise<ResponseChunks>((resolve, reject) => {
          // As the handler does once it has appended. A request without an answer has not appended until the test says so.
          if (head.servedApi.name === 'produce' && readProduceRequest(head.body, head.apiVersion).acks !== 0)
            connection.startNextProduce?.();
          requests.push({
            correlationId: head.correlationId,
            api: head.servedApi.name,
            connection,
            frame: head.body.buffer,
            answer: (bytes = 0) => resolve(answerOf(head, bytes)),
            send: resolve,
            fail: reject,
          });
        }),
      quotas,
    );
  return { network, clock, lines, warnings, listeners, port, requests, serve };
}

const heartbeat = (id: number): Buffer => requestFrame('heartbeat', 0, id, { groupId: 'g', generationId: 1, memberId: 'm' });
const produce = (id: number, padding = 0): Buffer =>
  requestFrame('produce', 3, id, { acks: 1, timeoutMs: 1, topicData: [] }, padding);

const UNKNOWN_API = Buffer.from('0000000a03e7000000000001ffff', 'hex');

describe('Connections', () => {
  it('process requests one at a time and in order, as in Kafka', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1), heartbeat(2), produce(3)]);
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1]);
    requests[0]?.answer();
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2]);
    requests[1]?.answer();
    await turns();
    requests[2]?.answer();
    await turns();
    expect(correlationIdsIn(client.take())).to.deep.equal([1, 2, 3]);
  });

  it('wait until the broker is ready, even if they are more than the backlog', async () => {
    const { network, port, requests, serve } = await started({ 'socket.listen.backlog.size': '2' });
    const ids = [1, 2, 3, 4, 5];
    for (const id of ids) network.connect(port).connection.write([heartbeat(id)]);
    await turns();
    expect(requests).to.deep.equal([]);

    serve();
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal(ids);
  });

  it('are refused while the node waits for other nodes, but stay open if they came earlier', async () => {
    const { network, listeners, port: chosenPort, requests, serve } = await started();
    const { port } = await listeners.bind({ name: 'FIXED', host: '', port: 9092, securityProtocol: 0 });
    network.connect(port).connection.write([heartbeat(1)]);
    await turns();

    await listeners.refuseConnections();
    expect(network.inUse.ports).to.deep.equal([chosenPort]);

    await listeners.reopen();
    serve();
    network.connect(port).connection.write([heartbeat(2)]);
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2]);
  });

  it('get REQUEST_TIMED_OUT for a Produce request that still waits for replicas at the end of a shutdown', async () => {
    const { network, clock, listeners, port, serve } = await started();
    serve();
    const client = network.connect(port);
    const topicData = [{ name: 'orders', partitionData: [{ index: 2, records: null }] }];
    client.connection.write([requestFrame('produce', 3, 1, { acks: -1, timeoutMs: 30_000, topicData })]);
    await turns();

    void listeners.stop();
    while (!client.closed) await Promise.all([clock.advance(100), turns()]);

    const response = client.take();
    expect(correlationIdsIn(response)).to.deep.equal([1]);
    const { responses } = APIS.produce.readResponse(new Reader(response.subarray(8)), 3);
    expect(responses[0]?.partitionResponses[0]).to.include({ index: 2, errorCode: ErrorCode.REQUEST_TIMED_OUT });
  });

  it('process consecutive Produce requests concurrently, but respond in order', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([produce(1), produce(2), produce(3), heartbeat(4), produce(5)]);
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2, 3]);
    requests[2]?.answer();
    requests[1]?.answer();
    await turns();
    expect(client.take().length).to.equal(0);
    requests[0]?.answer();
    await turns();
    expect(correlationIdsIn(client.take())).to.deep.equal([1, 2, 3]);
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2, 3, 4]);
  });

  for (const isWithheld of [false, true]) {
    const outcome = isWithheld ? 'drop it if a fault withholds the earlier one' : 'start it although the client has left';
    it(`hold a Produce request until the earlier one has appended, and with acks=0 ${outcome}`, async () => {
      const { network, port, requests, serve } = await started();
      serve();
      const client = network.connect(port);
      client.connection.write([1, 2].map((id) => requestFrame('produce', 9, id, { acks: 0, timeoutMs: 1, topicData: [] })));
      await turns();
      if (isWithheld) requests[0]?.connection.closeWhenClientLeaves?.();
      client.connection.end();
      await turns();
      expect(requests).to.have.length(1);
      requests[0]?.send(undefined);
      await turns();
      expect(requests).to.have.length(isWithheld ? 1 : 2);
      requests[1]?.send(undefined);
      await turns();
      expect(requests[0]?.connection.closed).to.equal(true);
    });
  }

  it('start a request with acks=0 that had no memory when its client left', async () => {
    const { network, port, requests, serve } = await started({ 'queued.max.request.bytes': '500' });
    serve();
    const client = network.connect(port);
    client.connection.write([1, 2].map((id) => requestFrame('produce', 9, id, { acks: 0, timeoutMs: 1, topicData: [] }, 1000)));
    await turns();
    client.connection.end();
    await turns();
    expect(requests).to.have.length(1);
    requests[0]?.send(undefined);
    await turns();
    expect(requests).to.have.length(2);
  });

  for (const leave of ['halfClose', 'end', 'destroy'] as const)
    it(`start the Produce requests behind other requests, a throttle and unread responses after ${leave}`, async () => {
      const { network, port, requests, serve, clock } = await started({ 'connections.max.idle.ms': '1500' });
      serve();
      const client = network.connect(port).connection as FakeSide;
      if (leave === 'destroy') client.pause();
      client.write([heartbeat(1), heartbeat(2), heartbeat(3), produce(4), produce(5).subarray(0, -1)]);
      await turns();
      for (const index of [0, 1, 2, 3]) {
        requests[index]?.connection.mute(1000);
        requests[index]?.answer(100_000);
        await turns();
        if (index === 0) client[leave]();
        await turns();
        await clock.advance(1000);
        await turns();
      }
      expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2, 3, 4]);
      expect(requests[0]?.connection.closed).to.equal(true);
      expect(network.inUse.connections).to.equal(0);
    });

  it('close with their client if no whole request waits', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1), produce(2).subarray(0, -1)]);
    (client.connection as FakeSide).halfClose();
    await turns();
    expect([requests.length, requests[0]?.connection.closed, client.closed]).to.deep.equal([1, true, true]);
  });

  it('leave at most five requests of an idempotent producer unanswered', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([produce(0)]);
    await turns();
    requests[0]?.connection.startNextProduce?.(true);
    client.connection.write([1, 2, 3, 4, 5, 6].map((id) => produce(id)));
    await turns();
    expect(requests).to.have.length(5);
    requests[0]?.answer();
    await turns();
    expect(requests).to.have.length(6);
  });

  for (const bad of ['size', 'request'])
    it(`answer the earlier Produce requests before a bad ${bad} closes them`, async () => {
      const { network, port, requests, serve } = await started();
      serve();
      const client = network.connect(port);
      const third = requestFrame('produce', 9, 3, { acks: 0, timeoutMs: 1, topicData: [] });
      client.connection.write([produce(1), produce(2), bad === 'size' ? Buffer.alloc(4, 0xff) : third, produce(4)]);
      await turns();
      requests[2]?.fail(new ProtocolViolation('it is bad'));
      await turns();
      for (const request of requests) request.answer();
      await turns();
      expect(correlationIdsIn(client.take())).to.deep.equal([1, 2]);
      expect(client.closed).to.equal(true);
      expect(requests.map(({ correlationId }) => correlationId)).not.to.include(4);
    });

  it('process Produce requests one at a time while quotas are set', async () => {
    const { network, port, requests, serve } = await started({}, { hasAnyQuota: true });
    serve();
    network.connect(port).connection.write([produce(1), produce(2)]);
    await turns();
    expect(requests.length).to.equal(1);
    requests[0]?.answer();
    await turns();
    expect(requests.length).to.equal(2);
  });

  it('that are muted send pending responses, but start no other request until the throttle time ends', async () => {
    const { network, port, requests, serve, clock } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1), heartbeat(2)]);
    await turns();
    const [first] = requests;
    first?.connection.mute(500);
    first?.connection.mute(100);
    first?.answer();
    await turns();
    expect(correlationIdsIn(client.take())).to.deep.equal([1]);
    await clock.advance(499);
    await turns();
    expect(requests.length).to.equal(1);
    await clock.advance(1);
    await turns();
    expect(requests.length).to.equal(2);
    requests[1]?.connection.mute(1000);
    client.connection.destroy();
    await turns();
    expect(clock.nextAt(), 'only the one for idle connections is left').to.equal(600_000);
  });

  it('stop reading from a client that keeps sending while its requests wait', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    const mib = 1 << 20;
    for (let i = 0; i < 64; i++) client.connection.write([produce(i, mib)]);
    await turns(100);
    const held = requests.length * mib;
    expect(held).to.be.at.most(9 * mib);
    for (let i = 0; i < 64; i++) {
      requests[i]?.answer();
      await turns(10);
    }
    expect(requests.length).to.equal(64);
    await turns();
    expect(correlationIdsIn(client.take()).length).to.equal(64);
  });

  it('start no request for a client that does not read its responses', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.pause();
    for (let i = 0; i < 100; i++) client.connection.write([heartbeat(i)]);
    for (let i = 0; i < 100; i++) {
      await turns(3);
      requests[i]?.answer(50_000);
    }
    expect(requests.length).to.be.below(5);
    expect(client.bufferedBytes).to.be.below(250_000);
    client.connection.resume();
    for (let i = 0; i < 300; i++) {
      await turns(3);
      for (const request of requests) request.answer(0);
    }
    expect(requests.length).to.equal(100);
  });

  it('receive at most queued.max.request.bytes plus one request at a time', async () => {
    const { network, port, requests, serve } = await started({ 'queued.max.request.bytes': '3000' });
    serve();
    const senders = [1, 2, 3].map((id) => ({ connection: network.connect(port).connection, frame: produce(id, 1000) }));
    for (const { connection, frame } of senders) connection.write([frame.subarray(0, -1)]);
    await turns();

    const largeSender = network.connect(port).connection;
    largeSender.write([produce(4, 5000).subarray(0, -1)]);
    await turns();
    network.connect(port).connection.write([heartbeat(5)]);
    await turns();
    expect(requests).to.have.length(0);

    // The fourth request takes over the memory, and more.
    for (const { connection, frame } of senders.slice(1)) connection.write([frame.subarray(-1)]);
    senders[0]?.connection.destroy();
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([2, 3]);

    largeSender.destroy();
    await turns();
    expect(requests.at(-1)?.correlationId, 'what a closed connection held is free again').to.equal(5);
  });

  const WAITING_REQUESTS = {
    Produce: produce,
    Fetch: (id: number, padding: number) => requestFrame('fetch', 4, id, { maxWaitMs: 500, minBytes: 1, topics: [] }, padding),
  };
  for (const [api, buildRequest] of Object.entries(WAITING_REQUESTS))
    for (const state of ['waits', 'is throttled', 'does not read'] as const)
      it(`serve others while a client with many ${api} requests ${state}`, async () => {
        const { network, port, requests, serve } = await started({ 'queued.max.request.bytes': '1000' });
        serve();
        const client = network.connect(port).connection;
        if (state === 'does not read') client.pause();
        client.write([buildRequest(1, state === 'waits' ? 1000 : 0), buildRequest(2, 1000).subarray(0, -1)]);
        await turns();

        if (state === 'is throttled') requests[0]?.connection.mute(1000);
        if (state !== 'waits') requests[0]?.answer(state === 'is throttled' ? 0 : 10_000_000);
        await turns();

        network.connect(port).connection.write([heartbeat(3)]);
        await turns();
        expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 3]);
      });

  it('overlap Produce requests only while all requests together hold less than queued.max.request.bytes', async () => {
    const { network, port, requests, serve } = await started({ 'queued.max.request.bytes': '3000' });
    serve();
    const listStarted = (): number[] => requests.map(({ correlationId }) => correlationId);
    for (const firstId of [10, 20, 30]) {
      network.connect(port).connection.write([0, 1, 2, 3].map((index) => produce(firstId + index, 1000)));
      await turns();
    }
    expect(listStarted()).to.deep.equal([10, 11, 12, 20, 30]);

    for (let index = 0; index < 12; index++) {
      requests[index]?.answer();
      await turns(5);
    }
    expect(listStarted()).to.have.members([10, 11, 12, 13, 20, 21, 22, 23, 30, 31, 32, 33]);
  });

  const PIPELINES = [
    { name: 'small responses', buildRequest: heartbeat, responseBytes: 0, maxInTurn: 16 },
    { name: 'large responses', buildRequest: heartbeat, responseBytes: 40_000, maxInTurn: 2 },
    { name: 'no responses', buildRequest: produce, responseBytes: undefined, maxInTurn: 256 },
  ];
  for (const { name, buildRequest, responseBytes, maxInTurn } of PIPELINES)
    for (const isAsync of [false, true])
      it(`give way to others between many requests with ${name}${isAsync ? ', from an async handler' : ''}`, async () => {
        const { network, port, listeners, clock } = await started();
        const requestCount = 3 * maxInTurn;
        const turnCounts: number[] = [];
        let isTurnOver = true;
        listeners.serve(
          (head) => {
            if (isTurnOver) clock.endOfTurn(() => (isTurnOver = true));
            turnCounts.push(isTurnOver ? 1 : (turnCounts.pop() ?? 0) + 1);
            isTurnOver = false;

            const response = responseBytes === undefined ? undefined : answerOf(head, responseBytes);
            return isAsync ? Promise.resolve(response) : response;
          },
          { hasAnyQuota: false },
        );

        const frames = Array.from({ length: requestCount }, (_, id) => buildRequest(id));
        network.connect(port).connection.write([Buffer.concat(frames)]);
        await turns();
        expect(turnCounts).to.deep.equal([maxInTurn, maxInTurn, maxInTurn]);
      });

  it('build no further responses for a client that sends many requests and does not read', async () => {
    const { network, port, listeners } = await started();
    let responseCount = 0;
    listeners.serve(
      (head) => {
        responseCount++;
        return answerOf(head, 1_000_000);
      },
      { hasAnyQuota: false },
    );

    const { connection } = network.connect(port);
    connection.pause();
    connection.write([Buffer.concat(Array.from({ length: 20 }, (_, id) => heartbeat(id)))]);
    await turns();
    expect(responseCount).to.equal(1);
  });

  it('answer all requests that have arrived if a stop begins between two of their turns', async () => {
    const { network, port, listeners, clock } = await started();
    let stopped: Promise<void> | undefined;
    listeners.serve(
      (head) => {
        if (head.correlationId === 0) clock.endOfTurn(() => void (stopped = listeners.stop()));
        return answerOf(head, 0);
      },
      { hasAnyQuota: false },
    );

    const client = network.connect(port);
    const ids = Array.from({ length: 50 }, (_, id) => id);
    client.connection.write([Buffer.concat(ids.map(heartbeat))]);
    await turns();
    await stopped;
    expect(correlationIdsIn(client.take())).to.deep.equal(ids);
  });

  it('keep the order of responses when a finished request frees the memory for the next one', async () => {
    const { network, port, listeners } = await started({ 'queued.max.request.bytes': '3000' });
    let answerFirst = (): void => undefined;
    listeners.serve(
      (head) => {
        if (head.correlationId !== 1) return answerOf(head, 0);
        return new Promise<ResponseChunks>((resolve) => (answerFirst = () => resolve(answerOf(head, 0))));
      },
      { hasAnyQuota: false },
    );
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();

    // A request that is half sent takes all the memory that the first one has left.
    const unfinishedRequest = produce(9);
    unfinishedRequest.writeInt32BE(3000 - heartbeat(1).readInt32BE());
    network.connect(port).connection.write([unfinishedRequest]);
    await turns();

    client.connection.write([heartbeat(2)]);
    await turns();
    answerFirst();
    await turns();
    expect(correlationIdsIn(client.take())).to.deep.equal([1, 2]);
  });

  for (const leave of ['halfClose', 'end'] as const)
    it(`start the requests of any API that wait behind another one after ${leave}`, async () => {
      const { network, port, requests, serve } = await started();
      serve();
      const client = network.connect(port).connection as FakeSide;
      client.write([heartbeat(1), heartbeat(2)]);
      await turns();
      client[leave]();
      await turns();

      requests[0]?.answer();
      await turns();
      expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2]);
      expect(network.inUse.connections).to.equal(0);
    });

  it('answer a request of any API before an unreadable one closes them', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1), UNKNOWN_API]);
    await turns();

    requests[0]?.answer();
    await turns();
    expect([correlationIdsIn(client.take()), client.closed]).to.deep.equal([[1], true]);
  });

  it('free the memory of an unreadable request', async () => {
    const { network, port, requests, serve } = await started({ 'queued.max.request.bytes': '10' });
    serve();
    for (const frame of [UNKNOWN_API, heartbeat(1)]) {
      network.connect(port).connection.write([frame]);
      await turns();
    }
    expect(requests).to.have.length(1);
  });

  it('close if two overlapping requests fail', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([produce(1), produce(2), produce(3)]);
    await turns();

    for (const request of requests.slice(1)) request.fail(new ProtocolViolation('it is bad'));
    requests[0]?.answer();
    await turns();
    expect([correlationIdsIn(client.take()), client.closed]).to.deep.equal([[1], true]);
  });

  it('start the requests of a throttled client after a reset, until a response is lost', async () => {
    const { network, port, requests, serve, clock } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1), heartbeat(2), heartbeat(3)]);
    await turns();
    requests[0]?.connection.mute(1000);
    requests[0]?.answer();
    await turns();

    client.connection.destroy();
    await turns();
    await clock.advance(1000);
    requests[1]?.answer();
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2]);
    expect(requests[0]?.connection.closed).to.equal(true);
  });

  it('are closed after an invalid request, and the log explains why', async () => {
    const { network, port, serve, lines } = await started({ 'socket.request.max.bytes': '1000' });
    serve();
    const wrong = {
      'frame of -1 bytes': Buffer.from('ffffffff', 'hex'),
      'larger than socket.request.max.bytes = 1000': Buffer.from('000003e9', 'hex'),
      'unknown API key 999': UNKNOWN_API,
      'has no room for a header': Buffer.from('00000000', 'hex'),
    };
    for (const [sentence, bytes] of Object.entries(wrong)) {
      const client = network.connect(port);
      client.connection.write([bytes]);
      await turns();
      expect(client.closed, sentence).to.equal(true);
      expect(lines.at(-1)).to.contain(sentence);
    }
  });

  it('cause only occasional warnings per address if they use other protocols or send oversized requests', async () => {
    const { network, port, serve, requests, warnings, lines, clock } = await started({ 'socket.request.max.bytes': '1000' });
    serve();
    const send = async (bytes: Buffer, from = '10.0.0.1'): Promise<void> => {
      network.connect(port, { from }).connection.write([bytes]);
      await turns();
    };
    const http = Buffer.from('GET / HTTP/1.1');
    const tooLarge = Buffer.from('000003e9', 'hex');
    for (const bytes of [http, http, Buffer.from('160301020001', 'hex'), tooLarge, tooLarge]) await send(bytes);
    expect(
      warnings.map((line) => /HTTP|TLS|1001 bytes, larger than socket.request.max.bytes = 1000/.exec(line)?.[0]),
    ).to.deep.equal(['HTTP', 'TLS', '1001 bytes, larger than socket.request.max.bytes = 1000']);
    expect(lines.length, 'the others are logged at info level').to.equal(5);
    await send(http, '10.0.0.2');
    expect(warnings.length).to.equal(4);
    await clock.advance(3_600_000);
    await send(http);
    expect(warnings.length).to.equal(5);
    const client = network.connect(port, { from: '10.0.0.3' });
    client.connection.write([heartbeat(1)]);
    await turns();
    requests[0]?.answer();
    client.connection.write([http]);
    await turns();
    expect(warnings.at(-1), 'a client that has sent a valid request is no browser').to.contain('1195725856 bytes, larger than');
  });

  it('that use other protocols are closed, even if the limit allows the size that they seem to announce', async () => {
    const { network, port, serve, warnings } = await started({ 'socket.request.max.bytes': '2147483647' });
    serve();
    const client = network.connect(port);
    client.connection.write([Buffer.from('GET / HTTP/1.1')]);
    await turns();
    expect(client.closed).to.equal(true);
    expect(warnings[0]).to.contain('HTTP');
  });

  it('are closed if a handler throws a ProtocolViolation, whose message is logged', async () => {
    const { network, port, serve, requests, lines } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();
    requests[0]?.fail(new ProtocolViolation('produce with acks=0 to t-0 failed with error 3: no response can report it'));
    await turns();
    expect(client.closed).to.equal(true);
    expect(lines).to.deep.equal([
      'closing a connection: produce with acks=0 to t-0 failed with error 3: no response can report it',
    ]);
  });

  it('cause one warning per client, API and reason if invalid requests close them', async () => {
    const { lines, log } = withFacts();
    const { network, port, serve, requests } = await started({}, { hasAnyQuota: false }, {}, log);
    serve();
    const heartbeatOf = (clientId: string): Buffer =>
      requestFrame('heartbeat', 0, 1, { groupId: 'g', generationId: 1, memberId: 'm' }, 0, clientId);
    for (const [clientId, reason] of [
      ['old', new ProtocolViolation('Heartbeat version 0 is not served')],
      ['old', new ProtocolViolation('Heartbeat version 0 is not served')],
      ['other', new ProtocolViolation('Heartbeat version 0 is not served')],
      ['other', new DecodeError('snappy: it is damaged', 0)],
      ['other', new Error('out of luck')],
      ['other', new Error('out of luck')],
    ] as const) {
      const client = network.connect(port);
      client.connection.write([heartbeatOf(clientId)]);
      await turns();
      requests.at(-1)?.fail(reason);
      await turns();
      expect(client.closed).to.equal(true);
    }
    const removed = Buffer.from(heartbeatOf('ancient'));
    for (const key of [7, 7, 6]) {
      removed.writeInt16BE(key, 4);
      network.connect(port).connection.write([removed]);
      await turns();
    }
    for (const last of ['a', 'b']) {
      network
        .connect(port)
        .connection.write([requestFrame('produce', 3, 1, { acks: 1, timeoutMs: 1, topicData: [] }, 0, 'other')]);
      await turns();
      requests.at(-1)?.fail(new Error(last));
      await turns();
    }
    expect(lines).to.deep.equal([
      'warn closing a connection: Heartbeat version 0 is not served (old)',
      'info closing a connection: Heartbeat version 0 is not served (old)',
      'warn closing a connection: Heartbeat version 0 is not served (other)',
      'warn closing a connection: Heartbeat version 0 cannot be read: snappy: it is damaged at byte 0 (other)',
      'error closing a connection: Heartbeat version 0 failed (other)',
      'info closing a connection: Heartbeat version 0 failed (other)',
      'warn closing a connection: unknown API key 7, version 0 (ancient)',
      'info closing a connection: unknown API key 7, version 0 (ancient)',
      'warn closing a connection: unknown API key 6, version 0 (ancient)',
      'error closing a connection: Produce version 3 failed (other)',
      'info closing a connection: Produce version 3 failed (other)',
    ]);
  });

  it('cause one warning for client ids that differ only after 200 characters', async () => {
    const { network, port, serve, requests, warnings } = await started();
    serve();
    for (const last of ['a', 'b']) {
      const clientId = 'x'.repeat(200) + last;
      network
        .connect(port)
        .connection.write([requestFrame('produce', 3, 1, { acks: 1, timeoutMs: 1, topicData: [] }, 0, clientId)]);
      await turns();
      requests.at(-1)?.fail(new ProtocolViolation('Produce version 3 is not served'));
      await turns();
    }
    expect(warnings).to.deep.equal(['closing a connection: Produce version 3 is not served']);
  });

  it('are closed with a warning if a file range cannot be sent', async () => {
    const { network, port, serve, requests, warnings } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();
    const hold = (): never => {
      throw new StorageFailure('read', '/data/t-0/0.log', 'deleted');
    };
    requests[0]?.send([{ position: 0, length: 10, hold }]);
    await turns();
    expect(client.closed).to.equal(true);
    expect(warnings).to.deep.equal(['closing a connection: read of /data/t-0/0.log failed: deleted']);
  });

  it('are closed if a handler fails, and the log names the API', async () => {
    const { network, port, serve, requests, lines } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();
    requests[0]?.fail(new Error('out of luck'));
    await turns();
    expect(client.closed).to.equal(true);
    expect(lines).to.deep.equal(['closing a connection: Heartbeat version 0 failed']);
  });

  it('call their onClosed callbacks, unless these have been removed', async () => {
    const { network, port, requests, serve } = await started();
    serve();
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();
    const told: string[] = [];
    requests[0]?.connection.onClosed(() => told.push('kept'));
    requests[0]?.connection.onClosed(() => told.push('taken back'))();
    client.connection.destroy();
    await turns();
    expect(told).to.deep.equal(['kept']);
    requests[0]?.connection.onClosed(() => told.push('late'));
    expect(told).to.deep.equal(['kept', 'late']);
    expect(requests[0]?.connection.closed).to.equal(true);
  });

  it('are not read until the broker is ready', async () => {
    const { network, port, requests, serve } = await started();
    const client = network.connect(port);
    client.connection.write([heartbeat(1)]);
    await turns();
    expect(requests.length).to.equal(0);
    serve();
    await turns();
    expect(requests.length).to.equal(1);
  });

  it('are closed only after connections.max.idle.ms without activity', async () => {
    const { network, port, requests, serve, clock, listeners } = await started({ 'connections.max.idle.ms': '1000' });
    serve();
    const idle = network.connect(port);
    const busy = network.connect(port);
    for (let i = 0; i < 3; i++) {
      busy.connection.write([heartbeat(i)]);
      await turns();
      requests[i]?.answer();
      await clock.advance(400);
      await turns();
    }
    expect([idle.closed, busy.closed]).to.deep.equal([true, false]);
    await clock.advance(1000);
    await turns();
    expect(busy.closed).to.equal(true);
    expect(listeners.connections.size).to.equal(0);
    expect(clock.nextAt(), 'no timer is left').to.equal(undefined);
  });

  it('stay open while the client reads a response, even if it reads slowly', async () => {
    const { network, port, requests, serve, clock } = await started({ 'connections.max.idle.ms': '1000' }, undefined, {
      cut: (size) => Math.min(size, 10_000),
    });
    serve();
    const reading = network.connect(port);
    const stuck = network.connect(port);
    for (const { connection } of [reading, stuck]) {
      connection.write([heartbeat(1)]);
      await turns();
      connection.pause();
    }
    for (const request of requests) request.answer(200_000);
    await turns();
    for (let i = 0; i < 10; i++) {
      await clock.advance(400);
      reading.connection.resume();
      await turns(1);
      reading.connection.pause();
      await turns();
    }
    expect(reading.bufferedBytes, 'there is more to read').to.be.greaterThan(0);
    expect([reading.closed, stuck.closed]).to.deep.equal([false, true]);
    await clock.advance(1200);
    await turns();
    expect(reading.closed).to.equal(true);
    expect(clock.nextAt(), 'no timer is left').to.equal(undefined);
  });

  it('above max.connections wait until another connection closes', async () => {
    const { network, port, requests, serve } = await started({ 'max.connections': '2' });
    serve();
    const clients = [1, 2, 3].map((id) => {
      const client = network.connect(port);
      client.connection.write([heartbeat(id)]);
      return client;
    });
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2]);
    clients[0]?.connection.destroy();
    await turns();
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([1, 2, 3]);
  });

  for (const limit of ['max.connections', 'max.connection.creation.rate'])
    it(`above ${limit} stay open, even if they are more than the backlog`, async () => {
      const { network, port, serve } = await started({ [limit]: '1' });
      serve();
      const clients = Array.from({ length: 500 }, () => network.connect(port));
      await turns();
      expect(clients.filter(({ closed }) => closed)).to.have.length(0);
    });

  it('beyond the backlog are served newest first, because the clients of old ones may have given up', async () => {
    const { network, port, requests, serve, warnings } = await started({
      'max.connections': '1',
      'socket.listen.backlog.size': '2',
    });
    serve();
    const clients = [0, 1, 2, 3, 4, 5, 6].map((id) => {
      const client = network.connect(port);
      client.connection.write([heartbeat(id)]);
      return client;
    });
    await turns();
    expect(warnings, 'only those in the backlog are logged').to.have.length(3);

    const order = [0, 1, 2, 3, 6, 5, 4];
    for (const id of order) {
      clients[id]?.connection.destroy();
      await turns();
    }
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal(order);
  });

  for (const { maxSockets, maxWaiting } of [
    { maxSockets: undefined, maxWaiting: 10_000 },
    { maxSockets: 1_000_000, maxWaiting: 10_000 },
    { maxSockets: 400, maxWaiting: 200 },
  ])
    it(`wait up to ${maxWaiting} with descriptors for ${maxSockets ?? 'all'}, and then the oldest beyond the backlog closes`, async () => {
      const { network, port, serve, warnings } = await started({ 'max.connections': '0', 'socket.listen.backlog.size': '2' });
      Object.assign(network, { maxSockets });
      serve();
      const clients = Array.from({ length: maxWaiting + 2 }, () => network.connect(port));
      await turns();
      expect(clients.flatMap(({ closed }, index) => (closed ? [index] : []))).to.deep.equal([3, 4]);
      expect(warnings.filter((line) => line.startsWith(`more than ${maxWaiting} connections wait`))).to.have.length(1);
    });

  it('above max.connections.per.ip are closed, and overrides apply to individual addresses', async () => {
    const { network, port, serve, listeners } = await started({
      'max.connections.per.ip': '2',
      'max.connections.per.ip.overrides': '10.0.0.1:0, 10.0.0.2:3',
    });
    serve();
    const closedOf = async (from: string, count: number): Promise<number> => {
      const clients = Array.from({ length: count }, () => network.connect(port, { from }));
      await turns();
      return clients.filter(({ closed }) => closed).length;
    };
    expect(await closedOf('10.0.0.9', 4)).to.equal(2);
    expect(await closedOf('10.0.0.1', 2)).to.equal(2);
    expect(await closedOf('10.0.0.2', 4)).to.equal(1);
    expect(listeners.connections.size).to.equal(5);
  });

  it('above the rate of their address are closed when their throttle time ends', async () => {
    const { network, port, serve, listeners, clock } = await started();
    serve();
    const limit = (entityName: string | null, rate: number) => ({
      entity: [{ entityType: 'ip', entityName }],
      values: new Map([['connection_creation_rate', rate]]),
    });
    await listeners.configureRateQuotas([limit('localhost', 1), limit(null, 2)]);
    const connect = async (from: string, count: number) => {
      const clients = Array.from({ length: count }, () => network.connect(port, { from }));
      await turns();
      return clients;
    };
    const local = await connect('127.0.0.1', 12);
    expect(listeners.connections.size, 'ten in ten seconds').to.equal(10);
    await connect('10.0.0.1', 25);
    expect(listeners.connections.size).to.equal(30);
    expect(local.filter(({ closed }) => closed)).to.have.length(0);
    await clock.advance(1000);
    await turns();
    expect(local.filter(({ closed }) => closed)).to.have.length(2);
    await listeners.configureRateQuotas([]);
    await connect('127.0.0.1', 20);
    expect(listeners.connections.size).to.equal(50);
  });

  it('above max.connection.creation.rate wait in order', async () => {
    const { network, port, requests, serve, clock } = await started({ 'max.connection.creation.rate': '1' });
    serve();
    for (let id = 1; id <= 13; id++) network.connect(port, { from: `10.0.0.${id}` }).connection.write([heartbeat(id)]);
    const letIn = async (afterMs: number): Promise<number> => {
      await clock.advance(afterMs);
      await turns();
      return requests.length;
    };
    expect([await letIn(0), await letIn(999), await letIn(1), await letIn(1000), await letIn(1000)]).to.deep.equal([
      10, 10, 11, 12, 13,
    ]);
    expect(requests.map(({ correlationId }) => correlationId)).to.deep.equal([...requests.keys()].map((i) => i + 1));
  });

  it('follow dynamic limits', async () => {
    const { network, port, requests, serve, listeners } = await started({ 'max.connections': '1' });
    serve();
    const limits = (values: Record<string, string>) =>
      listeners.configure(new Settings([{ origin: 'test', values: new Map(Object.entries(values)) }]));
    for (const id of [1, 2, 3]) network.connect(port).connection.write([heartbeat(id)]);
    await turns();
    expect(requests).to.have.length(1);
    await limits({ 'max.connections': '2' });
    await turns();
    expect(requests).to.have.length(2);
    await limits({ 'max.connections.per.ip.overrides': 'localhost:2' });
    await turns();
    expect(requests, 'the one that waited is one too many from its address').to.have.length(2);
    const unknown = limits({ 'max.connections': '1', 'max.connections.per.ip.overrides': 'no.such.host:2' });
    expect(await unknown.then(() => null, String)).to.include('names no.such.host, which cannot be resolved');
    network.connect(port, { from: '10.0.0.1' }).connection.write([heartbeat(4)]);
    await turns();
    expect(requests, 'what was in force stays').to.have.length(3);
  });

  describe('of two listeners', () => {
    /** PLAINTEXT is the inter-broker listener. Each connection sends one request, so `served` shows who was admitted. */
    async function startTwoListeners(settings: Record<string, string>, clientListenerName = 'CLIENTS') {
      const { network, port, requests, serve, listeners, clock } = await started(settings);
      const clientListener = await listeners.bind({ name: clientListenerName, host: '', port: 0, securityProtocol: 0 });
      serve();
      const connectTo = (toPort: number) => async (count: number) => {
        const sides = Array.from({ length: count }, () => network.connect(toPort));
        for (const { connection } of sides) connection.write([heartbeat(toPort)]);
        await turns();
        return sides;
      };
      const countServed = (toPort: number) => requests.filter(({ correlationId }) => correlationId === toPort).length;
      return {
        clock,
        requests,
        connectBrokers: connectTo(port),
        connectClients: connectTo(clientListener.port),
        served: () => ({ brokers: countServed(port), clients: countServed(clientListener.port) }),
        configure: (values: Record<string, string>) =>
          listeners.configure(new Settings([{ origin: 'test', values: new Map(Object.entries(values)) }])),
      };
    }

    it('admit a broker above max.connections, and close the least recently used client for it', async () => {
      const { connectBrokers, connectClients, served, requests, clock } = await startTwoListeners({ 'max.connections': '3' });
      const brokers = await connectBrokers(1);
      const clients = await connectClients(3);
      await clock.advance(10);
      requests[1]?.answer();
      await turns();

      brokers.push(...(await connectBrokers(1)));
      expect(served()).to.deep.equal({ brokers: 2, clients: 2 });
      expect(clients.map(({ closed }) => closed)).to.deep.equal([false, true, false]);
      expect(brokers.map(({ closed }) => closed)).to.deep.equal([false, false]);
    });

    it('admit no more brokers than max.connections, unless their listener has a limit of its own', async () => {
      const { connectBrokers, served, configure } = await startTwoListeners({ 'max.connections': '2' });
      const brokers = await connectBrokers(5);
      expect(served().brokers).to.equal(2);
      await configure({ 'max.connections': '2', 'listener.name.plaintext.max.connections': '4' });
      await turns();
      expect(served().brokers).to.equal(4);
      expect(brokers.filter(({ closed }) => closed)).to.have.length(0);
    });

    it('protect no listener if the second one is only for containers', async () => {
      const { connectBrokers, connectClients, served } = await startTwoListeners({ 'max.connections': '1' }, 'FOR_CONTAINERS');
      await connectClients(1);
      await connectBrokers(1);
      expect(served()).to.deep.equal({ brokers: 0, clients: 1 });
    });

    it('take turns when a connection closes', async () => {
      const { connectBrokers, connectClients, served } = await startTwoListeners({
        'max.connections': '1',
        'security.inter.broker.protocol': 'SSL',
      });
      const [first] = await connectBrokers(3);
      await connectClients(1);
      first?.connection.destroy();
      await turns();
      expect(served()).to.deep.equal({ brokers: 1, clients: 1 });
    });

    it('close the clients above a lowered max.connections', async () => {
      const { connectBrokers, connectClients, configure } = await startTwoListeners({});
      const sides = [...(await connectBrokers(1)), ...(await connectClients(4))];
      await configure({ 'max.connections': '3' });
      await turns();
      expect(sides.map(({ closed }) => closed)).to.deep.equal([false, true, true, false, false]);
    });

    for (const { name, value, admitted } of [
      { name: 'listener.name.clients.max.connections', value: '2', admitted: 2 },
      { name: 'listener.name.clients.max.connection.creation.rate', value: '1', admitted: 10 },
      { name: 'max.connection.creation.rate', value: '1', admitted: 10 },
    ])
      it(`admit brokers while clients wait for ${name}`, async () => {
        const { connectBrokers, connectClients, served } = await startTwoListeners({ [name]: value });
        await connectClients(100);
        await connectBrokers(3);
        expect(served()).to.deep.equal({ brokers: 3, clients: admitted });
      });

    it('apply max.connection.creation.rate to the brokers separately', async () => {
      const { connectBrokers, connectClients, served } = await startTwoListeners({ 'max.connection.creation.rate': '1' });
      await connectBrokers(12);
      await connectClients(12);
      expect(served()).to.deep.equal({ brokers: 10, clients: 10 });
    });
  });

  it('get their pending responses before shutdown ends, unless the requests wait for records', async () => {
    const { network, port, serve, requests, listeners, clock } = await started();
    serve();
    const working = network.connect(port);
    const parked = network.connect(port);
    const quiet = network.connect(port);
    working.connection.write([heartbeat(1), heartbeat(2)]);
    parked.connection.write([requestFrame('fetch', 4, 3, { maxWaitMs: 500, minBytes: 1, topics: [] })]);
    await turns();
    let stopped = false;
    void listeners.stop().then(() => (stopped = true));
    await turns();
    expect([quiet.closed, parked.closed, working.closed, stopped]).to.deep.equal([true, true, false, false]);
    for (const id of [1, 2]) {
      expect(stopped).to.equal(false);
      requests.find(({ correlationId }) => correlationId === id)?.answer();
      await turns();
    }
    expect(correlationIdsIn(working.take()), 'what had come is answered').to.deep.equal([1, 2]);
    expect([working.closed, stopped]).to.deep.equal([true, true]);
    expect(clock.nextAt()).to.equal(undefined);
    expect(() => network.connect(port)).to.throw('connection refused');
  });

  it('need a free port, and otherwise the error explains the problem in one sentence', async () => {
    const { listeners, port } = await started();
    const failure = await listeners.bind({ name: 'OTHER', host: '', port, securityProtocol: 0 }).catch((error: unknown) => error);
    expect(failure).to.be.instanceOf(SettingsError);
    expect((failure as Error).message).to.equal(
      `Port ${port} (listener OTHER) is in use by another process; stop that one or choose another port`,
    );
  });
});

describe('The memory of large messages', () => {
  const PADDING_BYTES = 10_000;

  function isRecycled(view: Buffer): boolean {
    try {
      retainBuffer(view);
    } catch {
      return true;
    }

    releaseBuffer(view);
    return false;
  }

  /** The request comes in two parts, so the connection assembles it in recycled memory. */
  async function startRequest(frame: Buffer) {
    const server = await started();
    server.serve();
    const client = server.network.connect(server.port);
    for (const part of [frame.subarray(0, 100), frame.subarray(100)]) {
      client.connection.write([part]);
      await turns();
    }

    return { ...server, client, request: server.requests[0] ?? expect.fail('the request has not started') };
  }

  it('is recycled once the Produce handler has answered', async () => {
    const { request } = await startRequest(produce(1, PADDING_BYTES));
    expect(isRecycled(request.frame)).to.equal(false);

    request.answer();
    await turns();
    expect(isRecycled(request.frame)).to.equal(true);
  });

  it('stays with a Produce handler that still runs after a shutdown has timed out', async () => {
    const { clock, listeners, client, request } = await startRequest(produce(1, PADDING_BYTES));

    void listeners.stop();
    while (!client.closed) await Promise.all([clock.advance(100), turns()]);

    expect(correlationIdsIn(client.take())).to.deep.equal([1]);
    expect(isRecycled(request.frame)).to.equal(false);
  });

  it('stays with a Produce handler whose connection has closed', async () => {
    const { request } = await startRequest(produce(1, PADDING_BYTES));

    request.connection.destroy();
    await turns();
    expect(isRecycled(request.frame)).to.equal(false);
  });

  it('stays with the socket until it has sent the response', () => {
    const writeCallbacks: (() => void)[] = [];
    const write = (_chunks: unknown, onWritten: () => void): boolean => writeCallbacks.push(onWritten) > 0;
    const response = allocatePooledBuffer(PADDING_BYTES);

    new ResponseWriter({ write } as unknown as Connection).write([response]);
    expect(isRecycled(response)).to.equal(false);

    for (const onWritten of writeCallbacks) onWritten();
    expect(isRecycled(response)).to.equal(true);
  });

  it('stays with the handler of another API, which may keep a part of it', async () => {
    const body = { groupId: 'g', generationId: 1, memberId: 'm' };
    const { client, request } = await startRequest(requestFrame('heartbeat', 0, 1, body, PADDING_BYTES));

    request.answer();
    await turns();
    expect(correlationIdsIn(client.take())).to.deep.equal([1]);
    expect(isRecycled(request.frame)).to.equal(false);
  });
});
