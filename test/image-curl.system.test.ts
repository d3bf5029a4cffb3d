/** Tests the image's replacement for `curl` with the options that health checks use. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';

/** Each character is one byte. The bytes are not valid UTF-8. */
const BYTES = '\u00ff\u0000\u0080a\r\n\u00e9 b';

describe("the image's curl", () => {
  let server: Server;
  let address = '';
  let attempts = 0;
  const silent = createTcpServer((socket) => socket.on('error', () => undefined).resume());
  let silentAddress = '';
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-curl-'));
  const file = join(folder, 'bytes');
  beforeEach(() => (attempts = 0));
  before(async () => {
    writeFileSync(file, BYTES, 'latin1');
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    silentAddress = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    server = createServer((request, response) => {
      let body = '';
      request.on('data', (chunk: Buffer) => (body += chunk.toString('latin1')));
      request.on('end', () => {
        const { method, url = '', headers } = request;
        if (url === '/slow') return;
        const isEarly = url.startsWith('/early') && ++attempts < 2;
        let status = 200;
        if (url === '/none') status = 404;
        else if (url.startsWith('/moved')) status = 302;
        else if (isEarly) status = Number(url.slice(7) || 503);
        const location = url === '/moved/away' ? `http://localhost:${request.socket.localPort}/there` : '/there';
        response.writeHead(status, status === 302 ? { location } : {});
        const secrets = [headers.authorization ?? '-', ...(headers.cookie === undefined ? [] : [headers.cookie])];
        const answer = `${method} ${url} ${headers['content-type'] ?? '-'} ${secrets.join(' ')} ${body}`;
        if (url === '/late') setTimeout(() => response.end(answer, 'latin1'), 500);
        else response.end(isEarly ? 'early ' : answer, 'latin1');
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  after(() => {
    server.closeAllConnections();
    server.close();
    silent.close();
    rmSync(folder, { recursive: true });
  });

  const curl = (...args: string[]): Promise<string> =>
    new Promise((resolve) => {
      execFile(process.execPath, ['build/packaging/image/curl.js', ...args], { encoding: 'latin1' }, (error, stdout, stderr) =>
        resolve(`${typeof error?.code === 'number' ? error.code : 0}|${stdout}|${stderr}`),
      );
    });

  const FORM = 'application/x-www-form-urlencoded';
  const cases: Record<string, readonly [args: (url: string) => string[], answer: string]> = {
    'reads an address without a scheme': [(url) => [url], '0|GET / - - |'],
    'succeeds with an error, unless -f is there': [(url) => ['-s', `${url}/none`], '0|GET /none - - |'],
    'fails with -f': [(url) => ['-sSf', `${url}/none`], '22||curl: (22) The requested URL returned error: 404\n'],
    'is silent with -s': [(url) => ['-fs', `${url}/none`], '22||'],
    'writes the status': [(url) => ['-s', '-o', '/dev/null', '-w', '%{http_code}\\n', `${url}/none`], '0|404\n|'],
    'sends data': [(url) => ['-XPUT', '-d', 'a=1', '-d', 'b=2', '-u', 'me:you', url], `0|PUT / ${FORM} Basic bWU6eW91 a=1&b=2|`],
    'sends JSON': [(url) => ['-H', 'Content-Type: application/json', '--data', '{}', url], '0|POST / application/json - {}|'],
    'follows redirects with -L': [(url) => ['-L', `${url}/moved`], '0|GET /there - - |'],
    'tries again': [(url) => ['-sf', '--retry', '2', '--retry-delay', '0.1', `${url}/early`], '0|GET /early - - |'],
    'sends the bytes of a file': [(url) => ['--data-binary', `@${file}`, url], `0|POST / ${FORM} - ${BYTES}|`],
    'sends the bytes of a file as JSON': [(url) => ['--json', `@${file}`, url], `0|POST / application/json - ${BYTES}|`],
    'leaves out line breaks and null bytes with -d': [
      (url) => ['-d', `@${file}`, '-d', 'c', url],
      `0|POST / ${FORM} - \u00ff\u0080a\u00e9 b&c|`,
    ],
    'encodes the bytes of a file': [
      (url) => ['--data-urlencode', `a@${file}`, '--data-urlencode', "b=it's@home", url],
      `0|POST / ${FORM} - a=%FF%00%80a%0D%0A%E9+b&b=it%27s%40home|`,
    ],
    'sends secrets again to the same server': [
      (url) => ['-L', '-u', 'me:you', '-H', 'Cookie: a=1', `${url}/moved`],
      '0|GET /there - Basic bWU6eW91 a=1 |',
    ],
    'sends no secrets to another server': [
      (url) => ['-L', '-u', 'me:you', '-H', 'Cookie: a=1', `${url}/moved/away`],
      '0|GET /there - - |',
    ],
    'limits only the connection with --connect-timeout': [
      (url) => ['--connect-timeout', '0.3', '--retry', '1', '-d', 'a', `${url}/late`],
      `0|POST /late ${FORM} - a|`,
    ],
    'gives up a connection after a time': [() => ['-s', '--connect-timeout', '0.2', `https://${silentAddress}`], '28||'],
    'gives up after a time': [(url) => ['-s', '-m', '0.2', `${url}/slow`], '28||'],
    'says that nothing listens': [() => ['http://127.0.0.1:1/'], '7||curl: (7) Failed to connect to 127.0.0.1 port 1\n'],
  };
  for (const [name, [args, answer]] of Object.entries(cases))
    it(name, async () => expect(await curl(...args(address))).to.equal(answer));

  for (const status of [408, 429, 500, 502, 503, 504])
    it(`tries again after status ${status}, without -f`, async () => {
      const args = ['-s', '--retry', '2', '--retry-delay', '0.1', '-w', ' %{http_code}'];
      expect(await curl(...args, `${address}/early/${status}`)).to.equal(`0|early GET /early/${status} - -  200|`);
    });

  it('reports an option that it does not support', async () => {
    expect(await curl('--ftp-pasv', address)).to.match(/^2\|\|curl: \(2\) Unknown option '--ftp-pasv'/);
  });
});
