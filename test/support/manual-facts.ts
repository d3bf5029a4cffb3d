/**
 * Compares a code block of the manual with the package's own facts.
 * Each check throws at a mistake, and counts what it has compared.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { transformSync } from 'esbuild';
import { parse } from 'yaml';
import { NAME, NAME_WITH_VERSION } from '../../packaging/image/names.ts';
import { loadAllCommands } from '../../src/cli/commands.ts';
import { readClustersFile } from '../../src/cli/console/clusters-file.ts';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { refuseIneffectiveFlags } from '../../src/cli/framework/ineffective-flags.ts';
import { STORAGE_FLAGS, TOOL_FLAGS } from '../../src/cli/kafka-tools/tool-flags.ts';
import { ToolOptions } from '../../src/cli/kafka-tools/tool-options.ts';
import { readProject } from '../../src/cli/project/format.ts';
import { compileExpression } from '../../src/inspect/filter/expression.ts';
import { parseProfile } from '../../src/profile/profile-file.ts';
import { BROKER_CONFIGS } from '../../src/wire/generated/configs.ts';
import { MAIN } from './child-broker.ts';
import { type Example, isRunByTests } from './examples.ts';
import { filesIn } from './links.ts';
import { listWorkflowSteps } from './workflow-steps.ts';

type Check = (text: string, folder: string) => number;

const read = (path: string): string => readFileSync(path, 'utf8');
const readAll = (folder: string): string => filesIn(folder).map(read).join('\n');
const findAll = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([all, part = all]) => part);
const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

const commands = await loadAllCommands();
const manifest = JSON.parse(read('package.json')) as { engines: { node: string }; exports: object };
const SOURCE = ['src', 'packaging', 'clients/python/src'].map(readAll).join('\n');
const JAVA_SOURCE = readAll('clients/java/src/main/java');
const OWN_ACTIONS = findAll(readAll('.github'), /uses: (\S+)/g);
const RELEASE_BY_INPUT: Readonly<Record<string, string | undefined>> = {
  'node-version': /\d+/.exec(manifest.engines.node)?.[0],
  'python-version': /^requires-python = ">=(.*)"/m.exec(read('clients/python/pyproject.toml'))?.[1],
  'java-version': /<maven.compiler.release>(\d+)/.exec(read('clients/java/pom.xml'))?.[1],
};

function checkNames(names: readonly string[], subject: string, exists: (name: string) => boolean): number {
  expect(names.filter((name) => !exists(name)).join(), `${subject} that the package lacks`).to.equal('');
  return names.length;
}

const isInSource = (name: string): boolean => new RegExp(`(?<![\\w.])${RegExp.escape(name)}\\b`).test(SOURCE);

/** The names that a block of any language may have. */
function checkCommonNames(text: string): number {
  // The variable of a password ends in the user's name.
  const variables = findAll(text, /\b(?:BLUMFELD_(?!PASSWORD_)\w+|KAFKA_BOOTSTRAP_\w+|SCHEMA_REGISTRY_\w+)/g);
  const images = findAll(text, /(?:image: |(?:parse|Container)\("|docker run .*? )(blumfeld[\w:.]*)/g);
  return (
    checkNames(variables, 'variables', isInSource) +
    checkNames(images, 'images', (name) => [NAME, NAME_WITH_VERSION].includes(name.includes(':') ? name : `${name}:latest`))
  );
}

/** Bash expands the words of each command, but finds no program to run. */
function listShellCommands(text: string, folder: string): string[][] {
  const script = `PATH=/nowhere; command_not_found_handle() { printf '%s\\0' "$@" > "$WORDS/$BASHPID"; }\n${text}\ntrue`;
  const wordsFolder = mkdtempSync(join(folder, 'words-'));
  const { status, stderr } = spawnSync('bash', ['-c', script], { cwd: folder, env: { ...process.env, WORDS: wordsFolder } });
  expect(status, String(stderr)).to.equal(0);

  return filesIn(wordsFolder).map((path) => read(path).split('\0').slice(0, -1));
}

function checkCommandOfBlumfeld([name = '', ...args]: readonly string[]): number {
  const command = commands.get(name);
  if (command === undefined) return checkCommand([name, ...args]) || expect.fail(`blumfeld has no command ${name}`);

  const parsed = parseArguments(name, command, args);
  refuseIneffectiveFlags(name, command, parsed);
  for (const [index, choices] of (command.positionalChoices ?? []).entries())
    expect(parsed.positionals[index]).to.be.oneOf(choices);
  // A value is parsed when it is read.
  for (const flag of parsed.givenFlags) Reflect.get(parsed.values, flag.name);
  return 1;
}

function checkCommand([program = '', ...args]: readonly string[]): number {
  if (program === 'blumfeld') return checkCommandOfBlumfeld(args);
  if (program === 'npx') {
    // Otherwise npx would install a stranger's package of this name.
    expect(args[0]).to.equal('--no-install');
    return checkCommand(args.slice(1));
  }
  if (program === 'make') return checkNames(args, 'targets', (target) => read('Makefile').includes(`\n${target}: `));

  // The first `blumfeld` is the image.
  const imageIndex = program === 'docker' ? args.indexOf('blumfeld') : -1;
  if (imageIndex >= 0) return checkCommand(args.slice(imageIndex + 1));

  const tool = { ...TOOL_FLAGS, 'kafka-storage': STORAGE_FLAGS }[program.replace(/\.sh$/, '')];
  if (tool !== undefined) return new ToolOptions(args, tool.options).positionals.length + 1;

  const paths = args.flatMap((arg) => findAll(arg, /^(?:CHECKOUT\/|\.\/)?(clients\/.*)/g));
  return checkNames(paths, 'files', existsSync);
}

const checkShell: Check = (text, folder) => sum(listShellCommands(text, folder).map(checkCommand));

/** The methods in the chains of calls that begin with a class of the library. */
function findChainedMethods(text: string): string[] {
  const args = String.raw`\((?:[^()]|\([^()]*\))*\)`;
  const chains = findAll(text, new RegExp(String.raw`\bBlumfeld\w*(?:\(\))?((?:\.\w+${args})+)`, 'g'));
  return chains.flatMap((chain) => findAll(chain, new RegExp(String.raw`\.(\w+)${args}`, 'g')));
}

const checkJava: Check = (text) =>
  checkNames(findAll(text, /\b\w*Blumfeld\w*/g), 'classes', (name) =>
    existsSync(`clients/java/src/main/java/io/blumfeld/${name}.java`),
  ) +
  checkNames([...findChainedMethods(text), ...findAll(text, /(?<![\w."])kafka(?:\.|::)(\w+)[()]/g)], 'methods', (name) =>
    new RegExp(`public [^=;(]* ${name}\\(`).test(JAVA_SOURCE),
  );

const checkJavaScript: Check = (text) => {
  transformSync(text);
  const declarations = read('test/fixtures/library.d.ts');
  const importCounts = [...text.matchAll(/import \{ (.*) \} from 'blumfeld\/(.*)'/g)].map(([, names = '', runner]) => {
    expect(manifest.exports).to.have.property(`./${runner}`);
    return checkNames(names.split(', '), 'exports', (name) =>
      new RegExp(`\\b${name}\\b`).test(read(`build/bin/runners/${runner}.d.cts`)),
    );
  });
  return (
    sum(importCounts) +
    checkNames(findAll(text, /\bbroker\.(\w+)\(/g), 'methods', (name) =>
      new RegExp(`^\\s+(?:readonly )?${name}[(<:]`, 'm').test(declarations),
    )
  );
};

const isBrokerSetting = (key: string): boolean =>
  BROKER_CONFIGS.some(({ name }) => name === key || (key.startsWith('listener.name.') && key.endsWith(`.${name}`)));

const listKeys = (text: string): string[] => findAll(text, /^([^#=\n]+)=/gm);

/** Writes the block to a file, for a reader that throws at a mistake. */
const checkWith =
  (readFile: (path: string) => unknown): Check =>
  (text, folder) => {
    writeFileSync(join(folder, 'blumfeld.json'), text);
    writeFileSync(join(folder, 'production.properties'), 'security.protocol=PLAINTEXT');
    readFile(join(folder, 'blumfeld.json'));
    return 1;
  };

/** The image's command reads the variables of each of its services. */
const checkCompose: Check = (text, folder) => {
  const { services } = parse(text, { merge: true }) as { services: Record<string, { image?: string; environment?: object }> };
  const environments = Object.values(services).flatMap(({ image, environment }) => (image && environment ? [environment] : []));

  for (const [index, environment] of environments.entries()) {
    const args = [MAIN, 'start', '--in-container', '--data-dir', 'data', '--write-settings', `${index}.properties`];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: folder, env: { ...environment }, encoding: 'utf8' });
    expect(status, stderr).to.equal(0);

    const toSetting = (name: string): string => name.replace('KAFKA_', '').toLowerCase().replaceAll('_', '.');
    checkNames(Object.keys(environment), 'variables', (name) => isBrokerSetting(toSetting(name)) || isInSource(name));
  }
  return environments.length;
};

const checkWorkflow: Check = (text, folder) =>
  sum(
    listWorkflowSteps(text).map(({ run, uses, with: inputs = {} }) => {
      if (uses === undefined) return checkShell(run ?? '', folder);

      const language = /^actions\/setup-(\w+)/.exec(uses)?.[1];
      const input = `${language}-version`;
      if (language !== undefined) expect(String(inputs[input]), input).to.equal(RELEASE_BY_INPUT[input]);
      return checkNames([uses], 'releases of actions', (name) => OWN_ACTIONS.includes(name));
    }),
  );

const checkPrometheus: Check = (text) => {
  const { scrape_configs: jobs } = parse(text) as { scrape_configs: { static_configs: { targets: string[] }[] }[] };
  const targets = jobs.flatMap((job) => job.static_configs).flatMap((config) => config.targets);
  const usual = commands.get('start')?.flags['control']?.defaultDescription ?? '';
  return checkNames(targets, 'ports', (target) => usual.startsWith(`${target.split(':')[1]},`));
};

const CHECK_BY_LANGUAGE: Readonly<Record<string, Check>> = { sh: checkShell, java: checkJava, kotlin: checkJava };

/** By the line that opens the block. */
const CHECK_BY_KIND: Readonly<Record<string, Check>> = {
  'js checked': checkJavaScript,
  'jsonc project': checkWith(readProject),
  'jsonc profile': checkWith((path) => parseProfile(readFileSync(path), path)),
  'ini clusters': checkWith((path) => readClustersFile(path, {}, (warning) => expect.fail(warning))),
  'text filter': checkWith((path) => compileExpression(read(path))),
  'properties broker': (text) => checkNames(listKeys(text), 'settings', isBrokerSetting),
  'properties client': (text) => checkNames(listKeys(text), "clients' configs", isInSource),
  'yaml compose': checkCompose,
  'yaml workflow': checkWorkflow,
  'yaml prometheus': checkPrometheus,
};

/** Throws if the block contradicts the package, or if nothing runs or checks it. */
export function checkBlock(block: Example): void {
  const { place, language, kind, text } = block;
  // The test of its page applies a diff to the example above it.
  if (['output', 'mermaid'].includes(language) || (language === 'diff' && place.startsWith('docs/production.md'))) return;

  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-block-'));
  try {
    const check = CHECK_BY_KIND[`${language} ${kind}`] ?? CHECK_BY_LANGUAGE[language];
    const factCount = checkCommonNames(text) + (check?.(text, folder) ?? 0);

    if (kind.startsWith('compat/')) {
      expect(readAll(kind).includes(place.replace(/:\d+$/, '')), `${kind} reads this page`).to.equal(true);
    } else if (!isRunByTests(block)) {
      const isChecked = factCount > 0 && (kind === 'checked' || `${language} ${kind}` in CHECK_BY_KIND);
      expect(isChecked, 'the block is run or checked; see "Examples in the manual" in CONTRIBUTING.md').to.equal(true);
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
