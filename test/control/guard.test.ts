import { type IncomingMessage, request } from 'node:http';
import { once } from 'node:events';
import { expect } from 'chai';
import { type ControlOptions, createControlHandler } from '../../src/control/control.ts';
import type { ControlledBroker } from '../../src/control/controlled-broker.ts';
import { CONTROL_OPERATIONS } from '../../src/control/table.ts';
import { NODE_OPERATIONS } from '../../src/control/operations/nodes.ts';
import type { HttpRequest } from '../../src/world/http.ts';
import { Broker } from '../../src/library/broker.ts';

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly message: string;
}

/** Sends a request without `fetch`, which does not let callers set the headers that browsers set. */
async function ask(
  url: string,
  headers: Readonly<Record<string, string>> = {},
  other: { readonly path?: string } = {},
): Promise<Answer> {
  const asked = request(url, { ...other, headers });
  asked.end();
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  let text = '';
  for await (const chunk of response) text += String(chunk);
  const { error } = text === '' ? {} : (JSON.parse(text) as { error?: { message: string } });
  return { status: response.statusCode ?? 0, headers: response.headers, message: error?.message ?? '' };
}

describe('the guard of the control interface', () => {
  let broker: Broker;
  let url: string;
  before(async () => {
    broker = await Broker.start({ port: 0, control: true });
    url = `${broker.controlUrl}`;
  });
  after(() => broker.stop());

  it('accepts only host names of this machine', async () => {
    const port = new URL(url).port;
    for (const host of [`localhost:${port}`, `127.0.0.1:${port}`, `[::1]:${port}`, 'LOCALHOST'])
      expect(await ask(`${url}/api/broker`, { host }), host).to.include({ status: 200 });
    for (const host of [`blog.example:${port}`, 'localhost.blog.example', '192.0.2.1', `localhost:${port}@blog.example`]) {
      const { status, message } = await ask(`${url}/api/broker`, { host });
      expect([status, message], host).to.deep.equal([
        403,
        `${JSON.stringify(host)} is not a host name of this broker; use localhost, or set the name with --control-host, in a container with BLUMFELD_CONTROL_HOST`,
      ]);
    }
  });

  it('opens a WebSocket only for a stream, and not for pages of other sites or without a needed token', async () => {
    const handshake = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': Buffer.alloc(16).toString('base64'),
    };
    const stream = `${url}/api/requests/watch`;
    expect(await ask(stream, { ...handshake, origin: 'http://blog.example' })).to.include({ status: 403 });
    expect(await ask(stream, { ...handshake, host: 'blog.example' })).to.include({ status: 403 });
    expect(await ask(`${url}/api/broker`, handshake)).to.include({ status: 200 });
    expect(await ask(`${url}/api/broker`, { connection: 'upgrade', upgrade: 'h2c' })).to.include({ status: 200 });

    await using secured = await Broker.start({ port: 0, control: true, users: { alice: 'secret' }, topics: { orders: 1 } });
    const address = `${secured.controlUrl}/api/topics/orders/messages/live`;
    expect(await ask(address, handshake)).to.include({ status: 401 });

    const socket = new WebSocket(address, { headers: { authorization: `Bearer ${secured.controlToken}` } });
    const [{ data }] = (await once(socket, 'message')) as [{ data: string }];
    expect(JSON.parse(data)).to.deep.equal({ messages: [], skipped: 0 });
    await Promise.all([once(socket, 'close'), secured.stop()]);
  });

  it('rejects requests from pages of other sites', async () => {
    const port = new URL(url).port;
    const own = { origin: url, 'sec-fetch-site': 'same-origin' };
    expect(await ask(`${url}/api/broker`, own)).to.include({ status: 200 });
    for (const headers of [
      { origin: 'http://blog.example' },
      { origin: 'null' },
      { origin: `http://localhost:${Number(port) + 1}` },
      { origin: `https://localhost:${port}` },
      { 'sec-fetch-site': 'cross-site' },
      { 'sec-fetch-site': 'same-site' },
    ]) {
      const answer = await ask(`${url}/api/broker`, headers);
      expect(answer, JSON.stringify(headers)).to.include({ status: 403 });
      expect(Object.keys(answer.headers).filter((name) => name.startsWith('access-control'))).to.deep.equal([]);
    }
  });

  it('stores the token from the URL in a cookie', async () => {
    const { status, headers } = await ask(`${url}/api/broker?token=${broker.controlToken}&a=b`);
    expect([status, headers['location']]).to.deep.equal([303, '/api/broker?a=b']);
    expect(headers['set-cookie']).to.deep.equal([
      `blumfeld-${new URL(url).port}=${broker.controlToken}; Path=/; HttpOnly; SameSite=Strict`,
    ]);
    expect(await ask(`${url}/?token=wrong`)).to.include({ status: 401 });
    expect((await ask(`${url}//blog.example/?token=${broker.controlToken}`)).headers['location']).to.equal('/blog.example/');
    for (const path of ['/\\blog.example/', '/\\/blog.example/', '//\\blog.example/']) {
      const sent = await ask(url, {}, { path: `${path}?token=${broker.controlToken}` });
      expect(sent.headers['location'], path).to.equal('/blog.example/');
    }
  });
});

