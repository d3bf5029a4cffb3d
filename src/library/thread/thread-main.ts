/**
 * The entry point of a fixture's thread, which runs the calls of `BrokerThread` on the real
 * objects. It never blocks for the test's thread, which may itself be blocked in a client.
 */
import { connectToBlockingParent } from '../../world/node/node-blocking-thread.ts';
import type {
  BrokerReference,
  CallResult,
  ForwardRequest,
  MessageToBroker,
  MessageToTest,
  PromiseResolvers,
  TestReference,
  ThreadFunctions,
} from './messages.ts';
import { ExportedObjects, ImportedObjects } from './references.ts';
import { createShapeDescriber, toPropertyKey } from './shapes.ts';
import {
  decodeValue,
  type Encoded,
  encodeValue,
  isClassInstance,
  isErrorObject,
  isObjectOrFunction,
  toReference,
} from './values.ts';

// Connect before the library is imported, so that the blocked parent thread learns of a failure to
// load it.
const parent = connectToBlockingParent<
  MessageToBroker,
  CallResult<BrokerReference>,
  MessageToTest
>();

const { Broker } = await import('../broker.ts');
const { Cluster } = await import('../cluster.ts');

const publicClasses = { Broker, Cluster };
const describeShape = createShapeDescriber(publicClasses);
const brokerObjects = new ExportedObjects();
const testObjects = new ImportedObjects((release) => parent.emit(release));
const resolversByPromiseId = new Map<number, PromiseResolvers>();
const callbackPromises = new WeakSet<Promise<unknown>>();
let nextPromiseId = 0;

const threadFunctions: ThreadFunctions = {
  start: (className, options) => publicClasses[className].start(options),
  createAbortController: () => new AbortController(),
};

const encode = (value: unknown) => encodeValue(value, encodeObject);
const decode = (value: Encoded<TestReference>) => decodeValue(value, resolveReference);

const hasBehaviour = (object: object): boolean =>
  isClassInstance(object) ||
  Object.values(Object.getOwnPropertyDescriptors(object)).some(
    (descriptor) => !('value' in descriptor) || typeof descriptor.value === 'function',
  );

function encodeObject(object: object, isCircular: boolean): Encoded<BrokerReference> {
  const testId = testObjects.findId(object);
  if (testId !== undefined) return toReference({ kind: 'returned', id: testId });
  if (typeof object === 'function') {
    return toReference({ kind: 'function', id: brokerObjects.add(object) });
  }

  if (object instanceof Promise) {
    const promiseId = nextPromiseId++;
    void awaitResult(() => object).then((result) =>
      parent.emit({ kind: 'settle', promiseId, ...result }),
    );
    return toReference({ kind: 'promise', id: promiseId });
  }

  if (!isCircular && (isErrorObject(object) || !hasBehaviour(object))) return undefined;
  return toReference({
    kind: 'object',
    id: brokerObjects.add(object),
    shape: describeShape(object),
  });
}

function resolveReference(reference: TestReference): object {
  if (reference.kind === 'returned') return brokerObjects.get(reference.id);

  return testObjects.add(reference.id, () => {
    if (reference.kind === 'function') {
      return (...args: unknown[]) => callTestFunction(reference.id, args);
    }
    return reference.error === undefined ? {} : Object.assign(new Error(), reference.error);
  });
}

function callTestFunction(functionId: number, args: readonly unknown[]): Promise<unknown> {
  const promiseId = nextPromiseId++;
  parent.emit({ kind: 'callback', functionId, args: encode(args), promiseId });

  const promise = new Promise((resolve, reject) =>
    resolversByPromiseId.set(promiseId, { resolve, reject }),
  );
  callbackPromises.add(promise);
  return promise;
}

function runRequest({ targetId, key, args }: ForwardRequest): unknown {
  const target = targetId === undefined ? threadFunctions : brokerObjects.get(targetId);
  const member: unknown = key === undefined ? target : Reflect.get(target, toPropertyKey(key));
  if (args === undefined) return member;

  return Reflect.apply(member as () => unknown, target, decode(args) as unknown[]);
}

function captureResult(run: () => unknown): CallResult<BrokerReference> {
  try {
    return { isThrown: false, value: encode(run()) };
  } catch (error) {
    return { isThrown: true, value: encode(error) };
  }
}

async function awaitResult(run: () => unknown): Promise<CallResult<BrokerReference>> {
  try {
    return { isThrown: false, value: encode(await run()) };
  } catch (error) {
    return { isThrown: true, value: encode(error) };
  }
}

parent.onRequest((message) => {
  if (message.kind === 'release') {
    brokerObjects.release(message);
  } else if (message.kind === 'settle') {
    const resolvers = resolversByPromiseId.get(message.promiseId);
    resolversByPromiseId.delete(message.promiseId);
    resolvers?.[message.isThrown ? 'reject' : 'resolve'](decode(message.value));
  } else if (message.shouldAwait) {
    void awaitResult(() => runRequest(message)).then((result) => parent.reply(result));
  } else {
    parent.reply(captureResult(() => runRequest(message)));
  }
});

// If a callback from the test, such as a listener, throws and nobody handles that, pass the error
// to the test's thread. It is the test's failure, and must not end the broker's thread.
process.on('unhandledRejection', (reason, promise) => {
  const isFromTest = isObjectOrFunction(reason) && testObjects.findId(reason) !== undefined;
  if (!isFromTest && !callbackPromises.has(promise)) throw reason;
  parent.emit({ kind: 'listenerError', value: encode(reason) });
});

// Warnings and standard error are sent as messages. They thus reach the test's listeners, and
// arrive before the result of the call that caused them.
process.emitWarning = (...args: unknown[]) => parent.emit({ kind: 'warning', value: encode(args) });

process.stderr.write = (text: unknown) => {
  parent.emit({ kind: 'stderr', value: encode(text) });
  return true;
};
