/**
 * Finds the tests of a file, and the code that each of them uses: its hooks, the loops around it, and the declarations that
 * these name, also in support files. Names are not resolved exactly, so a test may seem to use more than it does.
 */
import { dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { parseAst } from 'rolldown/parseAst';

interface Syntax {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly name?: string;
  readonly value?: unknown;
  readonly computed?: boolean;
  readonly callee?: Syntax;
  readonly arguments?: readonly Syntax[];
  readonly id?: Syntax;
  readonly key?: Syntax;
  readonly property?: Syntax;
  readonly declaration?: Syntax | null;
  readonly declarations?: readonly Syntax[];
  readonly source?: Syntax;
  readonly specifiers?: readonly { readonly local: Syntax; readonly imported?: Syntax }[];
}

type Scope = ReadonlyMap<string, Piece>;

interface Piece {
  readonly path: string;
  readonly text: string;
  readonly node: Syntax;
  readonly scope: Scope;
}

interface Module {
  readonly code: string;
  readonly scope: Scope;
  /** The statements that run when the file is imported. */
  readonly effects: readonly Piece[];
  readonly tests: readonly (Pick<TestCode, 'title' | 'position'> & { readonly pieces: readonly Piece[] })[];
}

export interface TestCode {
  /** As it is written, with its quotes. */
  readonly title: string;
  /** The start of its call. */
  readonly position: number;
  /** All code that the test uses, beginning with its own. It contains no types, and nothing of src/. */
  readonly text: string;
  /** The part of `text` that is in the test's file. */
  readonly ownText: string;
  /** The files of src/ that this code uses. */
  readonly sources: readonly string[];
}

const javaScriptOf = (typeScript: string): string => transformSync(typeScript, { loader: 'ts', target: 'es2022' }).code;

/** `read` returns the TypeScript of a file. Positions refer to the returned JavaScript. */
export function testReader(read: (path: string) => string): (path: string) => { code: string; tests: TestCode[] } {
  const modules = new Map<string, Module>();
  const moduleAt = (path: string): Module => {
    const module = modules.get(path) ?? moduleOf(path, javaScriptOf(read(path)));
    modules.set(path, module);
    return module;
  };
  return (path) => {
    const { code, tests } = moduleAt(path);
    return { code, tests: tests.map(({ pieces, ...test }) => ({ ...test, ...usedBy(pieces, moduleAt) })) };
  };
}

/** A change of a support file may touch hundreds of tests in the same way, so the first of them stands for the others. */
export function changedTests(released: readonly TestCode[], current: readonly TestCode[]): TestCode[] {
  const changed = released.filter(({ text }) => !current.some((test) => test.text === text));
  const hasOwnChange = ({ ownText }: TestCode): boolean => !current.some((test) => test.ownText === ownText);
  const firstWithOtherSupport = changed.find((test) => !hasOwnChange(test));
  return changed.filter((test) => test === firstWithOtherSupport || hasOwnChange(test));
}

function usedBy(pieces: readonly Piece[], moduleAt: (path: string) => Module): Pick<TestCode, 'text' | 'ownText' | 'sources'> {
  const used = new Set(pieces);
  const sources = new Set<string>();
  const use = (piece: Piece, name: string): void => {
    const { source, specifiers } = piece.node;
    if (source === undefined) return void used.add(piece);
    if (!String(source.value).startsWith('.')) return;
    const path = join(dirname(piece.path), String(source.value));
    if (path.startsWith('src/') || !path.endsWith('.ts')) return void sources.add(path);
    const { scope, effects } = moduleAt(path);
    const imported = specifiers?.find(({ local }) => local.name === name)?.imported?.name;
    for (const effect of effects) used.add(effect);
    for (const [other, declared] of scope) if (other === (imported ?? other)) use(declared, other);
  };
  for (const { node, scope } of used)
    for (const name of namesIn(node)) {
      const declared = scope.get(name);
      if (declared !== undefined) use(declared, name);
    }
  const textOf = (some: readonly Piece[]): string => some.map(({ text }) => text).join('\n');
  const ownPieces = [...used].filter(({ path }) => path === pieces[0]?.path);
  return { text: textOf([...used]), ownText: textOf(ownPieces), sources: [...sources] };
}

function moduleOf(path: string, code: string): Module {
  const tests: Module['tests'][number][] = [];
  const visit = (parent: Syntax, outer: Scope, around: readonly Piece[]) => {
    const scope = new Map(outer);
    const effects = [...around];
    const pieceOf = (node: Syntax): Piece => ({ path, node, scope, text: code.slice(node.start, node.end) });
    const children = childrenOf(parent).map((child) => child.declaration ?? child);
    const withTests = children.filter(hasTest);
    for (const child of children.filter((one) => !withTests.includes(one) && one.type !== 'ExportNamedDeclaration')) {
      const names = declaredBy(child);
      const piece = pieceOf(child);
      for (const name of names) scope.set(name, piece);
      if (names.length === 0) effects.push(piece);
    }
    for (const child of withTests) {
      const title = isTest(child) ? child.arguments?.[0] : undefined;
      if (title === undefined) visit(child, scope, effects);
      else tests.push({ title: pieceOf(title).text, position: child.start, pieces: [pieceOf(child), ...effects] });
    }
    return { scope, effects };
  };
  return { code, tests, ...visit(parseAst(code), new Map(), []) };
}

const isSyntax = (value: unknown): value is Syntax => typeof value === 'object' && value !== null && 'type' in value;
const childrenOf = (node: Syntax): Syntax[] => Object.values(node).flat().filter(isSyntax);
const isTest = ({ callee }: Syntax): boolean => callee?.name === 'it' || callee?.name === 'thorough';
const hasTest = (node: Syntax): boolean => isTest(node) || childrenOf(node).some(hasTest);

function declaredBy(node: Syntax): readonly string[] {
  if (node.specifiers !== undefined) return node.specifiers.flatMap(({ local }) => namesIn(local));
  if (!node.type.endsWith('Declaration')) return [];
  return (node.declarations ?? [node]).flatMap(({ id }) => (isSyntax(id) ? namesIn(id) : []));
}

const knownNames = new WeakMap<Syntax, readonly string[]>();

/** The names of variables, without those of members. */
function namesIn(root: Syntax): readonly string[] {
  const known = knownNames.get(root);
  if (known !== undefined) return known;
  const names = new Set<string>();
  const visit = (node: Syntax): void => {
    if (node.name !== undefined) names.add(node.name);
    const member = node.computed === true ? undefined : (node.key ?? node.property);
    for (const child of childrenOf(node)) if (child !== member) visit(child);
  };
  visit(root);
  knownNames.set(root, [...names]);
  return [...names];
}
