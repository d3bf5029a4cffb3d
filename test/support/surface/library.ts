/**
 * Lists what a program can reach from the exports of the npm package, as the compiler sees it. A member is named by its path,
 * such as `Broker.messages(2).limit` for an option in the second argument.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { API, type Checker, SignatureKind, type Symbol, SymbolFlags, type Type, TypeFlags } from 'typescript/unstable/sync';

const TYPES = 'build/bin/types/library.d.ts';
/** Members that only the library itself calls. They may change in any release. */
const INTERNAL = new Set(['timed', 'registryHost', 'holdIn', 'onEach', 'answered']);
/** Members that lead into the broker's implementation. Only their names are kept. */
const OPAQUE = new Set(['services', 'laboratory', 'world', 'settings']);
/** The members of these types are listed once, under these names. Other types are listed by the paths that lead to them. */
const ROOTS = new Set([
  ...['Broker', 'BrokerOptions', 'BrokerSources', 'ForkOptions', 'RestartOptions', 'TopicOptions', 'SnapshotInfo'],
  ...['Cluster', 'ClusterBroker', 'ClusterOptions', 'ClusterForkOptions', 'PartitionState'],
  ...['Faults', 'FaultPoint', 'FaultFrequency', 'Fault', 'Logger', 'Message', 'RecordedRequest', 'VirtualClock'],
]);
/** The classes that also exist at run time. */
const CLASSES = new Set(['Broker', 'Cluster']);

function pathsFrom(checker: Checker, exported: readonly Symbol[]): string[] {
  const named = exported.filter(({ name }) => ROOTS.has(name));
  const roots = named.map((symbol) => {
    const target = symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    return { name: symbol.name, target, type: checker.getDeclaredTypeOfSymbol(target) };
  });
  const paths = exported.map(({ name }) => `export ${name}`);

  function visit(path: string, type: Type | undefined, above: readonly Type[]): void {
    if (type === undefined || above.includes(type)) return;
    const trail = [...above, type];
    const root = above.length === 0 ? undefined : roots.find((one) => one.type === type);
    if (root !== undefined) paths.push(`${path}: ${root.name}`);
    else if (type.isUnionType()) for (const part of type.getTypes()) visit(path, part, trail);
    else if (type.flags & TypeFlags.StringLiteral) paths.push(`${path} = ${checker.typeToString(type)}`);
    else if (type.flags & TypeFlags.Instantiable) visit(path, checker.getBaseConstraintOfType(type), trail);
    else if (type.isObjectType() || type.isIntersectionType()) visitObject(path, type, trail);
  }

  function visitObject(path: string, type: Type, trail: readonly Type[]): void {
    // Promises, arrays and generators stand for their contents.
    if (type.isTypeReference() && !isOwn(type.getSymbol())) {
      visit(path, checker.getTypeArguments(type)[0], trail);
      return;
    }
    for (const signature of checker.getSignaturesOfType(type, SignatureKind.Call)) {
      for (const [index, parameter] of signature.getParameters().entries()) {
        paths.push(`${path}(${index + 1})`);
        visit(`${path}(${index + 1})`, checker.getTypeOfSymbol(parameter), trail);
      }
      paths.push(`${path}()`);
      visit(`${path}()`, checker.getReturnTypeOfSignature(signature), trail);
    }
    for (const { valueType } of checker.getIndexInfosOfType(type)) visit(`${path}.*`, valueType, trail);
    for (const member of checker.getPropertiesOfType(type).filter(isOwn)) {
      const name = member.name.replace(/^__@(\w+)@\d+$/, '[Symbol.$1]');
      if (name.includes('#') || INTERNAL.has(name)) continue;
      paths.push(`${path}.${name}`);
      if (!OPAQUE.has(name)) visit(`${path}.${name}`, checker.getTypeOfSymbol(member), trail);
    }
  }

  for (const { name, target, type } of roots) {
    visit(name, type, []);
    if (CLASSES.has(name)) visit(`static ${name}`, checker.getTypeOfSymbol(target), []);
  }
  return paths;
}

const isOwn = (symbol: Symbol | undefined): boolean => symbol?.declarations.some(({ path }) => path.endsWith(TYPES)) ?? false;

function declaredPaths(): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-surface-'));
  const config = join(folder, 'tsconfig.json');
  const compilerOptions = { strict: true, module: 'nodenext', types: ['node'], typeRoots: [resolve('node_modules/@types')] };
  writeFileSync(config, JSON.stringify({ compilerOptions, files: [resolve(TYPES)] }));
  const api = new API({ cwd: folder });
  try {
    const [project] = api.updateSnapshot({ openProjects: [config] }).getProjects();
    const file = project?.program.getSourceFile(resolve(TYPES));
    const library = file && project?.checker.getSymbolAtLocation(file);
    if (project === undefined || library === undefined) throw new Error(`The compiler finds no module in ${TYPES}`);
    const { checker } = project;
    return pathsFrom(checker, checker.getExportsOfModule(library));
  } finally {
    api.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

export async function librarySurface(): Promise<string[]> {
  const imported = (await import(pathToFileURL('build/bin/broker.js').href)) as object;
  const required = createRequire(import.meta.url)(resolve('build/bin/broker.cjs')) as object;
  return [
    ...Object.keys(imported).map((name) => `import ${name}`),
    ...Object.keys(required).map((name) => `require ${name}`),
    ...declaredPaths(),
  ];
}
