/** Finds the operation for a method and a path. */
import { decodePathSegment, type Router, createRouter } from '../basics/router.ts';
import { Failure } from './failure.ts';
import type { Operation } from './operation.ts';

/** The path of an operation from the root of the interface. */
export const getOperationPath = ({ path }: Operation): string =>
  path.startsWith('/') ? path : `/api/${path}`;

/** The router takes a path that is split at each slash, and not decoded. */
export const createOperationRouter = (operations: readonly Operation[]): Router<Operation> =>
  createRouter(operations, {
    getPathTemplate: (operation) => getOperationPath(operation).split('/'),
    parseParameter: (segment) =>
      segment === ''
        ? undefined
        : decodePathSegment(segment, (message) => new Failure('invalid', message)),
    createError: (allowedMethods, method, segments) => {
      const path = segments.join('/');
      if (allowedMethods.length === 0) {
        return new Failure('missing', `there is no ${path}; /openapi.json lists all paths`);
      }

      return new Failure(
        'wrong-method',
        `${path} supports ${allowedMethods.join(', ')}, not ${method}`,
      );
    },
  });
