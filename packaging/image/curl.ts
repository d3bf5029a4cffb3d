/**
 * A small `curl` for the image, with the options that health checks and scripts use, for HTTP only. The libraries of the real
 * curl would take a fifth of the image's size. This file has no dependencies.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { type ClientRequest, type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { basename } from 'node:path';
import { parseArgs } from 'node:util';

const flag = { type: 'boolean' } as const;
const value = { type: 'string' } as const;
const values = { type: 'string', multiple: true } as const;

const OPTIONS = {
  cacert: value,
  compressed: flag,
  'connect-timeout': value,
  data: { ...values, short: 'd' },
  'data-ascii': values,
  'data-binary': values,
  'data-raw': values,
  'data-urlencode': values,
  fail: { ...flag, short: 'f' },
  'fail-with-body': flag,
  get: { ...flag, short: 'G' },
  head: { ...flag, short: 'I' },
  header: { ...values, short: 'H' },
  include: { ...flag, short: 'i' },
  insecure: { ...flag, short: 'k' },
  ipv4: { ...flag, short: '4' },
  ipv6: { ...flag, short: '6' },
  json: values,
  location: { ...flag, short: 'L' },
  'max-time': { ...value, short: 'm' },
  'no-buffer': { ...flag, short: 'N' },
  'no-progress-meter': flag,
  noproxy: value,
  output: { ...value, short: 'o' },
  'progress-bar': { ...flag, short: '#' },
  'remote-name': { ...flag, short: 'O' },
  request: { ...value, short: 'X' },
  retry: value,
  'retry-all-errors': flag,
  'retry-connrefused': flag,
  'retry-delay': value,
  'retry-max-time': value,
  'show-error': { ...flag, short: 'S' },
  silent: { ...flag, short: 's' },
  url: values,
  user: { ...value, short: 'u' },
  'user-agent': { ...value, short: 'A' },
  verbose: { ...flag, short: 'v' },
  'write-out': { ...value, short: 'w' },
} as const;

const MOST_REDIRECTS = 50;
const TRANSIENT = new Set([408, 429, 500, 502, 503, 504]);
/** Exit codes of the real curl. */
const WRONG_OPTION = 2;
const MALFORMED = 3;
const NOT_RESOLVED = 6;
const NOT_CONNECTED = 7;
const HTTP_ERROR = 22;
const TIMED_OUT = 28;
const CODES: Readonly<Record<string, number>> = {
  ENOTFOUND: NOT_RESOLVED,
  EAI_AGAIN: NOT_RESOLVED,
  ECONNREFUSED: NOT_CONNECTED,
  ECONNRESET: 52,
};

