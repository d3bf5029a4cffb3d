/** Follows docs/teams.md with each package manager: installs one commit, updates to another, and sees the new version. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gitIn } from '../../test/support/git.ts';
import {
  check,
  checks,
  ciJob,
  firstExample,
  folderOf,
  forgetJavaPackages,
  GRADLE,
  GRADLE_LINES,
  GRADLE_TEST,
  gradleBuildWith,
  JAVA_PAGE,
  MAVEN_LINES,
  MAVEN_REPOSITORY,
  MAVEN_TEST,
  npm12,
  ofTeams,
  type Place,
  pomWith,
  PYTHON_PAGE,
  TEAMS_PAGE,
  withPrograms,
  write,
} from './place.ts';

interface Manager {
  readonly language: 'node' | 'python' | 'java';
  /** Finds its lines in the page. */
  readonly lines: RegExp;
  /** Folders for the PATH. */
  readonly programs?: () => string;
  readonly files: Readonly<Record<string, string>>;
  /** Puts the lines into the project, and returns the command that follows. */
  readonly add: (lines: string, place: Place) => string;
  readonly test: string;
  readonly showVersion: string;
}

function versionCommand(row: string): string {
  const command = new RegExp(`^\\| ${row} \\| \`(.+?)\``, 'm').exec(readFileSync(TEAMS_PAGE, 'utf8'))?.[1];
  if (command === undefined) throw new Error(`${TEAMS_PAGE} has no row for ${row}`);
  return command;
}

const NPM: Manager = {
  language: 'node',
  lines: /^npm install .*/m,
  files: {
    'package.json': '{ "scripts": { "test": "node --test" }, "devDependencies": { "kafkajs": "2.2.4" } }',
    'orders.test.mjs': firstExample('docs/node.md', 'js'),
  },
  add: (lines) => lines,
  test: ciJob(),
  showVersion: versionCommand('npm'),
};
const PYTHON_TEST = { 'test_orders.py': firstExample(PYTHON_PAGE, 'python') };
const JAVA_TEST = { 'service/src/test/java/OrdersTest.java': firstExample(JAVA_PAGE, 'java') };
const MODULE = `<project><modelVersion>4.0.0</modelVersion><artifactId>service</artifactId>
<parent><groupId>example</groupId><artifactId>orders</artifactId><version>1</version></parent></project>`;
const PYPROJECT = `[project]
name = "orders"
version = "1"
requires-python = ">=3.13"
dependencies = ["pytest", "confluent-kafka"]
`;

const MANAGERS: Readonly<Record<string, Manager>> = {
  npm: NPM,
  npm12: { ...NPM, programs: npm12 },
  pnpm: {
    ...NPM,
    lines: /^pnpm add .*/m,
    programs: () => folderOf('command', 'pnpm', '12.31.0'),
    test: 'pnpm install --frozen-lockfile && pnpm test',
    showVersion: versionCommand('pnpm'),
  },
  pip: {
    language: 'python',
    lines: /^\.\/.*\.whl/m,
    files: PYTHON_TEST,
    add: (lines, place) => {
      write(place, 'requirements.txt', `${lines}\npytest\nconfluent-kafka\n`);
      return '{ test -d venv || python3 -m venv venv; } && . venv/bin/activate && pip install -r requirements.txt';
    },
    test: '. venv/bin/activate && pytest',
    showVersion: `. venv/bin/activate && ${versionCommand('pip')}`,
  },
  uv: {
    language: 'python',
    lines: /^uv add .*/m,
    programs: () => folderOf('python', 'uv'),
    files: { ...PYTHON_TEST, 'pyproject.toml': PYPROJECT },
    add: (lines) => lines,
    test: 'uv run --locked pytest',
    showVersion: versionCommand('uv'),
  },
  maven: {
    language: 'java',
    lines: MAVEN_LINES,
    files: { ...JAVA_TEST, 'service/pom.xml': MODULE },
    add: (lines, place) => {
      write(place, 'pom.xml', pomWith(`<packaging>pom</packaging><modules><module>service</module></modules>${lines}`));
      return ofTeams(/mkdir .*/);
    },
    test: `cd service && ${MAVEN_TEST}`,
    showVersion: versionCommand('Maven'),
  },
  gradle: {
    language: 'java',
    lines: GRADLE_LINES,
    files: { ...JAVA_TEST, 'settings.gradle': "include 'service'\n" },
    add: (lines, place) => {
      write(place, 'service/build.gradle', gradleBuildWith(lines));
      // Otherwise, Gradle could find the library among Maven's downloads. The jars stay for Maven's update.
      return `rm -f ${MAVEN_REPOSITORY}/io/blumfeld/blumfeld/*/*.pom`;
    },
    test: `cd service && ${GRADLE_TEST}`,
    showVersion: `cd service && ${versionCommand('Gradle').replace('gradle', GRADLE)}`,
  },
};

