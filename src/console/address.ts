/**
 * Builds and parses the URLs of the console's pages. The path contains names, and the query
 * contains the filters and the selected row.
 */
import { safeDecodeUriComponent } from '../basics/url-decoded.ts';

export interface PageLocation {
  readonly path: readonly string[];
  readonly query: Readonly<Record<string, string>>;
}

/** The prefix of every page's path. It is empty unless the console shows several clusters. */
let basePath = '';

export function setBasePath(path: string): void {
  basePath = path;
}

export type QueryParams = Readonly<Record<string, string | number | undefined>>;

/**
 * Browsers resolve `.` and `..` in a path even when they are encoded, and a group may have such a
 * name. So names that match this pattern get the prefix `~` in URLs, which parsing removes.
 */
const DOT_SEGMENT_PATTERN = /^~*\.*$/;

/**
 * These parameters stand in the fragment, which browsers do not send, because they can be longer
 * than a request may be.
 */
const FRAGMENT_PARAMS = ['keySchema', 'valueSchema'];

export function buildPageUrl(path: readonly string[], query: QueryParams = {}): string {
  const segments = path.map((name) =>
    encodeURIComponent(DOT_SEGMENT_PATTERN.test(name) ? `~${name}` : name),
  );

  const searchParams = new URLSearchParams();
  const fragmentParams = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    const params = FRAGMENT_PARAMS.includes(name) ? fragmentParams : searchParams;
    if (value !== undefined && value !== '') params.set(name, String(value));
  }

  const search = searchParams.size === 0 ? '' : `?${searchParams.toString()}`;
  const fragment = fragmentParams.size === 0 ? '' : `#${fragmentParams.toString()}`;
  return `${basePath}/${segments.join('/')}${search}${fragment}`;
}

export function parsePageLocation(pathname: string, search: string, hash = ''): PageLocation {
  const fragmentEntries = [...new URLSearchParams(hash.slice(1))].filter(([name]) =>
    FRAGMENT_PARAMS.includes(name),
  );
  const path = pathname
    .slice(basePath.length)
    .split('/')
    .filter((segment) => segment !== '');
  return {
    path: path.map(decodePathSegment),
    query: Object.fromEntries([...new URLSearchParams(search), ...fragmentEntries]),
  };
}

function decodePathSegment(segment: string): string {
  const name = safeDecodeUriComponent(segment);
  return name.startsWith('~') && DOT_SEGMENT_PATTERN.test(name) ? name.slice(1) : name;
}
