/**
 * Lists the members of an object in the broker's thread (its shape). From that list, the test's
 * thread builds a stand-in: an object that forwards each access to the original.
 */
import { inspect, types } from 'node:util';

/**
 * The well-known symbols whose members are forwarded. Symbols cannot be sent between threads, so
 * their names are sent.
 */
const SYMBOL_NAMES = ['iterator', 'asyncIterator', 'asyncDispose'] as const;

export type MemberKey = string | { readonly symbol: (typeof SYMBOL_NAMES)[number] };

interface Member {
  readonly key: MemberKey;
  readonly kind: 'property' | 'method' | 'asyncMethod';
  readonly isEnumerable: boolean;
}

export interface ObjectShape {
  /**
   * Identifies the shape, so that the test's thread builds one prototype for all objects that have
   * it.
   */
  readonly id: number;
  readonly publicClass: string | undefined;
  readonly ownMembers: readonly Member[];
  readonly inheritedMembers: readonly Member[];
}

/** The classes for which `instanceof` has to hold, by name. */
export type PublicClasses = Readonly<Record<string, { readonly prototype: object }>>;

export const toPropertyKey = (key: MemberKey): string | symbol =>
  typeof key === 'string' ? key : Symbol[key.symbol];

function listOwnMembers(object: object): Member[] {
  const keys = [
    ...Object.getOwnPropertyNames(object),
    ...SYMBOL_NAMES.map((symbol) => ({ symbol })),
  ];

  return keys.flatMap((key) => {
    const descriptor = Reflect.getOwnPropertyDescriptor(object, toPropertyKey(key));
    if (descriptor === undefined || key === 'constructor') return [];

    const value: unknown = descriptor.value;
    const isAsync = types.isAsyncFunction(value) && !types.isGeneratorFunction(value);
    const methodKind = isAsync ? 'asyncMethod' : 'method';
    const kind = typeof value === 'function' ? methodKind : 'property';
    return [{ key, kind, isEnumerable: descriptor.enumerable === true }];
  });
}

/**
 * Lists the members of the object's prototypes, those of base classes first, so that overriding
 * members come last.
 */
function listInheritedMembers(object: object): Member[] {
  const prototype = Reflect.getPrototypeOf(object);
  if (prototype === null || prototype === Object.prototype) return [];
  return [...listInheritedMembers(prototype), ...listOwnMembers(prototype)];
}

/**
 * Returns a function that gives an object's shape. Objects with the same prototype and property
 * names get the same shape object, so a message with thousands of them contains it once.
 */
export function createShapeDescriber(
  publicClasses: PublicClasses,
): (object: object) => ObjectShape {
  const shapesByPrototype = new Map<object | null, Map<string, ObjectShape>>();
  let nextId = 0;

  return (object) => {
    const prototype = Reflect.getPrototypeOf(object);
    const shapeByOwnNames = shapesByPrototype.get(prototype) ?? new Map<string, ObjectShape>();
    const ownNames = Object.getOwnPropertyNames(object).join();

    const shape = shapeByOwnNames.get(ownNames) ?? {
      id: nextId++,
      publicClass: Object.keys(publicClasses).find(
        (name) => publicClasses[name]?.prototype === prototype,
      ),
      ownMembers: listOwnMembers(object),
      inheritedMembers: listInheritedMembers(object),
    };
    shapesByPrototype.set(prototype, shapeByOwnNames.set(ownNames, shape));
    return shape;
  };
}

/** Calls the member, or reads it if there are no `args`. */
type ForwardMember = (standIn: object, key: MemberKey, args?: readonly unknown[]) => unknown;

export function createStandInFactory(
  publicClasses: PublicClasses,
  forward: ForwardMember,
): (shape: ObjectShape) => object {
  const prototypeByShapeId = new Map<number, object>();

  /**
   * Defines forwarding members on `object`. With an `owner`, they are bound to it, and so also work
   * without `this`, as in `after(fault.remove)`.
   */
  function defineMembers(object: object, members: readonly Member[], owner?: object): object {
    for (const { key, kind, isEnumerable } of members) {
      const get = function (this: object): unknown {
        return forward(owner ?? this, key);
      };
      const callMethod = function (this: object, ...args: unknown[]): unknown {
        const call = (): unknown => forward(owner ?? this, key, args);
        return kind === 'asyncMethod' ? new Promise((resolve) => resolve(call())) : call();
      };

      const access = kind === 'property' ? { get } : { value: callMethod, writable: true };
      Object.defineProperty(object, toPropertyKey(key), {
        ...access,
        enumerable: isEnumerable,
        configurable: true,
      });
    }
    return object;
  }

  function createPrototype({ publicClass = '', inheritedMembers }: ObjectShape): object {
    const prototype = Object.create(publicClasses[publicClass]?.prototype ?? Object.prototype, {
      [inspect.custom]: { value: readFields },
    }) as object;
    return defineMembers(prototype, inheritedMembers);
  }

  return (shape) => {
    const prototype = prototypeByShapeId.get(shape.id) ?? createPrototype(shape);
    prototypeByShapeId.set(shape.id, prototype);

    const standIn = Object.create(prototype) as object;
    return defineMembers(standIn, shape.ownMembers, standIn);
  };
}

/**
 * Gives `console.log` the values of a stand-in's fields. It would otherwise show `[Getter]` for
 * each.
 */
function readFields(this: object): object {
  return { ...this };
}
