/** Finds the waits in compiled code: each `await`, each `.then`, and each callback of a timer. */
import type { Profiler } from 'node:inspector';
import { type ESTree, parseSync } from 'rolldown/utils';

export interface Wait {
  readonly kind: 'await' | 'then' | 'timer';
  /** The outermost function or method around the wait. */
  readonly functionName: string;
  readonly position: number;
  /** The wait is reached if the code at `position` has run, and the code at one of these positions too. */
  readonly probePositions: readonly number[];
}

/** The methods of clocks, deadline queues and job schedulers, with the index of their callback. */
const TIMER_METHODS: ReadonlyMap<string, number> = new Map([
  ['after', 1],
  ['endOfTurn', 0],
  ['scheduleOnce', 1],
  ['schedulePeriodic', 1],
]);

const isNode = (value: unknown): value is ESTree.Node => typeof value === 'object' && value !== null && 'type' in value;

export function findWaits(code: string): readonly Wait[] {
  const waits: Wait[] = [];
  const visit = (node: ESTree.Node, ancestors: readonly ESTree.Node[]): void => {
    const wait = toWait(node, ancestors);
    if (wait !== undefined) {
      const name = ancestors.map(nameOf).find((found) => found !== null);
      waits.push({ ...wait, functionName: code.slice(name?.start ?? 0, name?.end ?? 0) });
    }
    for (const child of Object.values(node).flat().filter(isNode)) visit(child, [...ancestors, node]);
  };

  visit(parseSync('compiled.js', code).program, []);
  return waits.toSorted((a, b) => a.position - b.position);
}

/** V8 reports nested ranges, of which the innermost one counts. */
export function isReached(wait: Wait, functions: readonly Profiler.FunctionCoverage[]): boolean {
  const ranges = functions.flatMap((covered) => covered.ranges);
  const hasRun = (position: number): boolean => {
    const around = ranges.filter(({ startOffset, endOffset }) => startOffset <= position && position < endOffset);
    const [innermost] = around.toSorted((a, b) => b.startOffset - a.startOffset || a.endOffset - b.endOffset);
    return innermost !== undefined && innermost.count > 0;
  };
  return hasRun(wait.position) && wait.probePositions.some(hasRun);
}

function nameOf(node: ESTree.Node): ESTree.Node | null {
  if (node.type === 'FunctionDeclaration' || node.type === 'VariableDeclarator') return node.id;
  return node.type === 'MethodDefinition' || node.type === 'PropertyDefinition' ? node.key : null;
}

function toWait(node: ESTree.Node, ancestors: readonly ESTree.Node[]): Omit<Wait, 'functionName'> | undefined {
  if (node.type === 'AwaitExpression' || (node.type === 'ForOfStatement' && node.await))
    return { kind: 'await', position: node.start, probePositions: [node.start] };
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return undefined;

  const { property } = node.callee;
  if (property.type !== 'Identifier') return undefined;

  const position = property.start;
  const locate = (callback: ESTree.Node): number => resolveCallback(callback, ancestors).start;
  if (property.name === 'then') return { kind: 'then', position, probePositions: node.arguments.map(locate) };

  const callback = node.arguments[TIMER_METHODS.get(property.name) ?? -1];
  return callback && { kind: 'timer', position, probePositions: [locate(callback)] };
}

/** Follows a name to its function in an enclosing block. Any other callback, such as a parameter, counts when it is passed. */
function resolveCallback(callback: ESTree.Node, ancestors: readonly ESTree.Node[]): ESTree.Node {
  if (callback.type !== 'Identifier') return callback;

  const declaration = ancestors
    .flatMap((node) => (node.type === 'BlockStatement' ? node.body : []))
    .flatMap((statement) => (statement.type === 'VariableDeclaration' ? statement.declarations : []))
    .findLast(({ id }) => id.type === 'Identifier' && id.name === callback.name);
  return declaration?.init?.type === 'ArrowFunctionExpression' ? declaration.init : callback;
}
