import { type IncomingMessage, request } from 'node:http';
import { once } from 'node:events';
import { expect } from 'chai';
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