describe('the token of the control interface', () => {
  it('is also required for reading if clients of the broker must authenticate', async () => {
    await using broker = await Broker.start({ port: 0, control: true, users: { alice: 'secret-of-alice' } });
    const url = `${broker.controlUrl}/api/broker`;
    const { status, headers, message } = await ask(url);
    expect([status, headers['www-authenticate'], message]).to.deep.equal([
      401,
      'Bearer',
      'this request needs the token, in the header "Authorization: Bearer TOKEN"; the ready line of the broker contains it, and each startup creates a new one',
    ]);
    expect(await ask(url, { authorization: `Bearer ${broker.controlToken}x` })).to.include({ status: 401 });
    expect(await ask(url, { authorization: `Bearer ${broker.controlToken}` })).to.include({ status: 200 });
    const cookie = `theme=dark; blumfeld-${new URL(url).port}=${broker.controlToken}`;
    expect(await ask(url, { cookie })).to.include({ status: 200 });
    expect(await ask(url, { cookie: `blumfeld-1=${broker.controlToken}` })).to.include({ status: 401 });
  });
});

describe('the handler of the control interface', () => {
  const WITH_TOKEN = { headers: { host: 'localhost', authorization: 'Bearer token' } };
  const READ_ONLY = { externalKafka: { allowsChanges: false } };
  const WRITABLE = { externalKafka: { allowsChanges: true } };

  function send(method: string, target: string, request: Partial<HttpRequest> = {}, options: Partial<ControlOptions> = {}) {
    const handle = createControlHandler({
      access: { token: 'token', allowedHostNames: [], isSecured: false },
      version: '1',
      readPageFile: () => 'page',
      log: console,
      brokers: [{ runOperation: async () => ({}) } as unknown as ControlledBroker],
      isCluster: false,
      ...options,
    });
    const { signal } = new AbortController();
    return handle({
      method,
      target,
      headers: { host: 'localhost' },
      localHost: '',
      signal,
      body: async () => Buffer.alloc(0),
      ...request,
    });
  }

  it('needs the token for each method but GET, except to check a schema', async () => {
    const openOperations = [...CONTROL_OPERATIONS, ...NODE_OPERATIONS].filter(
      ({ method, isMutating }) => method !== 'GET' && !isMutating,
    );
    expect(openOperations.map(({ method, path }) => `${method} ${path}`)).to.deep.equal(['POST subjects/{subject}/check']);
    for (const query of ['', '?token=token'])
      expect(await send('DELETE', `/api/topics/orders${query}`)).to.include({ status: 401 });
  });

  it('refuses a request without a host, and forbids browsers to store, embed or sniff its responses', async () => {
    const { status, headers } = await send('GET', '/', { headers: {} });
    expect(status).to.equal(403);
    expect(headers).to.deep.equal({
      'cache-control': 'no-store',
      'content-type': 'application/json',
      'cross-origin-resource-policy': 'same-origin',
      'referrer-policy': 'no-referrer',
      'x-content-type-options': 'nosniff',
      'x-frame-options': 'DENY',
    });
  });

  it('serves pages and the OpenAPI document only for reading', async () => {
    expect(await send('HEAD', '/')).to.include({ status: 200 });
    for (const path of ['/', '/openapi.json']) expect(await send('POST', path)).to.include({ status: 404 });
  });

  it('refuses and hides changes of another Kafka, unless they are allowed', async () => {
    expect(await send('GET', '/api/topics', {}, READ_ONLY)).to.include({ status: 200 });
    expect(await send('DELETE', '/api/topics/orders', WITH_TOKEN, READ_ONLY)).to.include({ status: 409 });
    expect(await send('DELETE', '/api/topics/orders', WITH_TOKEN, WRITABLE)).to.include({ status: 200 });

    const readDocument = async (options: Partial<ControlOptions>) => {
      let text = '';
      const { body } = await send('GET', '/openapi.json', {}, options);
      for await (const chunk of typeof body === 'string' ? [body] : body) text += chunk;
      return text;
    };
    expect(await readDocument(READ_ONLY))
      .to.include('"get":')
      .and.not.include('"delete":');
    expect(await readDocument(WRITABLE)).to.include('"delete":');
  });
});
