/** Holds requests back while something changes that clients must not see half done. */
import type { DispatchMiddleware } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import { getConnectionActivity } from './client-notes.ts';

export interface RequestGate {
  readonly middleware: DispatchMiddleware;
  /** Lets the held requests continue, in their order. Remove the middleware first. */
  open(): void;
}

/**
 * Creates a gate whose middleware holds requests until `open()`, except those that `shouldBypass`
 * selects.
 */
export function createRequestGate(
  shouldBypass: (header: ParsedRequestHeader) => boolean,
): RequestGate {
  const { promise: openPromise, resolve: open } = Promise.withResolvers<void>();

  const middleware: DispatchMiddleware = (next) => async (header, connection, isDuringShutdown) => {
    if (!shouldBypass(header)) {
      const activity = getConnectionActivity(connection);
      activity.isCloseCausedByHold = true;
      await openPromise;
      activity.isCloseCausedByHold = connection.isClosedByClient === true;
    }
    return next(header, connection, isDuringShutdown);
  };

  return { middleware, open };
}