class Failure extends Error {
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

const parse = (args: string[]) => parseArgs({ args, options: OPTIONS, allowPositionals: true });
type Options = ReturnType<typeof parse>['values'];

const fileOf = (name: string): Buffer => readFileSync(name === '-' ? 0 : name);

/** Reads an argument. `@FILE` stands for the contents of the file, and `@-` for standard input. */
const contentOf = (text: string): Buffer => (text.startsWith('@') ? fileOf(text.slice(1)) : Buffer.from(text));

/** Like `contentOf`, but without the line breaks and null bytes of a file. */
const textOf = (text: string): Buffer =>
  text.startsWith('@')
    ? Buffer.from(contentOf(text).filter((byte) => !'\0\r\n'.includes(String.fromCharCode(byte))))
    : Buffer.from(text);

/** Reads `CONTENT`, `=CONTENT`, `NAME=CONTENT`, `@FILE` or `NAME@FILE`, and encodes the content. */
function urlencoded(text: string): Buffer {
  const at = text.indexOf(text.includes('=') ? '=' : '@');
  const name = text.slice(0, Math.max(at, 0));
  const rest = text.slice(at + 1);
  const content = text[at] === '@' ? fileOf(rest) : Buffer.from(rest);
  const encoded = content
    .toString('latin1')
    .replaceAll(/[^\w.~ -]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`)
    .replaceAll(' ', '+');
  return Buffer.from(name === '' ? encoded : `${name}=${encoded}`);
}

function bodyOf(options: Options): Buffer | undefined {
  if (options.json !== undefined) return Buffer.concat(options.json.map(contentOf));
  const parts = [
    ...[...(options.data ?? []), ...(options['data-ascii'] ?? [])].map(textOf),
    ...(options['data-binary'] ?? []).map(contentOf),
    ...(options['data-raw'] ?? []).map((text) => Buffer.from(text)),
    ...(options['data-urlencode'] ?? []).map(urlencoded),
  ];
  return parts.length === 0
    ? undefined
    : Buffer.concat(parts.flatMap((part, i) => (i === 0 ? [part] : [Buffer.from('&'), part])));
}

function headersOf(options: Options, body: Buffer | undefined, isFirstOrigin: boolean): Record<string, string> {
  const headers = new Map([
    ['user-agent', options['user-agent'] ?? 'curl/8 (blumfeld)'],
    ['accept', options.json === undefined ? '*/*' : 'application/json'],
  ]);
  if (body !== undefined) {
    headers.set('content-type', options.json === undefined ? 'application/x-www-form-urlencoded' : 'application/json');
    headers.set('content-length', String(body.length));
  }
  if (options.user !== undefined) headers.set('authorization', `Basic ${Buffer.from(options.user).toString('base64')}`);
  for (const line of options.header ?? []) {
    const [, name = '', separator, text = ''] = /^([^:;]*)([:;]?)\s*(.*)$/.exec(line) ?? [];
    // `Accept:` removes a header, and `Accept;` sends it with an empty value.
    if (separator === ':' && text === '') headers.delete(name.toLowerCase());
    else headers.set(name.toLowerCase(), text.trim());
  }
  // After a redirect to another origin, drop the credentials, so that the other server does not get
  // them.
  if (!isFirstOrigin) for (const name of ['authorization', 'cookie']) headers.delete(name);
  return Object.fromEntries(headers);
}

interface Answer {
  readonly response: IncomingMessage;
  readonly body: Buffer;
}

interface Question {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
}

function ask({ url, method, headers, body }: Question, options: Options, signal: AbortSignal): Promise<Answer> {
  let family: 4 | 6 | undefined;
  if (options.ipv4 === true) family = 4;
  else if (options.ipv6 === true) family = 6;
  const tls = {
    rejectUnauthorized: options.insecure !== true,
    ...(options.cacert === undefined ? {} : { ca: readFileSync(options.cacert) }),
  };
  const send = url.protocol === 'https:' ? requestHttps : requestHttp;
  if (options.verbose === true) process.stderr.write(`> ${method} ${url.pathname}${url.search} HTTP/1.1\n`);
  return new Promise((resolve, reject) => {
    const asked = send(url, { method, headers, signal, ...tls, ...(family === undefined ? {} : { family }) }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve({ response, body: Buffer.concat(chunks) }));
      response.on('error', reject);
    });
    asked.on('error', reject);
    limitConnecting(asked, url, Number(options['connect-timeout'] ?? 0) * 1000);
    asked.end(body);
  });
}

/** Limits the time until the connection is ready for the request, including the TLS handshake. */
function limitConnecting(asked: ClientRequest, { protocol }: URL, limitMs: number): void {
  if (!(limitMs > 0)) return;
  const timer = setTimeout(
    () => asked.destroy(new Failure(TIMED_OUT, `Connection timed out after ${limitMs} milliseconds`)),
    limitMs,
  );
  asked.once('close', () => clearTimeout(timer));
  asked.once('socket', (socket) => {
    if (asked.reusedSocket) clearTimeout(timer);
    else socket.once(protocol === 'https:' ? 'secureConnect' : 'connect', () => clearTimeout(timer));
  });
}

/** Sends the request, and follows redirects with `--location`. */
async function answerOf(text: string, options: Options): Promise<Answer> {
  const whole = /^\w+:\/\//.test(text) ? text : `http://${text}`;
  if (!URL.canParse(whole)) throw new Failure(MALFORMED, 'URL rejected: Malformed input to a URL function');
  let url = new URL(whole);
  const { origin } = url;
  if (!/^https?:$/.test(url.protocol)) throw new Failure(1, `Protocol "${url.protocol.slice(0, -1)}" not supported`);
  let body = bodyOf(options);
  if (options.get === true && body !== undefined) {
    url.search += `${url.search === '' ? '?' : '&'}${body.toString()}`;
    body = undefined;
  }
  const defaultMethod = body === undefined ? 'GET' : 'POST';
  let method = options.request ?? (options.head === true ? 'HEAD' : defaultMethod);
  const seconds = Number(options['max-time'] ?? 0);
  const signal = seconds > 0 ? AbortSignal.timeout(seconds * 1000) : new AbortController().signal;
  try {
    for (let redirects = 0; ; redirects++) {
      const headersToSend = headersOf(options, body, url.origin === origin);
      const answer = await ask({ url, method, headers: headersToSend, body }, options, signal);
      const { statusCode = 0, headers } = answer.response;
      if (options.location !== true || headers.location === undefined || statusCode < 300 || statusCode > 399) return answer;
      if (redirects === MOST_REDIRECTS) throw new Failure(47, `Maximum (${MOST_REDIRECTS}) redirects followed`);
      url = new URL(headers.location, url);
      if (statusCode < 304 && method === 'POST') [method, body] = ['GET', undefined];
    }
  } catch (error) {
    if (error instanceof Failure) throw error;
    if (signal.aborted) throw new Failure(TIMED_OUT, `Operation timed out after ${seconds * 1000} milliseconds`);
    const { code = '', message } = error as NodeJS.ErrnoException;
    const port = url.port || (url.protocol === 'https:' ? '443' : '80');
    if (CODES[code] === NOT_CONNECTED) throw new Failure(NOT_CONNECTED, `Failed to connect to ${url.hostname} port ${port}`);
    throw new Failure(CODES[code] ?? (/CERT|SELF_SIGNED|ISSUER/.test(code) ? 60 : 56), message || code);
  }
}

interface Outcome {
  readonly status?: number;
  readonly failure?: Failure;
  /** The variables of `--write-out`. */
  readonly facts: Readonly<Record<string, string>>;
}

/** Sends the request and writes the response. */
async function transfer(url: string, options: Options): Promise<Outcome> {
  const { response, body } = await answerOf(url, options);
  const { statusCode = 0, statusMessage = '', httpVersion, rawHeaders } = response;
  const isFailure = statusCode >= 400 && (options.fail === true || options['fail-with-body'] === true);
  const lines = rawHeaders.flatMap((name, i) => (i % 2 === 0 ? [`${name}: ${rawHeaders[i + 1]}\r\n`] : []));
  const head = `HTTP/${httpVersion} ${statusCode} ${statusMessage}\r\n${lines.join('')}\r\n`;
  if (options.verbose === true) process.stderr.write(head.replaceAll(/^/gm, '< '));
  if (!isFailure || options['fail-with-body'] === true) {
    const shown = options.include === true || options.head === true ? Buffer.concat([Buffer.from(head), body]) : body;
    const file = options['remote-name'] === true ? basename(new URL(url).pathname) : options.output;
    if (file === undefined || file === '-') process.stdout.write(shown);
    else writeFileSync(file, shown);
  }
  const facts = {
    http_code: String(statusCode).padStart(3, '0'),
    response_code: String(statusCode).padStart(3, '0'),
    content_type: response.headers['content-type'] ?? '',
    size_download: String(body.length),
    url_effective: url,
  };
  const failure = new Failure(HTTP_ERROR, `The requested URL returned error: ${statusCode}`);
  return { status: statusCode, facts, ...(isFailure ? { failure } : {}) };
}

function outcomeOf(error: unknown): Outcome {
  if (!(error instanceof Failure)) throw error;
  return { failure: error, facts: { http_code: '000', response_code: '000' } };
}

function writeOut(options: Options, facts: Readonly<Record<string, string>>): void {
  const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
  const text = (options['write-out'] ?? '').replaceAll(/\\([nrt])|%\{(\w+)\}/g, (_all, escape?: string, name?: string) =>
    escape === undefined ? (facts[name ?? ''] ?? '') : (escapes[escape] ?? ''),
  );
  process.stdout.write(text);
}

function mayRetry({ status = 0, failure }: Outcome, options: Options): boolean {
  if (TRANSIENT.has(status)) return true;
  if (failure === undefined) return false;
  if (options['retry-all-errors'] === true || failure.code === TIMED_OUT || failure.code === NOT_RESOLVED) return true;
  return failure.code === NOT_CONNECTED && options['retry-connrefused'] === true;
}

async function withRetries(url: string, options: Options): Promise<void> {
  const deadline = options['retry-max-time'] === undefined ? Infinity : Date.now() + Number(options['retry-max-time']) * 1000;
  for (let retries = 0; ; retries++) {
    const outcome = await transfer(url, options).catch(outcomeOf);
    if (retries >= Number(options.retry ?? 0) || Date.now() > deadline || !mayRetry(outcome, options)) {
      writeOut(options, outcome.facts);
      if (outcome.failure !== undefined) throw outcome.failure;
      return;
    }
    const seconds = Number(options['retry-delay'] ?? 0) || Math.min(2 ** retries, 600);
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  }
}

/** Returns the exit code. */
async function curl(args: string[]): Promise<number> {
  let options: Options | undefined;
  try {
    const { values: given, positionals } = parse(args);
    options = given;
    const urls = [...(given.url ?? []), ...positionals];
    if (urls.length === 0) throw new Failure(WRONG_OPTION, 'no URL specified');
    for (const url of urls) await withRetries(url, given);
    return 0;
  } catch (error) {
    const defaultCode = options === undefined ? WRONG_OPTION : 26;
    const code = error instanceof Failure ? error.code : defaultCode;
    const isQuiet = options?.silent === true && options['show-error'] !== true;
    if (!isQuiet) process.stderr.write(`curl: (${code}) ${(error as Error).message}\n`);
    return code;
  }
}

process.exitCode = await curl(process.argv.slice(2));
