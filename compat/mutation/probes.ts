/**
 * The functions that instrumented code calls in place of its conditions. They apply the active mutant. They also note which other
 * mutants would have changed a result, because only the tests in which that happens can catch them.
 */
export type Operator = '<' | '<=' | '>' | '>=' | '===' | '!==';

/** A mutant that changes more results in one test has made a loop endless. */
const MAX_CHANGES = 3_000_000;

let activeId: number | undefined;
let changeCount = 0;
let triggeredIds = new Set<number>();

/** Returns a set that collects the ids of the mutants that would change a result from now on. */
export function activateMutant(id: number | undefined): ReadonlySet<number> {
  activeId = id;
  changeCount = 0;
  triggeredIds = new Set();
  return triggeredIds;
}

/** Returns whether the mutant is the active one. */
function trigger(id: number): boolean {
  if (activeId === undefined) triggeredIds.add(id);
  if (id !== activeId) return false;

  if (++changeCount > MAX_CHANGES) throw new Error('the mutant has caused an endless loop');
  return true;
}

function evaluate(left: number, operator: Operator, right: number): boolean {
  switch (operator) {
    case '<':
      return left < right;
    case '<=':
      return left <= right;
    case '>':
      return left > right;
    case '>=':
      return left >= right;
    case '===':
      return left === right;
    case '!==':
      return left !== right;
  }
}

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null;

export const probes = {
  force(id: number, forced: boolean, value: unknown): unknown {
    return Boolean(value) !== forced && trigger(id) ? forced : value;
  },

  replace(id: number, replacement: unknown, value: unknown): unknown {
    return trigger(id) ? replacement : value;
  },

  keepAll(id: number, predicate: (...args: unknown[]) => unknown): (...args: unknown[]) => unknown {
    return (...args) => probes.force(id, true, predicate(...args));
  },

  compare(left: number, operator: Operator, right: number, firstId: number, ...replacements: Operator[]): boolean {
    const result = evaluate(left, operator, right);
    // An order of objects means nothing, and computing it can throw.
    if (isObject(left) || isObject(right)) return result;

    for (const [index, replacement] of replacements.entries()) {
      if (evaluate(left, replacement, right) !== result && trigger(firstId + index)) return !result;
    }
    return result;
  },
};
