/** The messages between the test's thread and the broker's. */
import type { ReferenceRelease } from './references.ts';
import type { MemberKey, ObjectShape } from './shapes.ts';
import type { Encoded } from './values.ts';

/**
 * Refers to an object that is sent back to the thread that owns it, which looks up the original by
 * `id`.
 */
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

/**
 * Asks the broker's thread to read a property or call a function. It is the only message for whose
 * reply the sender blocks.
 */
export interface ForwardRequest {
  readonly kind: 'forward';
  /**
   * The id of the object or function in the broker's thread; undefined for that thread's
   * `ThreadFunctions`.
   */
  readonly targetId: number | undefined;
  /** The member of the target to read or call; undefined to call the target itself. */
  readonly key: MemberKey | undefined;
  /** The arguments of the call; undefined to read the member instead of calling it. */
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
