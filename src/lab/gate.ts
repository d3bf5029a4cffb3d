/** Holds requests back while something changes that clients must not see half done. */
import type { DispatchMiddleware } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';

export interface Gate {
  readonly layer: DispatchMiddleware;
  /** Lets the held requests continue, in their order. Remove the layer first. */
  open(): void;
}

/** Requests that `passes` selects are not held. */
export function gate(passes: (head: ParsedRequestHeader) => boolean): Gate {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  const layer: DispatchMiddleware = (next) => async (head, connection, isLate) => {
    if (!passes(head)) await opened;
    return next(head, connection, isLate);
  };
  return { layer, open };
}
