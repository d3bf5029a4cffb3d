/** Builds and parses the addresses of views. The path contains names, and the query contains the filters and the selected row. */
import { safeDecodeUriComponent } from '../basics/url-decoded.ts';

export interface Address {
  readonly path: readonly string[];
  readonly query: Readonly<Record<string, string>>;
}

/** The beginning of all paths, if the console shows several clusters. */
let base = '';

export function placeBelow(path: string): void {
  base = path;
}

export type Choices = Readonly<Record<string, string | number | undefined>>;

/**
 * Browsers resolve `.` and `..` in a path even when they are encoded, and a group may have such a name. So these names get a
 * prefix.
 */
const DOTS = /^~*\.*$/;

export function addressOf(path: readonly string[], query: Choices = {}): string {
  const names = path.map((name) => encodeURIComponent(DOTS.test(name) ? `~${name}` : name));
  const chosen = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined && value !== '') chosen.set(name, String(value));
  return `${base}/${names.join('/')}${chosen.size === 0 ? '' : `?${chosen.toString()}`}`;
}

export function parseAddress(pathname: string, search: string): Address {
  const path = pathname
    .slice(base.length)
    .split('/')
    .filter((part) => part !== '');
  return { path: path.map(nameOf), query: Object.fromEntries(new URLSearchParams(search)) };
}

function nameOf(part: string): string {
  const name = safeDecodeUriComponent(part);
  return name.startsWith('~') && DOTS.test(name) ? name.slice(1) : name;
}
