/** All routes, and the search for the route of a request. */
import { decodePathSegment, createRouter } from '../../basics/router.ts';
import { RegistryError } from '../errors.ts';
import { COMPATIBILITY_ROUTES } from './compatibility.ts';
import type { RegistryRoute } from './route.ts';
import { SCHEMA_ROUTES } from './schemas.ts';
import { SERVER_ROUTES } from './server.ts';
import { SETTING_ROUTES } from './settings.ts';
import { SUBJECT_ROUTES } from './subjects.ts';

const ROUTES: readonly RegistryRoute[] = [
  ...SUBJECT_ROUTES,
  ...SCHEMA_ROUTES,
  ...COMPATIBILITY_ROUTES,
  ...SETTING_ROUTES,
  ...SERVER_ROUTES,
];

/** The decoded parts of a path, without empty ones at its end. */
export function splitPath(path: string): readonly string[] {
  const segments = path.split('/').slice(1);
  while (segments.at(-1) === '') segments.pop();
  return segments.map((segment) =>
    decodePathSegment(segment, (message) => new RegistryError(400, message)),
  );
}

export const findRegistryRoute = createRouter(ROUTES, {
  getPathTemplate: ({ path }) => splitPath(path),
  parseParameter: (segment) => segment,
  createError: (allowedMethods) =>
    allowedMethods.length === 0
      ? new RegistryError(404, 'HTTP 404 Not Found')
      : new RegistryError(405, 'HTTP 405 Method Not Allowed'),
});
