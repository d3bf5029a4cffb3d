/** Serves the console: one page for all its URLs, and the scripts and styles of that page. */
import type { HttpAnswer } from '../world/http.ts';
import { Failure } from './failure.ts';

/** Returns a file of the console by its relative path, or undefined if the file does not exist. */
export type PageFiles = (name: string) => string | undefined;

const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
};

/** Allows no other origins, and prevents scripts in the contents of records from running. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/**
 * The worker that decodes records. Its libraries compile functions from schemas, which needs `unsafe-eval`. Its policy allows no
 * network requests, so that the worker can only communicate with the page.
 */
const DECODER = /^\/assets\/decoder-\w+\.js$/;
const DECODER_POLICY = "default-src 'none'; script-src 'self' 'unsafe-eval'";

/** What `blumfeld console` shows, and whether it may change it. */
export interface AnyKafka {
  readonly allowsChanges: boolean;
  /** All clusters of the console, if it shows several. */
  readonly clusters?: readonly ShownCluster[] | undefined;
  /** Whether the actor also answers the operations for brokers of Blumfeld. */
  readonly isFixture?: boolean;
}

export interface ShownCluster {
  readonly name: string;
  /** In CSS. */
  readonly colour?: string | undefined;
}

const attributesOf = ({ allowsChanges, clusters }: AnyKafka): string =>
  ['data-any-kafka', ...(allowsChanges ? [] : ['data-read-only']), ...(clusters === undefined ? [] : ['data-clusters'])].join(
    ' ',
  );

const NOT_CONSOLE = /^\/(?:api|health|metrics|openapi\.json)(?:\/|$)/;

export const isPage = (path: string): boolean => !NOT_CONSOLE.test(path);

const ASSET = /^\/(assets\/[\w-]+(?:\.[\w-]+)*\.(css|js|svg))$/;

/** `anyKafka`: hides what only Blumfeld knows and, unless changes are allowed, everything that changes something. */
export function pageAt(path: string, files: PageFiles, anyKafka?: AnyKafka): HttpAnswer {
  const [, name, ending = ''] = ASSET.exec(path) ?? [];
  const body = files(name ?? 'index.html');
  if (body === undefined)
    throw new Failure('missing', `there is no ${path}; the console is at /, and /openapi.json lists all other paths`);
  // The names of scripts and styles contain a hash of their contents.
  const isFinal = /-\w{8}\.(?:css|js)$/.test(path);
  return {
    status: 200,
    headers: {
      'content-type': name === undefined ? 'text/html; charset=utf-8' : (TYPES[ending] ?? ''),
      'content-security-policy': DECODER.test(path) ? DECODER_POLICY : POLICY,
      'cache-control': isFinal ? 'max-age=31536000, immutable' : 'no-cache',
    },
    body: name === undefined && anyKafka !== undefined ? body.replace('<html ', `<html ${attributesOf(anyKafka)} `) : body,
  };
}
