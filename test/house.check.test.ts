/**
 * Checks the rules of ARCHITECTURE.md that can be tested automatically. Reads the source code as text, so it needs no build and
 * takes well under a second.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { expect } from 'chai';
import { isFileManagerFile } from '../src/basics/file-manager-files.ts';

interface Import {
  readonly from: string;
  /** The path of the imported file, relative to the repository, or the name of the package. */
  readonly to: string;
  readonly typeOnly: boolean;
}

const SKIPPED = new Set(['node_modules', 'build', 'data', '.git', 'generated']);

function filesBelow(folder: string, ...endings: string[]): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !SKIPPED.has(name) && !isFileManagerFile(name))
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return filesBelow(path, ...endings);
      return entry.isFile() && endings.some((ending) => path.endsWith(ending)) ? [path] : [];
    })
    .sort();
}

/** Replaces comments by spaces, so that the rules apply to code only. Line numbers stay the same. */
const withoutComments = (text: string): string =>
  text.replaceAll(/\/\*[\s\S]*?\*\/|(?<![:'"`\\])\/\/[^\n]*/g, (comment) => comment.replaceAll(/[^\n]/g, ' '));

/** AssemblyScript files also end in `.ts`, but have their own compiler, which checks them. */
const codeFiles = ['src', 'test', 'compat', 'protocol']
  .flatMap((folder) => filesBelow(folder, '.ts', '.tsx'))
  .filter((path) => !/\.(?:as|d)\.ts$/.test(path));
const packaging = filesBelow('packaging', '.ts');
/** Shell scripts have no ending. */
const scripts = ['Makefile', '.ci/run', ...filesBelow('compat', '').filter((path) => !basename(path).includes('.'))];
const code = new Map([...codeFiles, ...packaging].map((path) => [path, withoutComments(readFileSync(path, 'utf8'))]));
const MOCHA_PLUGINS = (JSON.parse(readFileSync('.mocharc.json', 'utf8')) as { require: string[] }).require;
const documents = filesBelow('.', '.md');
const sources = codeFiles.filter((path) => path.startsWith('src/'));

function importsOf(path: string, text: string): Import[] {
  const found: Import[] = [];
  const add = (specifier: string, typeOnly: boolean): void => {
    found.push({ from: path, to: specifier.startsWith('.') ? normalize(join(dirname(path), specifier)) : specifier, typeOnly });
  };
  for (const match of text.matchAll(/^\s*(?:import|export)\s+(type\s)?[^'";]*?from\s+'([^']+)'/gm))
    add(match[2] ?? '', match[1] !== undefined);
  for (const match of text.matchAll(/^\s*import\s+'([^']+)'/gm)) add(match[1] ?? '', false);
  for (const match of text.matchAll(/\bimport\(\s*'([^']+)'\s*\)/g)) add(match[1] ?? '', false);
  for (const match of text.matchAll(/new URL\(\s*'(\.[^']+\.(?:ts|js))'/g)) add((match[1] ?? '').replace(/\.js$/, '.ts'), false);
  for (const match of text.matchAll(/\blocateModule\('([^']+)'/g)) add(`./${match[1]}.ts`, false);
  for (const match of text.matchAll(/\b(?:url|path)OfModule\('([^']+\.ts)'\)/g)) add(match[1] ?? '', false);
  return found;
}

/**
 * Maps each file to the names that other files import from it. If a file imports a whole module, every word in that file counts
 * as an imported name.
 */
function namesImported(paths: readonly string[]): Map<string, Set<string>> {
  const names = new Map<string, Set<string>>();
  const add = (from: string, to: string, used: Iterable<string>): void => {
    const path = normalize(join(dirname(from), to)).replace(/\.js$/, '.ts');
    const all = names.get(path) ?? new Set();
    names.set(path, all);
    for (const name of used) all.add(name);
  };
  for (const path of paths) {
    const text = code.get(path) ?? '';
    for (const [, listed = '', to = ''] of text.matchAll(/\b(?:import|export)\s+(?:type\s+)?\{([^}]*)\}\s*from\s+'(\.[^']+)'/g))
      add(path, to, namesOf(listed, 0));
    for (const [, to = ''] of text.matchAll(/(?:\bimport\(\s*|\bimport\s+(?:type\s+)?\*\s+as\s+\w+\s+from\s+)'(\.[^']+)'/g))
      add(path, to, text.match(/\w+/g) ?? []);
  }
  return names;
}

/** Returns the imported names from `a, type b as c`: a and b if `side` is 0, or their local names a and c if `side` is -1. */
function namesOf(listed: string, side: 0 | -1): string[] {
  const names = listed.split(',').map((one) => one.trim().replace(/^type\s+/, ''));
  return names.filter((name) => name !== '').map((name) => name.split(/\s+as\s+/).at(side) ?? '');
}

interface Export {
  readonly name: string;
  /** True for interfaces and types, which may be exported only because an exported function uses them. */
  readonly isType: boolean;
}

function exportsOf(path: string): Export[] {
  const text = code.get(path) ?? '';
  const declared = text.matchAll(/^export (?:abstract |async |declare )*(const|function\*?|class|interface|type) (\w+)/gm);
  const listed = text.matchAll(/^export (?:type )?\{([^}]*)\}/gm);
  return [
    ...[...declared].map(([, kind = '', name = '']) => ({ name, isType: kind === 'interface' || kind === 'type' })),
    ...[...listed].flatMap(([, names = '']) => namesOf(names, -1).map((name) => ({ name, isType: false }))),
  ];
}

/** The fixtures that the npm package exports. */
const RUNNERS = ['node-test', 'vitest', 'jest', 'mocha'].map((name) => `src/library/runners/${name}.ts`);

/** Files whose exports are used by other programs, by Mocha, or in code that is stored as text. */
const USED_FROM_OUTSIDE = new Set([
  'src/library/broker.ts',
  'src/library/cluster.ts',
  ...RUNNERS,
  'test/support/end-of-run.ts',
  'compat/package/main.ts',
]);

/** Functions of src that only tests use. They reveal the use of released memory, and lead small data along the paths of large. */
const FOR_TESTS = new Set(['setPoisonReleasedBuffers', 'setInternalSizes']);

/** Returns exports that no file imports, and exports of src that only tests import. */
function unusedExports(): string[] {
  const usedByTests = namesImported(codeFiles);
  const used = namesImported([...sources, ...packaging]);
  return codeFiles
    .filter((path) => !USED_FROM_OUTSIDE.has(path) && !MOCHA_PLUGINS.includes(path))
    .flatMap((path) => {
      const words: readonly string[] = (code.get(path) ?? '').match(/\w+/g) ?? [];
      const isUnused = ({ name, isType }: Export): boolean => {
        if (FOR_TESTS.has(name) || used.get(path)?.has(name)) return false;
        const isUsedHere = words.indexOf(name) !== words.lastIndexOf(name);
        if (isType && isUsedHere) return false;
        // `invariants.ts` files contain functions that tests and simulations call after every step.
        return !usedByTests.get(path)?.has(name) || (path.startsWith('src/') && !isUsedHere && !path.endsWith('/invariants.ts'));
      };
      return exportsOf(path).flatMap((one) => (isUnused(one) ? [`${path}: ${one.name}`] : []));
    });
}

const imports = codeFiles.flatMap((path) => importsOf(path, code.get(path) ?? ''));
const importsByFile = groupByFile(imports);

function groupByFile(all: readonly Import[]): Map<string, Import[]> {
  const groups = new Map<string, Import[]>();
  for (const one of all) groups.set(one.from, [...(groups.get(one.from) ?? []), one]);
  return groups;
}

const roomOf = (path: string): string => path.split('/')[1] ?? '';

/** The drawing in ARCHITECTURE.md. */
const FOUNDATION = ['basics', 'world', 'wire', 'config'];
const BROKER_WING = ['log', 'machine', 'security', 'partition', 'host', 'api', 'metrics', 'server'];
const CLIENT_WING = ['client', 'admin', 'registry', 'inspect', 'profile'];
const TEST_FUNCTIONS = ['lab', 'other-kafka', 'control'];

const BELOW_BROKER = [...FOUNDATION, ...BROKER_WING, ...CLIENT_WING, ...TEST_FUNCTIONS];

/** The rooms that each room may import, besides basics. `types` lists rooms from which only `import type` is allowed. */
const ROOMS: Record<string, { readonly values: readonly string[]; readonly types: readonly string[] }> = {
  basics: { values: [], types: [] },
  world: { values: [], types: [] },
  wire: { values: [], types: [] },
  log: { values: ['wire'], types: ['world'] },
  config: { values: ['wire'], types: [] },
  machine: { values: ['wire', 'config'], types: [] },
  client: { values: ['wire'], types: ['world'] },
  security: { values: ['wire', 'config'], types: ['world', 'machine'] },
  partition: { values: ['wire', 'log'], types: ['world', 'machine'] },
  host: { values: ['wire', 'config', 'log', 'partition', 'machine', 'client'], types: ['world'] },
  api: { values: ['wire', 'config'], types: ['world', 'machine'] },
  metrics: { values: ['wire', 'config', 'machine', 'host'], types: ['world', 'log', 'partition', 'api'] },
  server: { values: ['wire', 'config', 'log', 'machine', 'host', 'api'], types: ['world', 'security'] },
  admin: { values: ['wire', 'config', 'client'], types: ['world'] },
  inspect: { values: ['wire', 'config', 'client', 'admin', 'registry'], types: ['world'] },
  profile: { values: ['wire', 'config', 'client', 'admin', 'registry'], types: ['world'] },
  lab: {
    values: ['wire', 'config', 'log', 'partition', 'machine', 'host', 'api', 'metrics', ...CLIENT_WING],
    types: ['world', 'server'],
  },
  'other-kafka': { values: ['wire', 'config', ...CLIENT_WING, 'lab'], types: ['world'] },
  control: {
    values: ['wire', 'config', 'machine', 'api', 'client', 'admin', 'metrics', 'lab', 'other-kafka', 'registry', 'inspect'],
    types: ['world', 'host'],
  },
  registry: { values: ['wire', 'config', 'client', 'admin'], types: ['world'] },
  console: { values: ['registry'], types: ['control', 'inspect'] },
  broker: { values: BELOW_BROKER, types: [] },
  library: { values: [...BELOW_BROKER, 'broker'], types: [] },
  prove: { values: ['wire', 'client', 'admin'], types: ['world', 'lab', 'server', 'broker', 'library'] },
  containers: { values: ['wire', 'config', 'server', 'lab', 'api', 'broker', 'library'], types: ['world'] },
  copy: { values: ['wire', 'registry'], types: [] },
  cli: { values: [...BELOW_BROKER, 'broker', 'library', 'prove', 'containers', 'copy'], types: [] },
};

/** Files that may import types from more rooms than their own room allows. */
const FURTHER: Record<string, { readonly types: readonly string[] }> = {
  'src/wire/header.ts': { types: ['world'] },
  'src/wire/writer.ts': { types: ['world'] },
  'src/api/context.ts': { types: ['host', 'log', 'partition'] },
};

/** Every room may import the values of these files, which access no system. Apart from them, world/ exports only interfaces. */
const SHARED_VALUES = new Set([
  'src/config/internal-sizes.ts',
  'src/world/files.ts',
  'src/world/files-in-use.ts',
  'src/world/pause.ts',
  'src/world/port-failures.ts',
  'src/world/slices.ts',
  'src/world/work-thread.ts',
]);
/** The console decodes some messages that the broker cannot decode, compares them with the same filters, and explains errors. */
const VALUES_FOR_CONSOLE = new Set([
  'src/inspect/filter/field-paths.ts',
  'src/inspect/filter/message-filter.ts',
  'src/inspect/explain/error-origins.ts',
  'src/inspect/explain/errors.ts',
  'src/inspect/explain/tool-command.ts',
  'src/wire/scram-names.ts',
  'src/wire/topic-name.ts',
]);

function misdirected(one: Import): boolean {
  if (!one.to.startsWith('src/')) return !/^(?:node:|[@a-z])/.test(one.to) || /(?:^|\/)(?:test|protocol|compat)\//.test(one.to);
  const from = roomOf(one.from);
  const to = roomOf(one.to);
  if (from === to || to === 'basics') return false;
  const rule = ROOMS[from];
  if (rule === undefined) return true;
  if (one.to.startsWith('src/world/node/')) return !['broker', 'library', 'containers', 'cli'].includes(from);
  if (rule.values.includes(to)) return false;
  if (from === 'console' && VALUES_FOR_CONSOLE.has(one.to)) return false;
  if (one.typeOnly && (rule.types.includes(to) || (FURTHER[one.from]?.types.includes(to) ?? false))) return false;
  return !(SHARED_VALUES.has(one.to) && rule.types.includes('world'));
}

/** The files and folders of src that read only bytes, or text that Blumfeld, Apache Kafka or the system has written. */
const OWN_FILE_READERS = [
  'basics/file-text.ts',
  'broker/like/checked-profile.ts',
  'broker/settings/data-volumes.ts',
  'broker/storage/',
  'cli/background/',
  'cli/check/check.ts',
  'cli/cluster/node-control.ts',
  'cli/dump/',
  'cli/kafka-tools/kafka-producer-perf-test.ts',
  'cli/licenses.ts',
  'cli/prove/user-commands.ts',
  'cli/framework/ready-file.ts',
  'cli/run/summaries.ts',
  'cli/start/client-settings.ts',
  'cli/verify/',
  // A container's shell takes its scripts as bytes.
  'containers/command-machine.ts',
  'containers/container/archives.ts',
  'containers/script/',
  'containers/start-script.ts',
  'host/',
  'lab/snapshots/',
  'library/laboratory/console-files.ts',
  'library/version.ts',
  'log/',
  'security/auto/',
  'security/tls-configs.ts',
  'world/',
];

/** Returns the imports of `rooms`, including those of types, from folders of src other than these rooms and `allowed`. */
function importsLeaving(rooms: readonly string[], allowed: readonly string[]): string[] {
  const isIn = (path: string, folders: readonly string[]): boolean => folders.some((one) => path.startsWith(`src/${one}/`));
  return imports
    .filter(({ from, to }) => isIn(from, rooms) && to.startsWith('src/') && !isIn(to, [...rooms, ...allowed]))
    .map(({ from, to }) => `${from} -> ${to}`);
}

/** Returns the lines that match `pattern`, as `path:line text`. */
function linesWith(paths: readonly string[], pattern: RegExp, textOf = (path: string): string => code.get(path) ?? ''): string[] {
  return paths.flatMap((path) =>
    textOf(path)
      .split('\n')
      .flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1} ${line.trim()}`] : [])),
  );
}

const withoutStrings = (path: string): string => (code.get(path) ?? '').replaceAll(/'[^'\n]*'|`[^`]*`|\/[^/\n]+\/[a-z]*/g, "''");

const outside = (...rooms: string[]): string[] => sources.filter((path) => !rooms.includes(roomOf(path)));

function reachableFrom(roots: readonly string[]): Set<string> {
  const seen = new Set<string>();
  const waiting = [...roots];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    if (seen.has(path)) continue;
    seen.add(path);
    for (const one of importsByFile.get(path) ?? []) waiting.push(one.to);
  }
  return seen;
}

/** Returns the files of one import cycle among `paths`, or an empty list if there is no cycle. */
function cycleAmong(paths: readonly string[]): string[] {
  const done = new Set<string>();
  const visit = (path: string, trail: readonly string[]): string[] => {
    if (trail.includes(path)) return [...trail.slice(trail.indexOf(path)), path];
    if (done.has(path)) return [];
    for (const one of importsByFile.get(path) ?? []) {
      const cycle = code.has(one.to) ? visit(one.to, [...trail, path]) : [];
      if (cycle.length > 0) return cycle;
    }
    done.add(path);
    return [];
  };
  for (const path of paths) {
    const cycle = visit(path, []);
    if (cycle.length > 0) return cycle;
  }
  return [];
}

describe('the code', () => {
  describe('has imports that', () => {
    it('follow the dependency order of the rooms in src', () => {
      const wrong = imports.filter((one) => one.from.startsWith('src/') && misdirected(one));
      expect(wrong.map((one) => `${one.from} -> ${one.to}`)).to.deep.equal([]);
    });

    it('stay within the foundation', () => {
      expect(importsLeaving(FOUNDATION, [])).to.deep.equal([]);
    });

    it('lead from the client wing only to the foundation', () => {
      expect(importsLeaving(CLIENT_WING, FOUNDATION)).to.deep.equal([]);
    });

    it("lead from the broker wing only to the foundation and the client's connections", () => {
      expect(importsLeaving(BROKER_WING, [...FOUNDATION, 'client/connections'])).to.deep.equal([]);
    });

    it('lead from the test functions only to the two wings and the foundation', () => {
      expect(importsLeaving(TEST_FUNCTIONS, BELOW_BROKER)).to.deep.equal([]);
    });

    it('lead from the composition root only to the rooms below it', () => {
      expect(importsLeaving(['broker'], BELOW_BROKER)).to.deep.equal([]);
    });

    it('bring no other Kafka client into src, so that these clients remain independent judges in tests', () => {
      const foreign = imports.filter(
        ({ from, to }) => from.startsWith('src/') && !to.startsWith('src/') && /kafka|avsc/i.test(to),
      );
      expect(foreign.map((one) => `${one.from} -> ${one.to}`)).to.deep.equal([]);
    });

    it('are covered by a rule for each room', () => {
      const rooms = new Set(sources.map(roomOf));
      expect([...rooms].filter((room) => ROOMS[room] === undefined)).to.deep.equal([]);
    });

    it('form no cycle', () => {
      expect(cycleAmong([...codeFiles, ...packaging])).to.deep.equal([]);
    });

    it('refer to single files, not to index files or default exports', () => {
      expect(codeFiles.filter((path) => path.endsWith('/index.ts'))).to.deep.equal([]);
      expect(linesWith(sources, /^\s*export \* from|^\s*export default/)).to.deep.equal([]);
    });

    it('refer to existing files', () => {
      const missing = imports.filter(
        (one) => /^(?:src|test|compat|protocol)\//.test(one.to) && !one.to.includes('/generated/') && !existsSync(one.to),
      );
      expect(missing.map((one) => `${one.from} -> ${one.to}`)).to.deep.equal([]);
    });

    it('make every file of src reachable from the command or library, and every support file from a test', () => {
      const alive = reachableFrom([
        'src/cli/main.ts',
        'src/library/broker.ts',
        'src/library/cluster.ts',
        'src/console/main.tsx',
        ...RUNNERS,
      ]);
      const tests = codeFiles.filter((path) => path.endsWith('.test.ts') || path.startsWith('compat/'));
      const used = reachableFrom([...tests, ...MOCHA_PLUGINS]);
      // `invariants.ts` files contain functions that tests and simulations call after every step.
      const kept = (path: string): boolean => alive.has(path) || (path.endsWith('/invariants.ts') && used.has(path));
      expect(sources.filter((path) => !kept(path))).to.deep.equal([]);
      expect(codeFiles.filter((path) => path.startsWith('test/') && !used.has(path))).to.deep.equal([]);
    });

    it('make all other files reachable, unless a script runs them', () => {
      // Scripts may combine the name of a suite and an extension to a file name.
      const texts = ['package.json', 'clients/build-library.mjs', 'clients/write-package.mjs', ...scripts].map((path) =>
        readFileSync(path, 'utf8'),
      );
      const others = [...code].filter(([path]) => !/^(?:src|test)\//.test(path));
      const named = new Set([
        ...texts.flatMap((text) => text.match(/[\w-]+/g) ?? []),
        ...others.flatMap(([, text]) => text.match(/[\w-]+(?=\.[jt]s\b)/g) ?? []),
        ...(readFileSync('packaging/compile-wasm.mjs', 'utf8').match(/[\w-]+\.as(?=\.ts\b)/g) ?? []),
      ]);
      expect(others.map(([path]) => path).filter((path) => !named.has(basename(path, '.ts')))).to.deep.equal([]);
    });

    it('use every export', () => {
      expect(unusedExports()).to.deep.equal([]);
    });
  });

  describe('outside of world/', () => {
    it('uses no files, sockets or processes', () => {
      expect(
        linesWith(
          outside('world'),
          /'node:(?:fs|fs\/promises|net|tls|dgram|dns|http|https|http2|child_process|os|timers|timers\/promises)'/,
        ),
      ).to.deep.equal([]);
    });

    it('uses no clocks or timers, except in the console', () => {
      expect(
        linesWith(
          outside('world', 'console'),
          /\bDate\.now\b|\bnew Date\(\)|\bset(?:Timeout|Interval|Immediate)\b|\bprocess\.(?:hrtime|nextTick|uptime)\b/,
        ),
      ).to.deep.equal([]);
      expect(linesWith(outside('world', 'cli', 'console'), /\bperformance\.\w+/)).to.deep.equal([]);
    });

    it('uses no random numbers', () => {
      expect(
        linesWith(outside('world'), /\bMath\.random\b|\brandom(?:Bytes|UUID|Int|Fill|FillSync)\b|\bgetRandomValues\b/),
      ).to.deep.equal([]);
    });

    it('does not use the `process` and `console` objects, except in broker, library, containers and cli', () => {
      expect(
        linesWith(outside('world', 'broker', 'library', 'containers', 'cli'), /\bprocess\.\w+|\bconsole\.\w+/, withoutStrings),
      ).to.deep.equal([]);
    });
  });

  it('reads files through `getClientFiles` in the commands that run in a container', () => {
    const commands = sources.filter((path) =>
      /^src\/cli\/(?:client|kafka-tools|schema-registry)[/.](?!client-machine)/.test(path),
    );
    expect(linesWith(commands, /\bnew Node(?:Files|Network)\b/)).to.deep.equal([]);
  });

  it("reads users' text only through basics/file-text.ts", () => {
    const readers = sources.filter((path) => !OWN_FILE_READERS.some((prefix) => path.startsWith(`src/${prefix}`)));
    const isDecodedByUs = (path: string): boolean =>
      importsByFile.get(path)?.some(({ to }) => to === 'src/basics/file-text.ts') === true;
    const advice = 'call readTextFile, or list the file in OWN_FILE_READERS if it reads no text of a user';

    const bytesReaders = readers.filter((path) => !isDecodedByUs(path));
    expect(linesWith(bytesReaders, /(?<!variables)\.readFile(?:Sync)?\(|\.arrayBuffer\(|\bFileReader\b/), advice).to.deep.equal(
      [],
    );
    expect(linesWith(readers, /\breadFile(?:Sync)?\(.*(?:\.toString\(|utf-?8')|\bfile\.text\(/), advice).to.deep.equal([]);
  });

  it('has no `any` type, no non-null assertions and no suppressed checks', () => {
    expect(linesWith(codeFiles, /(?::\s*|<|\|\s*)any(?=\s*[;)=[>|])|\bas any\b|\bany\[\]/, withoutStrings)).to.deep.equal([]);
    const silenced = new RegExp(
      ['@ts-' + 'ignore', '@ts-' + 'expect-error', '@ts-' + 'nocheck', 'oxlint-' + 'disable', 'eslint-' + 'disable'].join('|'),
    );
    expect(linesWith(codeFiles, silenced, (path) => readFileSync(path, 'utf8'))).to.deep.equal([]);
  });

  it("declares each of Kafka's special values once", () => {
    const declared = sources.flatMap((path) =>
      [...(code.get(path) ?? '').matchAll(/^(export )?const ([A-Z_]+ = -?\d\w*);/gm)].map(([, exported, text = '']) => ({
        path,
        text,
        isKafkas: (exported !== undefined && roomOf(path) === 'wire') || text.startsWith('NO_'),
      })),
    );
    const repeated = declared.filter((one) =>
      declared.some((other) => other !== one && other.isKafkas && other.text === one.text),
    );
    expect(repeated.map(({ path, text }) => `${path}: ${text}`)).to.deep.equal([]);
  });

  it('names partitions with `partitionName`, except in the console', () => {
    const paths = outside('console').filter((path) => path !== 'src/wire/topic-name.ts');
    expect(linesWith(paths, /\$\{[^}]*\}-\$\{[\w.]*(?:partition|index|partitionId)\}/i)).to.deep.equal([]);
  });

  it('lists properties directly, not in groups that are spread', () => {
    expect(linesWith(codeFiles, /\.\.\.\{/, withoutStrings)).to.deep.equal([]);
  });

  it('has no lists that only serve to declare several constants at once', () => {
    const declaration = /(?<!\()\b(?:const|let) \[[^=;]*\] =\s*\[(?!\s*\.\.\.|[^;]*\]\.map\()[^;]*\](?: as const)?;/g;
    const declarations = [...code].flatMap(([path, text]) => (text.match(declaration) ?? []).map((match) => `${path} ${match}`));
    expect(declarations).to.deep.equal([]);
  });

  it('has a comment at the start of every file of src', () => {
    expect(
      sources.filter((path) => !/^(?:#!.*\n)?(?:import[^;]*;\s*)*\/\*\*|^\/\*\*/.test(readFileSync(path, 'utf8'))),
    ).to.deep.equal([]);
  });

  it('has no comments wider than 130 characters', () => {
    const wideLines = (path: string): string => readFileSync(path, 'utf8').replaceAll(/^.{0,130}$/gm, '');
    expect(linesWith(codeFiles, /^\s*(?:\/\/|\/?\*)/, wideLines)).to.deep.equal([]);
    expect(linesWith(scripts, /^\s*#/, wideLines)).to.deep.equal([]);
  });

  it('has tests that find their files from `build` and from their sources alike', () => {
    const tests = codeFiles.filter((path) => path.startsWith('test/') && path !== 'test/support/locations.ts');
    expect(linesWith(tests, /new URL\(.*import\.meta\.url/), 'use test/support/locations.ts').to.deep.equal([]);
  });

  it('skips a test only through test/support/skips.ts', () => {
    const tests = codeFiles.filter((path) => path.startsWith('test/') && path !== 'test/support/skips.ts');
    const skip = /\b(?:it|describe|this|context|suite)\.(?:skip|only)\b|\bx(?:it|describe)\(|\bit\(\s*['"`]+\s*\)/;
    expect(linesWith(tests, skip, withoutStrings), 'call `needs` with what the platform lacks').to.deep.equal([]);
  });

  it('has tests in the folder of the room that they test', () => {
    const others = new Set(['support', 'compat', 'e2e', 'sim', 'hostile', 'fixtures', 'transcripts', 'protocol']);
    const lost = codeFiles.filter(
      (path) =>
        path.startsWith('test/') && path.split('/').length > 2 && !others.has(roomOf(path)) && ROOMS[roomOf(path)] === undefined,
    );
    expect(lost).to.deep.equal([]);
  });

  describe('documents', () => {
    it('refer only to existing paths', () => {
      const missing: string[] = [];
      for (const document of documents) {
        const text = readFileSync(document, 'utf8');
        for (const match of text.matchAll(
          /`((?:\.ci|src|test|protocol|compat|docs)\/[\w./-]+)`|\]\((?!https?:|#|mailto:)([^)#\s]+)/g,
        )) {
          const path = match[1] ?? match[2] ?? '';
          const found = [path, join(dirname(document), path)].some((one) => existsSync(one) || one.includes('/generated'));
          if (!found) missing.push(`${document}: ${path}`);
        }
        for (const match of text.matchAll(/`([a-z]+\/[\w/-]+\.ts)`/g)) {
          const path = match[1] ?? '';
          if (![path, join('src', path)].some((one) => existsSync(one) || one.includes('/generated')))
            missing.push(`${document}: ${path}`);
        }
      }
      expect(missing).to.deep.equal([]);
    });

    it('contain no path of a particular machine, and neither do comments', () => {
      const path = new RegExp(
        [
          '/work' + '/',
          '/ro' + 'ot/',
          // The user of Kafka's images and Apache Kafka's defaults for log.dir are allowed.
          '/ho' + 'me/(?!appuser)',
          '/tmp' + '/(?!kafka-logs|kraft-combined-logs)\\w',
          '/Us' + 'ers/',
          '~/\\.ca' + 'che',
        ].join('|'),
      );
      const texts = [...codeFiles, ...documents, ...scripts].filter((one) => existsSync(one));
      expect(linesWith(texts, path, (one) => readFileSync(one, 'utf8'))).to.deep.equal([]);
    });
  });
});
