/** Finds the mutants of a source file, and rewrites the file so that each of them can be switched on while it runs. */
import { type ESTree, parseSync } from 'rolldown/utils';
import type { Operator } from './probes.ts';

export interface Mutant {
  readonly id: number;
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The name of the declared function or the method around the mutant. */
  readonly functionName: string | undefined;
  readonly original: string;
  /** Another operator, another ACL operation, `true`, `false` or `removed`. */
  readonly replacement: string;
}

type Comparison = ESTree.BinaryExpression & { operator: Operator };

const MOVED_BOUNDARY: Record<Operator, Operator[]> = { '<': ['<='], '<=': ['<'], '>': ['>='], '>=': ['>'], '===': [], '!==': [] };
/** With these replacements, a comparison needs a test from below and one from above. */
const CHANGED_SIDE: Record<Operator, Operator[]> = {
  '<': ['!=='],
  '<=': ['==='],
  '>': ['!=='],
  '>=': ['==='],
  '===': ['<=', '>='],
  '!==': ['<', '>'],
};
const COUNTER = /(epoch|generation|generationId|sequence|offset|watermark)\W*$/i;
const CONSTANT = /^(undefined|null|-?\d+n?|'.*'|(\w+\.)?[A-Z_]+)$/;
const CHECK_NAME = /(^|[.#])(assert|check|refuse|reject|require|validate|verify)[A-Z]\w*$/;
/** The options with which node:tls and the verification of tokens refuse a peer. */
const REFUSING_OPTION =
  /^(ca|checkServerIdentity|ciphers|m(in|ax)Version|rejectUnauthorized|requestCert|secureContext|algorithms|audience|issuer|requiredClaims)$/;
const ACL_OPERATION = /^AclOperation\.[A-Z_]+$/;

const isNode = (value: unknown): value is ESTree.Node => typeof value === 'object' && value !== null && 'type' in value;
const isComparison = (node: ESTree.Node): node is Comparison => node.type === 'BinaryExpression' && node.operator in CHANGED_SIDE;

function listForcedValues(node: ESTree.Node, parent: ESTree.Node): boolean[] {
  if (parent.type === 'LogicalExpression' && parent.operator !== '??') {
    const continuesChain = node.type === 'LogicalExpression' && node.operator === parent.operator;
    return continuesChain ? [] : [parent.operator === '&&'];
  }

  const isTest = 'test' in parent && parent.test === node;
  if (parent.type === 'IfStatement' || parent.type === 'ConditionalExpression') {
    if (isTest) return [true, false];
  } else if (isTest) {
    // Any test notices a loop that never ends.
    return parent.type === 'SwitchCase' ? [] : [false];
  }

  return isComparison(node) ? [true, false] : [];
}

function listOperators(operator: Operator, operands: readonly string[]): Operator[] {
  const comparesCounters = operands.some((text) => COUNTER.test(text)) && !operands.some((text) => CONSTANT.test(text));
  return [...MOVED_BOUNDARY[operator], ...(comparesCounters ? CHANGED_SIDE[operator] : [])];
}

/** The returned code is TypeScript that expects `probes` under the name `$probes`. */
export function instrument(file: string, source: string, firstId: number): { code: string; mutants: Mutant[] } {
  const mutants: Mutant[] = [];
  const ancestors: ESTree.Node[] = [];
  const textOf = (node: ESTree.Node): string => source.slice(node.start, node.end);

  function findFunctionName(): string | undefined {
    for (const node of ancestors) {
      if (node.type === 'FunctionDeclaration') return node.id?.name;
      if (node.type === 'MethodDefinition') return textOf(node.key);
    }
    return undefined;
  }

  function addMutant(node: ESTree.Node, replacement: string): number {
    const id = firstId + mutants.length;
    const line = source.slice(0, node.start).split('\n').length;
    const column = node.start - source.lastIndexOf('\n', node.start);

    mutants.push({
      id,
      file,
      line,
      column,
      functionName: findFunctionName(),
      original: textOf(node).replaceAll(/\s+/g, ' '),
      replacement,
    });
    return id;
  }

  function rewriteChildren(node: ESTree.Node): string {
    const children = (Object.values(node).flat() as unknown[]).filter(isNode);
    children.sort((first, second) => first.start - second.start || second.end - first.end);

    let code = '';
    let position = node.start;
    for (const child of children) {
      // The key and the value of a shorthand property share their text.
      if (child.start < position) continue;
      code += source.slice(position, child.start) + rewrite(child, node);
      position = child.end;
    }
    return code + source.slice(position, node.end);
  }

  function rewriteComparison(node: Comparison): string {
    const operators = listOperators(node.operator, [textOf(node.left), textOf(node.right)]);
    if (operators.length === 0) return rewriteChildren(node);

    const ids = operators.map((operator) => addMutant(node, operator));
    const comparison = `(${rewrite(node.left, node)}), '${node.operator}', (${rewrite(node.right, node)})`;
    return `$probes.compare(${comparison}, ${ids[0]}, '${operators.join("', '")}')`;
  }

  function isCheck(node: ESTree.Node): boolean {
    if (node.type === 'AwaitExpression') return isCheck(node.argument);
    return node.type === 'CallExpression' && CHECK_NAME.test(textOf(node.callee));
  }

  /** Adds the mutants of guards that have no condition: checks that throw, filters, options and required permissions. */
  function rewriteGuard(node: ESTree.Node, parent: ESTree.Node, code: string): string {
    if (node.type === 'ExpressionStatement' && isCheck(node.expression)) {
      return `try { ${code} } catch ($error) { if ($probes.force(${addMutant(node, 'removed')}, false, true)) throw $error; }`;
    }

    if (parent.type === 'CallExpression' && parent.arguments[0] === node && textOf(parent.callee).endsWith('.filter')) {
      // A comparison already has a mutant that is always true.
      if (node.type === 'ArrowFunctionExpression' && isComparison(node.body)) return code;
      return `$probes.keepAll(${addMutant(node, 'true')}, ${code})`;
    }

    if (node.type === 'Property' && parent.type === 'ObjectExpression') {
      const isOption = textOf(node.value) === 'true' || REFUSING_OPTION.test(textOf(node.key));
      return isOption ? `...$probes.replace(${addMutant(node, 'removed')}, {}, { ${code} })` : code;
    }

    if (node.type === 'MemberExpression' && ACL_OPERATION.test(code)) {
      const otherOperation = code === 'AclOperation.DESCRIBE' ? 'AclOperation.READ' : 'AclOperation.DESCRIBE';
      return `$probes.replace(${addMutant(node, otherOperation)}, ${otherOperation}, ${code})`;
    }
    return code;
  }

  function rewrite(node: ESTree.Node, parent: ESTree.Node): string {
    ancestors.push(node);
    let code = isComparison(node) ? rewriteComparison(node) : rewriteChildren(node);
    ancestors.pop();

    // Code outside of functions runs while its module loads, when no mutant is active.
    if (ancestors.some(({ type }) => type.includes('Function'))) code = rewriteGuard(node, parent, code);
    for (const value of listForcedValues(node, parent)) {
      code = `$probes.force(${addMutant(node, String(value))}, ${value}, (${code}))`;
    }
    return code;
  }

  const { program, errors } = parseSync(file, source, { preserveParens: false });
  if (errors.length > 0) throw new Error(`${file} has a syntax error: ${errors[0]?.message}`);

  return { code: rewriteChildren(program), mutants };
}
