/** The listeners of a node, which are bound before its storage is opened. */
import type { Listener, ListenerConfigs } from '../../server/listener-config.ts';
import type { Authorizers } from '../security/authorization.ts';
import type { ControllerListener } from './controller-listener.ts';

export interface Listening {
  readonly addresses: ListenerConfigs;
  /** The client listeners, with their actual ports. */
  readonly bound: readonly Listener[];
  readonly controller: ControllerListener | undefined;
  readonly authorizers: Authorizers | undefined;
  /** Refuses the connections of clients until the node is ready. */
  refuseClients(): Promise<void>;
}
