/** The listeners of a node, which are bound before its storage is opened. */
import type { Listener, ListenerConfigs } from '../../server/listener-config.ts';
import type { AuthorizerFactory } from '../security/authorization.ts';
import type { ControllerListener } from './controller-listener.ts';

export interface NodeListeners {
  readonly listenerConfigs: ListenerConfigs;
  /** The client listeners, with their actual ports. */
  readonly clientListeners: readonly Listener[];
  readonly controllerListener: ControllerListener | undefined;
  readonly authorizerFactory: AuthorizerFactory | undefined;
  /** Refuses the connections of clients until the node is ready. */
  refuseClientsUntilReady(): Promise<void>;
}
