/** The messages between the test's thread and the broker's. */
import type { ReferenceRelease } from './references.ts';
import type { MemberKey, ObjectShape } from './shapes.ts';
import type { Encoded } from './values.ts';

/** An object that comes back to its own thread. */
interface ReturnedReference {
  readonly kind: 'returned';
  readonly id: number;
}

export type BrokerReference =
  | ReturnedReference
  | { readonly kind: 'function' | 'promise'; readonly id: number }
  | { readonly kind: 'object'; readonly id: number; readonly shape: ObjectShape };

/**
 * An `opaque` reference is an object of the test that the broker only hands back without reading
 * it, such as the result of a condition.
 */
export type TestReference =
  | ReturnedReference
  | { readonly kind: 'function'; readonly id: number }
  | {
      readonly kind: 'opaque';
      readonly id: number;
      readonly error: Pick<Error, 'name' | 'message'> | undefined;
    };

export interface CallResult<Reference> {
  readonly isThrown: boolean;
  readonly value: Encoded<Reference>;
}

interface Settlement<Reference> extends CallResult<Reference> {
  readonly kind: 'settle';
  readonly promiseId: number;
}

/** The only message that gets a reply. */
export interface ForwardRequest {
  readonly kind: 'forward';
  /** Undefined: the thread's `ThreadFunctions`. */
  readonly targetId: number | undefined;
  /** Undefined: the target itself is called. */
  readonly key: MemberKey | undefined;
  /** Undefined: the member is read. */
  readonly args: Encoded<TestReference>;
  /** Whether the reply waits until a returned promise has settled. */
  readonly shouldAwait: boolean;
}

export interface CallbackRequest {
  readonly kind: 'callback';
  readonly functionId: number;
  readonly args: Encoded<BrokerReference>;
  readonly promiseId: number;
}

export type MessageToBroker = ForwardRequest | Settlement<TestReference> | ReferenceRelease;

export type MessageToTest =
  | CallbackRequest
  | Settlement<BrokerReference>
  | ReferenceRelease
  | {
      readonly kind: 'stderr' | 'warning' | 'listenerError';
      readonly value: Encoded<BrokerReference>;
    };

export type KafkaClassName = 'Broker' | 'Cluster';

export interface ThreadFunctions {
  start(className: KafkaClassName, options: object): Promise<unknown>;
  createAbortController(): AbortController;
}

export interface PromiseResolvers {
  resolve(value: unknown): void;
  reject(reason: unknown): void;
}
