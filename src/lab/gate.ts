/** Holds requests back while something changes that clients must not see half done. */
import type { DispatchMiddleware } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';

export interface RequestGate {
  readonly layer: DispatchMiddleware;
  /** Lets the held requests continue, in their order. Remove the layer first. */
  open(): void;
}

/** Requests that `shouldBypass` selects are not held. */
export function createRequestGate(
  shouldBypass: (head: ParsedRequestHeader) => boolean,
): RequestGate {
  let open = (): void => undefined;
  const openPromise = new Promise<void>((resolve) => {
    open = resolve;
  });

  const layer: DispatchMiddleware = (next) => async (head, connection, isLate) => {
    if (!shouldBypass(head)) await openPromise;
    return next(head, connection, isLate);
  };

  return { layer, open };
}
