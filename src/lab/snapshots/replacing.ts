/** Lets the schema registry of a broker wait while topics are replaced. It has no connection whose requests could be held. */
import type { Dispatch } from '../../api/dispatching.ts';
import type { OwnBroker } from '../own-broker.ts';

const replacements = new WeakMap<OwnBroker['services'], { readonly ended: Promise<void>; readonly end: () => void }>();

/** Returns a function that ends the wait. */
export function startReplacing({ services }: OwnBroker): () => void {
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  replacements.set(services, { ended, end });
  return end;
}

export const endReplacing = ({ services }: OwnBroker): void => replacements.get(services)?.end();

/** The same broker, whose own requests wait like those of clients. */
export function heldLikeClients(broker: OwnBroker): OwnBroker {
  const { services, elsewhere } = broker;
  const ownDispatch = (): Dispatch => {
    const dispatch = broker.ownDispatch();
    return async (...request) => {
      await replacements.get(services)?.ended;
      return dispatch(...request);
    };
  };
  return { services, elsewhere, ownDispatch };
}
