/** All routes, and the search for the route of a request. */
import { decodePathSegment, createRouter } from '../../basics/router.ts';
import { RegistryError } from '../errors.ts';
import { COMPATIBILITY_ROUTES } from './compatibility.ts';
import type { Route } from './route.ts';
import { SCHEMA_ROUTES } from './schemas.ts';
import { SERVER_ROUTES } from './server.ts';
import { SETTING_ROUTES } from './settings.ts';
import { SUBJECT_ROUTES } from './subjects.ts';

const ROUTES: readonly Route[] = [
  ...SUBJECT_ROUTES,
  ...SCHEMA_ROUTES,
  ...COMPATIBILITY_ROUTES,
  ...SETTING_ROUTES,
  ...SERVER_ROUTES,
];

/** The decoded parts of a path, without empty ones at its end. */
export function partsOf(path: string): readonly string[] {
  const parts = path.split('/').slice(1);
  while (parts.at(-1) === '') parts.pop();
  return parts.map((part) => decodePathSegment(part, (message) => new RegistryError(400, message)));
}

export const routeFor = createRouter(ROUTES, {
  getPathTemplate: ({ path }) => partsOf(path),
  parseParameter: (part) => part,
  createError: (allowed) =>
    allowed.length === 0 ? new RegistryError(404, 'HTTP 404 Not Found') : new RegistryError(405, 'HTTP 405 Method Not Allowed'),
});