/** Returns a place whose PATH lacks the programs that the page must not need. */
function withoutSystemTools(place: Place): Place {
  const bin = join(dirname(place.project), 'bin');
  mkdirSync(bin);
  const folders = (place.environment['PATH'] ?? '').split(':').filter(existsSync).reverse();
  const programs = new Map(folders.flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)] as const)));
  for (const [name, path] of programs) if (!/^(?:apt|dpkg|sudo$|make$)/.test(name)) symlinkSync(path, join(bin, name));
  return { ...place, environment: { ...place.environment, PATH: bin } };
}

function checkOutput(name: string, output: string, expected: string): void {
  const plain = (text: string): string => text.replaceAll(/^ +/gm, '');
  checks.check(name, plain(output).includes(plain(expected)) ? undefined : `${expected} is not in:\n${output}`);
}

/** `printed` is the output of the page's first command, which has written the package into `packed`. */
function install(name: string, manager: Manager, commit: string, printed: string, packed: Place): void {
  const project = join(dirname(packed.project), `with ${name}`);
  const place = { ...(manager.programs === undefined ? packed : withPrograms(packed, manager.programs())), project };
  if (!existsSync(project)) for (const [file, text] of Object.entries(manager.files)) write(place, file, text);
  cpSync(join(packed.project, 'third_party'), join(project, 'third_party'), { recursive: true });

  const step = `${name} at ${commit}`;
  const version = new RegExp(`(?<=version )\\S+${commit}(?= )`).exec(printed)?.[0];
  if (version === undefined) throw new Error(`the output names no version with ${commit}:\n${printed}`);
  const lines = ofTeams(manager.lines).replace('VERSION', version);
  checkOutput(`${step}: the printed lines are those of the page`, printed, lines);
  check(`${step}: the install`, manager.add(lines, place), place);
  for (const path of printed.match(/(?<=, delete ).*/g) ?? []) rmSync(join(project, path), { recursive: true });

  // The libraries for Java and Python unpack their broker here.
  const cache = join(place.environment['XDG_CACHE_HOME'] ?? '', 'blumfeld');
  rmSync(cache, { recursive: true, force: true });
  check(`${step}: the tests`, manager.test, place);
  const broker = `${manager.language === 'node' ? '.' : `"${cache}"/*`}/node_modules/blumfeld/build/bin/main.cjs`;
  check(`${step}: the broker of the tests has this commit`, `node ${broker} --version | grep -F 'commit ${commit})'`, place);
  checkOutput(`${step}: the version`, check(`${step}: the command for the version`, manager.showVersion, place), version);
}

export function teams(given: Place): void {
  const place = withoutSystemTools(given);
  const { checkout } = place;
  const managers = (process.env['MANAGERS']?.split(',') ?? Object.keys(MANAGERS)).map((name) => {
    const manager = MANAGERS[name];
    if (manager === undefined) throw new Error(`${name} is not one of ${Object.keys(MANAGERS).join(', ')}`);
    return { name, manager };
  });
  const git = gitIn(checkout);
  // Commits that change no file are the hardest to tell apart.
  const commits = ['first', 'second'].map((message) => {
    git('commit', '--allow-empty', '--message', message);
    return git('rev-parse', '--short', 'HEAD').toString().trim();
  });
  for (const commit of commits) {
    check(
      `the clone moves to ${commit}`,
      ofTeams(/git -C .*/)
        .replaceAll('CHECKOUT', checkout)
        .replace('COMMIT', commit),
      place,
    );
    for (const language of new Set(managers.map(({ manager }) => manager.language))) {
      const command = ofTeams(new RegExp(`node CHECKOUT.* ${language}`)).replace('CHECKOUT', checkout);
      const printed = check(`the package for ${language} at ${commit}`, command, place);
      // Colleagues have no clone.
      renameSync(checkout, `${checkout}.away`);
      for (const { name, manager } of managers) if (manager.language === language) install(name, manager, commit, printed, place);
      renameSync(`${checkout}.away`, checkout);
    }
  }
  forgetJavaPackages();
}
